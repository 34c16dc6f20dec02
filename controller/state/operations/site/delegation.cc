#include "controller/state/operations/site/delegation.h"

#include <algorithm>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "common/base/utf8.h"
#include "controller/state/operations/site/own_membership.h"
#include "controller/state/operations/site/queues.h"
#include "controller/state/tables/roles.h"
#include "model/accounting/inheritance.h"
#include "model/accounting/queue_limits.h"
#include "model/accounting/quota.h"
#include "model/codes/access.h"
#include "model/codes/site.h"
#include "model/types/fields.h"
#include "model/types/size.h"

namespace xce::state {
namespace {

constexpr size_t kMaxSubAccounts = 1000, kMaxRecordBytes = 4096;

// Each of these returns the setting by which `wanted` would exceed the coordinated account, or "".
// A value that an administrator has put into `old` may stay.

std::string excess_in_quota(const Quota& old, const Quota& wanted, const Quota& bound) {
  std::string excess;
  size_t place = 0;
  each_field(wanted, [&](const char* name, uint32_t /*value*/) {
    const QuotaField field = kQuotaFields[place++];
    const std::optional<uint32_t> limit = quota_limit(wanted, field);
    if (is_limit_field(field) && limit && limit != quota_limit(old, field) &&
        exceeds(bound, field, *limit)) {
      excess = absl::StrCat(name, " is ", bound.*field);
    }
  });
  return excess;
}

template <typename Item, typename Amount>
std::optional<uint64_t> amount_in(const std::vector<Item>& list, std::string Item::*name,
                                  Amount Item::*amount, const std::string& wanted) {
  for (const Item& item : list)
    if (item.*name == wanted) return item.*amount;
  return std::nullopt;
}

template <typename Item, typename Amount>
std::string excess_in_list(const std::vector<Item>& old, const std::vector<Item>& wanted,
                           const std::vector<Item>& bound, std::string Item::*name,
                           Amount Item::*amount, const char* setting) {
  for (const Item& item : wanted) {
    const std::optional<uint64_t> most = amount_in(bound, name, amount, item.*name);
    if (most && item.*amount > *most && amount_in(old, name, amount, item.*name) != item.*amount)
      return absl::StrCat(setting, " of ", item.*name, " is ", *most);
  }
  return "";
}

std::string excess_in_limits(const AccountChain& top, const Association& old,
                             const Association& wanted) {
  std::string excess;
  const auto note = [&excess](const std::string& found) {
    if (!found.empty()) excess = found;
  };
  const Quota per_user = user_quota(top);
  note(excess_in_quota(old.user_defaults, wanted.user_defaults, per_user));
  if (!wanted.user.empty()) note(excess_in_quota(old.quota, wanted.quota, per_user));
  const auto note_queues = [&](const Quota& bound) {
    for (const QueueQuota& entry : wanted.queue_limits) {
      const Quota* const kept = queue_quota(old, entry.queue);
      note(excess_in_quota(kept == nullptr ? Quota() : *kept, entry.quota, bound));
    }
  };
  note_queues(per_user);
  note(excess_in_list(old.job_budgets, wanted.job_budgets, job_budgets(top), &TimeBudget::resource,
                      &TimeBudget::minutes, "the budget per job in minutes"));
  for (const Association* const link : top) {
    note(excess_in_quota(old.quota, wanted.quota, link->quota));
    note_queues(link->quota);
    note(excess_in_quota(old.user_defaults, wanted.user_defaults, link->quota));
    note(excess_in_list(old.max_gres, wanted.max_gres, link->max_gres, &Gres::name, &Gres::count,
                        "the limit"));
    note(excess_in_list(old.budgets, wanted.budgets, link->budgets, &TimeBudget::resource,
                        &TimeBudget::minutes, "the budget in minutes"));
  }
  return excess;
}

std::string excess_in_qos(const Tables& tables, const AccountChain& top, const Association& old,
                          const Association& wanted) {
  const std::vector<std::string> allowed = allowed_qos(top);
  for (const std::string& qos : wanted.qos)
    if (!allowed.empty() && !is_one_of(allowed, qos) && !is_one_of(old.qos, qos))
      return absl::StrCat("it may not use QOS ", qos);
  if (!allowed.empty() || !tables.follows(rule::kGrantedQos)) return "";
  std::vector<std::string> named = wanted.qos;
  if (wanted.default_qos != old.default_qos) named.push_back(wanted.default_qos);
  for (const std::string& name : named) {
    const Qos* const qos = tables.policies.qos(name);
    if (qos != nullptr && !is_qos_granted(top, *qos) && !is_one_of(old.qos, name))
      return absl::StrCat("it may not use QOS ", name);
  }
  return "";
}

// check_guarantees() bounds their sum, but only below an account that has one.
std::string excess_in_guarantees(const Association& top, const Association& old,
                                 const Association& wanted) {
  if (top.guaranteed_cpus == 0 && wanted.guaranteed_cpus > old.guaranteed_cpus)
    return "it has no guaranteed CPUs";
  if (top.guaranteed_gpus == 0 && wanted.guaranteed_gpus > old.guaranteed_gpus)
    return "it has no guaranteed GPUs";
  for (const Gres& type : wanted.guaranteed_gres) {
    const auto count_in = [&type](const Association& of) {
      return amount_in(of.guaranteed_gres, &Gres::name, &Gres::count, type.name).value_or(0);
    };
    if (count_in(top) == 0 && type.count > count_in(old))
      return absl::StrCat("it has no guaranteed ", type.name);
  }
  return "";
}

// A guarantee of this account or of one below it, for a resource of which `top` has none.
std::string unbounded_guarantee(const Tables& tables, const Association& top,
                                const Association& account) {
  std::string excess = excess_in_guarantees(top, {}, account);
  for (const std::string& child : tables.policies.sub_accounts_of(account.account)) {
    tables.count_progress();
    if (excess.empty()) excess = unbounded_guarantee(tables, top, *tables.policies.account(child));
  }
  return excess;
}

// A guarantee is a part of the next one above it. If it moves out of that one, it counts as well.
std::string excess_by_move(const Tables& tables, const Association& top, const Association& old,
                           const Association& wanted) {
  const AccountChain stays = account_chain(tables.policies.all(), wanted.parent, "");
  for (const Association* const link : account_chain(tables.policies.all(), old.parent, ""))
    if (!absl::c_linear_search(stays, link) && !excess_in_guarantees(top, {}, *link).empty())
      return unbounded_guarantee(tables, top, wanted);
  return "";
}

// Its children then compete with other accounts, from which any new share would take.
std::string excess_in_shares(const Association& top, const Association* old,
                             const Association& wanted) {
  const bool keeps_shares = old != nullptr && old->shares == wanted.shares &&
                            old->parent_shares == wanted.parent_shares &&
                            old->parent == wanted.parent;
  return top.parent_shares && !keeps_shares ? "it has no fair share of its own" : "";
}

struct TreeSize {
  size_t accounts = 0, height = 0;  // without the account itself
};

TreeSize size_below(const Tables& tables, const std::string& account) {
  TreeSize size;
  for (const std::string& child : tables.policies.sub_accounts_of(account)) {
    tables.count_progress();
    const TreeSize below = size_below(tables, child);
    size = {size.accounts + 1 + below.accounts, std::max(size.height, 1 + below.height)};
  }
  return size;
}

// Beyond the longest chain, a member's jobs would no longer count for the accounts at its top.
Result check_tree_size(const Tables& tables, const Association& top, const Association* old,
                       const Association& wanted) {
  if (!wanted.user.empty() || (old != nullptr && old->parent == wanted.parent)) return {};
  const size_t above = account_chain(tables.policies.all(), wanted.parent, "").size();
  if (above + 1 + size_below(tables, wanted.account).height >= kMaxAccountDepth)
    return refuse(code::kInvalidAccountParent(wanted.account, kMaxAccountDepth - 1));
  if (old == nullptr && size_below(tables, top.account).accounts >= kMaxSubAccounts)
    return refuse(code::kTooManySubAccounts(top.account, kMaxSubAccounts));
  return {};
}

size_t bytes_of_record(const Association& association) {
  Policy policy;
  policy.association = association;
  return encoded_bytes(policy);
}

// Whether the text is UTF-8, as a configuration file needs. A name also has no control characters.
bool is_plain_text(std::string_view text, bool is_name) {
  while (!text.empty()) {
    const auto [point, bytes] = utf8::decode(text);
    if (bytes == 0 || (is_name && utf8::is_control(point))) return false;
    text.remove_prefix(bytes);
  }
  return true;
}

// The texts of a record that are not plain. Other checks cover the names of accounts, queues and QOS.
std::set<std::string> odd_texts_of(const Association& record) {
  std::set<std::string> odd;
  const auto check = [&odd](const std::string& text, bool is_name = true) {
    if (!is_plain_text(text, is_name)) odd.insert(text);
  };
  check(record.description, /*is_name=*/false);
  check(record.organization, /*is_name=*/false);
  check(record.user);
  for (const std::string& name : record.coordinators) check(name);
  for (const Gres& limit : record.max_gres) check(limit.name);
  for (const Gres& type : record.guaranteed_gres) check(type.name);
  for (const TimeBudget& budget : record.budgets) check(budget.resource);
  return odd;
}

// Removing such an account would take its jobs and usage off the bill of the accounts above it.
// Adding it would take them over, or the access that a rule gives to its name.
bool is_name_in_use(const Tables& tables, const std::string& account) {
  if (absl::EqualsIgnoreCase(account, "root")) return true;  // the top of the tree in Slurm
  const auto line = tables.ledger.lines().lower_bound({account, "", ""});
  if (line != tables.ledger.lines().end() && line->first.account == account) return true;
  const auto in_queue = [&](const auto& entry) {
    return is_one_of(entry.second.allowed_accounts, account) ||
           is_one_of(entry.second.denied_accounts, account);
  };
  const auto in_reservation = [&](const auto& entry) {
    return is_one_of(entry.second.accounts, account) ||
           is_one_of(entry.second.denied_accounts, account);
  };
  return !tables.jobs.of_account(account).empty() || absl::c_any_of(tables.queues, in_queue) ||
         absl::c_any_of(tables.reservations, in_reservation);
}

// The coordinated account that contains the record before and after the change, or null.
const Association* top_for(const Tables& tables, const Identity& who, const Association* old,
                           const Association& wanted, bool removes) {
  if (!wanted.user.empty())
    return wanted.user == "root" ? nullptr : coordinated_top(tables, who, wanted.account);
  const Association* const before =
      old == nullptr ? nullptr : coordinated_top(tables, who, old->parent);
  if (removes) return before;
  const Association* const after = coordinated_top(tables, who, wanted.parent);
  return old == nullptr || before == after ? after : nullptr;
}

}  // namespace

Result check_delegation(const Tables& tables, const Identity& who, const PolicyControl& control,
                        const Association& wanted) {
  const PolicyTable& policies = tables.policies;
  const Association* const there = policies.member(wanted.account, wanted.user);
  const Association* const top = top_for(tables, who, there, wanted, control.remove);
  if (top == nullptr)
    return refuse(code::kAccountNotCoordinated(association_key(wanted.account, wanted.user)));
  if (control.reset_used) return refuse(authz::role_required(authz::Right::kUsage));
  if (wanted.user.empty() && (control.remove || there == nullptr) &&
      is_name_in_use(tables, wanted.account)) {
    return refuse(code::kAccountNameNeedsAdmin(wanted.account));
  }
  if (!wanted.user.empty() && wanted.user == who.user && tables.follows(rule::kOwnMembership))
    if (Result r = check_own_membership(tables, *top, wanted, control.remove); r.status) return r;
  if (control.remove) return {};
  if (wanted.is_default && !wanted.user.empty()) {
    const std::string old_default = policies.default_account(wanted.user);
    if (!old_default.empty() && coordinated_top(tables, who, old_default) == nullptr)
      return refuse(code::kDefaultAccountNotCoordinated(wanted.user));
  }
  const Association old = there != nullptr ? *there : Association();
  if (bytes_of_record(wanted) > std::max(kMaxRecordBytes, bytes_of_record(old)))
    return refuse(code::kDelegatedRecordTooLarge(kMaxRecordBytes));
  if (!absl::c_includes(odd_texts_of(old), odd_texts_of(wanted)))
    return refuse(code::kDelegatedTextInvalid());
  if (Result r = check_tree_size(tables, *top, there, wanted); r.status != 0) return r;
  const AccountChain chain = account_chain(policies.all(), top->account, "");
  for (const std::string& excess :
       {excess_in_limits(chain, old, wanted), excess_in_qos(tables, chain, old, wanted),
        excess_in_shares(*top, there, wanted), excess_in_guarantees(*top, old, wanted),
        excess_by_move(tables, *top, old, wanted)}) {
    if (!excess.empty()) return refuse(code::kMoreThanAccountHas(excess, top->account));
  }
  return {};
}

}  // namespace xce::state
