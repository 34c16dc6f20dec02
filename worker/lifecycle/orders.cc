#include "worker/lifecycle/orders.h"

#include <cstdint>

#include "absl/strings/str_cat.h"

namespace xce::worker {
namespace {

// In the long form, shepherds read the limit from the second number.
std::string encode_limit(uint32_t limit_s, ClockStops stops, uint64_t restore_id) {
  if (stops == ClockStops() && restore_id == 0) return absl::StrCat("limit ", limit_s, "\n");
  return absl::StrCat("limit ", limit_s, " ", limit_s, " ", stops.finished_s, " ",
                      stops.stopped ? 1 : 0, restore_id == 0 ? "" : absl::StrCat(" ", restore_id),
                      "\n");
}

}  // namespace

std::string encode_order(const Order& order) {
  switch (order.control) {
    case Control::kKill:
      // The details are lines of their own, which a shepherd ignores if it does not know them.
      return absl::StrCat(order.notice_s == 0 ? "" : absl::StrCat("notice ", order.notice_s, "\n"),
                          order.with_steps ? "with-steps\n" : "", "cause ",
                          static_cast<int>(order.cause), " ", order.abandoned ? 1 : 0, " ",
                          order.fault.host, order.fault.only_gpu ? "\nonly-gpu" : "", "\nkill ",
                          order.signal, "\n");
    case Control::kSignal:
      return absl::StrCat("kill ", order.signal, " ", order.number, " ", static_cast<int>(order.to),
                          order.restore_id == 0 ? "" : absl::StrCat(" ", order.restore_id), "\n");
    case Control::kSuspend: return "suspend\n";
    case Control::kResume: return "resume\n";
    case Control::kLimit:
      return (order.earliest_s ? absl::StrCat("earliest ", *order.earliest_s, "\n") : "") +
             encode_limit(order.time_limit_s, order.stops, order.restore_id);
  }
  return "";
}

}  // namespace xce::worker
