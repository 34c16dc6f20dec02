// What jobs hold and have used: the sums that limits apply to, the usage for fair share, and run
// times. Fair share has the sums of the ledger, plus what running jobs have used since it was read.
// PURE.
#ifndef XCE_SCHEDULER_POLICY_VIEW_USAGE_H_
#define XCE_SCHEDULER_POLICY_VIEW_USAGE_H_

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "model/types/ledger.h"
#include "scheduler/policy/shares/fair_share.h"
#include "scheduler/policy/shares/running.h"
#include "scheduler/policy/view/guaranteed_sizes.h"
#include "scheduler/policy/view/job_record.h"
#include "scheduler/policy/view/run_times.h"
#include "scheduler/policy/view/site_rules.h"

namespace xce::sched {

class Usage {
 public:
  // All three must outlive it.
  Usage(Names* names, const SiteRules* rules, const HostPool* hosts)
      : names_(*names), rules_(*rules), hosts_(*hosts), sizes_(rules, hosts) {}

  // Turns fair share on, with this half-life of usage.
  void set_half_life(int64_t half_life_ms) {
    fair_share_ = before_ledger_ = FairShare(half_life_ms);
  }
  // Replaces the usage of fair share with the decayed sums of the ledger.
  void put_ledger(const LedgerPage& page);
  // Each later put_ledger() adds the usage of this job, which ended before the ledger began.
  void put_before_ledger(const Job& job);
  // Counts a job that ended before the scheduler saw it.
  void put_past(const Job& job);

  // Takes over what another view has learned.
  void set_history(const FairShare& fair_share, const RunTimes& run_times) {
    fair_share_ = fair_share;
    run_times_ = run_times;
  }

  // What a job of this class counts against limits and budgets on these hosts, and at least.
  JobUse use_of(const ClassKey& key, const std::vector<Alloc>& allocs) const;
  JobUse least_use(const ClassKey& key) const;
  // The same for a job that holds hosts, at the billing weights from when it was placed.
  JobUse use_of(const JobRecord& record) const;
  // Stores the footprint of a running job in its record. True: it can change with the hosts.
  bool measure(JobRecord* record) const;
  bool is_outdated(const JobRecord& record) const;
  // Adds (1) or subtracts (-1) that footprint, for all of the job's holders.
  void count(const JobRecord& record, int by);
  void count_again(JobRecords* records);
  // Fair share counts the job at its current price from from_ms on.
  void charge(JobRecord* record, int64_t from_ms);
  void uncharge(JobRecord* record, int64_t until_ms);
  // Call whenever the record has changed.
  void update_charge(JobRecord* record, const Job& job, int64_t now_ms);
  void note_run(const ClassKey& key, int64_t run_ms) {
    run_times_.note(key.user, rules_.time_limit_s(key), run_ms);
  }
  // Call before each round. If hosts have changed the price of a GPU, it applies from now on.
  void reprice(JobRecords* records, int64_t now_ms);

  // What fair share counts per second: the queue's billing units. In a queue without billing
  // weights, each GPU adds as much as the CPUs that the cluster's GPU hosts have per GPU.
  double units(NameId queue, const std::vector<Alloc>& footprint) const;
  // The same for the least that a job of this class gets.
  double units(const ClassKey& key) const;
  // What the running jobs of an account and its sub-accounts use of one of its guarantees. Jobs
  // that are leaving do not count.
  uint64_t guaranteed_ppm(const Guarantee& guarantee) const;
  // Of those jobs, the first by ID that has been preempted many times and is no larger than the
  // guarantee; or 0. No job may preempt it, which ends any cycle of preemptions.
  JobId spared_job(const Guarantee& guarantee) const;
  const GuaranteedSizes& sizes() const { return sizes_; }
  GuaranteedSizes& sizes() { return sizes_; }

  const Running& running() const { return running_; }
  const FairShare& fair_share() const { return fair_share_; }
  const RunTimes& run_times() const { return run_times_; }

 private:
  void charge_past(const Job& job, FairShare* to);
  BillingWeights weights_of(const JobRecord& record) const;
  uint32_t gpu_price() const;
  double with_gpus(NameId queue, double billing, double gpus) const;
  double units(NameId queue, const Resources& rates) const;
  JobUse use_of_footprint(const ClassKey& key, const std::vector<Alloc>& footprint,
                          const BillingWeights& weights, uint32_t held_s) const;

  Names& names_;
  const SiteRules& rules_;
  const HostPool& hosts_;
  Running running_;
  GuaranteedSizes sizes_;
  std::map<Guarantee, uint64_t> guaranteed_ppm_;
  std::map<Guarantee, std::map<JobId, uint64_t>> often_preempted_ppm_;
  FairShare fair_share_, before_ledger_;
  RunTimes run_times_;
  mutable uint32_t gpu_price_ = 1;
  mutable uint64_t gpu_price_of_ = 0;  // HostPool::changes()
  uint32_t charged_gpu_price_ = 0;     // at the last reprice()
};

}  // namespace xce::sched

#endif  // XCE_SCHEDULER_POLICY_VIEW_USAGE_H_
