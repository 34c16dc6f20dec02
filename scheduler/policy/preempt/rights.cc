#include "scheduler/policy/preempt/rights.h"

#include <algorithm>

#include "model/codes/order.h"
#include "model/codes/scheduler.h"
#include "scheduler/policy/claims/claim_table.h"

namespace xce::sched {

PreemptionRights::PreemptionRights(const View& view, const Guarantees& guarantees)
    : view_(view), guarantees_(guarantees) {
  // Those can put a job ahead of the higher queues, so that it starts before their turn.
  const bool may_go_first = view.rules().has_guarantees() || !view.rules().reservations().empty();
  for (const auto& [id, record] : view.queues()) {
    if (!record.queue.preemptible) continue;
    const auto line = view.ready().lines().lower_bound(Line{id});
    const bool has_waiting_jobs = line != view.ready().lines().end() && line->first.queue == id;
    if (view.running().of({Holder::kQueue, id}).jobs > 0 || (may_go_first && has_waiting_jobs))
      lowest_queue_ = std::min(lowest_queue_.value_or(INT32_MAX), record.queue.priority);
  }
}

bool PreemptionRights::any() const {
  return lowest_queue_ || view_.rules().has_guarantees() || view_.rules().has_preempting_qos();
}

bool PreemptionRights::can_preempt(const Candidate& job) const {
  const Precedence precedence = view_.precedence(job.key->queue, job.key->qos);
  return job.entitlement.account != 0 || precedence.negated_qos_height != 0 ||
         (lowest_queue_ && *lowest_queue_ < -precedence.negated_queue_priority);
}

int64_t preemptible_ms(const View& view, const JobRecord& victim) {
  const Queue* const queue = view.queue(victim.key.queue);
  const Qos* const qos = view.rules().qos(victim.key.qos);
  const int64_t min_run_s =
      std::max(queue == nullptr ? 0 : queue->min_run_s, qos == nullptr ? 0 : qos->min_run_s);
  // A start that is not confirmed yet is left alone until it is.
  const int64_t soon_ms = view.now_ms() + 1;
  const bool is_new = victim.planned != nullptr;
  if (min_run_s == 0) return is_new ? soon_ms : victim.spared_until_ms;
  const int64_t since_ms = is_new || victim.running_ms == 0 ? soon_ms : victim.running_ms;
  return std::max(victim.spared_until_ms, since_ms + min_run_s * 1000);
}

PreemptionRights::Right PreemptionRights::right_of(const Candidate& job,
                                                   const ClassKey& victim) const {
  const Precedence own = view_.precedence(job.key->queue, job.key->qos);
  const Precedence other = view_.precedence(victim.queue, victim.qos);
  const Queue* const queue = view_.queue(victim.queue);
  if (queue != nullptr && queue->preemptible &&
      own.negated_queue_priority < other.negated_queue_priority)
    return kQueue;
  if (view_.rules().preempts(job.key->qos, victim.qos) && own < other) return kQos;
  const bool is_outside = job.entitlement.account != 0 &&
                          !guarantees_.is_within(victim.account, job.entitlement.account);
  return is_outside ? kGuarantee : kNone;
}

bool PreemptionRights::gains_gpus_by_guarantee(const Candidate& job, const HostSlot& host,
                                               int64_t time_ms) const {
  const ClassKey& key = *job.key;
  if (job.entitlement.account == 0 || !host.has_gpus()) return false;
  bool takes_all = key.racks.exclusive;
  key.each_part([&takes_all](const fit::HostNeed& need, uint32_t /*hosts*/) {
    takes_all = takes_all || need.exclusive;
  });
  const auto yields_only_to_claim = [&](const auto& entry) {
    const Hold& hold = entry.second;
    return hold.job != nullptr && !is_gone_by(hold, time_ms) &&
           right_of(job, hold.job->key) == kGuarantee;
  };
  return takes_all &&
         guarantee_for(view_.rules(), job.entitlement.account, key).resource == Guarantee::kCpus &&
         std::any_of(host.holds.begin(), host.holds.end(), yields_only_to_claim);
}

CodedText PreemptionRights::reason(const Candidate& job, Right right) const {
  if (right == kQos) return code::kPreemptedForQos(job.id, view_.name(job.key->qos));
  if (right == kGuarantee)
    return code::kPreemptedForGuarantee(job.id, view_.name(job.entitlement.account));
  return code::kPreemptedForJob(job.id, view_.name(job.key->queue));
}

}  // namespace xce::sched
