#include "model/access/privacy.h"

#include <algorithm>
#include <utility>

#include "model/codes/access.h"
#include "model/codes/order.h"
#include "model/codes/scheduler.h"

namespace xce::authz {
namespace {

bool is_own(const Viewer& viewer, const std::string& account, const std::string& user) {
  if (viewer.coordinates(account)) return true;
  if (!user.empty()) return user == viewer.user;
  return std::binary_search(viewer.accounts.begin(), viewer.accounts.end(), account);
}

}  // namespace

bool sees_usage(const Viewer& viewer, const std::string& account, const std::string& user) {
  return !(viewer.hides_usage || viewer.hides_accounts) || is_own(viewer, account, user);
}

bool sees_account(const Viewer& viewer, const std::string& account, const std::string& user) {
  return !viewer.hides_accounts || is_own(viewer, account, user);
}

bool sees_policy(const Viewer& viewer, const Policy& policy) {
  return policy.kind != PolicyKind::kAssociation ||
         sees_account(viewer, policy.association.account, policy.association.user);
}

void remove_hidden(const Viewer& viewer, Policy* policy) {
  Association& of = policy->association;
  if (!sees_usage(viewer, of.account, of.user)) of.used.clear();
}

void remove_hidden(const Viewer& viewer, Host* host) {
  const Instance& old = host->instance_of_pool.get();
  if (old.owner_user.empty() || (viewer.sees_job(old.owner_user, old.owner_account) &&
                                 sees_usage(viewer, old.owner_account, old.owner_user))) {
    return;
  }
  Instance instance = old;
  instance.owner_user = instance.owner_account = instance.owner_queue = instance.owner_qos = "";
  instance.owner_job = instance.for_job = 0;
  instance.planned_share.clear();
  instance.reason.clear();  // it may name the job
  host->instance_of_pool = std::move(instance);
}

CodedText without_other_jobs(const CodedText& reason) {
  if (reason.is(code::kWaitingBehindJob, code::kLicensesKeptForJob, code::kLimitKeptForJob))
    return code::kWaitingBehindHiddenJob();
  if (reason.is(code::kPreemptedForJob, code::kPreemptedForQos, code::kPreemptedForGuarantee,
                code::kPreemptedForLimit))
    return code::kPreemptedForHiddenJob();
  return reason;
}

}  // namespace xce::authz
