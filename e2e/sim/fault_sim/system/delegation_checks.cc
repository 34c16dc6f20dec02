#include "e2e/sim/fault_sim/system/delegation_checks.h"

#include <algorithm>
#include <optional>

#include "absl/algorithm/container.h"
#include "model/accounting/budget.h"
#include "model/accounting/quota.h"
#include "model/configuration/records.h"

namespace xce::sim {
namespace {

using Path = std::vector<const Association*>;

struct Change {
  const Subject& sender;
  const Rights &before, &after;
};

std::string label(const Association& record) {
  return record.user.empty() ? record.account : record.user + " in " + record.account;
}

// The coordinated account that contains the record. An account does not contain itself.
const Association* top_above(const Change& change, const Association& record) {
  return change.before.top_of(change.sender, record.user.empty() ? record.parent : record.account);
}

Path path_from(const Rights& rights, const Association& record) {
  Path path = rights.path_of(record.account);
  if (!record.user.empty()) path.insert(path.begin(), &record);
  return path;
}

uint64_t hash_of_settings(Association record) {
  record.used.clear();
  record.is_default = false;
  return settings_hash(record);
}

// Each of these returns what the change has done wrong, or "".

std::string foreign_record(const Change& change) {
  for (const auto& [key, old] : change.before.records) {
    const Association* const now = change.after.find(key.first, key.second);
    if (now != nullptr && used_seconds(now->used, "cpu") < used_seconds(old.used, "cpu"))
      return "reset the usage of " + label(old);
    if (top_above(change, old) == nullptr &&
        (now == nullptr || hash_of_settings(*now) != hash_of_settings(old)))
      return "changed " + label(old);
  }
  for (const auto& [key, now] : change.after.records) {
    const Association* const old = change.before.find(key.first, key.second);
    if ((old == nullptr || old->parent != now.parent) && top_above(change, now) == nullptr)
      return "put " + label(now) + " outside the coordinated accounts";
  }
  return "";
}

std::string foreign_default(const Change& change) {
  for (const auto& [key, record] : change.after.records) {
    if (record.user.empty() || !record.is_default) continue;
    const std::string old = change.before.default_account_of(record.user);
    const bool is_outsider = record.user == kAdministrator ||
                             (!old.empty() && change.before.top_of(change.sender, old) == nullptr);
    if (is_outsider && old != record.account)
      return "changed the default account of " + record.user;
  }
  return "";
}

const Association* source_of_qos(const Path& path) {
  for (const Association* const link : path)
    if (!link->qos.empty()) return link;
  return nullptr;
}

// A value that its record already had is an administrator's, or has passed this check.
std::string excess_qos(const Change& change, const Association& record, const Association& top) {
  const Association* const bound = source_of_qos(change.before.path_of(top.account));
  const Association* const source = source_of_qos(path_from(change.after, record));
  if (bound == nullptr) return "";
  if (source == nullptr) return "every QOS";
  const Association* const old = change.before.find(source->account, source->user);
  for (const std::string& qos : source->qos)
    if (!absl::c_linear_search(bound->qos, qos) &&
        (old == nullptr || !absl::c_linear_search(old->qos, qos)))
      return "QOS " + qos;
  return "";
}

std::optional<uint32_t> user_limit_in(const Association* link, QuotaField field) {
  if (link == nullptr) return std::nullopt;
  return quota_limit(link->user.empty() ? link->user_defaults : link->quota, field);
}

const Association* source_of_limit(const Path& path, QuotaField field) {
  for (const Association* const link : path)
    if (user_limit_in(link, field)) return link;
  return nullptr;
}

// The limits of whole accounts need no check, because those of all accounts above apply as well.
std::string excess_limit(const Change& change, const Association& record, const Association& top) {
  for (const QuotaField field : {&Quota::max_running, &Quota::max_cpus, &Quota::max_submitted}) {
    const auto bound =
        user_limit_in(source_of_limit(change.before.path_of(top.account), field), field);
    const Association* const source = source_of_limit(path_from(change.after, record), field);
    if (!bound) continue;
    if (source == nullptr) return "no limit per user";
    const auto limit = user_limit_in(source, field);
    if (limit > bound &&
        limit != user_limit_in(change.before.find(source->account, source->user), field))
      return "a higher limit per user";
  }
  return "";
}

// The CPUs for which the sub-accounts of `account` may preempt other jobs.
uint64_t guaranteed_below(const Rights& rights, const std::string& account) {
  uint64_t sum = 0;
  for (const auto& [key, record] : rights.records)
    if (record.user.empty() && record.parent == account)
      sum += std::max<uint64_t>(record.guaranteed_cpus, guaranteed_below(rights, record.account));
  return sum;
}

std::string excess(const Change& change) {
  for (const auto& [key, record] : change.after.records) {
    const Association* const top = top_above(change, record);
    if (top == nullptr) continue;
    for (const auto check : {excess_qos, excess_limit})
      if (const std::string what = check(change, record, *top); !what.empty())
        return absl::StrCat("gave ", label(record), " ", what, ", unlike ", top->account);
    if (guaranteed_below(change.after, top->account) >
        std::max<uint64_t>(top->guaranteed_cpus, guaranteed_below(change.before, top->account)))
      return absl::StrCat("guaranteed more CPUs than ", top->account, " has");
  }
  return "";
}

// The accounts beyond the sender's control that pay for this one.
std::set<std::string> payers_of(const Change& change, const Rights& rights,
                                const std::string& account) {
  std::set<std::string> payers;
  for (const Association* const link : rights.path_of(account))
    if (top_above(change, *link) == nullptr) payers.insert(link->account);
  return payers;
}

std::string moved_usage(const Scene& scene, const Change& change) {
  std::set<std::string> in_use;
  for (const auto& [key, line] : scene.state.ledger().lines()) in_use.insert(key.account);
  for (const auto& [id, job] : scene.history.jobs) {
    const Job* const now = scene.state.job(id);
    if (now != nullptr && now->spec.account.get() == job.record.spec.account.get())
      in_use.insert(now->spec.account.get());
  }
  for (const std::string& account : in_use)
    if (payers_of(change, change.before, account) != payers_of(change, change.after, account))
      return "moved the jobs or usage of " + account + " to other accounts";
  return "";
}

}  // namespace

void check_delegated_change(Scene& scene, const Subject& sender, const PolicyControl& control,
                            const Rights& before, const Rights& after) {
  const Change change{sender, before, after};
  const Association& named = control.policy.association;
  const Association* const old = before.find(named.account, named.user);
  if (top_above(change, old != nullptr ? *old : named) == nullptr || control.reset_used)
    scene.findings.broken(Rule::kPermission, sender.user, " could change ", label(named));
  const bool has_new_text = old == nullptr || old->description != named.description;
  if (!control.remove && ((named.account == "root" && old == nullptr) ||
                          (has_new_text && named.description.find('\xe9') != std::string::npos)))
    scene.findings.broken(Rule::kDelegation, sender.user, " stored a reserved name or an odd text");
  for (const std::string& what : {foreign_record(change), foreign_default(change), excess(change),
                                  moved_usage(scene, change)})
    if (!what.empty()) scene.findings.broken(Rule::kDelegation, sender.user, " ", what);
}

}  // namespace xce::sim
