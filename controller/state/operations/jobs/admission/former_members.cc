#include "controller/state/operations/jobs/admission/former_members.h"

#include <map>
#include <set>
#include <string>

#include "controller/state/operations/jobs/admission/base_release_0_4.h"
#include "controller/state/operations/jobs/admission/holds.h"
#include "model/access/roles.h"
#include "model/codes/access.h"
#include "model/codes/reasons.h"
#include "model/codes/site.h"

namespace xce::state {
namespace {

// Holds each waiting job of the user for which refusal_of() returns something.
template <typename RefusalOf>
void hold_waiting_jobs(ApplyContext& context, const std::string& user,
                       const RefusalOf& refusal_of) {
  for (const JobId id : context.tables.jobs.of_user(user)) {
    context.count_progress();
    Job* const job = context.tables.jobs.all().at(id);  // null for most steps
    // The release of a held job is checked in any case.
    if (job == nullptr || job->spec.step || !is_waiting(job->state) || is_held(*job)) continue;
    const CodedText refusal = refusal_of(job->spec);
    if (refusal.empty()) continue;
    job->user_hold = true;
    job->reason = code::kHeldNotAdmitted(refusal);
    apply_holds(context, *job);
  }
}

}  // namespace

void hold_jobs_of_former_members(ApplyContext& context) {
  Tables& tables = context.tables;
  if (!tables.follows(rule::kAdmitOnEveryRoute) || jobs_stay_admitted(tables)) return;
  std::map<std::string, std::set<std::string>> left;  // accounts, by user
  for (const auto& [key, policy] : context.policies_removed) {
    const Association& former = policy.association;
    if (!former.user.empty() && tables.policies.find(key) == nullptr)
      left[former.user].insert(former.account);
  }
  for (const auto& entry : left) {
    hold_waiting_jobs(context, entry.first, [&entry](const JobSpec& spec) {
      if (spec.uid == 0 || entry.second.count(spec.account) == 0)  // root needs no account
        return CodedText();
      return code::kAccountAccessDenied(entry.first, spec.account.get());
    });
  }
}

void hold_jobs_of_blocked_users(ApplyContext& context, const std::vector<std::string>& users) {
  for (const std::string& user : std::set<std::string>(users.begin(), users.end())) {
    CodedText why = authz::refusal_if_blocked(context.tables.access, user);
    if (!why.empty()) hold_waiting_jobs(context, user, [&why](const JobSpec&) { return why; });
  }
}

void update_reasons_of_unblocked_users(ApplyContext& context,
                                       const std::vector<std::string>& users) {
  for (const std::string& user : std::set<std::string>(users.begin(), users.end())) {
    if (!authz::refusal_if_blocked(context.tables.access, user).empty()) continue;
    const CodedText outdated = code::kHeldNotAdmitted(code::kUserIsBlocked(user));
    for (const JobId id : context.tables.jobs.of_user(user)) {
      context.count_progress();
      Job* const job = context.tables.jobs.all().at(id);
      if (job == nullptr || job->state != JobState::kHeld || job->reason != outdated) continue;
      job->reason = code::kHeldSinceBlock(user);
      apply_holds(context, *job);
    }
  }
}

}  // namespace xce::state
