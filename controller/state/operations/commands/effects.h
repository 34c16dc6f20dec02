// Collects what a dry run of a job control finds, and sums it up in a digest. PURE.
//
// The digest is the precondition of the real request. It covers each finished job that would run
// again. Of an array's unfinished tasks it covers only the kinds of effects, because their numbers
// change all the time. Jobs that are refused or left alone do not count.
#ifndef XCE_CONTROLLER_STATE_OPERATIONS_COMMANDS_EFFECTS_H_
#define XCE_CONTROLLER_STATE_OPERATIONS_COMMANDS_EFFECTS_H_

#include <cstddef>
#include <cstdint>
#include <map>
#include <set>
#include <tuple>
#include <vector>

#include "controller/state/operations/commands/control_request.h"

namespace xce::state::controls {

class Effects {
 public:
  void add(const Request& request, const Tasks& of, const Verdict& verdict);
  // For an ID without a job, or one that the caller may not control.
  void add_unseen(JobId first, uint32_t tasks, const Verdict& verdict);
  ChangePreview finish() &&;

 private:
  struct Group {
    JobEffect effect;
    std::vector<uint32_t> indices;  // the first few
  };
  void add_refusal(JobEffect refusal);

  std::vector<JobEffect> refusals_;
  std::map<std::tuple<bool, JobId, Effect, JobState>, Group> groups_;  // downstream ones last
  std::set<std::tuple<JobId, Effect, uint32_t, uint32_t, int64_t>>
      deeds_;  // tasks, attempt and end
  uint64_t omitted_ = 0;
};

}  // namespace xce::state::controls

#endif  // XCE_CONTROLLER_STATE_OPERATIONS_COMMANDS_EFFECTS_H_
