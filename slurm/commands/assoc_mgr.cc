#include "slurm/commands/assoc_mgr.h"

#include <cstdint>
#include <map>
#include <optional>
#include <set>

#include "absl/algorithm/container.h"
#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "frontend/session/terminal.h"
#include "frontend/text/slurm_settings.h"
#include "model/accounting/budget.h"
#include "model/accounting/inheritance.h"
#include "model/accounting/queue_limits.h"
#include "model/text/parse.h"
#include "model/text/words.h"
#include "model/types/gpu_fractions.h"
#include "slurm/cluster_name.h"
#include "slurm/command.h"
#include "slurm/display/account_row.h"
#include "slurm/display/budgets.h"
#include "slurm/display/rows.h"
#include "slurm/display/show.h"
#include "slurm/stored_names.h"
#include "submission/slurm/words.h"

namespace xce::slurm {
namespace {

// What the unfinished jobs of an account, a user or a QOS count against its limits.
struct CurrentUse {
  uint64_t running = 0, submitted = 0, cpus = 0, gpus = 0, memory_mb = 0;
  std::set<std::string> hosts;

  void add(const Job& job) {
    submitted += job.tasks;
    if (!has_hosts(job.state)) return;
    ++running;
    cpus += cpus_of(job);
    memory_mb += memory_mb_of(job);
    for (const Gres& gres : gres_of(job)) gpus += is_gpu(gres.name) ? gres.count : 0;
    for (const Alloc& alloc : job.allocs) hosts.insert(alloc.host);
  }
};

// "60(2)", or "N(2)" without a limit.
std::string limit_and_use(const Quota& quota, QuotaField field, uint64_t use) {
  const std::optional<uint32_t> limit = shown_limit(quota, field);
  return absl::StrCat(limit ? absl::StrCat(*limit) : "N", "(", use, ")");
}

std::string resources_and_use(const Quota& quota, const CurrentUse& use) {
  return absl::StrCat("cpu=", limit_and_use(quota, &Quota::max_cpus, use.cpus),
                      ",mem=", limit_and_use(quota, &Quota::max_memory_mb, use.memory_mb),
                      ",node=", limit_and_use(quota, &Quota::max_hosts, use.hosts.size()),
                      ",gres/gpu=", limit_and_use(quota, &Quota::max_gpus, use.gpus));
}

// Each budget with the minutes used, as in "cpu=6000(12),mem=N(1200)".
std::string budgets_and_use(const Policy& policy) {
  std::vector<std::string> parts;
  for (const std::string name : Resources::kNames) {
    std::string limit = "N";
    for (const TimeBudget& budget : budgets_of(policy)) {
      if (budget.resource == name) limit = absl::StrCat(budget.minutes);
    }
    parts.push_back(
        absl::StrCat(name, "=", limit, "(", used_seconds(used_of(policy), name) / 60, ")"));
  }
  const std::string wall = parts[Resources::kWall].substr(parts[Resources::kWall].find('='));
  parts.erase(parts.begin() + Resources::kWall);
  return absl::StrCat("GrpTRESMins=", absl::StrJoin(parts, ","), " GrpWall", wall);
}

std::string limits_per_job(const Quota& quota) {
  std::vector<std::string> amounts;
  for (const cli::ResourceLimit& one : cli::kJobResourceLimits) {
    if (const auto limit = quota_limit(quota, one.field))
      amounts.push_back(absl::StrCat(one.name, "=", *limit));
  }
  const std::optional<uint32_t> seconds = quota_limit(quota, &Quota::max_time_s);
  return absl::StrCat("MaxWallPJ=", seconds ? absl::StrCat((uint64_t{*seconds} + 59) / 60) : "",
                      " MaxTRESPJ=", absl::StrJoin(amounts, ","));
}

std::string job_counts(const char* prefix, const char* suffix, const Quota& quota,
                       const CurrentUse& use) {
  return absl::StrCat(prefix, "Jobs", suffix, "=",
                      limit_and_use(quota, &Quota::max_running, use.running), " ", prefix,
                      "SubmitJobs", suffix, "=",
                      limit_and_use(quota, &Quota::max_submitted, use.submitted));
}

// Tells apart the jobs that count against a user's limits per queue.
std::string queue_suffix(const Association& of, const std::string& queue) {
  return queue_quota(of, queue) == nullptr ? "" : "\n" + queue;
}

class LimitRecords {
 public:
  explicit LimitRecords(const std::vector<Policy>& all) {
    for (const Policy& policy : all) policies_.emplace(key_of(policy), policy);
  }

  void count(const Job& job) {
    for (const Association* const of : account_chain(policies_, job.spec.account, job.spec.user))
      use_[association_key(of->account, of->user) + queue_suffix(*of, job.spec.queue)].add(job);
    use_["qos " + qos_text(job)].add(job);
    use_of_users_[qos_text(job)][job.spec.user].add(job);
  }

  // `partition` matters only for a user with limits per queue.
  std::vector<std::string> lines_of(const Policy& whole, const std::string& partition) {
    const bool is_split = !whole.association.queue_limits.empty();
    Policy policy = whole;
    if (is_split) policy.association = in_partition(whole.association, partition);
    const Association& of = policy.association;
    const bool is_qos = policy.kind == PolicyKind::kQos;
    AccountChain chain = account_chain(policies_, of.account, of.user);
    if (is_split) chain.front() = &of;
    const AccountRow row = limits_row(policy, chain);
    const CurrentUse& use = use_[key_of(policy) + queue_suffix(whole.association, partition)];
    std::vector<std::string> lines = {
        is_qos ? "QOS=" + policy.qos.name
               : absl::StrCat("ClusterName=", cluster_name(), " Account=", of.account,
                              " UserName=", cli::printable(of.user),
                              " Partition=", absl::StrJoin(of.queues, ",")),
        budgets_and_use(policy),
        job_counts("Grp", "", row.group, use),
        "GrpTRES=" + resources_and_use(row.group, use),
        limits_per_job(row.each),
        "MaxTRESMinsPJ=" + budgets_text(row.job_budgets)};
    if (!is_qos) {
      lines.push_back(job_counts("Max", "", row.each, use));
      return lines;
    }
    lines.emplace_back("User Limits");
    const Quota& quota = policy.qos.each_user;
    for (const auto& [user, own] : use_of_users_[policy.qos.name]) {
      lines.push_back(absl::StrCat(cli::printable(user), " ", job_counts("Max", "PU", quota, own),
                                   " MaxTRESPU=", resources_and_use(quota, own)));
    }
    return lines;
  }

 private:
  std::map<std::string, Policy> policies_;                                 // by key_of()
  std::map<std::string, CurrentUse> use_;                                  // the same
  std::map<std::string, std::map<std::string, CurrentUse>> use_of_users_;  // by QOS and user
};

}  // namespace

int show_assoc_mgr(cli::Session& session, const std::vector<std::string>& words, bool one_line) {
  constexpr char kLoad[] = "slurm_load_assoc_mgr_info";
  std::map<std::string, std::vector<std::string>> wanted;
  for (const std::string& word : words) {
    const std::string key = word.substr(0, word.find('='));
    const char* known = nullptr;
    for (const char* const name : {"users", "accounts", "qos", "flags"}) {
      if (key.size() < word.size() && begins_with(name, key)) known = name;
    }
    if (known == nullptr) return complain("invalid condition: " + word);
    wanted[known] = cli::split_commas(word.substr(key.size() + 1));
  }
  const auto all = session.read<std::vector<Policy>>("cannot list accounts", client::policies);
  if (!all.ok()) return complain(kLoad, all.status());
  const StoredNames stored(*all);
  stored.correct_accounts(&wanted["accounts"]);
  stored.correct_qos(&wanted["qos"]);
  const UserNames users = typed_users(absl::StrJoin(wanted["users"], ","));
  for (std::string& flag : wanted["flags"]) absl::AsciiStrToLower(&flag);
  const auto wants = [&wanted](const char* key, const std::string& value) {
    return wanted[key].empty() || absl::c_linear_search(wanted[key], value);
  };
  LimitRecords records(*all);
  JobFilter filter;
  filter.states = kAliveStates;
  const absl::Status read =
      read_jobs(session, filter, {}, false, [&records](const Job& job) { records.count(job); });
  if (!read.ok()) return complain(kLoad, read);
  for (const Policy& policy : *all) {
    const Association& of = policy.association;
    // An account's limits bind its users, so users= does not omit the accounts.
    const bool is_wanted = policy.kind == PolicyKind::kQos
                               ? wants("flags", "qos") && wants("qos", policy.qos.name)
                               : policy.kind == PolicyKind::kAssociation &&
                                     wants("flags", "assoc") && wants("accounts", of.account) &&
                                     (of.user.empty() || selects_user(users, of.user));
    if (!is_wanted) continue;
    std::vector<std::string> partitions = partitions_of(of);
    if (of.queue_limits.empty()) partitions.resize(1);
    const char* const separator = one_line ? " " : "\n    ";
    for (const std::string& partition : partitions)
      cli::print(absl::StrJoin(records.lines_of(policy, partition), separator) + "\n");
  }
  return 0;
}

}  // namespace xce::slurm
