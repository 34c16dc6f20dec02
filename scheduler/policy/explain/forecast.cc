#include "scheduler/policy/explain/forecast.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "scheduler/policy/order/order.h"

namespace xce::sched {
namespace {

constexpr size_t kLooksOfCopy = 50;  // per record
constexpr size_t kMostFullRuns = 3;

}  // namespace

Forecast::Forecast(Outlook outlook, const EstimateLimits& limits)
    : limits_(limits), horizon_(outlook.horizon()), view_(outlook.build()) {
  view_->release_parked(view_->now_ms());
}

JobId Forecast::submit(Job job) {
  job.id = view_->jobs().last_id() + 1;
  job.state = job.spec.hold ? JobState::kHeld : JobState::kPending;
  job.submit_ms = view_->now_ms();
  view_->put_job(job);
  // An array is judged by those of its tasks that the copy knows.
  for (const JobId id : view_->tracker().take_unasked()) view_->tracker().set_array_told(id);
  return job.id;
}

size_t Forecast::position_of(JobId id) const {
  const std::vector<InLine> line = first_in_line(*view_, view_->now_ms(), limits_.max_records);
  const auto found = std::find_if(line.begin(), line.end(), [id](const InLine& record) {
    return record.id <= id && id < record.id + record.tasks;
  });
  if (found == line.end()) return 0;
  size_t before = id - found->id;
  for (auto it = line.begin(); it != found; ++it)
    before += it->key->queue == found->key->queue ? it->tasks : 0;
  return before + 1;
}

std::optional<PlannedStart> Forecast::start_of(JobId id, const Change& change, int64_t until_ms) {
  const int64_t now_ms = view_->now_ms();
  // The jobs that are missing cannot start now, or they would have.
  if (horizon_.lacks_classes && position_of(id) == 0) until_ms = std::min(until_ms, now_ms + 1);
  Snapshot snapshot(std::nullopt, SIZE_MAX);
  while (snapshot.read(*view_)) {
  }
  const std::unique_ptr<View> copy = snapshot.build(now_ms);
  if (change) copy->jobs().rewrite(id, change);
  std::optional<PlannedStart> found;
  ForwardRun run(copy.get(), horizon_, limits_);
  run.run(until_ms, [&](PlannedStart start) {
    if (start.job == id) found = std::move(start);
    return !found;
  });
  work_ += run.work() + kLooksOfCopy * (view_->records() + view_->hosts().hosts().size() +
                                        view_->rules().policies().size());
  return found;
}

bool Forecast::is_exhausted() const { return work_ >= kMostFullRuns * limits_.max_work; }

}  // namespace xce::sched
