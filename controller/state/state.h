// The replicated state machine: what the cluster knows, and how each log entry changes it. PURE:
// values in, values out; no clock (time comes with the entries), no randomness, no I/O, sorted
// containers only. Every controller applies the same entries in the same order and so holds the
// same state; that is what makes a standby a primary in no time.
//
// Start at state.cc, which hands each command to an operation. Each folder is a library that
// depends only on those below it:
//   .                     State; snapshot, restore and salvage take a state apart and rebuild it
//   operations/commands/  the commands about jobs and hosts: submit, control, scheduler, reports
//   operations/jobs/      a job's life: admission, holds, attempts, steps, recovery, lost hosts
//   operations/site/      the configuration: queues, accounts, limits, reservations
//   queries/              reading: listings, the workload, invariants, digests
//   tables/               the data and its indexes; Tables and ApplyContext
//   ledger/               the usage ledger
//   compat/               the rules that differ between releases
//
// Thread: none of its own. One thread applies; queries belong on that thread or between two
// applies. Pointers that queries return stay valid until the next apply.
//
// Who may do what rests on Command.who, which the service fills from the connection:
//   controller  Tick and HostLost (the primary makes them with that role); everything below too
//   worker      Join, Notify and UpdateResvals of the host named who.name. Join and Notify, even
//               an empty Notify, bring a lost host up again: propose one on a hello of such a host
//   scheduler   Join, Dispatches, PendReasons; control of any job, queue and host
//   apiserver   control of any job, queue and host; submits for spec.user (else for who.user)
//   user        submits as who.user, controls its own jobs (same user name); the user "root" with
//               uid 0 controls everything, and submits for spec.user too
// A user's role adds the rights in model/access/roles.h.
#ifndef XCE_CONTROLLER_STATE_STATE_H_
#define XCE_CONTROLLER_STATE_STATE_H_

#include <array>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "common/base/state_digest.h"
#include "common/base/version.h"
#include "controller/state/compat/meanings.h"
#include "controller/state/ledger/read.h"
#include "controller/state/ledger/read_books.h"
#include "controller/state/queries/listing.h"
#include "controller/state/queries/workload.h"
#include "controller/state/tables/active_scheduler.h"
#include "controller/state/tables/certificate_table.h"
#include "controller/state/tables/cluster_time.h"
#include "controller/state/tables/identity.h"
#include "controller/state/tables/job_facts.h"
#include "controller/state/tables/limit_table.h"
#include "controller/state/tables/lineage.h"
#include "controller/state/tables/service_table.h"
#include "controller/state/tables/token_table.h"
#include "model/types/command.h"
#include "model/types/event.h"
#include "model/types/reply.h"

namespace xce::state {

struct Changes;
class StateSink;
struct StateImpl;

// What an entry came to. Events carry the state after the whole entry, one per changed thing,
// removals first.
struct Applied {
  std::vector<Result> results;  // one a command, in order
  std::vector<Event> events;
  // Ended jobs that are no longer part of the state, as they were: history now, for the caller to
  // keep. The same entry always gives the same ones.
  std::vector<Job> departed;
  bool limits_changed = false;  // limits() has
  // Commands of which an earlier entry had the result: they changed nothing now.
  std::vector<size_t> repeated;
  // After the first entry in each second of the cluster's time, unless the entry is replayed or the
  // cluster's version is not this release's.
  std::optional<StateDigest> digest;
  // What the migration to a new version has changed, for the controller's log.
  std::vector<std::string> migration;
  // For the audit log; see queries/changes.h. Null if no command has any.
  std::shared_ptr<Changes> changes;
};

class State {
 public:
  // Empty but for the queue "default".
  State();
  ~State();
  State(const State&) = delete;
  State& operator=(const State&) = delete;

  // Applies one entry of the log. Indexes rise; an index that was applied before is a bug of the
  // caller and aborts. Entries without commands are welcome: they advance applied() and now_ms().
  // skip: nothing that it asks for is done, and a client that repeats one of its requests hears so.
  // on_progress: called after every few hundred records. It must not use the state.
  Applied apply(Index index, const Entry& entry, bool skip = false,
                const std::function<void()>& on_progress = {});
  // As apply(), but without events, which nobody needs while the log is replayed after a restart.
  Applied replay(Index index, const Entry& entry);

  // The record that stands for the job (Job::tasks), or null: never existed, or it has departed.
  const Job* job(JobId id) const;
  // Ids below this one have been given to jobs.
  JobId next_job() const;

  using JobPage = state::JobPage;
  // Records by rising id (descending: by falling id) after filter.after_id, at most
  // min(filter.limit, max_rows); limit 0: max_rows. Visits at most 20,000 a call. Answers from the
  // smallest index that fits: states, user, queue, host, array or ids. host matches the jobs that
  // hold an allocation there, and ended ones that ran there.
  JobPage jobs(const JobFilter& filter, size_t max_rows) const;

  // For a dry run. Turns `job->spec` into the record that its submission at `now_ms` would add,
  // without an ID, or returns the submission's refusal.
  Result try_submit(const Identity& who, int64_t now_ms, Job* job) const;

  // What the command's JobControl would do at `now_ms`. on_progress: as for apply().
  Result preview(Command command, int64_t now_ms, const std::function<void()>& on_progress,
                 ChangePreview* out) const;

  // Whether a job of that user holds a part of that host now.
  bool runs_on(const std::string& host, const std::string& user, uint32_t uid) const;
  // Jobs and steps that have a part of that host now. Also visits those that ended there.
  std::vector<const Job*> work_on(const std::string& host) const;
  // Running jobs that have several hosts, are expedited or have a progress timeout, by rising ID.
  std::vector<const Job*> monitored_jobs() const;
  const std::map<std::string, Host>& hosts() const;
  const std::map<std::string, Queue>& queues() const;
  const std::map<std::string, Reservation>& reservations() const;
  const std::map<std::string, Policy>& policies() const;  // by key_of
  std::string default_account(const std::string& user) const;  // "": the user has none
  // By name: the first `most` of those that follow `after`.
  std::vector<User> users(const std::string& after = "", size_t most = SIZE_MAX) const;
  const User* user(const std::string& name) const;  // null: unknown
  const LimitTable& limits() const;
  // The limits of a user and what there is of jobs, bytes and sessions; then those of all users
  // together ("*"). user "*": of each who has jobs or limits of his own.
  std::vector<LimitUse> limit_use(const std::string& user) const;

  // See tables/roles.h.
  const AccessPolicy& access() const;
  bool has_roles() const;
  bool has_roles_for_groups() const;
  SiteRole role_of(const Identity& who) const;
  bool may_control(const Identity& who, const JobSpec& job) const;
  Viewer viewer(const Identity& who) const;
  // Changes whenever one of these answers may have. Not replicated.
  uint64_t rights_version() const;
  const TokenTable& tokens() const;
  const CertificateTable& certificates() const;
  const ServiceTable& services() const;

  // A page of the configuration, the first one if `after` is "". *next_after is the `after` of the
  // next page, or "" if this is the last one.
  ConfigPage configuration(const std::string& after, std::string* next_after) const;
  // Sums over a bounded number of unfinished jobs with IDs above `after`. *next_after is the
  // `after` of the next page, or 0 if this is the last one.
  std::vector<WorkloadRow> workload(JobId after, JobId* next_after) const;
  // For read_ledger(). Empty before rule::kLedger holds.
  const Ledger& ledger() const;
  // For ledger/read_books.h. Empty before rule::kBooks holds.
  const Books& books() const;
  const HostHistory& host_history() const;
  int64_t last_backup_ms() const;  // 0: there was none

  struct Stats {            // tasks of arrays count each; steps only in `finished`
    uint64_t pending = 0;   // waiting, held ones included
    uint64_t running = 0;   // holding an allocation: starting, running, suspended
    uint64_t finished = 0;  // ends since the cluster began, also of those that departed
    uint64_t sessions = 0;
    std::array<uint64_t, kJobStates> states{};  // in each state, of those that are kept
    uint64_t deadlines = 0;                     // waiting records that have one
  };
  Stats stats() const;
  // About what the jobs add to a snapshot at most, including the ended ones.
  uint64_t job_bytes() const;
  std::map<std::string, uint64_t> job_bytes_by_user() const;

  using Scheduler = ActiveScheduler;
  const Scheduler& scheduler() const;
  const Lineage& lineage() const;
  Meanings meanings() const;  // for programs of 0.7; no value is unset
  const std::string& slurm_release() const;  // empty if it is not set
  const std::string& cluster_name() const;   // empty if it is not set

  // The cluster's time, since the epoch: that of the newest entry. Where that would go back by no
  // more than kMaxStandstillMs, it stands still: clocks differ a little. By more, it was wrong.
  int64_t now_ms() const;
  Index applied() const;  // index of the newest entry
  // The cluster's: controllers of this release and newer ones apply its log alike. Never falls.
  ClusterVersion version() const;

  // Reports up to here are applied of that host, also when it was removed since; 0 for an unknown
  // host. For hello's reply.
  uint64_t outbox_applied(const std::string& host) const;

  // Whether a session that began under release 0.1 is remembered under this id.
  bool has_session_of_0_1(const ClientId& client) const;
  bool has_sessions_of_0_1() const;

  // What is wrong, in words; empty when all is well. Reads everything: for tests and --check.
  std::vector<std::string> check_invariants() const;
  // Equal on two replicas exactly if their states are equal. Reads everything.
  std::string fingerprint() const;

  // Hands every part of the state to the sink; see snapshot.h. Reads everything.
  void save(StateSink& sink) const;
  // Exchanges the two states' contents.
  void swap(State& other);

 private:
  friend class StateBuilder;
  Applied apply(Index index, const Entry& entry, bool skip, bool with_events,
                const std::function<void()>& on_progress);

  std::unique_ptr<StateImpl> impl_;
};

}  // namespace xce::state

#endif  // XCE_CONTROLLER_STATE_STATE_H_
