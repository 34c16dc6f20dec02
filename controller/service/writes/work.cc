#include "controller/service/writes/work.h"

#include <algorithm>
#include <set>
#include <string>
#include <vector>

namespace xce::service {
namespace {

constexpr uint64_t kCommandUs = 5;
constexpr uint64_t kRecordUs = 4;
constexpr size_t kBytesAUs = 500;
// At hosts, of a job that must fit: most are content with the first.
constexpr size_t kMostLooks = 10'000, kLooksARecord = 100;
constexpr size_t kTextBytesALook = 64;
constexpr uint64_t kRecordsOfLongCommand = 1000;  // which then has an entry to itself

// Records of the arrays that these jobs are of, and jobs that are of none.
uint64_t records_of(const state::State& state, const JobControl& control) {
  if (!control.whole_array) return control.ids.size() + control.downstream.size();
  uint64_t records = 0;
  std::set<JobId> arrays;
  for (const JobId id : control.ids) {
    const Job* job = state.job(id);
    const JobId array = job != nullptr ? job->array_id : id;
    if (array == 0) {
      ++records;
    } else if (arrays.insert(array).second) {
      JobFilter filter;
      filter.array_id = array;
      records += std::max<uint64_t>(1, state.jobs(filter, 1).total);
    }
  }
  return records;
}

// Those that the cluster has, and at least those that its pools could start.
size_t possible_hosts(const state::State& state) {
  size_t hosts = state.hosts().size();
  const auto& policies = state.policies();
  for (auto it = policies.lower_bound("pool ");
       it != policies.end() && it->second.kind == PolicyKind::kPool; ++it)
    hosts += it->second.pool->hosts.empty() ? it->second.pool->max_hosts : kMostLooks;
  return hosts;
}

size_t looks_for(const state::State& state, const JobSpec& spec) {
  if (!state::may_not_fit(spec)) return 0;
  const JobOptions& asked = spec.options;
  const size_t bytes = asked.features.size() + asked.preferred_features.size() +
                       asked.wanted_hosts.size() + asked.refused_hosts.size();
  const size_t hosts = possible_hosts(state);
  const size_t expanded = asked.wanted_hosts.find('[') == std::string::npos ? 0 : 2 * kMostLooks;
  return (expanded + (spec.nodes > 1 ? hosts : std::min(hosts, kMostLooks))) *
         std::max<size_t>(1, asked.queues.size()) * (1 + asked.parts.size()) * (1 + bytes / kTextBytesALook);
}

// Even a step on one host lists all hosts of its job.
uint64_t records_of_step(const state::State& state, const Step& step) {
  const Job* const job = state.job(step.job);
  const size_t hosts = job == nullptr ? 0 : job->allocs.size();
  return hosts / 4 + (step.hosts == std::vector<std::string>{"*"} ? hosts : step.hosts.size());
}

struct Records {
  const state::State& state;
  uint64_t operator()(const JobControl& op) const { return records_of(state, op); }
  uint64_t operator()(const JobSpec& op) const {
    if (op.step) return 1 + records_of_step(state, *op.step);
    return 1 + std::min<uint64_t>(looks_for(state, op) / kLooksARecord, kRecordsOfLongCommand);
  }
  uint64_t operator()(const PolicyControl& op) const {
    return is_accounting(op.policy.kind) ? 1 : kRecordsOfLongCommand;
  }
  uint64_t operator()(const ConfigChange&) const { return kRecordsOfLongCommand; }
  uint64_t operator()(const HostControl& op) const {
    return op.all ? state.hosts().size() : 1 + op.hosts.size();
  }
  uint64_t operator()(const Dispatches& op) const { return op.items.size() + op.evictions.size(); }
  uint64_t operator()(const PendReasons& op) const { return op.items.size(); }
  uint64_t operator()(const PoolControl& op) const { return op.items.size(); }
  uint64_t operator()(const LedgerCorrection& op) const {
    return 1 + op.changes.size() * state.ledger().meters().size() / kLooksARecord;
  }
  uint64_t operator()(const Notify& op) const { return op.items.size(); }
  uint64_t operator()(const ServiceControl& op) const { return 1 + op.replicas; }
  uint64_t operator()(const CertificateControl& op) const { return op.records.size(); }
  uint64_t operator()(const TokenControl&) const {
    return 1 + state.tokens().size() / kLooksARecord;
  }
  template <typename Other>
  uint64_t operator()(const Other&) const {
    return 1;
  }
};

}  // namespace

uint64_t work_us(const state::State& state, const Op& op, size_t bytes) {
  return kCommandUs + kRecordUs * std::visit(Records{state}, op) + bytes / kBytesAUs;
}

}  // namespace xce::service
