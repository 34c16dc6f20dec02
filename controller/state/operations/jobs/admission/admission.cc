#include "controller/state/operations/jobs/admission/admission.h"

#include <algorithm>
#include <string>
#include <utility>

#include "controller/state/compat/old_texts.h"
#include "controller/state/operations/jobs/admission/fitting.h"
#include "controller/state/operations/jobs/admission/holds.h"
#include "controller/state/operations/jobs/admission/mistakes.h"
#include "controller/state/operations/jobs/admission/part_queues.h"
#include "controller/state/operations/jobs/admission/queue_memory.h"
#include "controller/state/operations/jobs/admission/several_queues.h"
#include "controller/state/operations/jobs/admission/start_rules.h"
#include "controller/state/operations/jobs/admission/whole_hosts.h"
#include "controller/state/operations/jobs/attempts/reasons.h"
#include "controller/state/operations/site/reservations.h"
#include "controller/state/tables/tables.h"
#include "model/access/roles.h"
#include "model/codes/jobs.h"
#include "model/codes/reasons.h"
#include "model/fit/parts.h"
#include "model/fit/total_gpus.h"
#include "model/types/size.h"

namespace xce::state {
namespace {

constexpr size_t kAllocBytes = 72;  // without texts; in every release

// The only reason that a new job can have counts with its old text and without its code.
size_t bytes_with_old_reason(const Job& job) {
  if (job.reason.empty()) return encoded_bytes(job, true);
  Job plain = job;
  plain.reason = old_text::kHeldAtSubmission;
  return encoded_bytes(plain, true);
}

}  // namespace

Result admit(const Tables& tables, const Admission& admission, JobSpec& spec) {
  // An operator can still change such a job, as in lowering its time limit.
  if (const CodedText why = authz::refusal_if_blocked(tables.access, spec.user);
      !why.empty() && admission.route != Route::kModify)
    return refuse(why);
  const bool is_new = admission.route == Route::kSubmit;
  if (tables.follows(rule::kRefusedMistakes) && (is_new || admission.route == Route::kModify)) {
    if (Result r = settle_paths(is_new ? nullptr : admission.before, spec); r.status) return r;
    if (is_new) respell_names(tables, spec);
  }
  drop_whole_hosts_of_queue(spec);
  drop_memory_rules_of_queue(spec);
  const bool has_queues = !spec.options->queues.empty();
  Result result = has_queues                   ? admit_to_queues(tables, admission, spec)
                  : fit::has_part_queues(spec) ? admit_to_part_queues(tables, admission, spec)
                                               : admit_to_queue(tables, admission, spec);
  if (result.status != 0) return result;
  add_whole_hosts_of_queue(tables, spec);
  add_memory_rules_of_queue(tables, spec);
  record_access(tables, admission, spec);
  return result;
}

uint64_t admission_work(const Tables& tables, const JobSpec& spec) {
  constexpr uint64_t kWorkPerQueue = 30, kBytesPerUnit = 64, kNamesPerUnit = 16;
  uint64_t per_queue = kWorkPerQueue;
  if (!spec.options.empty()) {  // which admission copies several times
    JobSpec copied = spec;
    copied.dependencies.clear();  // which copies share
    per_queue += encoded_bytes(copied, false) / kBytesPerUnit;
  }
  const auto work_in = [&](const std::string& name) {
    const auto found = tables.queues.find(name);
    if (found == tables.queues.end()) return per_queue;
    const Queue& queue = found->second;
    return per_queue +
           (queue.allowed_accounts.size() + queue.denied_accounts.size()) / kNamesPerUnit;
  };
  uint64_t work = spec.options->queues.empty() ? work_in(spec.queue) : 0;
  for (const std::string& queue : spec.options->queues) work += work_in(queue);
  for (const std::string& queue : fit::queues_of_parts(spec)) work += work_in(queue);
  return work;
}

Result admit_automatically(const Tables& tables, Route route, JobSpec& spec, const Job* job) {
  return admit(tables, {route, Identity(), 1, nullptr, job, /*automatic=*/true}, spec);
}

void admit_or_hold(ApplyContext& context, Job& job, Route route, bool is_new) {
  if (!context.tables.follows(rule::kAdmitOnEveryRoute)) return;
  hold_if_reservation_is_gone(context, job);
  JobSpec spec = job.spec;
  // The next run of a recurring job is admitted like a new job. Under 0.4's rules, it too waits for
  // a reservation that is gone.
  const bool awaits_reservation = is_new && !context.tables.follows_slurm(job) &&
                                  !spec.options->reservation.empty() &&
                                  named_reservation(context.tables, spec) == nullptr;
  const auto name_reservation = [&spec](const std::string& name) {
    JobOptions options = spec.options;
    options.reservation = name;
    spec.options = std::move(options);
  };
  if (awaits_reservation) name_reservation("");
  const Result result = admit_automatically(context.tables, route, spec, is_new ? nullptr : &job);
  if (awaits_reservation) name_reservation(job.spec.options->reservation);
  if (result.status == 0) return context.tables.jobs.set_spec(job, std::move(spec));
  if (is_held(job)) return;  // its release is checked in any case
  // Under 0.4's rules, an owner's release does not check whether the queue is open.
  (is_new && context.tables.follows_04(job) ? job.admin_hold : job.user_hold) = true;
  job.reason = bounded_reason(context.tables, code::kHeldNotAdmitted(result.message));
  apply_holds(context, job);
}

Result check_size(const Job& job) {
  const JobSpec& spec = job.spec;
  if (spec.body->args.size() > kMaxTexts || spec.body->env.size() > kMaxTexts)
    return refuse(code::kTooManyArguments(kMaxTexts));
  size_t host = kAllocBytes + kMaxHostName;  // what each host that it gets adds
  for (const Gres& gres : fit::has_parts(spec) ? fit::with_largest_part(spec).gres : spec.gres)
    host += 64 + gres.name.size() + 4 * std::min(gres.count, kMaxIndexed);
  for (const Gres& total : spec.options->total_gpus) host += 64 + total.name.size();
  const size_t bytes = bytes_with_old_reason(job) + host * most_hosts(spec) +
                       size_t{4} * fit::total_gpus_of(spec.options) + kMaxReasonBytes +
                       2 * kMaxTextBytes;
  if (bytes <= kMaxJobBytes) return {};
  return refuse(code::kJobTooLarge(bytes, kMaxJobBytes));
}

}  // namespace xce::state
