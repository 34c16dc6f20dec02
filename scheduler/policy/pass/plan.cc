#include "scheduler/policy/pass/plan.h"

#include <iterator>

namespace xce::sched {
namespace {

template <typename T>
void move_to_end(std::vector<T>* from, std::vector<T>* to) {
  to->insert(to->end(), std::make_move_iterator(from->begin()),
             std::make_move_iterator(from->end()));
}

}  // namespace

void Plan::append(Plan later) {
  move_to_end(&later.dispatches, &dispatches);
  move_to_end(&later.evictions, &evictions);
  move_to_end(&later.refusals, &refusals);
  more = more || later.more;
  held_back = held_back || later.held_back;
  backfilled += later.backfilled;
  tries += later.tries;
  work += later.work;
}

}  // namespace xce::sched
