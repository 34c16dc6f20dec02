// Shows the old and new values of a command's changes, and finds likely mistakes for
// xce doctor. Main thread.
//
// A review reads the cluster before and after the changes, so it shows what the controllers have
// stored, whichever command made them. It does nothing unless standard error is a terminal, and is
// silent if a read fails.
#ifndef XCE_FRONTEND_REVIEW_REVIEW_H_
#define XCE_FRONTEND_REVIEW_REVIEW_H_

#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "frontend/session/session.h"
#include "model/review/likely_mistakes.h"

namespace xce::cli {

// Of queues, accounts, QOS, licenses, reservations, pools, limits, roles, the topology and the
// settings of the cluster.
class SettingsReview {
 public:
  // Call before the first change.
  SettingsReview(Session& session, bool quiet);
  void report() const;

 private:
  Session& session_;
  std::optional<Configuration> before_;
};

// Of whether hosts are drained, and why.
class HostReview {
 public:
  // Call before the first change.
  HostReview(Session& session, const std::vector<std::string>& names);
  void report() const;

 private:
  Session& session_;
  std::set<std::string> names_;
  std::vector<Host> before_;
};

// Of the requests of jobs. An array is represented by its first waiting task, or else its
// first running one.
class JobReview {
 public:
  // Call before the first change.
  JobReview(Session& session, const std::vector<Resolved>& targets, bool quiet);
  void report() const;

 private:
  Session& session_;
  std::vector<std::pair<std::string, Job>> before_;  // each with its ID as typed
  size_t omitted_ = 0;
};

// A line for each likely mistake in the settings that the caller may see.
absl::StatusOr<std::vector<std::string>> read_likely_mistakes(Session& session);

}  // namespace xce::cli

#endif  // XCE_FRONTEND_REVIEW_REVIEW_H_
