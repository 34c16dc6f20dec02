// Accounts with their users, qualities of service and licences: what jobs are charged to, and what
// these may have. PURE. client.capnp documents the fields.
#ifndef XCE_LIBXCE_MODEL_POLICY_H_
#define XCE_LIBXCE_MODEL_POLICY_H_

#include <cstdint>
#include <string>
#include <vector>

#include "libxce/model/out_of_line.h"
#include "libxce/model/pool.h"
#include "libxce/model/rare.h"
#include "libxce/model/topology.h"
#include "libxce/model/types.h"

namespace xce {

struct Quota {  // 0: any, unless zero_limits says otherwise; see libxce/accounting/quota.h
  uint32_t max_running = 0, max_pending = 0, max_cpus = 0, max_gpus = 0;
  uint32_t max_nodes = 0, max_time_s = 0;  // of one job
  uint32_t max_submitted = 0;              // jobs that wait or run
  uint32_t max_job_cpus = 0, max_job_gpus = 0;
  uint32_t zero_limits = 0;  // one bit per field, in this order
  uint32_t max_hosts = 0, max_memory_mb = 0, max_job_memory_mb = 0;
};
#define XCE_QUOTA_FIELDS(F)      \
  F(max_running, MaxRunning)     \
  F(max_pending, MaxPending)     \
  F(max_cpus, MaxCpus)           \
  F(max_gpus, MaxGpus)           \
  F(max_nodes, MaxNodes)         \
  F(max_time_s, MaxTimeS)        \
  F(max_submitted, MaxSubmitted) \
  F(max_job_cpus, MaxJobCpus)    \
  F(max_job_gpus, MaxJobGpus)    \
  F(zero_limits, ZeroLimits)     \
  F(max_hosts, MaxHosts)         \
  F(max_memory_mb, MaxMemoryMb)  \
  F(max_job_memory_mb, MaxJobMemoryMb)

struct TimeBudget {  // see libxce/accounting/budget.h
  std::string resource;
  uint64_t minutes = 0;
};
#define XCE_TIME_BUDGET_FIELDS(F) F(resource, Resource) F(minutes, Minutes)

struct TimeUsed {
  std::string resource;
  uint64_t seconds = 0;
};
#define XCE_TIME_USED_FIELDS(F) F(resource, Resource) F(seconds, Seconds)

struct Association {  // an account, or a user in one
  std::string account;
  std::string user;    // "": the account itself
  std::string parent;  // of an account
  uint32_t shares = 0;
  bool is_default = false;  // of a user: of jobs that name no account
  Quota quota;
  std::vector<std::string> qos;  // the first is the default
  std::string default_qos = {};  // takes precedence over that
  Quota user_defaults = {};      // of an account: inherited by each of its users
  std::vector<std::string> queues = {};
  std::vector<TimeBudget> budgets = {};
  std::vector<TimeUsed> used = {};
  std::string description = {}, organization = {};
  uint32_t guaranteed_cpus = 0, guaranteed_gpus = 0;  // of an account
  bool parent_shares = false;
};
#define XCE_ASSOCIATION_FIELDS(F)    \
  F(account, Account)                \
  F(user, User)                      \
  F(parent, Parent)                  \
  F(shares, Shares)                  \
  F(is_default, IsDefault)           \
  F(quota, Quota)                    \
  F(qos, Qos)                        \
  F(default_qos, DefaultQos)         \
  F(user_defaults, UserDefaults)     \
  F(queues, Queues)                  \
  F(budgets, Budgets)                \
  F(used, Used)                      \
  F(description, Description)        \
  F(organization, Organization)      \
  F(guaranteed_cpus, GuaranteedCpus) \
  F(guaranteed_gpus, GuaranteedGpus) \
  F(parent_shares, ParentShares)

struct Qos {
  std::string name;
  int32_t priority = 0;
  Quota all, each_user;
  std::vector<TimeBudget> budgets = {};
  std::vector<TimeUsed> used = {};
  std::string description = {};
  std::vector<std::string> preempts = {};
  uint32_t min_run_s = 0;
};
#define XCE_QOS_FIELDS(F)     \
  F(name, Name)               \
  F(priority, Priority)       \
  F(all, All)                 \
  F(each_user, EachUser)      \
  F(budgets, Budgets)         \
  F(used, Used)               \
  F(description, Description) \
  F(preempts, Preempts)       \
  F(min_run_s, MinRunS)

struct License {
  std::string name;
  uint32_t total = 0, elsewhere = 0;
  uint32_t used = 0;  // in answers only
};
#define XCE_LICENSE_FIELDS(F) F(name, Name) F(total, Total) F(elsewhere, Elsewhere) F(used, Used)

struct Policy {  // one of the five
  PolicyKind kind = PolicyKind::kAssociation;
  Association association;
  Qos qos;
  License license;
  Index modify_index = 0;
  Rare<Topology> topology = {};
  Rare<Pool> pool = {};

  XCE_DECLARE_OUT_OF_LINE(Policy);
};
#define XCE_POLICY_FIELDS(F)   \
  F(kind, Kind)                \
  F(association, Association)  \
  F(qos, Qos)                  \
  F(license, License)          \
  F(modify_index, ModifyIndex) \
  F(topology, Topology)        \
  F(pool, Pool)

// Tells it from every other one, and orders them: "account lab", "account lab user ann", "license
// matlab", "pool gpu", "qos high", "topology".
std::string key_of(const Policy& policy);

// Whether the record is about hosts. Releases before 0.5 and the C API cannot represent these.
constexpr bool is_about_hosts(PolicyKind kind) { return kind >= PolicyKind::kTopology; }

}  // namespace xce

#endif  // XCE_LIBXCE_MODEL_POLICY_H_
