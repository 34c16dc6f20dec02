#include "controller/state/queries/changes.h"

#include <algorithm>
#include <set>
#include <type_traits>

#include "absl/strings/str_cat.h"
#include "controller/state/tables/roles.h"
#include "controller/state/tables/tables.h"
#include "model/configuration/records.h"
#include "model/configuration/scheduling.h"
#include "model/fit/parts.h"
#include "model/types/size.h"

namespace xce::state {
namespace {

using Kind = RecordChange::Kind;

// For one command.
constexpr size_t kMaxConfigurationRecords = 1000;
constexpr size_t kMaxJobsOrHosts = 100;
constexpr size_t kMaxCopiedBytes = size_t{1} << 20;  // of old values; exceeded by one record

template <typename Record>
RecordCopy copy_of(const Record* record, size_t* bytes) {
  if (record == nullptr) return {};
  *bytes += encoded_bytes(*record);
  return *record;
}

template <typename Record>
const Record* find_in(const std::map<std::string, Record>& records, const std::string& name) {
  const auto found = records.find(name);
  return found == records.end() ? nullptr : &found->second;
}

ClusterSettings cluster_settings(const Tables& tables) {
  ClusterSettings settings{tables.access, tables.slurm_release, ""};
  settings.cluster_name = tables.cluster_name;
  settings.host_weights = tables.host_weights.lists();
  for (const auto& [name, queue] : tables.queues) {
    if (queue.is_default) settings.default_queue = name;
  }
  return settings;
}

RecordCopy job_settings(const Job* job, uint32_t modify_mask, size_t* bytes) {
  if (job == nullptr) return {};
  JobSettings settings{job->state,      job->desired,       job->user_hold,
                       job->admin_hold, job->admin_suspend, nullptr};
  if (modify_mask == 0) return settings;
  JobSpec spec = job->spec;
  spec.body = nullptr;
  spec.step = nullptr;
  spec.array.clear();
  if ((modify_mask & bit_of(JobChange::dependencies)) == 0) spec.dependencies.clear();
  *bytes += encoded_bytes(spec, /*full=*/false);
  settings.spec = std::make_shared<const JobSpec>(std::move(spec));
  return settings;
}

RecordCopy current(const Tables& tables, const Op& op, const RecordChange& of, size_t* bytes) {
  tables.count_progress();
  const std::string& name = of.name;
  switch (of.kind) {
    case Kind::kQueue: return copy_of(find_in(tables.queues, name), bytes);
    case Kind::kReservation: return copy_of(find_in(tables.reservations, name), bytes);
    case Kind::kPolicy: return copy_of(tables.policies.find(name), bytes);
    case Kind::kHost: return copy_of(tables.hosts.find(name), bytes);
    case Kind::kLimits:
      if (name.empty()) return tables.limits.each();
      return name == kAllUsers ? tables.limits.all() : tables.limits.of(name);
    case Kind::kCluster: return cluster_settings(tables);
    case Kind::kUser: return UserSettings{tables.policies.default_account(name)};
    case Kind::kJob:
      return job_settings(tables.jobs.find(of.job), std::get<JobControl>(op).modify_mask, bytes);
  }
  return {};
}

// Copies the records that each kind of command names.
class OldValues {
 public:
  OldValues(const Tables& tables, const Command& command) : tables_(tables), command_(command) {}
  CommandChanges take() { return std::move(changes_); }

  void operator()(const QueueControl& control) {
    add_record(control.queue);
    add(Kind::kCluster, "cluster", "");
  }
  void operator()(const ReservationControl& control) { add_record(control.reservation); }
  void operator()(const LimitControl& control) { add_record(control); }
  void operator()(const PolicyControl& control) {
    add(Kind::kPolicy, key_of(control.policy), key_of(control.policy));
    const std::string& user = control.policy.association.user;
    if (!user.empty()) add(Kind::kUser, "user " + user, user);
  }
  void operator()(const ConfigChange& change) {
    if (change.check_only) return;
    add(Kind::kCluster, "cluster", "");
    if (!change.put.scheduling.empty()) add(Kind::kPolicy, kSchedulingKey, kSchedulingKey);
    const auto add_one = [this](const auto& record) { add_record(record); };
    each_record(change.remove, add_one);
    each_record(change.put, add_one);
  }
  void operator()(const HostControl& control) {
    if (command_.who.role == Role::kController) return;  // thousands may come in one entry
    if (!control.name.empty()) add_host(control.name);
    for (const std::string& name : control.hosts) add_host(name);
    if (!control.all) return;
    for (const auto& [name, host] : tables_.hosts.all()) add_host(name);
  }
  void operator()(const PoolControl& control) {
    if (command_.who.role == Role::kScheduler) return;
    for (const InstanceChange& change : control.items) {
      if (!change.host.empty()) add_host(change.host);
    }
  }
  void operator()(const JobControl& control) {
    if (control.action > JobAction::kRequeueHold) return;  // reports of daemons and of the job
    for (const JobId id : control.ids) add_other_names(id);
    for (size_t i = 0; i < control.ids.size(); ++i) {
      if (is_full(kMaxJobsOrHosts)) {
        changes_.left_out += control.ids.size() - i;
        return;
      }
      tables_.count_progress();
      const JobId id = control.ids[i];
      const Job* const job = control.whole_array ? tables_.jobs.find(id) : nullptr;
      if (!control.whole_array || !add_array(job != nullptr ? job->array_id : id)) add_job(id, 1);
    }
  }
  void operator()(const TokenControl& control) {
    const bool all = control.action == TokenAction::kRevokeAll;
    if (!all && control.action != TokenAction::kRevoke) return;
    const std::string& user = control.token.user.empty() ? command_.who.user : control.token.user;
    for (auto it = tables_.tokens.upper_bound({user, ""});
         it != tables_.tokens.end() && it->first.first == user; ++it) {
      tables_.count_progress();
      const ApiToken& token = it->second;
      const bool is_named = token.id == control.token.id || token.name == control.token.id;
      if (token.revoked_ms != 0 || !(all || is_named)) continue;
      add_other_name("token " + token.id);
      if (!token.name.empty()) add_other_name("token " + token.name);
    }
  }
  template <typename Other>
  void operator()(const Other& /*op*/) {}

 private:
  bool is_full(size_t max_records) const {
    return changes_.records.size() >= max_records || changes_.bytes >= kMaxCopiedBytes;
  }

  void add(Kind kind, std::string object, std::string name, JobId job = 0) {
    tables_.count_progress();
    if (is_full(kMaxConfigurationRecords)) {
      ++changes_.left_out;
      return;
    }
    if (!objects_.insert(object).second) return;
    changes_.bytes += object.size() + name.size();
    RecordChange& change = changes_.records.emplace_back();
    change.kind = kind;
    change.object = std::move(object);
    change.name = std::move(name);
    change.job = job;
    change.before = current(tables_, command_.op, change, &changes_.bytes);
  }

  template <typename Record>
  void add_record(const Record& record) {
    if constexpr (std::is_same_v<Record, Queue>) {
      add(Kind::kQueue, record_key(record), record.name);
    } else if constexpr (std::is_same_v<Record, Reservation>) {
      add(Kind::kReservation, record_key(record), record.name);
    } else if constexpr (std::is_same_v<Record, LimitControl>) {
      add(Kind::kLimits, record_key(record), record.user);
    } else {
      add(Kind::kPolicy, record_key(record), record_key(record));
    }
  }

  void add_host(const std::string& name) {
    if (is_full(kMaxJobsOrHosts)) {
      ++changes_.left_out;
    } else {
      add(Kind::kHost, "host " + name, name);
    }
  }

  void add_job(JobId id, uint32_t tasks) {
    std::string object = absl::StrCat("job ", id);
    if (tasks > 1) absl::StrAppend(&object, "-", id + tasks - 1);
    add(Kind::kJob, std::move(object), "", id);
  }

  void add_other_name(const std::string& name) {
    if (changes_.other_names.insert(name).second) changes_.bytes += name.size();
  }

  void add_other_names(JobId id) {
    tables_.count_progress();
    const Job* job = tables_.jobs.find(id);
    if (job != nullptr && job->spec.step != nullptr) {
      add_other_name(absl::StrCat("job ", job->spec.step->job));
      job = tables_.jobs.find(job->spec.step->job);
    }
    if (job != nullptr && fit::is_heterogeneous(job->spec))
      add_other_name(absl::StrCat("job ", job->id, "-", job->id + fit::reserved_ids(job->spec)));
  }

  bool add_array(JobId array) {
    const IdSet& ids = tables_.jobs.of_array(array);
    if (ids.empty()) return false;
    if (!objects_.insert(absl::StrCat("array ", array)).second) return true;
    const JobId last = *ids.rbegin();
    changes_.arrays.emplace_back(*ids.begin(), last + tables_.jobs.find(last)->tasks - 1);
    size_t remaining = ids.size();
    for (auto it = ids.begin(); it != ids.end() && !is_full(kMaxJobsOrHosts); ++it, --remaining)
      add_job(*it, tables_.jobs.find(*it)->tasks);
    changes_.left_out += remaining;
    return true;
  }

  const Tables& tables_;
  const Command& command_;
  CommandChanges changes_;
  std::set<std::string> objects_;  // a command may name one twice
};

}  // namespace

std::optional<CommandChanges> note_old_values(const Tables& tables, const Command& command) {
  OldValues old(tables, command);
  std::visit(old, command.op);
  CommandChanges changes = old.take();
  if (command.who.with_roles) changes.role = role_of(tables, command.who);
  if (changes.records.empty() && changes.other_names.empty() && changes.role == SiteRole::kUser)
    return std::nullopt;
  return changes;
}

void note_new_values(const Tables& tables, const Command& command, const Result& result,
                     CommandChanges* changes) {
  if (result.status != 0) {
    *changes = {
        changes->role, {}, 0, std::move(changes->arrays), 0, std::move(changes->other_names)};
    return;
  }
  for (RecordChange& change : changes->records)
    change.after = current(tables, command.op, change, &changes->bytes);
  changes->bytes += changes->records.capacity() * sizeof(RecordChange);
}

}  // namespace xce::state
