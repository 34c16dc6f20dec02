#include "cli/commands/import/account_import.h"

#include <algorithm>
#include <optional>
#include <set>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "cli/commands/import/slurm_syntax.h"
#include "model/accounting/budget.h"
#include "model/accounting/queue_limits.h"
#include "model/accounting/quota.h"
#include "model/configuration/records.h"

namespace xce::cli {
namespace {

constexpr char kRootAccount[] = "root";
constexpr char kUsageIsNotImported[] =
    "past usage is not imported; subtract it from the budget (see 'sshare -o GrpTRESRaw')";

Policy association_policy(Association of) {
  Policy policy;
  policy.association = std::move(of);
  return policy;
}

Policy qos_policy(Qos qos) {
  Policy policy;
  policy.kind = PolicyKind::kQos;
  policy.qos = std::move(qos);
  return policy;
}

// Lowers the limits of `quota` to those of `other`.
void tighten(const Quota& other, Quota* quota) {
  for (const QuotaField field : kQuotaFields) {
    if (!is_limit_field(field)) continue;
    const std::optional<uint32_t> limit = quota_limit(other, field);
    if (limit && *limit < quota_limit(*quota, field).value_or(UINT32_MAX))
      set_quota_limit(quota, field, limit);
  }
}

void tighten(const std::vector<TimeBudget>& other, std::vector<TimeBudget>* budgets) {
  for (const TimeBudget& budget : other)
    if (std::none_of(budgets->begin(), budgets->end(), [&](const TimeBudget& own) {
          return own.resource == budget.resource && own.minutes <= budget.minutes;
        }))
      set_budget(budget.resource, budget.minutes, budgets);
}

bool is_qos_list(const Setting& setting) {
  return same_word(setting.key, "QOS") || same_word(setting.key, "QosLevel");
}

// Columns of `sacctmgr show qos` that say nothing.
bool is_default_column(const Setting& column) {
  return column.value.empty() || same_word(column.key, "ID") ||
         (same_word(column.key, "GraceTime") && column.value == "00:00:00") ||
         (same_word(column.key, "PreemptMode") && column.value == "cluster");
}

}  // namespace

AccountImport::AccountImport(ImportReport* report, AccessImport* access)
    : report_(report), access_(access) {
  Association root;
  root.account = kRootAccount;
  root.qos = {kNormalQos};
  records_[association_key(kRootAccount)] = association_policy(root);
}

absl::Status AccountImport::read_dump(const std::string& name, std::string_view text) {
  const std::vector<ConfigLine> lines = config_lines(text, Comments::kWholeLines);
  if (lines.empty())
    return absl::InvalidArgumentError(name + " is empty; recreate it with 'sacctmgr dump'");
  std::string parent = kRootAccount;
  for (const ConfigLine& line : lines) {
    report_->where = absl::StrCat(name, ":", line.number);
    Settings settings = dump_settings(line.text);
    const Setting head = settings.empty() ? Setting() : settings[0];
    if (!settings.empty()) settings.erase(settings.begin());
    Association of;
    if (same_word(head.key, "Parent")) {
      parent = head.value;
      if (records_.count(association_key(parent)) == 0)
        return absl::InvalidArgumentError(
            absl::StrCat(report_->where, ": account ", parent, " is not defined above this line"));
    } else if (same_word(head.key, "QOS")) {
      take_qos(head.value, settings);
    } else if (same_word(head.key, "Cluster") || same_word(head.key, "Machine")) {
      take_association(records_.at(association_key(kRootAccount)).association, settings);
    } else if (same_word(head.key, "Account") || same_word(head.key, "Project")) {
      of.account = head.value;
      of.parent = parent;
      if (of.account != kRootAccount) take_association(of, settings);
    } else if (same_word(head.key, "User")) {
      of.account = parent;
      of.user = head.value;
      access_->take_roles(of.user, &settings);
      const bool administrator = of.user == "root" && parent == kRootAccount;  // needs no account
      if (!administrator) take_association(of, settings);
    } else {
      return absl::InvalidArgumentError(
          report_->where + ": expected a line of 'sacctmgr dump', such as Account - 'lab'");
    }
  }
  report_->where = name;
  add_coordinators();
  return absl::OkStatus();
}

// A user's line may name an account that is defined below it.
void AccountImport::add_coordinators() {
  for (const auto& [account, users] : access_->coordinators()) {
    const auto record = records_.find(association_key(account));
    if (record == records_.end())
      report_->add(ImportReport::kMissing, "Coordinator=" + account, "the file lacks this account");
    else
      record->second.association.coordinators.assign(users.begin(), users.end());
  }
}

absl::Status AccountImport::read_qos(const std::string& name, std::string_view text) {
  std::vector<std::string> header;
  for (const ConfigLine& line : config_lines(text, Comments::kWholeLines)) {
    report_->where = absl::StrCat(name, ":", line.number);
    const std::vector<std::string> cells = absl::StrSplit(line.text, '|');
    const bool first = header.empty();
    if (first) header = cells;
    if (header[0] != "Name" || cells.size() != header.size())
      return absl::InvalidArgumentError(report_->where +
                                        ": expected the output of 'sacctmgr -P show qos'");
    Settings settings;
    for (size_t i = 1; i < cells.size(); ++i)
      if (!is_default_column({header[i], cells[i]})) settings.push_back({header[i], cells[i]});
    if (!first) take_qos(cells[0], settings);
  }
  if (header.empty())
    return absl::InvalidArgumentError(name + " is empty; recreate it with 'sacctmgr -P show qos'");
  return absl::OkStatus();
}

void AccountImport::take_qos(const std::string& name, const Settings& settings) {
  Qos& qos = qos_[name];
  qos.name = name;
  qos.min_run_s = min_run_s_;
  report_->add(ImportReport::kMade, "QOS " + name, "qos " + name);
  bool closed = false;
  for (const Setting& setting : settings) {
    if (const absl::Status taken = take_setting(setting, &qos); !taken.ok())
      closed = report_->refused(setting, taken, "qos " + name) || closed;
  }
  if (!preempts_by_qos_ && !qos.preempts.empty()) {
    report_->add(ImportReport::kByHand, "QOS " + name,
                 absl::StrCat("Preempt has no effect without PreemptType=preempt/qos; to use it, "
                              "run: xce qos modify ",
                              name, " --preempts ", absl::StrJoin(qos.preempts, ",")));
    qos.preempts.clear();
  }
  if (closed) set_quota_limit(&qos.all, &Quota::max_submitted, 0);
  if (!qos.budgets.empty()) report_->add(ImportReport::kByHand, "QOS " + name, kUsageIsNotImported);
}

AccountChain AccountImport::chain(const Association& of) const {
  AccountChain chain = account_chain(records_, of.user.empty() ? of.parent : of.account, "");
  chain.insert(chain.begin(), &of);
  return chain;
}

void AccountImport::take_association(Association of, const Settings& settings) {
  const std::string key = association_key(of.account, of.user);
  const bool cluster = key == association_key(kRootAccount);
  const std::string label = cluster           ? "Cluster"
                            : of.user.empty() ? "Account " + of.account
                                              : "User " + of.user;
  if (!cluster) report_->add(ImportReport::kMade, label, key);
  const InheritedQos inherited{allowed_qos(chain(of)), default_qos(chain(of))};
  Association group = of;  // a user has one quota for the Grp and the Max limits
  bool closed = false;
  for (const Setting& setting : settings) {
    const bool apart = !of.user.empty() && absl::StartsWithIgnoreCase(setting.key, "Grp");
    absl::Status taken = take_setting(setting, apart ? &group : &of, inherited);
    if (is_qos_list(setting) && setting.value.empty())
      taken = absl::FailedPreconditionError("the list of allowed QOS is empty");
    if (!taken.ok()) closed = report_->refused(setting, taken, key) || closed;
  }
  if (!of.user.empty() && (has_limits(group.quota) || !group.budgets.empty())) {
    of.quota = user_quota(chain(of));
    tighten(group.quota, &of.quota);
    of.budgets = group.budgets;
  }
  if (closed) set_quota_limit(&of.quota, &Quota::max_submitted, 0);
  if (!of.budgets.empty()) report_->add(ImportReport::kByHand, label, kUsageIsNotImported);
  const auto [record, fresh] = records_.try_emplace(key, association_policy(of));
  if (fresh)
    order_.push_back(key);
  else if (cluster || of.user.empty())
    record->second.association = of;
  else
    merge(of, &record->second.association);
}

// Slurm has an association for each partition of a user, and XCE has one with limits per queue. It
// gets the strictest of their budgets and lists of QOS.
void AccountImport::merge(const Association& other, Association* to) {
  const std::vector<std::string> allowed = allowed_qos(chain(other));
  const bool are_alike = allowed == allowed_qos(chain(*to)) && other.budgets.empty() &&
                         to->budgets.empty() &&
                         settings_hash(other.job_budgets) == settings_hash(to->job_budgets);
  add_partitions(other, to);
  tighten(other.budgets, &to->budgets);
  if (!are_alike) {
    to->job_budgets = job_budgets(chain(*to));
    tighten(job_budgets(chain(other)), &to->job_budgets);
  }
  std::vector<std::string> common;
  for (const std::string& name : allowed_qos(chain(*to)))
    if (std::count(allowed.begin(), allowed.end(), name) != 0) common.push_back(name);
  const std::string key = association_key(to->account, to->user);
  if (!common.empty())
    to->qos = common;
  else if (report_->refused({"QOS", ""},
                            absl::FailedPreconditionError(
                                "this user's per-partition associations have no QOS in common"),
                            key)) {
    set_quota_limit(&to->quota, &Quota::max_submitted, 0);
    for (QueueQuota& entry : to->queue_limits)
      set_quota_limit(&entry.quota, &Quota::max_submitted, 0);
  }
  to->is_default = to->is_default || other.is_default;
  if (!are_alike)
    report_->rows.back().xce += " (all partitions share the strictest budgets and list of QOS)";
}

std::vector<Policy> AccountImport::defined_qos() const {
  std::vector<Policy> out;
  out.reserve(qos_.size());
  for (const auto& [name, qos] : qos_) out.push_back(qos_policy(qos));
  return out;
}

std::vector<Policy> AccountImport::undefined_qos() const {
  std::set<std::string> names;
  for (const Policy& policy : associations()) {
    names.insert(policy.association.qos.begin(), policy.association.qos.end());
    names.insert(policy.association.default_qos);
  }
  for (const auto& [name, qos] : qos_) names.insert(qos.preempts.begin(), qos.preempts.end());
  std::vector<Policy> out;
  for (const std::string& name : names)
    if (!name.empty() && !defines_qos(name))
      out.emplace_back(qos_policy({name})).qos.min_run_s = min_run_s_;
  return out;
}

std::vector<Policy> AccountImport::associations() const {
  const Policy& top = records_.at(association_key(kRootAccount));
  const Association& root = top.association;
  // The root account is only needed for limits on the whole cluster, and for users or coordinators
  // of its own.
  const bool with_root = has_limits(root.quota) || !root.budgets.empty() ||
                         !root.job_budgets.empty() || !root.coordinators.empty() ||
                         std::any_of(order_.begin(), order_.end(), [this](const std::string& key) {
                           return records_.at(key).association.account == kRootAccount;
                         });
  std::vector<Policy> out;
  if (with_root) out.push_back(top);
  for (const std::string& key : order_) {
    Association& of = out.emplace_back(records_.at(key)).association;
    if (of.parent != kRootAccount || with_root) continue;
    of.parent.clear();
    if (of.qos.empty()) of.qos = root.qos;
    if (of.default_qos.empty()) of.default_qos = root.default_qos;
    inherit_limits(root.user_defaults, &of.user_defaults);
  }
  return out;
}

}  // namespace xce::cli
