#include "scheduler/policy/explain/queue_choice.h"

#include <string>

#include "absl/algorithm/container.h"
#include "model/accounting/queue_access.h"

namespace xce::sched {

bool queue_admits(const View& view, const Queue& queue, const ClassKey& key) {
  const std::string& user = view.name(key.user);
  const bool stays_unlimited =
      key.time_limit_s == 0 && key.default_time != fit::DefaultTime::kAlways;
  if (queue.max_time_s != 0 && (stays_unlimited || key.time_limit_s > queue.max_time_s))
    return false;
  // Only the controllers know the user's groups.
  const bool admits_user = (queue.allowed_users.empty() && queue.allowed_groups.empty()) ||
                           absl::c_linear_search(queue.allowed_users, user);
  if (!admits_user || !queue.open) return false;
  return user == "root" ||
         queue_refusal(queue, view.rules().accounts().chain({key.user, key.account}), user,
                       view.name(key.account), view.name(key.qos))
             .empty();
}

}  // namespace xce::sched
