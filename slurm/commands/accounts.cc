#include "slurm/commands/accounts.h"

#include <algorithm>
#include <map>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "frontend/text/parse.h"
#include "slurm/display/format.h"
#include "slurm/display/rows.h"
#include "slurm/display/show.h"
#include "slurm/display/words.h"

namespace xce::slurm {
namespace {

using cli::Setting;
using Words = std::vector<std::string>;

// ---- what is shown

// A user in an account, an account, a quality of service, or the cluster.
struct Row {
  Association of;
  Qos qos;
  Quota quota;                  // of whichever it is
  std::string default_account;  // of the user
};

std::string count_text(uint32_t count) { return count == 0 ? "" : absl::StrCat(count); }
std::string limit_text(uint32_t seconds) {
  return seconds == 0 ? "" : long_duration(Facts(), seconds);
}
// "cpu=100,gres/gpu=4".
std::string amounts_text(const Quota& quota) {
  Words parts;
  if (quota.max_cpus != 0) parts.push_back(absl::StrCat("cpu=", quota.max_cpus));
  if (quota.max_gpus != 0) parts.push_back(absl::StrCat("gres/gpu=", quota.max_gpus));
  return absl::StrJoin(parts, ",");
}
std::string job_amounts_text(const Quota& quota) {
  return quota.max_nodes == 0 ? "" : absl::StrCat("node=", quota.max_nodes);
}

#define TEXT(...) []([[maybe_unused]] const Row& row) -> std::string { return __VA_ARGS__; }
constexpr auto kNothing = [](const Row&) -> std::string { return ""; };
// Of a user a limit is his own, else it is of all together.
#define OF_USER(...) TEXT(row.of.user.empty() ? "" : __VA_ARGS__)
#define OF_ALL(...) TEXT(row.of.user.empty() ? __VA_ARGS__ : "")

constexpr Field<Row> kFields[] = {
    {"User", 0, "User", 10, TEXT(row.of.user)},
    {"Account", 0, "Account", 10, TEXT(row.of.account)},
    {"AdminLevel", 0, "Admin", 9, TEXT(row.of.user == "root" ? "Administrator" : "None")},
    {"Cluster", 0, "Cluster", 10, TEXT(kClusterName)},
    {"ControlHost", 0, "ControlHost", 15, kNothing},
    {"ControlPort", 0, "ControlPort", 12, kNothing},
    {"Coordinators", 0, "Coord Accounts", 20, kNothing},
    {"DefaultAccount", 0, "Def Acct", 10, TEXT(row.default_account)},
    {"DefaultQOS", 0, "Def QOS", 9, TEXT(row.of.qos.empty() ? "" : row.of.qos[0])},
    {"Description", 0, "Descr", 20, TEXT(row.of.account)},
    {"Fairshare", 0, "Share", 9, TEXT(absl::StrCat(std::max(row.of.shares, 1u)))},
    {"Flags", 0, "Flags", 20, kNothing},
    {"GraceTime", 0, "GraceTime", 10, kNothing},
    {"GrpJobs", 0, "GrpJobs", 7, OF_ALL(count_text(row.quota.max_running))},
    {"GrpSubmitJobs", 0, "GrpSubmit", 9, OF_ALL(count_text(row.quota.max_pending))},
    {"GrpTRES", 0, "GrpTRES", 13, OF_ALL(amounts_text(row.quota))},
    {"GrpTRESMins", 0, "GrpTRESMins", 13, kNothing},
    {"GrpTRESRunMins", 0, "GrpTRESRunMin", 13, kNothing},
    {"GrpWall", 0, "GrpWall", 11, kNothing},
    {"MaxJobs", 0, "MaxJobs", 7, OF_USER(count_text(row.quota.max_running))},
    {"MaxJobsPU", 0, "MaxJobsPU", 9, TEXT(count_text(row.qos.each_user.max_running))},
    {"MaxNodes", 0, "MaxNodes", 8, TEXT(count_text(row.quota.max_nodes))},
    {"MaxSubmitJobs", 0, "MaxSubmit", 9, OF_USER(count_text(row.quota.max_pending))},
    {"MaxSubmitPU", 0, "MaxSubmitPU", 11, TEXT(count_text(row.qos.each_user.max_pending))},
    {"MaxTRES", 0, "MaxTRES", 13, TEXT(job_amounts_text(row.quota))},
    {"MaxTRESMins", 0, "MaxTRESMins", 13, kNothing},
    {"MaxTRESPerNode", 0, "MaxTRESPerNode", 14, kNothing},
    {"MaxTRESPU", 0, "MaxTRESPU", 13, TEXT(amounts_text(row.qos.each_user))},
    {"MaxWall", 0, "MaxWall", 11, TEXT(limit_text(row.quota.max_time_s))},
    {"Name", 0, "Name", 10, TEXT(row.qos.name)},
    {"Organization", 0, "Org", 20, TEXT(row.of.account)},
    {"ParentName", 0, "Par Name", 10,
     OF_ALL(row.of.account.empty() || row.of.account == "root" ? ""
            : row.of.parent.empty()                            ? "root"
                                                               : row.of.parent)},
    {"Partition", 0, "Partition", 10, kNothing},
    {"Preempt", 0, "Preempt", 10, kNothing},
    {"PreemptMode", 0, "PreemptMode", 11, kNothing},
    {"Priority", 0, "Priority", 10,
     TEXT(row.qos.name.empty() ? "" : absl::StrCat(row.qos.priority))},
    {"QOS", 0, "QOS", 20, TEXT(absl::StrJoin(row.of.qos, ","))},
    {"RPC", 0, "RPC", 5, kNothing},
    {"Share", 0, "Share", 9, TEXT(absl::StrCat(std::max(row.of.shares, 1u)))},
    {"UsageFactor", 0, "UsageFactor", 11, TEXT("1.000000")},
};
#undef TEXT
#undef OF_USER
#undef OF_ALL

// ---- what is asked

constexpr char kAssociationFormat[] =
    "cluster,account,user,partition,share,grpjobs,grptres,grpsubmit,grpwall,grptresmins,maxjobs,"
    "maxtres,maxtrespernode,maxsubmit,maxwall,maxtresmins,qos,defaultqos,grptresrunmins";
constexpr AccountEntity kEntities[] = {
    {AccountEntity::kUser, "users", "User(s)", "user,defaultaccount,adminlevel"},
    {AccountEntity::kAccount, "accounts", "Account(s)", "account,description,organization"},
    {AccountEntity::kAssociation, "associations", "Association(s)", kAssociationFormat},
    {AccountEntity::kQos, "qos", "QOS(s)",
     "name,priority,gracetime,preempt,preemptmode,flags,usagefactor,grptres,grpjobs,grpsubmit,"
     "maxtres,maxwall,maxtrespu,maxjobspu,maxsubmitpu"},
    {AccountEntity::kCluster, "clusters", "Cluster(s)",
     "cluster,controlhost,controlport,rpc,share,grpjobs,grptres,grpsubmit,maxjobs,maxtres,"
     "maxsubmit,maxwall,qos,defaultqos"},
};

bool is_one_of(const Words& list, const std::string& name) {
  return list.empty() || std::find(list.begin(), list.end(), name) != list.end();
}

// Whether the request is about this record.
bool takes(const AccountRequest& request, const Policy& policy) {
  const Association& of = policy.association;
  const bool association = policy.kind == PolicyKind::kAssociation;
  switch (request.entity->kind) {
    case AccountEntity::kUser:
      return association && !of.user.empty() && is_one_of(request.names, of.user) &&
             is_one_of(request.accounts, of.account);
    case AccountEntity::kAccount:
      return association && of.user.empty() && is_one_of(request.names, of.account);
    case AccountEntity::kAssociation:
      return association && is_one_of(request.users, of.user) &&
             is_one_of(request.accounts, of.account);
    case AccountEntity::kQos:
      return policy.kind == PolicyKind::kQos && is_one_of(request.names, policy.qos.name);
    case AccountEntity::kCluster: return false;
  }
  return false;
}

// The records that are to be made: a user has one in each account.
std::vector<Policy> new_records(const AccountRequest& request) {
  std::vector<Policy> out;
  for (const std::string& name : request.names) {
    Policy policy;
    policy.kind =
        request.entity->kind == AccountEntity::kQos ? PolicyKind::kQos : PolicyKind::kAssociation;
    if (policy.kind == PolicyKind::kQos) policy.qos.name = name;
    if (request.entity->kind == AccountEntity::kAccount) policy.association.account = name;
    if (request.entity->kind == AccountEntity::kUser) {
      policy.association.user = name;
      for (const std::string& account : request.accounts) {
        policy.association.account = account;
        out.push_back(policy);
      }
    } else {
      out.push_back(policy);
    }
  }
  return out;
}

// What a removal takes away with it: the users of an account, who go first.
std::vector<Policy> with_users(const std::vector<Policy>& chosen, const std::vector<Policy>& all) {
  std::vector<Policy> out;
  for (const Policy& one : chosen) {
    for (const Policy& other : all)
      if (one.kind == PolicyKind::kAssociation && one.association.user.empty() &&
          other.association.account == one.association.account && !other.association.user.empty())
        out.push_back(other);
    out.push_back(one);
  }
  return out;
}

}  // namespace

absl::StatusOr<AccountRequest> AccountRequest::of(const Words& words) {
  AccountRequest request;
  for (const AccountEntity& entity : kEntities)
    if (!words.empty() && words[0].size() > 2 && begins_with(entity.name, words[0]))
      request.entity = &entity;
  if (request.entity == nullptr)
    return absl::InvalidArgumentError(
        "name what it is about: user, account, association, qos or cluster");
  const AccountEntity::Kind kind = request.entity->kind;
  const auto add = [](const std::string& list, Words* to) {
    for (std::string& name : cli::split_commas(list)) to->push_back(std::move(name));
  };
  for (size_t i = 1; i < words.size(); ++i) {
    const Setting one = cli::read_setting(words[i]);
    const auto is = [&one](const char* key) { return cli::same_word(one.key, key); };
    if (words[i].find('=') == std::string::npos) {
      bool flag = is("where") || is("set") || is("tree");
      for (const char* known : {"withassoc", "withdeleted", "withcoord", "wopinfo", "woplimits"})
        flag = flag || begins_with(words[i], known);
      if (begins_with(words[i], "withassoc")) request.associations = true;
      if (!flag) add(words[i], &request.names);
    } else if (is("format")) {
      request.format = one.value;
    } else if (is("name") || is("names")) {
      add(one.value, &request.names);
    } else if (is("user") || is("users")) {
      add(one.value, kind == AccountEntity::kUser ? &request.names : &request.users);
    } else if (is("account") || is("accounts")) {
      add(one.value, kind == AccountEntity::kAccount ? &request.names : &request.accounts);
    } else if (!is("cluster") && !is("clusters")) {
      request.settings.push_back(one);
    }
  }
  return request;
}

absl::StatusOr<std::string> shown(const AccountRequest& request, const Given& given,
                                  const std::vector<Policy>& all) {
  if (!request.settings.empty())
    return absl::InvalidArgumentError("Unknown condition: " + request.settings[0].key);
  const AccountEntity::Kind kind = request.entity->kind;
  std::map<std::string, std::string> defaults;  // accounts of users
  for (const Policy& policy : all)
    if (policy.association.is_default)
      defaults[policy.association.user] = policy.association.account;
  const bool each =
      request.associations || given.has("associations") || kind != AccountEntity::kUser;
  std::vector<Row> rows(kind == AccountEntity::kCluster ? 1 : 0);
  Words seen;  // users that have a row
  for (const Policy& policy : all) {
    if (!takes(request, policy)) continue;
    Row row{policy.association, policy.qos, policy.association.quota, ""};
    if (kind == AccountEntity::kQos) row.quota = policy.qos.all;
    if (const auto found = defaults.find(row.of.user); found != defaults.end())
      row.default_account = found->second;
    if (!each && !seen.empty() && is_one_of(seen, row.of.user)) continue;
    seen.push_back(row.of.user);
    rows.push_back(std::move(row));
  }
  std::string format = request.format;
  if (format.empty()) {
    format = request.entity->format;
    if (kind == AccountEntity::kUser && each) absl::StrAppend(&format, ",", kAssociationFormat);
  }
  Words unknown;
  auto columns = columns_of(Fields<Row>(kFields), Spelling::kBeginnings, format, &unknown);
  if (!unknown.empty()) return absl::InvalidArgumentError("Unknown field '" + unknown[0] + "'");
  const Look look = parsed_look(given, &columns);
  return render(columns, rows, look);
}

absl::StatusOr<std::vector<Policy>> changed(const AccountRequest& request, AccountChange change,
                                            const std::vector<Policy>& all) {
  const AccountEntity::Kind kind = request.entity->kind;
  const bool named = !request.names.empty() || !request.users.empty() || !request.accounts.empty();
  const bool whole =
      !request.names.empty() && (kind != AccountEntity::kUser || !request.accounts.empty());
  if (!named || (change == AccountChange::kAdd && !whole))
    return absl::InvalidArgumentError("say which: add account lab, add user ann account=lab");
  const auto is_there = [&](const Policy& policy) {
    return std::any_of(all.begin(), all.end(),
                       [&](const Policy& other) { return key_of(other) == key_of(policy); });
  };
  std::vector<Policy> chosen;
  if (change == AccountChange::kAdd) {
    for (const Policy& policy : new_records(request))
      if (!is_there(policy)) chosen.push_back(policy);
  } else {
    for (const Policy& policy : all)
      if (takes(request, policy)) chosen.push_back(policy);
  }
  if (change == AccountChange::kRemove) chosen = with_users(chosen, all);
  for (Policy& policy : chosen) {
    policy.modify_index = 0;  // the order of several changes is no conflict
    for (const Setting& setting : request.settings) {
      const absl::Status taken = kind == AccountEntity::kQos
                                     ? take_setting(setting, &policy.qos)
                                     : take_setting(setting, &policy.association);
      const bool for_people =
          cli::same_word(setting.key, "Description") || cli::same_word(setting.key, "Organization");
      if (!taken.ok() && !for_people)
        return absl::InvalidArgumentError(absl::StrCat("Unknown option: ", setting.key, "=",
                                                       setting.value, ": ",
                                                       std::string(taken.message())));
    }
  }
  return chosen;
}

}  // namespace xce::slurm
