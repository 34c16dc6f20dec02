// Pools, the instances behind their hosts, and changes to those. PURE. client.capnp documents the
// fields, and libxce/configuration/pool_rules.h has the defaults and limits.
#ifndef XCE_LIBXCE_MODEL_POOL_H_
#define XCE_LIBXCE_MODEL_POOL_H_

#include <cstdint>
#include <string>
#include <vector>

#include "libxce/model/coded_text.h"
#include "libxce/model/job.h"
#include "libxce/model/types.h"

namespace xce {

struct PoolStatus {
  uint64_t id = 0;
  uint32_t hosts = 0, billed_hosts = 0;
  int64_t counted_ms = 0;
  uint64_t host_ms = 0, cost_micros = 0, started = 0;
  uint32_t failures = 0;
  int64_t retry_ms = 0;
  CodedText error;
  std::vector<std::string> failed_hosts;
};
#define XCE_POOL_STATUS_FIELDS(F) \
  F(id, Id)                       \
  F(hosts, Hosts)                 \
  F(billed_hosts, BilledHosts)    \
  F(counted_ms, CountedMs)        \
  F(host_ms, HostMs)              \
  F(cost_micros, CostMicros)      \
  F(started, Started)             \
  F(failures, Failures)           \
  F(retry_ms, RetryMs)            \
  F(error, Error)                 \
  F(failed_hosts, FailedHosts)

struct Pool {
  std::string name, provider;
  std::vector<std::string> settings;
  std::string hosts;
  uint32_t cpus = 0;
  uint64_t memory_mb = 0;
  std::vector<Gres> gres;
  std::vector<std::string> features;
  uint32_t min_hosts = 0, max_hosts = 0, spares = 0;
  uint32_t idle_s = 0, join_timeout_s = 0, provider_timeout_s = 0, list_delay_s = 0;
  uint64_t price_micros = 0;
  PoolStatus status;

  bool empty() const { return name.empty(); }
};
#define XCE_POOL_FIELDS(F)                \
  F(name, Name)                           \
  F(provider, Provider)                   \
  F(settings, Settings)                   \
  F(hosts, Hosts)                         \
  F(cpus, Cpus)                           \
  F(memory_mb, MemoryMb)                  \
  F(gres, Gres)                           \
  F(features, Features)                   \
  F(min_hosts, MinHosts)                  \
  F(max_hosts, MaxHosts)                  \
  F(spares, Spares)                       \
  F(idle_s, IdleS)                        \
  F(join_timeout_s, JoinTimeoutS)         \
  F(provider_timeout_s, ProviderTimeoutS) \
  F(list_delay_s, ListDelayS)             \
  F(price_micros, PriceMicros)            \
  F(status, Status)

struct Instance {
  InstancePhase phase = InstancePhase::kNone;
  std::string pool, key, provider_id;
  int64_t requested_ms = 0, started_ms = 0, idle_ms = 0;
  JobId for_job = 0;
  std::string host_key;
  bool noticed = false;
  CodedText reason;

  bool empty() const { return phase == InstancePhase::kNone; }
  bool starting() const { return phase == InstancePhase::kStarting; }
  bool running() const { return phase == InstancePhase::kRunning; }
  bool draining() const { return phase == InstancePhase::kDraining; }
  bool stopping() const { return phase == InstancePhase::kStopping; }
};
#define XCE_INSTANCE_FIELDS(F) \
  F(phase, Phase)              \
  F(pool, Pool)                \
  F(key, Key)                  \
  F(provider_id, ProviderId)   \
  F(requested_ms, RequestedMs) \
  F(started_ms, StartedMs)     \
  F(idle_ms, IdleMs)           \
  F(for_job, ForJob)           \
  F(host_key, HostKey)         \
  F(noticed, Noticed)          \
  F(reason, Reason)

struct InstanceChange {
  InstanceAction action = InstanceAction::kDrain;
  std::string host, pool = {}, key = {}, provider_id = {};
  JobId for_job = 0;
  uint64_t provider_hash = 0;
  CodedText reason = {};
};
#define XCE_INSTANCE_CHANGE_FIELDS(F) \
  F(action, Action)                   \
  F(host, Host)                       \
  F(pool, Pool)                       \
  F(key, Key)                         \
  F(provider_id, ProviderId)          \
  F(for_job, ForJob)                  \
  F(provider_hash, ProviderHash)      \
  F(reason, Reason)

struct PoolControl {
  uint64_t epoch = 0;
  std::vector<InstanceChange> items;
};
#define XCE_POOL_CONTROL_FIELDS(F) F(epoch, Epoch) F(items, Items)

}  // namespace xce

#endif  // XCE_LIBXCE_MODEL_POOL_H_
