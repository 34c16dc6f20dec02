#include "scheduler/pipeline/calendar_time.h"

#include <algorithm>
#include <utility>

#include "common/calendar/calendar.h"
#include "model/types/attempt_numbers.h"

namespace xce::sched {

void begin_by_calendar(const absl::TimeZone& zone, Job* job) {
  if (job->spec.options->calendar.empty() || !is_waiting(job->state) || has_earlier_attempt(*job))
    return;
  JobOptions options = job->spec.options;
  const auto calendar = Calendar::parse(options.calendar);
  if (!calendar.ok()) return;  // the controllers take no such job
  const absl::Time from = absl::FromUnixMillis(options.begin_ms);
  absl::CivilMinute minute =
      calendar->next(absl::ToCivilMinute(from - absl::Milliseconds(1), zone) + 1);
  while (absl::FromCivil(minute, zone) < from) minute = calendar->next(minute + 1);
  absl::Time begin = absl::FromCivil(minute, zone);
  // When summer time ends, an hour occurs twice. A job that runs every hour runs in both.
  constexpr absl::Duration kNear = absl::Hours(2);
  if (calendar->has_every_hour() && zone.At(from - kNear).offset != zone.At(from + kNear).offset) {
    const absl::Time first =
        absl::UnixEpoch() + absl::Ceil(from - absl::UnixEpoch(), absl::Minutes(1));
    for (absl::Time time = first; time < std::min(begin, from + kNear); time += absl::Minutes(1))
      if (const auto local = absl::ToCivilMinute(time, zone); calendar->next(local) == local)
        begin = time;
  }
  options.begin_ms = absl::ToUnixMillis(begin);
  job->spec.options = std::move(options);
}

void begin_by_calendar(Job* job) {
  static const absl::TimeZone local = absl::LocalTimeZone();
  begin_by_calendar(local, job);
}

}  // namespace xce::sched
