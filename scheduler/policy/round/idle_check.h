// fits_idle_cluster() for many classes, most of which may fail. PURE. Built for each walk.
//
// A reservation of all hosts or the loss of a kind of host refuses a whole backlog. After the first
// failure, such classes cost one look per kind of host instead of one per host.
#ifndef XCE_SCHEDULER_POLICY_ROUND_IDLE_CHECK_H_
#define XCE_SCHEDULER_POLICY_ROUND_IDLE_CHECK_H_

#include <cstddef>
#include <cstdint>
#include <map>
#include <set>
#include <utility>
#include <vector>

#include "scheduler/policy/view/view.h"

namespace xce::sched {

class IdleCheck {
 public:
  explicit IdleCheck(const View& view) : view_(view) {}

  // `key` must be that of a class in the view.
  bool fits(const ClassKey& key);
  // Call it when jobs may have released a part of a limit.
  void forget_failures() { failed_.clear(); }
  size_t looks() const { return looks_; }

 private:
  // Usable hosts with the same resources and reservations.
  struct Group {
    const HostSlot* example = nullptr;
    size_t hosts = 0;
  };

  std::vector<Group> groups_in(const Where& where);
  bool has_too_few_hosts(const ClassKey& key, const std::vector<Group>& groups);

  const View& view_;
  std::map<std::pair<NameId, uint64_t>, std::vector<Group>> groups_;  // by queue and Terms::number
  std::set<const ClassKey*> failed_;
  size_t looks_ = 0;
};

}  // namespace xce::sched

#endif  // XCE_SCHEDULER_POLICY_ROUND_IDLE_CHECK_H_
