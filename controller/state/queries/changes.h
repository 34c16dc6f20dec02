// The records that a command names, before and after it, for the audit log. Submissions, dispatches
// and workers' reports have none. PURE: every controller notes the same, also in a replay.
#ifndef XCE_CONTROLLER_STATE_QUERIES_CHANGES_H_
#define XCE_CONTROLLER_STATE_QUERIES_CHANGES_H_

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "model/types/command.h"

namespace xce::state {

struct Tables;

// The settings that are in no other record.
struct ClusterSettings {
  AccessPolicy access;
  std::string slurm_release, default_queue;
  std::vector<HostWeight> host_weights = {};
  std::string cluster_name = {};
};
struct UserSettings {
  std::string default_account;
};
struct JobSettings {
  JobState state = JobState::kPending;
  Desired desired = {};
  bool user_hold = false, admin_hold = false, admin_suspend = false;
  // Null unless the command modifies the job. It has private fields, but no script or environment.
  std::shared_ptr<const JobSpec> spec;
};

// monostate: the record does not exist.
using RecordCopy = std::variant<std::monostate, Queue, Reservation, Policy, Limits, Host,
                                ClusterSettings, UserSettings, JobSettings>;

struct RecordChange {
  enum class Kind : uint8_t {
    kQueue,
    kReservation,
    kPolicy,
    kLimits,
    kHost,
    kCluster,
    kUser,
    kJob
  };
  Kind kind = Kind::kCluster;
  std::string object;  // "queue night", "job 17"; "job 17-26" for several tasks in one record
  std::string name;    // in its table
  JobId job = 0;
  RecordCopy before, after;
};

struct CommandChanges {
  SiteRole role = SiteRole::kUser;  // of the sender, before the command
  std::vector<RecordChange> records;
  size_t left_out = 0;                          // further records, beyond the limits
  std::vector<std::pair<JobId, JobId>> arrays;  // first and last ID of each whole array
  size_t bytes = 0;                             // that the copies take, about
  // Further names under which users know its objects: a step's job, a job's parts, a token's name.
  std::set<std::string> other_names = {};
  bool denied_a_job = false;  // the sender lacked a right for one of the jobs
};

struct Changes {
  std::map<size_t, CommandChanges> of_command;  // by position in the entry
};

// Call before the command is applied. Empty if there is nothing to note.
std::optional<CommandChanges> note_old_values(const Tables& tables, const Command& command);
// Call after it. The records of a refused command are dropped.
void note_new_values(const Tables& tables, const Command& command, const Result& result,
                     CommandChanges* changes);

}  // namespace xce::state

#endif  // XCE_CONTROLLER_STATE_QUERIES_CHANGES_H_
