#include "scheduler/pipeline/calendar_time.h"

#include <utility>

#include "libxce/calendar/calendar.h"

namespace xce::sched {

void begin_by_calendar(const absl::TimeZone& zone, Job* job) {
  if (job->spec.options->calendar.empty() || job->attempt != 0) return;
  JobOptions options = job->spec.options;
  const auto calendar = Calendar::parse(options.calendar);
  if (!calendar.ok()) return;  // the controllers take no such job
  const absl::Time from = absl::FromUnixMillis(options.begin_ms);
  absl::CivilMinute minute =
      calendar->next(absl::ToCivilMinute(from - absl::Milliseconds(1), zone) + 1);
  while (absl::FromCivil(minute, zone) < from) minute = calendar->next(minute + 1);
  options.begin_ms = absl::ToUnixMillis(absl::FromCivil(minute, zone));
  job->spec.options = std::move(options);
}

void begin_by_calendar(Job* job) {
  static const absl::TimeZone local = absl::LocalTimeZone();
  begin_by_calendar(local, job);
}

}  // namespace xce::sched
