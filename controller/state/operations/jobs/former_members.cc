#include "controller/state/operations/jobs/former_members.h"

#include <map>
#include <set>
#include <string>

#include "controller/state/operations/jobs/holds.h"
#include "model/codes/reasons.h"
#include "model/codes/site.h"

namespace xce::state {

void hold_jobs_of_former_members(ApplyContext& context) {
  Tables& tables = context.tables;
  if (!tables.follows(rule::kAdmitOnEveryRoute)) return;
  std::map<std::string, std::set<std::string>> left;  // accounts, by user
  for (const auto& [key, policy] : context.policies_removed) {
    const Association& former = policy.association;
    if (!former.user.empty() && tables.policies.find(key) == nullptr)
      left[former.user].insert(former.account);
  }
  for (const auto& [user, accounts] : left) {
    for (const JobId id : tables.jobs.of_user(user)) {
      context.count_progress();
      Job* const job = tables.jobs.all().at(id);  // null for most steps
      // The release of a held job is checked in any case, and root needs no account.
      if (job == nullptr || job->spec.step || !is_waiting(job->state) || is_held(*job) ||
          job->spec.uid == 0 || accounts.count(job->spec.account) == 0)
        continue;
      job->user_hold = true;
      job->reason =
          code::kHeldNotAdmitted(code::kAccountAccessDenied(user, job->spec.account.get()));
      apply_holds(context, *job);
    }
  }
}

}  // namespace xce::state
