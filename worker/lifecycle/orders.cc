#include "worker/lifecycle/orders.h"

#include "absl/strings/str_cat.h"

namespace xce::worker {

std::string encode_order(const Order& order) {
  switch (order.control) {
    case Control::kKill:
      // The cause is a line of its own, which shepherds of earlier releases ignore.
      return absl::StrCat("cause ", static_cast<int>(order.cause), " ", order.abandoned ? 1 : 0,
                          " ", order.lost_host, "\nkill ", order.signal, "\n");
    case Control::kSignal:
      return absl::StrCat("kill ", order.signal, " ", order.number, " ", static_cast<int>(order.to),
                          "\n");
    case Control::kSuspend: return "suspend\n";
    case Control::kResume: return "resume\n";
    case Control::kLimit: return absl::StrCat("limit ", order.time_limit_s, "\n");
  }
  return "";
}

}  // namespace xce::worker
