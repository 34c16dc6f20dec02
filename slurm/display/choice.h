// Which jobs squeue and sacct are asked about. PURE.
#ifndef XCE_SLURM_DISPLAY_CHOICE_H_
#define XCE_SLURM_DISPLAY_CHOICE_H_

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "model/types/command.h"
#include "model/types/host_names.h"
#include "model/text/parse.h"
#include "frontend/text/user_name.h"

namespace xce::slurm {

// Each list names what a job may have; an empty one allows anything.
struct Choice {
  std::vector<std::string> states;  // "RUNNING", "R"
  UserNames users;
  std::vector<std::string> names, accounts, queues, qos, reservations, licenses;
  std::optional<HostNames> hosts;

  bool takes(const Job& job) const;
  // The part of it that the cluster can judge, so that it sends less.
  JobFilter filter() const;
};

// A time, and states that jobs had within it: one that has ended ran before, and waited.
struct Window {
  int64_t since_ms = 0, until_ms = 0;
  std::vector<std::string> states;  // empty: all jobs that could start, ran or ended then

  bool has(const Job& job) const;
};

// "R,PENDING" as words; "all" as none. The error names the word that is no state of Slurm.
absl::StatusOr<std::vector<std::string>> parse_states(std::string_view text);
// With commas: what squeue says can be asked for.
std::string all_states();

// "17", "17_3", "17_[1-3]", "17+1", with commas, and with steps: "17.0", "17_3.batch".
struct StepRef {
  cli::JobRef job;
  std::string step;                             // "": the job with its steps
  std::optional<uint32_t> part = std::nullopt;  // of a heterogeneous job: the 1 of "17+1"
};
absl::StatusOr<std::vector<StepRef>> parse_steps(std::string_view text);
// The same for a change of whole jobs, which a step must not select.
absl::StatusOr<std::vector<StepRef>> parse_jobs(std::string_view text);

}  // namespace xce::slurm

#endif  // XCE_SLURM_DISPLAY_CHOICE_H_
