#include "model/access/privacy.h"

#include <algorithm>
#include <tuple>
#include <utility>
#include <variant>

#include "model/access/roles.h"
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

bool sees_all_contents(const Viewer& viewer) {
  return scope_of(viewer.role, Right::kJobContents) == Scope::kAll;
}

Subject public_subject() {
  static const auto* const kNobody = new std::string;
  return {SubjectKind::kPublic, *kNobody, *kNobody};
}

Subject subject_of_policy(const Policy& policy) {
  if (policy.kind != PolicyKind::kAssociation) return public_subject();
  return {SubjectKind::kAssociation, policy.association.user, policy.association.account};
}

Subject subject_of_host(const Host& host) {
  const Instance& instance = host.instance_of_pool.get();
  if (instance.owner_user.empty()) return public_subject();
  return {SubjectKind::kPoolHost, instance.owner_user, instance.owner_account};
}

void remove_owner(Host* host) {
  Instance instance = host->instance_of_pool.get();
  instance.owner_user = instance.owner_account = instance.owner_queue = instance.owner_qos = "";
  instance.owner_job = instance.for_job = 0;
  instance.planned_share.clear();
  instance.reason.clear();  // it may name the job
  host->instance_of_pool = std::move(instance);
}

}  // namespace

bool sees_usage(const Viewer& viewer, const std::string& account, const std::string& user) {
  return !(viewer.hides_usage || viewer.hides_accounts) || is_own(viewer, account, user);
}

bool sees_account(const Viewer& viewer, const std::string& account, const std::string& user) {
  return !viewer.hides_accounts || is_own(viewer, account, user);
}

bool sees_policy(const Viewer& viewer, const Policy& policy) {
  return sight_of(viewer, subject_of_policy(policy)) != Sight::kNothing;
}

void remove_hidden(const Viewer& viewer, Policy* policy) {
  if (sight_of(viewer, subject_of_policy(*policy)) != Sight::kAll) policy->association.used.clear();
}

void remove_hidden(const Viewer& viewer, Host* host) {
  if (sight_of(viewer, subject_of_host(*host)) != Sight::kAll) remove_owner(host);
}

Subject subject_of(const Event& event) {
  if (const auto* const job = std::get_if<Job>(&event))
    return {SubjectKind::kJob, job->spec.user, job->spec.account.get()};
  if (const auto* const policy = std::get_if<Policy>(&event)) return subject_of_policy(*policy);
  if (const auto* const removed = std::get_if<PolicyRemoved>(&event))
    return subject_of_policy(removed->policy);
  if (const auto* const host = std::get_if<Host>(&event)) return subject_of_host(*host);
  return public_subject();
}

Sight sight_of(const Viewer& viewer, const Subject& subject) {
  const auto& [kind, user, account] = subject;
  const auto all_if = [](bool sees_all) { return sees_all ? Sight::kAll : Sight::kRedacted; };
  switch (kind) {
    case SubjectKind::kPublic: return Sight::kAll;
    case SubjectKind::kJob:
      if (!viewer.sees_job(user, account)) return Sight::kNothing;
      return all_if(user == viewer.user || sees_all_contents(viewer));
    case SubjectKind::kAssociation:
      if (!sees_account(viewer, account, user)) return Sight::kNothing;
      return all_if(sees_usage(viewer, account, user));
    case SubjectKind::kPoolHost:
      return all_if(viewer.sees_job(user, account) && sees_usage(viewer, account, user));
    case SubjectKind::kSums:  // they show jobs, usage and an account's name
      if (!viewer.is_restricted() || is_own(viewer, account, user)) return Sight::kAll;
      break;
  }
  return Sight::kNothing;
}

bool see_same(const Viewer& one, const Viewer& other) {
  const auto settings = [](const Viewer& viewer) {
    return std::make_tuple(viewer.user, viewer.hides_jobs, viewer.hides_usage,
                           viewer.hides_accounts, sees_all_contents(viewer));
  };
  return settings(one) == settings(other) &&
         (!one.is_restricted() ||
          (one.coordinated == other.coordinated && one.accounts == other.accounts));
}

std::optional<Event> without_usage_or_owner(const Event& event) {
  if (subject_of(event).kind == SubjectKind::kPublic) return std::nullopt;
  if (const auto* const host = std::get_if<Host>(&event)) {
    Host redacted = *host;
    remove_owner(&redacted);
    return redacted;
  }
  const auto* const policy = std::get_if<Policy>(&event);
  if (policy == nullptr || policy->association.used.empty()) return std::nullopt;
  Policy redacted = *policy;
  redacted.association.used.clear();
  return redacted;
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
