#include "controller/state/operations/jobs/attempts/after_end.h"

#include <algorithm>
#include <utility>

#include "absl/strings/ascii.h"
#include "common/calendar/calendar.h"
#include "controller/state/operations/jobs/admission/admission.h"
#include "controller/state/operations/jobs/admission/holds.h"
#include "controller/state/operations/jobs/attempts/early_mail.h"
#include "controller/state/operations/jobs/attempts/reasons.h"
#include "controller/state/operations/jobs/attempts/unfenced.h"
#include "controller/state/operations/site/account_rules.h"
#include "controller/state/operations/site/queues.h"
#include "controller/state/tables/roles.h"
#include "model/codes/jobs.h"
#include "model/codes/reasons.h"

namespace xce::state {
namespace {

constexpr size_t kMaxTargetBytes = 1024;
constexpr int kMaxAddresses = 5;
constexpr int64_t kMinuteMs = 60'000;

bool is_made_of(const std::string& text, std::string_view signs) {
  return text.size() <= kMaxTargetBytes && std::all_of(text.begin(), text.end(), [&](char c) {
           return absl::ascii_isalnum(c) || signs.find(c) != signs.npos;
         });
}

// Before 0.5: why the user could not submit this now; empty: they could.
CodedText obstacle_of_04(const Tables& tables, const Queue& queue, JobSpec& spec) {
  if (!queue.open) return code::kHeldQueueClosed(queue.name);
  Identity owner;
  owner.role = Role::kUser;
  owner.user = spec.user;
  owner.uid = spec.uid;
  owner.groups = queue.allowed_groups;
  if (Result r = check_access(queue, owner, spec.user); r.status) return r.message;
  return settle_account(tables, owner, /*tasks=*/0, spec).message;
}

void add_successor(ApplyContext& context, const Job& ended, Job next) {
  next.admin_hold = ended.admin_suspend || ended.admin_hold;
  if (next.admin_hold) next.reason = code::kHeldAfterAdminStop(ended.id);
  Job& job = context.tables.jobs.add(std::move(next));
  apply_holds(context, job);
  admit_or_hold(context, job, Route::kRepeat, /*is_new=*/true);
  if (may_still_run(context.tables, ended.id)) await_predecessor(context, job, ended.id);
}

// Whether the owner could submit a job with a priority above 0. Their groups are unknown here.
bool owner_may_raise_priority(const Tables& tables, const JobSpec& spec) {
  Identity owner = owner_identity(tables, spec);
  owner.groups.clear();
  owner.with_roles = true;
  owner.site_role = role_of(tables, owner);
  return has_right(owner, authz::Right::kExceedLimits);
}

// It takes the place of the one that has ended, so its user's limits hold as before.
void add_next(ApplyContext& context, const Job& ended) {
  const auto queue = context.tables.queues.find(ended.spec.queue);
  if (queue == context.tables.queues.end()) return;
  Job job;
  job.spec = ended.spec;
  job.spec.submit_key.clear();
  job.spec.hold = false;
  if (job.spec.priority > 0 && context.tables.follows(rule::kRequeueIsNewWork) &&
      !context.tables.keeps(ended, KeptMeaning::kSeriesPriority) &&
      !owner_may_raise_priority(context.tables, job.spec))
    job.spec.priority = 0;
  job.compatibility = ended.compatibility;
  job.slurm_rules = ended.slurm_rules;
  job.kept_meanings = ended.kept_meanings;
  wait_for_calendar(context.now_ms, job.spec);
  job.submit_ms = context.now_ms;
  if (context.tables.follows(rule::kHoldFlags))
    return add_successor(context, ended, std::move(job));
  if (const uint32_t most = queue->second.max_time_s;
      most != 0 && (job.spec.time_limit_s == 0 || job.spec.time_limit_s > most))
    job.spec.time_limit_s = most;
  job.reason =
      bounded_reason(context.tables, obstacle_of_04(context.tables, queue->second, job.spec));
  job.admin_hold = !job.reason.empty();
  job.state = job.admin_hold ? JobState::kHeld : JobState::kPending;
  job.why = job.admin_hold ? Why::kHeldByAdmin : Why::kBegin;
  job.eligible_ms = job.admin_hold ? 0 : context.now_ms;
  context.touch(context.tables.jobs.add(std::move(job)));
}

// Whether the job was killed on request, which ends its series.
bool ends_series(const Tables& tables, const Job& job) {
  if (job.ended_by != 0 || job.admin_kill) return true;
  if (job.state != JobState::kKilled || job.why == Why::kPreempted) return false;
  return !tables.follows(rule::kSeriesContinues) || job.allocs.empty();
}

}  // namespace

Result check_after_end(const JobSpec& spec, bool rules_of_04) {
  const JobOptions& options = spec.options;
  if (!is_made_of(options.mail, "@.-_+=,") ||
      std::count(options.mail.begin(), options.mail.end(), ',') >= kMaxAddresses)
    return refuse(code::kInvalidMailRecipients(kMaxAddresses));
  if (!is_made_of(options.webhook, "-._~:/?[]@!$&()*+,;=%"))
    return refuse(code::kInvalidWebhook(kMaxTargetBytes));
  if (options.calendar.empty()) return {};
  if (spec.step || !spec.array.empty() || !spec.dependencies.empty() ||
      options.launch != Launch::kProgram)
    return refuse(code::kInvalidRecurringJob());
  const absl::Status status = Calendar::parse(options.calendar, !rules_of_04).status();
  return status.ok() ? Result{} : refuse(code::kInvalidCalendar(status.message()));
}

void wait_for_calendar(int64_t now_ms, JobSpec& spec) {
  if (spec.options->calendar.empty()) return;
  JobOptions options = spec.options;
  options.begin_ms = std::max(options.begin_ms, (now_ms / kMinuteMs + 1) * kMinuteMs);
  spec.options = std::move(options);
}

void follow_ends(ApplyContext& context) {
  JobTable& jobs = context.tables.jobs;
  std::set<JobId> arrays;  // each has one notification
  for (const JobId id : context.followed) {
    const Job& job = jobs.at(id);
    if (!is_ended(job.state)) continue;
    const bool is_due =
        job.spec.options->notifies() && (mails_alone(job) || (!jobs.notifies_later(job.array_id) &&
                                                              arrays.insert(job.array_id).second));
    if (is_due || (job.attempts->mails_due & kTimedMail) != 0)
      set_end_notification(jobs, jobs.at(id), is_due);
    if (!job.spec.options->calendar.empty() && !ends_series(context.tables, job))
      add_next(context, job);
  }
}

Result take_notification(ApplyContext& context, const Command& command, const JobControl& control) {
  if (command.who.role != Role::kScheduler) return refuse(code::kNotificationNeedsScheduler());
  JobTable& jobs = context.tables.jobs;
  const JobId id = control.ids.front();
  Result result;
  const bool is_due = jobs.to_notify().contains(id);
  if (const uint32_t events = control.modify.options->mail_events; events != 0) {
    result.count = is_due && take_early_mail(jobs, jobs.at(id), events) ? 1 : 0;
    return result;
  }
  result.count = is_due ? 1 : 0;
  if (is_due) set_end_notification(jobs, jobs.at(id), /*is_due=*/false);
  if (!control.modify.comment.empty() && jobs.all().count(id) != 0 && is_ended(jobs.at(id).state)) {
    CodedText& reason = jobs.at(id).reason;  // not touched: its place among the ended ones stays
    reason = bounded_reason(
        context.tables, extended(reason, code::kNotificationFailed(control.modify.comment.get())));
  }
  return result;
}

}  // namespace xce::state
