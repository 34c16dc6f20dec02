// Rules of the state machine that differ between releases. Controllers of several releases must apply
// an entry alike, so a new rule names the version of the cluster from which on it holds
// (docs/internals/storage.md). A feature that needs a newer field or operation needs no rule, because
// the primary keeps those out of the log. PURE.
#ifndef XCE_CONTROLLER_STATE_COMPAT_RULES_H_
#define XCE_CONTROLLER_STATE_COMPAT_RULES_H_

#include <cstddef>
#include <string>

#include "common/base/utf8.h"
#include "common/base/version.h"
#include "model/types/command.h"

namespace xce::state {

// Records of ended jobs that are kept; those that ended first depart, into the history. Enough for
// what is asked of jobs that have just ended (listing, requeue) and for daemons that were away for a
// moment.
inline constexpr size_t kMaxEndedJobs = 10000;
size_t max_ended_jobs(ClusterVersion version);

inline constexpr ClusterVersion kVersion02 = 2;
inline constexpr ClusterVersion kSlurmVersion = 3;
inline constexpr ClusterVersion kVersion04 = 4;
inline constexpr ClusterVersion kVersion05 = 5;
inline constexpr ClusterVersion kVersion06 = 6;
inline constexpr ClusterVersion kVersion07 = 7;
inline constexpr ClusterVersion kVersion08 = 8;

// Operations ask Tables::follows() for a rule by its name, and never compare versions themselves.
class Rule {
 public:
  constexpr explicit Rule(ClusterVersion since) : since_(since) {}
  Rule(const Rule&) = delete;  // its address identifies it

  constexpr ClusterVersion since() const { return since_; }
  bool holds_at(ClusterVersion version) const;

 private:
  ClusterVersion since_;
};

namespace rule {

// Names, texts, jobs, hosts and reservations have a maximum size, and hosts a maximum number.
inline constexpr Rule kBoundedSizes{kVersion02};
// limit_table.h. Before, only the waiting jobs of the whole cluster were limited.
inline constexpr Rule kUserLimits{kVersion02};
// Only an administrator can give a job a priority above 0.
inline constexpr Rule kPrivilegedPriority{kVersion02};
// The owner of a job cannot undo an administrator's orders.
inline constexpr Rule kAdminOrders{kVersion02};
// Waiting tasks of an array share a record, and a control request is not applied ID by ID.
inline constexpr Rule kArrayRecords{kVersion02};
// The cluster's time can go back, and sessions and submit keys age by Tables::served_ms.
inline constexpr Rule kTimeCanGoBack{kVersion02};
// Ended jobs are archived by their total size as well as by their number.
inline constexpr Rule kArchiveBySize{kVersion02};
// An allocation can meet a request for a generic resource with any type of that resource.
inline constexpr Rule kTypedResources{kVersion02};
// A pending reason is stored if only its code has changed.
inline constexpr Rule kPendingCodes{kVersion02};
// A start report corrects the job's earlier timestamps that lie after the start.
inline constexpr Rule kOrderedTimes{kVersion02};
// The hosts of a step are checked and counted after their names are resolved.
inline constexpr Rule kResolvedStepHosts{kVersion02};
// A step's environment is merged by variable name, unlike in step_env_0_1().
inline constexpr Rule kStepEnvByName{kVersion02};

// Jobs and refusals have a Why, and a killed job names who killed it.
inline constexpr Rule kWhyCodes{kSlurmVersion};
// A signal other than KILL is only delivered; the job may keep running.
inline constexpr Rule kSignalsAreEvents{kSlurmVersion};
// A running job can be held for the time when it waits again.
inline constexpr Rule kHoldWhileRunning{kSlurmVersion};
// Steps are numbered within their job, which can have 10,000 of them at a time.
inline constexpr Rule kNumberedSteps{kSlurmVersion};
// The bits of JobChange that each release added. For queues: queue_changes.h.
inline constexpr Rule kJobChangesOf03{kSlurmVersion}, kJobChangesOf04{kVersion04};

// attempts.h and lost_hosts.h.
inline constexpr Rule kAttempts{kVersion04};
// charges.h.
inline constexpr Rule kBudgets{kVersion04};
// Slurm jobs get the QOS "normal", and a default time limit is lowered to the quotas.
inline constexpr Rule kSlurmQuotaDefaults{kVersion04};
// A user always has a default account, and a default QOS cannot be removed.
inline constexpr Rule kKeepDefaults{kVersion04};
// Calendars are parsed without the leniency of 0.3.
inline constexpr Rule kStrictCalendars{kVersion04};
// A worker can add the step that holds a job's ssh logins.
inline constexpr Rule kSshSteps{kVersion04};
// A submission that fits no host gets a warning.
inline constexpr Rule kFitWarnings{kVersion04};

// admission.h.
inline constexpr Rule kAdmitOnEveryRoute{kVersion05};
// holds.h.
inline constexpr Rule kHoldFlags{kVersion05};
// unfenced.h.
inline constexpr Rule kUnfencedRuns{kVersion05};
// reservation_ends.h.
inline constexpr Rule kReservationEnds{kVersion05};
// epilogs.h. Also, a failed prolog holds its job, and resuming a host reports a remaining fault.
inline constexpr Rule kSitePrograms{kVersion05};
// A drain records its user and time (drains.h).
inline constexpr Rule kDrainAuthors{kVersion05};
// failed_tasks.h.
inline constexpr Rule kFailedTasks{kVersion05};
// A scheduler's decision is stale if the job or its limits have changed since.
inline constexpr Rule kCheckDecisions{kVersion05};
// A script that ended before the order to stop it arrived keeps its own result.
inline constexpr Rule kOwnEndWins{kVersion05};
// The time for which an expedited job goes first is counted.
inline constexpr Rule kBoundedPrecedence{kVersion05};
// An attempt is charged from its placement, not from its start report.
inline constexpr Rule kChargeFromPlacement{kVersion05};
// Usage is recorded in the ledger (ledger/ledger.h), at the prices of the placement.
inline constexpr Rule kLedger{kVersion05};
// A job fails for lack of memory if one of its steps did.
inline constexpr Rule kStepMemoryFailures{kVersion05};
// A Slurm job's warning signal may be earlier than its queue's default time limit allows.
inline constexpr Rule kEarlySlurmWarnings{kVersion05};
// A requeue can change the resources of a finished job.
inline constexpr Rule kRequeueWithChanges{kVersion05};
// A job from a Slurm command loses its place in the queue when it is requeued or preempted.
inline constexpr Rule kRequeueToBack{kVersion05};
// A job records whether an administrator chose its time limit.
inline constexpr Rule kAdminTimeLimit{kVersion05};
// A step whose tasks are terminated while its attempt is being stopped is KILLED, not FAILED.
inline constexpr Rule kStoppedSteps{kVersion05};
// A job keeps kMaxEarlierAttempts instead of only kMaxDetailedAttempts.
inline constexpr Rule kLongAttemptLog{kVersion05};
// A job that returns to the queue remembers the host and the files of its output.
inline constexpr Rule kEarlierOutput{kVersion06};
// Steps are compared with the limits apart from jobs.
inline constexpr Rule kOwnLimitsOfSteps{kVersion05};
// No job gets a host whose worker would ignore its options (model/types/daemon_release.h).
inline constexpr Rule kWorkerReleases{kVersion05};
// An attempt with a step that ended under 0.3 does not add its steps to its usage.
inline constexpr Rule kKeepUsageOf03{kVersion05};
// The length of a message and the text of a reason affect nothing but texts.
inline constexpr Rule kWordingIsFree{kVersion05};
// A step is one record (step_record.h) with packed lists (model/types/packed_step.h). Waiting steps
// start once per entry, and a job with many hosts may have more rows of steps.
inline constexpr Rule kStepRecords{kVersion05};
// The scheduler chooses a job's devices, and may give it a fraction of a GPU.
inline constexpr Rule kChosenDevices{kVersion05};
// Attempts record the use of their GPUs, and a queue can act on idle GPUs.
inline constexpr Rule kGpuUsage{kVersion05};
// A job on several hosts gets an IMEX channel even if only one of them is in an NVLink domain.
inline constexpr Rule kImexForLoneHosts{kVersion06};
// A held GPU is known by its host and number, even if its resource has been renamed.
inline constexpr Rule kCardsByNumber{kVersion06};
// A worker's new data directory does not prove that the processes on its host have stopped.
inline constexpr Rule kDataLossIsNoProof{kVersion06};
// When its owner holds a job that a restore has held, the hold becomes the owner's.
inline constexpr Rule kOwnerTakesOverHold{kVersion06};

// A step of the cluster's clock moves the stored times with it (clock_steps.h).
inline constexpr Rule kClockSteps{kVersion06};
// An attempt is charged only for the time in which it is known to have run (charges.h).
inline constexpr Rule kChargeKnownTime{kVersion06};
// Searching the hosts for a submission, and admitting jobs again, take a fixed amount of work.
inline constexpr Rule kBoundedWork{kVersion06};
// The cluster, its jobs and its reservations have a compatibility (meanings.h).
inline constexpr Rule kCompatibility{kVersion06};
// A job pays for what it blocks, and for fractions of GPUs. New limits count in the same way.
// A QOS counts the jobs of all its queues together.
inline constexpr Rule kFootprints{kVersion06};
// Whether a job fits is decided as in the scheduler (model/fit/host_need.h).
inline constexpr Rule kSharedFit{kVersion06};
// Any job loses its place in the queue when it is requeued on request.
// It is also checked for groups, and loses a raised priority, as does a recurring job's next run.
inline constexpr Rule kRequeueIsNewWork{kVersion06};
// A preempted job that cannot restart keeps the reason for its preemption.
inline constexpr Rule kKeepPreemptionReason{kVersion06};
// Each host learns enough to run the prolog and epilog without a step. A failed prolog there
// stops the job.
inline constexpr Rule kPrologsOnEveryHost{kVersion06};
// A Slurm job's warning signal that is due from the start comes later (early_warning.h).
inline constexpr Rule kDelayedEarlyWarnings{kVersion06};
// A pool backs off if a host is stopped before it has joined, and a host for a multi-host job ends
// a back-off only by running a job. A host that has joined is not stopped for having failed to.
// A start during a back-off is refused.
inline constexpr Rule kPoolProgress{kVersion06};
// A pool's hosts have owners and meters, and their cost is counted per day and month.
inline constexpr Rule kPoolSpending{kVersion06};
// A job fits only if each host that it names has room, and if contiguous hosts are neighbors.
inline constexpr Rule kFitOnChosenHosts{kVersion06};
// A change of a job's time limit keeps the shorter limits that its steps asked for.
inline constexpr Rule kOwnStepLimits{kVersion06};
// The hosts that are dropped from an allocation are recorded, so each part keeps its hosts.
inline constexpr Rule kPartsKeepHosts{kVersion06};
// A change of the number of hosts also changes the number of tasks that it implied.
inline constexpr Rule kTasksFollowNodes{kVersion06};
// A recurring job continues after a run that the controllers stopped for its idle GPUs.
inline constexpr Rule kSeriesContinues{kVersion06};
// An enlarged job loses an operator's exceptions, and counts against the request limit on bytes.
// A change returns the notices of its admission.
inline constexpr Rule kCheckEnlargedJobs{kVersion06};
// A queue's limit on hosts applies when a job is placed, and is not stored in the job.
inline constexpr Rule kHostLimitAtPlacement{kVersion06};
// A script that exits with 0 after its job's stop has ended or refused a step does not complete.
inline constexpr Rule kLostSteps{kVersion06};
// A changed job is checked as a new one is: its account, dependencies and warning signal.
inline constexpr Rule kCheckChangedJobs{kVersion06};
// A worker that outlives the removal of its host joins again drained (removed_workers.h).
inline constexpr Rule kRemovedWorkers{kVersion06};
// A singleton waits for the remaining steps of an ended job of its name.
inline constexpr Rule kSingletonsAwaitSteps{kVersion06};

// The cluster has a base release, and each job records what it keeps of it (meanings.h).
inline constexpr Rule kBaseRelease{kVersion07};
// A job records whether its number of tasks was given, and then keeps it on other hosts.
inline constexpr Rule kGivenTasks{kVersion07};
// The name of an account may have one '@' inside it, as in "abc@gpu".
inline constexpr Rule kQualifiedAccounts{kVersion07};

// A stored text that is too long is cut between two UTF-8 characters, not at any byte.
inline constexpr Rule kWholeCharacters{kVersion07};
// A request for a type of card gets its partitions if no such card is whole (card_types.h).
inline constexpr Rule kPartitionedCards{kVersion07};
// Revoking all tokens of a list of users is refused, and not taken for one user's name.
inline constexpr Rule kOneTokenUser{kVersion07};
// A coordinator cannot lift the restrictions of their own membership (own_membership.h).
inline constexpr Rule kOwnMembership{kVersion07};
// A pool can stop a draining host that is unreachable, although it has jobs.
inline constexpr Rule kStopSilentHosts{kVersion07};
// A submission gets the warnings of doubtful_requests.h.
inline constexpr Rule kDoubtfulRequests{kVersion07};
// The script's shepherd decides whether an attempt was stopped (stopping.h).
inline constexpr Rule kVerdicts{kVersion07};
// A reservation can ask for a number of hosts (counted_reservations.h).
inline constexpr Rule kCountedReservations{kVersion07};
// A stray instance is recorded under the name of its host, and drained if that has joined.
inline constexpr Rule kNamedStrays{kVersion07};
// A retry does not avoid the host of an attempt that ran until the warning of its time limit.
inline constexpr Rule kWarnedAttempts{kVersion07};

// No record has the meanings of an earlier release (upgrade_0_8.h). A closed queue does not hold a
// job's automatic restart, and more shards than one GPU has are refused.
inline constexpr Rule kOneBehavior{kVersion08};
// A new job that is most likely a mistake is refused (mistakes.h), and "~/" in its paths is expanded.
inline constexpr Rule kRefusedMistakes{kVersion08};
// A restore revokes all earlier tokens.
inline constexpr Rule kRestoreRevokesTokens{kVersion08};
// The account of a new or changed job is a short line of text, also in a cluster without accounts.
inline constexpr Rule kPlainAccountNames{kVersion08};
// A job's access to its queue, account and QOS is checked again at its start (start_rules.h).
inline constexpr Rule kAccessAtStart{kVersion08};
// Without a list of QOS, a user has only "normal" and those that are for everyone.
inline constexpr Rule kGrantedQos{kVersion08};
// A QOS that an account loses is also removed from the lists below it (withdrawn_qos.h).
inline constexpr Rule kQosWithdrawnBelow{kVersion08};
// A change of a reservation can set its time zone and user_and_account.
inline constexpr Rule kReservationChangesOf08{kVersion08};
// Signals stay on record until the worker has confirmed them, and never end a waiting job.
inline constexpr Rule kPendingSignals{kVersion08};
// The default grace period is that of model/types/grace.h, and steps get it as they get a job's own.
inline constexpr Rule kOneGracePeriod{kVersion08};
// A script that ends in a notice of preemption keeps its result, unless a step was signalled.
inline constexpr Rule kUndisturbedNotice{kVersion08};
// late_results.h. Also, a requeue waits for a run whose end was only assumed (unfenced.h).
inline constexpr Rule kLateResults{kVersion08};
// A restore leaves attempt numbers as they are, and the next placement skips (Job::restores).
inline constexpr Rule kSkipAtPlacement{kVersion08};
// The request limits never refuse to cancel tasks of an array.
inline constexpr Rule kCancelAtLimit{kVersion08};
// Against the limit on bytes, a dependency counts as the memory that it takes (limit_table.h).
inline constexpr Rule kDependencyMemory{kVersion08};
// A job that could not start is tried on another host (failed_launches.h). Attempt numbers omit
// such tries (model/types/attempt_numbers.h).
inline constexpr Rule kFailedLaunches{kVersion08};
// A job that another one submits gets a tag with that job's ID (model/tags/tags.h).
inline constexpr Rule kSubmitterTags{kVersion08};
// Capacity, efficiency and losses are recorded (ledger/books.h).
inline constexpr Rule kBooks{kVersion08};
// An attempt with a lease may be paused, so it is never assumed to have reached its time limit.
inline constexpr Rule kPausingLeases{kVersion08};
// A batch job from a Slurm command restarts after a lost host, unless it forbids every requeue.
inline constexpr Rule kSlurmJobsRestart{kVersion08};
// Only attempts that were lost or hung count against kMaxLostStarts.
inline constexpr Rule kCountLostAttempts{kVersion08};
// An administrator who sets a host down makes its attempts end as LOST (lost_hosts.h).
inline constexpr Rule kHostsSetDown{kVersion08};
// A job waits for an ended dependency that may still be running (unfenced.h).
inline constexpr Rule kDependentsAwaitProof{kVersion08};
// An attempt's record has the billing weights that it pays, once its queue has others.
inline constexpr Rule kPlacedWeights{kVersion08};

}  // namespace rule

// Shortens a text that the state machine stores to at most `max_bytes`.
inline std::string cut_text(ClusterVersion version, const std::string& text, size_t max_bytes) {
  return rule::kWholeCharacters.holds_at(version) ? utf8::cut(text, max_bytes)
                                                  : text.substr(0, max_bytes);
}

// The maximum number of running and waiting step rows in a job with this number of hosts.
inline size_t max_steps(ClusterVersion version, size_t hosts = 1) {
  if (rule::kStepRecords.holds_at(version) && hosts > 1000) return 10 * hosts;
  return rule::kNumberedSteps.holds_at(version) ? 10'000 : 1000;
}

// Takes out what an older controller would not have put there.
inline void keep_to(ClusterVersion version, Job* job) {
  if (rule::kWhyCodes.holds_at(version)) return;
  job->why = Why::kNone;
  job->ended_by = 0;
}
inline void keep_to(ClusterVersion version, Result* result) {
  if (!rule::kWhyCodes.holds_at(version)) result->why = Why::kNone;
}

}  // namespace xce::state

#endif  // XCE_CONTROLLER_STATE_COMPAT_RULES_H_
