// What administrators have defined: queues, accounts, QOS, licenses and reservations. Licenses and
// reservations are also entered in the host pool. PURE.
#ifndef XCE_SCHEDULER_POLICY_VIEW_SITE_RULES_H_
#define XCE_SCHEDULER_POLICY_VIEW_SITE_RULES_H_

#include <cstdint>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

#include "model/accounting/budget.h"
#include "model/accounting/queue_limits.h"
#include "model/accounting/quota.h"
#include "model/types/host.h"
#include "model/types/policy.h"
#include "scheduler/policy/hosts/host_pool.h"
#include "scheduler/policy/shares/accounts.h"
#include "scheduler/policy/view/job_index.h"
#include "scheduler/policy/view/names.h"

namespace xce::sched {

struct QueueRecord {
  Queue queue;
  std::shared_ptr<const Terms> hosts;  // null: all
  BillingWeights weights;
  NameId limits_qos = 0;
  uint32_t seen = 0;
};

struct PolicyRecord {
  Policy policy;
  uint32_t seen = 0;
};

// What orders jobs before their own priorities do. The smaller one goes first. A QOS goes before all
// that it can preempt, or its victims would return to the room that was made for it.
struct Precedence {
  int64_t negated_queue_priority = 0;
  int64_t negated_qos_priority = 0;  // the highest of its own and those of its victims
  int64_t negated_qos_height = 0;    // the longest chain of preemptions that begins with it

  auto tied() const {
    return std::tie(negated_queue_priority, negated_qos_priority, negated_qos_height);
  }
  friend bool operator<(const Precedence& a, const Precedence& b) { return a.tied() < b.tied(); }
};

inline bool limits_accounts(const Qos& qos) {
  return has_limits(qos.each_account) || !qos.max_gres_per_account.empty();
}

class SiteRules {
 public:
  // Both must outlive it.
  SiteRules(Names* names, HostPool* hosts) : names_(*names), hosts_(*hosts) {}

  // Each of these is ignored if it is older than what is known.
  void put_queue(const Queue& queue);
  void remove_queue(const std::string& name);
  void put_reservation(const Reservation& reservation);
  void remove_reservation(const std::string& name, Index revision);
  void put_policy(const Policy& policy);
  void remove_policy(const Policy& policy, Index revision);
  // What is not put between these two calls is removed.
  void begin_retake();
  void end_retake();
  // Applies the changes since the last call. True: running jobs now count against other holders, or
  // at other prices.
  bool settle();
  bool needs_recount() const { return recount_; }  // what settle() will return

  // The highest modify_index of any queue or policy so far.
  Index index() const { return rules_index_; }
  const Accounts& accounts() const { return accounts_; }
  const Policy* policy(const std::string& key) const;  // by key_of; null: there is none
  // The queue's record, or null for one that is not known (then it has no limits).
  const Queue* queue(NameId id) const;
  const std::map<NameId, QueueRecord>& queues() const { return queues_; }
  std::vector<const Pool*> pools() const;  // by name
  bool has_pools() const { return !pool_hosts_.empty(); }
  // The names that the hosts of an existing pool may have, in the order in which they are used.
  const std::vector<std::string>& hosts_of_pool(const std::string& name) const {
    return pool_hosts_.at(name);
  }
  const Qos* qos(NameId id) const;  // null: none, or not known
  const BillingWeights& billing_weights(NameId queue) const;
  // The least that a job of this class gets.
  Resources least_resources(const ClassKey& key) const;
  // The holder's limits on generic resources.
  const std::vector<Gres>& gres_limits(const Holder& holder) const;
  bool counts_hosts() const { return counts_hosts_; }  // some limit may count distinct hosts
  bool has_min_run_times() const;
  const std::map<std::string, PolicyRecord>& policies() const { return policies_; }
  const std::map<std::string, std::shared_ptr<HostReservation>>& reservations() const {
    return reservations_;
  }
  bool has_guarantees() const { return !guaranteed_.empty(); }
  bool has_guarantee(NameId account) const { return guaranteed_.count(account) != 0; }
  // Whether a QOS lists another among those that it preempts. A victim of 0 is `normal`.
  bool preempts(NameId qos, NameId victim) const;
  // Only of a QOS that preempts.
  const std::set<NameId>& victims_of(NameId qos) const { return preempting().at(qos).victims; }
  bool has_preempting_qos() const { return !preempting().empty(); }
  const std::map<NameId, const Qos*>& all_qos() const { return qos_; }
  struct Budgets {  // both null: the holder has none
    const std::vector<TimeBudget>* budgets = nullptr;
    const std::vector<TimeUsed>* used = nullptr;
    std::vector<TimeBudget> per_job = {};
    explicit operator bool() const { return budgets != nullptr; }
  };
  Budgets budgets(const Holder& holder) const;
  Precedence precedence(NameId queue, NameId qos) const;
  // Calls each(holder, quota) for all those against whose quota a job of this class counts.
  template <typename Each>
  void each_holder(const ClassKey& key, Each each) const;
  // What the class names as its reservation; null: it names none, or there is none of this name.
  const HostReservation* reservation(const ClassKey& key) const;
  // Time limit of a job of this class in seconds; 0: none.
  uint32_t time_limit_s(const ClassKey& key) const;
  // The same in milliseconds; kNever: none.
  int64_t duration_ms(const ClassKey& key) const;
  // How long such a job may keep running after its preemption, before its grace period begins.
  int64_t notice_ms(const ClassKey& key) const;

 private:
  void replace_reservation(const Reservation& record, std::shared_ptr<HostReservation>* kept);
  void refresh_reserved_accounts();  // after the account tree has changed
  void count_licenses();
  void find_guaranteed_gpu_types();
  struct Preempting {
    std::set<NameId> victims;
    Precedence precedence;
  };
  // By QOS. Ranks them again if one has changed, so that many changes cost one pass.
  const std::map<NameId, Preempting>& preempting() const;
  void rank_qos(NameId first) const;

  Names& names_;
  HostPool& hosts_;
  std::map<NameId, QueueRecord> queues_;
  std::map<std::string, std::shared_ptr<HostReservation>> reservations_;
  std::map<std::string, PolicyRecord> policies_;  // by key_of
  std::map<NameId, const Qos*> qos_;              // in policies_
  std::map<std::string, std::vector<std::string>> pool_hosts_;
  mutable std::map<NameId, Preempting> preempting_;
  mutable bool qos_changed_ = false;
  bool licenses_changed_ = false;
  bool gpu_types_changed_ = false;  // that are guaranteed
  bool counts_hosts_ = false;
  bool has_job_budgets_ = false;  // of some account or user, now or earlier
  std::set<NameId> guaranteed_;   // accounts
  Accounts accounts_;
  std::map<std::string, Index> gone_;  // reservations and policies, in this retake: older rows may
                                       // still come
  Index rules_index_ = 0;
  uint32_t seen_ = 1;  // the number of the retake
  bool retaking_ = false;
  bool recount_ = false;  // see settle()
};

// The lowest limit on the hosts of one job of this class, or UINT32_MAX if there is none.
uint32_t host_limit_of(const SiteRules& rules, const ClassKey& key);

// The hosts on which jobs of this class may run. Adds the cost of computing them to `looks`.
Where where_of(const SiteRules& rules, const HostPool& hosts, const ClassKey& key, size_t* looks);

template <typename Each>
void SiteRules::each_holder(const ClassKey& key, Each each) const {
  Quota all, each_user;
  NameId of_queue = 0;  // the QOS whose limits the queue has
  if (const auto record = queues_.find(key.queue); record != queues_.end()) {
    const Queue* const in = &record->second.queue;
    of_queue = record->second.limits_qos;
    all.max_running = in->max_running;
    all.max_nodes = in->max_nodes;
    each_user.max_running = in->max_running_per_user;
    each_user.max_cpus = in->max_cpus_per_user;
  }
  each(Holder{Holder::kQueue, key.queue}, all);
  each(Holder{Holder::kQueue, key.queue, key.user}, each_user);
  if (key.limited_array != 0) {
    Quota array;
    array.max_running = key.array_limit;
    each(Holder{Holder::kArray, key.limited_array}, array);
  }
  for (const NameId name : {key.qos, of_queue == key.qos ? NameId{0} : of_queue}) {
    if (name == 0) continue;
    const Qos* with = qos(name);
    each(Holder{Holder::kQos, name}, with == nullptr ? Quota{} : with->all);
    each(Holder{Holder::kQos, name, key.user}, with == nullptr ? Quota{} : with->each_user);
    if (key.account != 0 && with != nullptr && limits_accounts(*with))
      each(Holder{Holder::kQos, name, 0, key.account}, with->each_account);
  }
  if (key.account == 0) return;
  accounts_.each_up({key.user, key.account}, [&](const Member& who, const Association* known) {
    Holder holder{Holder::kAccount, who.account, who.user};
    Quota quota = known == nullptr ? Quota{} : known->quota;
    if (known != nullptr && !known->queue_limits.empty()) {
      each(holder, Quota{});  // budgets and generic resources cover all queues
      const Quota* const in_queue = queue_quota(*known, names_.name(key.queue));
      holder.queue = in_queue == nullptr ? Holder::kOtherQueues : key.queue;
      if (in_queue != nullptr) quota = *in_queue;
    }
    if (who.user != 0 && known != nullptr)
      accounts_.each_up({0, who.account}, [&quota](const Member&, const Association* above) {
        if (above != nullptr) inherit_limits(above->user_defaults, &quota);
      });
    each(holder, quota);
  });
}

}  // namespace xce::sched

#endif  // XCE_SCHEDULER_POLICY_VIEW_SITE_RULES_H_
