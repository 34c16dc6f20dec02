#include "e2e/sim/fault_sim/system/role_checks.h"

#include <algorithm>
#include <variant>

#include "absl/algorithm/container.h"
#include "e2e/sim/fault_sim/system/delegation_checks.h"

namespace xce::sim {
namespace {

constexpr uint32_t kNamesAndPaths = bit_of(JobChange::name) | bit_of(JobChange::stdout_path) |
                                    bit_of(JobChange::stderr_path) | bit_of(JobChange::work_dir);

// A command can use only a role that the primary has seen, so only the groups that it looked up.
Subject sender_of(const Identity& who) {
  Subject sender(who.user);
  std::set<std::string> used;
  if (who.with_roles) used.insert(who.user);
  for (const std::string& group : who.groups)
    if (who.with_roles && sender.holders.count("@" + group) != 0) used.insert("@" + group);
  sender.holders = std::move(used);
  return sender;
}

const Association* association_in(const Op& op) {
  const auto* const control = std::get_if<PolicyControl>(&op);
  const bool is_one = control != nullptr && control->policy.kind == PolicyKind::kAssociation;
  return is_one ? &control->policy.association : nullptr;
}

void read_records(const state::State& state, Rights* rights) {
  rights->records.clear();
  for (const auto& [key, policy] : state.policies()) {
    const Association& record = policy.association;
    if (policy.kind == PolicyKind::kAssociation)
      rights->records[{record.account, record.user}] = record;
  }
}

void change_list(const std::vector<std::string>& added, const std::vector<std::string>& removed,
                 std::set<std::string>* list) {
  for (const std::string& entry : removed) list->erase(entry);
  list->insert(added.begin(), added.end());
}

std::vector<std::string> usable_qos(const Rights& rights, const std::string& account) {
  for (const Association* const link : rights.path_of(account))
    if (!link->qos.empty()) return link->qos;
  return {kQosName, kSlowQos};
}

// The state shows only the result of a whole entry, so this follows its commands one by one.
void change_record(const PolicyControl& control, Rights* rights) {
  Association wanted = control.policy.association;
  const Rights::Key key{wanted.account, wanted.user};
  if (control.remove) return (void)rights->records.erase(key);
  for (auto& [other_key, other] : rights->records)
    if (wanted.is_default && other.user == wanted.user) other.is_default = false;
  Association& record = rights->records[key];
  if (!control.with_resource_limits) wanted.coordinators = record.coordinators;
  if (!control.with_job_limits) {
    wanted.job_budgets = record.job_budgets;
    wanted.queue_limits = record.queue_limits;
  }
  if (!control.with_preemption) wanted.guaranteed_cpus = record.guaranteed_cpus;
  wanted.used = control.reset_used ? std::vector<TimeUsed>() : record.used;
  wanted.is_default = wanted.is_default || record.is_default;
  const std::vector<std::string> had = usable_qos(*rights, key.first);
  const bool is_changed_account = key.second.empty() && !record.account.empty();
  record = std::move(wanted);
  if (!is_changed_account) return;
  const std::vector<std::string> has = usable_qos(*rights, key.first);
  const auto is_lost = [&](const std::string& qos) {
    return absl::c_linear_search(had, qos) && !absl::c_linear_search(has, qos);
  };
  for (auto& [other_key, other] : rights->records)
    if (absl::c_linear_search(rights->path_of(other.account), &record))
      other.qos.erase(std::remove_if(other.qos.begin(), other.qos.end(), is_lost), other.qos.end());
}

// The checks of one entry's commands, in their order.
class EntryCheck {
 public:
  explicit EntryCheck(Scene* scene) : scene_(*scene), rights_(scene->rights.back()) {}

  void check(const Command& command, const Result& result) {
    const Subject sender = sender_of(command.who);
    const SiteRole role = rights_.role_of(sender);
    scene_.acted_as[&command] = role;
    SiteRole needed = role_for(command, result);
    if (const auto* const control = std::get_if<JobControl>(&command.op)) {
      if (result.count == 0) return;
      needed = SiteRole::kUser;
      const auto add = [&](JobId id, const JobControl& of_it) {
        const auto job = scene_.history.jobs.find(id);
        if (job == scene_.history.jobs.end()) return;
        needed = std::max(needed, role_for(sender, of_it, job->second.record));
      };
      for (const JobId id : control->ids) add(id, *control);
      for (const JobId id : control->downstream) add(id, {{id}, control->action});
      if (needed == SiteRole::kCoordinator && role == needed) count(Situation::kCoordinatedJob);
    }
    if (role == SiteRole::kOperator && needed == role) count(Situation::kOperatorCommand);
    // follow() checks changes of accounts, for which an operator does not rank above a coordinator.
    if (association_in(command.op) != nullptr && role != SiteRole::kAdministrator) return;
    if (role < needed)
      scene_.findings.broken(Rule::kPermission, "entry ", scene_.state.applied(), " accepts from ",
                             sender.user, " as ", role_name(role), " a command for the role ",
                             role_name(needed));
  }

  // `is_only_change`: no other command of the entry has changed an account.
  void follow(const Command& command, bool is_only_change) {
    if (const auto* const change = std::get_if<ConfigChange>(&command.op)) {
      if (change->check_only) return;
      const AccessPolicy &added = change->put.access, &removed = change->remove.access;
      change_list(added.administrators, removed.administrators, &rights_.administrators);
      change_list(added.operators, removed.operators, &rights_.operators);
      change_list(added.private_data, removed.private_data, &rights_.private_data);
      rights_.since = scene_.state.applied();
    }
    if (association_in(command.op) == nullptr) return;
    const Rights before = rights_;
    change_record(std::get<PolicyControl>(command.op), &rights_);
    if (is_only_change) read_records(scene_.state, &rights_);
    rights_.since = scene_.state.applied();
    const Subject sender = sender_of(command.who);
    if (before.role_of(sender) == SiteRole::kAdministrator) return;
    count(Situation::kDelegatedChange);
    check_delegated_change(scene_, sender, std::get<PolicyControl>(command.op), before, rights_);
  }

  void finish() {
    if (rights_.since != scene_.rights.back().since) scene_.rights.push_back(std::move(rights_));
    read_records(scene_.state, &scene_.rights.back());
  }

 private:
  void count(Situation situation) { scene_.report.coverage.count(situation); }

  // An operation that is not listed here needs an administrator.
  SiteRole role_for(const Command& command, const Result& result) const {
    const Op& op = command.op;
    if (std::holds_alternative<Join>(op)) return SiteRole::kUser;
    if (std::holds_alternative<HostControl>(op) || std::holds_alternative<ReservationControl>(op))
      return SiteRole::kOperator;
    if (const auto* const control = std::get_if<TokenControl>(&op)) {
      const std::string& user = control->token.user;
      if (user.empty() || user == command.who.user) return SiteRole::kUser;
    }
    if (const auto* const control = std::get_if<ServiceControl>(&op)) {
      if (control->action > ServiceAction::kAllow) return SiteRole::kAdministrator;
      if (control->user.empty() || control->user == command.who.user) return SiteRole::kUser;
      return control->action == ServiceAction::kAllow ? SiteRole::kAdministrator
                                                      : SiteRole::kCoordinator;
    }
    const auto* const spec = std::get_if<JobSpec>(&op);
    if (spec != nullptr && spec->options->defines_service && spec->user == command.who.user)
      return SiteRole::kUser;
    const JobId first = result.job + (command.own_array_id ? 1 : 0);
    const Job* const job = spec == nullptr ? nullptr : scene_.state.job(first);
    if (job == nullptr || job->spec.user != command.who.user) return SiteRole::kAdministrator;
    return spec->priority > 0 ? SiteRole::kOperator : SiteRole::kUser;
  }

  // `job` is the record before the entry.
  SiteRole role_for(const Subject& sender, const JobControl& control, const Job& job) {
    const uint32_t mask = control.modify_mask;
    const bool is_own = job.spec.user == sender.user;
    if (!is_own && ((mask & kNamesAndPaths) != 0 || control.action > JobAction::kRequeueHold))
      return SiteRole::kAdministrator;
    if ((mask & bit_of(JobChange::admin_comment)) != 0) return SiteRole::kOperator;
    // An earlier command of this entry has created or changed the job.
    if (job.id == 0 || modified_.count(job.id) != 0) return SiteRole::kUser;
    if (mask != 0) modified_.insert(job.id);
    if (raises_limits(control, job)) return SiteRole::kOperator;
    if (is_own) return SiteRole::kUser;
    const bool moves_away = (mask & bit_of(JobChange::account)) != 0 &&
                            rights_.top_of(sender, control.modify.account) == nullptr;
    return moves_away || rights_.top_of(sender, job.spec.account) == nullptr
               ? SiteRole::kOperator
               : SiteRole::kCoordinator;
  }

  bool raises_limits(const JobControl& control, const Job& job) const {
    const JobSpec& to = control.modify;
    if ((control.modify_mask & bit_of(JobChange::priority)) != 0 &&
        to.priority > std::max(0, job.spec.priority))
      return true;
    const Job* const after = scene_.state.job(job.id);
    return (control.modify_mask & bit_of(JobChange::time_limit_s)) != 0 && has_hosts(job.state) &&
           after != nullptr && has_hosts(after->state) && after->attempt == job.attempt &&
           job.spec.time_limit_s != 0 && to.time_limit_s > job.spec.time_limit_s;
  }

  Scene& scene_;
  Rights rights_;
  std::set<JobId> modified_;
};

}  // namespace

void check_roles(Scene& scene, const Entry& entry, const state::Applied& applied) {
  scene.acted_as.clear();
  std::vector<size_t> accepted;
  size_t changes = 0;
  for (size_t i = 0; i < entry.commands.size(); ++i) {
    const Command& command = entry.commands[i];
    if (command.who.role != Role::kUser || absl::c_linear_search(applied.repeated, i)) continue;
    const bool changes_account = association_in(command.op) != nullptr;
    if (applied.results[i].status == 0) {
      accepted.push_back(i);
      changes += changes_account ? 1 : 0;
    } else if (changes_account && command.who.with_roles) {
      scene.report.coverage.count(Situation::kRefusedDelegation);
    }
  }
  const auto is_policy = [](const Event& event) { return std::holds_alternative<Policy>(event); };
  if (accepted.empty() && absl::c_none_of(applied.events, is_policy)) return;
  EntryCheck check(&scene);
  for (const size_t i : accepted) {
    check.check(entry.commands[i], applied.results[i]);
    check.follow(entry.commands[i], changes == 1);
  }
  check.finish();
}

}  // namespace xce::sim
