#include "controller/state/operations/site/reservation_terms.h"

#include <algorithm>
#include <cstdint>

#include "common/base/utf8.h"
#include "common/calendar/zone_rule.h"
#include "controller/state/operations/site/queues.h"
#include "controller/state/tables/tables.h"
#include "model/codes/rules.h"
#include "model/codes/site.h"
#include "model/types/reservation.h"
#include "model/types/size.h"

namespace xce::state {
namespace {

constexpr size_t kMaxBytes = size_t{1} << 20;
constexpr size_t kMaxShownZoneBytes = 100;
constexpr int64_t kYear10000Ms = 253'402'300'800'000;
constexpr int32_t kMaxUtcOffsetS = 86'400;

}  // namespace

Result check_reservation_terms(const Tables& tables, const Reservation& wanted) {
  const Timetable times(wanted);
  if (wanted.start_ms < 0 || wanted.end_ms <= wanted.start_ms || times.is_over(tables.now_ms))
    return refuse(code::kInvalidReservationTime());
  if (wanted.repeat != Repetition::kNone &&
      (wanted.end_ms - wanted.start_ms > times.period_ms() || wanted.end_ms >= kYear10000Ms))
    return refuse(code::kInvalidReservationRepetition());
  if (wanted.utc_offset_s < -kMaxUtcOffsetS || wanted.utc_offset_s > kMaxUtcOffsetS)
    return refuse(code::kInvalidReservationUtcOffset());
  if (!wanted.time_zone.empty() && !ZoneRule::parse(wanted.time_zone))
    return refuse(code::kInvalidTimeZone(utf8::cut(wanted.time_zone, kMaxShownZoneBytes)));
  if (wanted.user_and_account && (wanted.users.empty() || wanted.accounts.empty()))
    return refuse(code::kReservationNeedsBothLists());
  const size_t names = std::max({wanted.users.size(), wanted.accounts.size(),
                                 wanted.denied_users.size(), wanted.denied_accounts.size()});
  if (names == 0 && wanted.queues.empty() && !wanted.maintenance)
    return refuse(code::kReservationNeedsUsers());
  if (names > kMaxAllowedNames || wanted.queues.size() > kMaxQueues)
    return refuse(code::kTooManyReservationUsers(kMaxAllowedNames));
  if (const size_t bytes = encoded_bytes(wanted);
      bytes > kMaxBytes && tables.follows(rule::kBoundedSizes))
    return refuse(code::kReservationTooLarge(kMaxBytes, bytes));
  return {};
}

}  // namespace xce::state
