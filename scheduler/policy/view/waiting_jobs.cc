#include "scheduler/policy/view/waiting_jobs.h"

namespace xce::sched {

// Within a class the lowest ID goes first, so a job that has become eligible late needs another one.
template <typename Each>
void WaitingJobs::each_class(const JobRecord& record, const Each& each) const {
  if (!by_age_ || record.eligible_ms <= record.submit_ms + 1000) return record.each_key(each);
  record.each_key([&](ClassKey key) {
    key.late_s = record.eligible_ms / 1000;
    each(key);
  });
}

void WaitingJobs::enter(const JobRecord& record) {
  if (record.place == Place::kReady) {
    each_class(record, [&](const ClassKey& key) {
      ready_.add(key, record.id, {record.tasks, record.eligible_ms});
    });
    if (record.reason_hash == 0) unexplained_.insert(record.id);
    return;
  }
  if (record.place == Place::kParked) parked_.insert({record.retry_ms, record.id});
  if (record.place == Place::kBlocked) ++blocked_;
  ++not_ready_;
  stale_reasons_.insert(record.id);
}

void WaitingJobs::leave(const JobRecord& record) {
  if (record.place == Place::kReady) {
    each_class(record, [&](const ClassKey& key) { ready_.remove(key, record.id); });
    unexplained_.erase(record.id);
    return;
  }
  if (record.place == Place::kParked) parked_.erase({record.retry_ms, record.id});
  if (record.place == Place::kBlocked) --blocked_;
  --not_ready_;
  stale_reasons_.erase(record.id);
}

void WaitingJobs::explain_again(const JobRecord& record) {
  if (record.place == Place::kReady)
    unexplained_.insert(record.id);
  else if (record.place != Place::kNowhere && record.place != Place::kHolding)
    stale_reasons_.insert(record.id);
}

}  // namespace xce::sched
