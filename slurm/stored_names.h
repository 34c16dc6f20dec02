// Slurm ignores the case of the names of accounts and QOS, and XCE does not. So each name that a
// Slurm command gets is replaced here with the one that the cluster stores.
#ifndef XCE_SLURM_STORED_NAMES_H_
#define XCE_SLURM_STORED_NAMES_H_

#include <set>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "frontend/session/session.h"
#include "frontend/text/slurm_settings.h"
#include "model/types/job.h"
#include "model/types/policy.h"
#include "slurm/display/choice.h"

namespace xce::slurm {

// A name that is stored as typed, or not at all, stays as it is.
class StoredNames {
 public:
  explicit StoredNames(const std::vector<Policy>& policies);
  static absl::StatusOr<StoredNames> read(cli::Session& session);

  std::string account(const std::string& typed) const;
  std::string qos(const std::string& typed) const;
  void correct_accounts(std::vector<std::string>* names) const;
  void correct_qos(std::vector<std::string>* names) const;
  // Corrects the values of keys such as Parent, Accounts+ and DefaultQOS.
  void correct(std::vector<cli::Setting>* settings) const;
  // Jobs outlast their accounts, so an unknown name also selects its form in lower case.
  void correct(Choice* choice) const;

 private:
  std::set<std::string> accounts_, qos_;
};

// These ask the cluster only if they have names to correct. I/O; the session's thread.

// Only for names with capitals, which saves most submissions a request. The client does this so
// that a submit filter sees the name that will apply.
absl::Status use_stored_names(cli::Session& session, JobSpec* job);
absl::Status use_stored_names(cli::Session& session, Choice* choice);
absl::Status use_stored_names(cli::Session& session, std::vector<cli::Setting>* settings);

}  // namespace xce::slurm

#endif  // XCE_SLURM_STORED_NAMES_H_
