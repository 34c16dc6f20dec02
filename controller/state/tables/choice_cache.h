// Recently parsed host lists and feature rules. The tasks of an array and the queues of a job repeat
// the same texts. Not part of the replicated state. PURE.
#ifndef XCE_CONTROLLER_STATE_TABLES_CHOICE_CACHE_H_
#define XCE_CONTROLLER_STATE_TABLES_CHOICE_CACHE_H_

#include <cstddef>
#include <map>
#include <string>

#include "absl/status/statusor.h"
#include "model/types/host_choice.h"

namespace xce::state {

class ChoiceCache {
 public:
  // The same as HostChoice::of().
  absl::StatusOr<HostChoice> of(const JobSpec& spec, const Queue& queue);

 private:
  std::map<std::string, HostChoice> of_jobs_;  // without a queue
  std::map<std::string, HostNames> of_queues_;
  size_t bytes_ = 0;  // of the keys
};

}  // namespace xce::state

#endif  // XCE_CONTROLLER_STATE_TABLES_CHOICE_CACHE_H_
