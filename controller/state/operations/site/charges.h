// Charges attempts to the ledger (docs/internals/ledger.md). When an attempt releases hosts, the
// same charge is added to what its accounts, user and QOS have used of their budgets. The
// scheduler enforces the budgets (scheduler/policy/limits/quotas.h). PURE.
#ifndef XCE_CONTROLLER_STATE_OPERATIONS_SITE_CHARGES_H_
#define XCE_CONTROLLER_STATE_OPERATIONS_SITE_CHARGES_H_

#include <cstdint>
#include <string>
#include <vector>

#include "controller/state/ledger/ledger.h"
#include "model/types/host.h"
#include "model/types/job.h"

namespace xce::state {

struct ApplyContext;
struct Tables;

// The keys of the associations and QOS whose limits and budgets apply to the job. Some may not exist.
std::vector<std::string> policy_keys_of(const Tables& tables, const JobSpec& spec);

// Starts the ledger in the entry that raises the cluster's version, with the attempts that run.
void begin_ledger(ApplyContext& context);
// Makes the ledger fit the jobs again after parts of a snapshot were lost.
void repair_charges(Tables& tables);

// Starts to charge an attempt that has just been placed.
void start_charge(ApplyContext& context, const Job& job);
// The attempt pays nothing for the time that it has held its hosts so far.
void cancel_charge(ApplyContext& context, const Job& job);
// Charges a host that a continuing attempt gives up now. The job must still have it.
void charge_dropped_host(ApplyContext& context, const Job& job, const Alloc& dropped);
// Charges the attempt of a job that ends now. The job must still have its times and hosts.
// restarts: the job waits again afterwards.
void charge_attempt(ApplyContext& context, const Job& job, JobState outcome, int64_t end_ms,
                    bool restarts);

// Charges a job for hosts that it has had outside its attempts.
void charge_span(ApplyContext& context, const JobSpec& spec, const std::vector<Alloc>& allocs,
                 int64_t from_ms, int64_t until_ms);

// An attempt that ends without a measured run time is not charged for the time in which the
// controllers could not see it. These record that time: while no primary served, and, just before the
// host is marked as joined and reachable, while it was silent.
void note_outage(ApplyContext& context, int64_t from_ms, int64_t until_ms);
void note_return(ApplyContext& context, const Host& host);
uint32_t unseen_seconds(const Tables& tables, const Job& job);
// Such time before the attempt's start is never charged. Call when start_ms has been set.
void note_start(ApplyContext& context, const Job& job);

// A paused attempt is not charged. Call these just before AttemptLog::paused_at_ms is set or cleared.
// An attempt that ends during a pause is resumed first.
void pause_charge(ApplyContext& context, const Job& job);
void resume_charge(ApplyContext& context, const Job& job);

// Call before a running job's time limit changes, so that a lower limit cannot reduce its bill.
void keep_charge_so_far(ApplyContext& context, const Job& job);

// Call with a queue's new billing weights, under rule::kPlacedWeights. Its running attempts still pay
// the old ones, which the scheduler needs to reserve their budgets.
void record_placed_weights(ApplyContext& context, const Queue& queue);

// Call when a running job may cost more than the scheduler has reserved for it. Any start that the
// scheduler has decided under the job's budgets, and that is not applied yet, becomes stale.
void outdate_budget_decisions(ApplyContext& context, const JobSpec& spec);

// Clears the usage of the policy with this key and of everything below it, and subtracts it from
// the accounts above. The ledger keeps that usage, but omits it for fair share.
void reset_used(ApplyContext& context, const std::string& key);

}  // namespace xce::state

#endif  // XCE_CONTROLLER_STATE_OPERATIONS_SITE_CHARGES_H_
