#include "controller/service/reads/stream_hosts.h"

#include <xce/errnox.h>

#include <algorithm>
#include <memory>
#include <vector>

#include "absl/algorithm/container.h"
#include "common/base/version.h"
#include "model/accounting/queue_access.h"
#include "model/types/host_names.h"

namespace xce::service {
namespace {

constexpr ClusterVersion kFirstWithStreams = 8;
constexpr size_t kMaxStreamQueues = 32;  // that one request searches
constexpr size_t kMaxStreamTrials = 8;   // of accounts and QOS that one queue admits

// Whether the user still has the rights by which the job entered its queue, which may be closed.
bool keeps_access(const state::State& state, const StreamSearch& search, const Queue& queue) {
  const JobSpec& job = *search.job;
  if (needs_no_access(job)) return true;
  const AccountChain chain = account_chain(state.policies(), job.account, job.user);
  const bool has_left_account = !chain.empty() && chain.front()->user != job.user;
  const std::vector<std::string>& groups = queue.allowed_groups;
  const bool lacks_group = !groups.empty() &&
                           !absl::c_linear_search(queue.allowed_users, job.user) &&
                           absl::c_find_first_of(groups, search.who.groups) == groups.end();
  return !has_left_account && !lacks_group &&
         refusal_at_start(queue, chain, job.user, job.account, job.options->qos).empty();
}

// Limits that are reached do not matter here.
bool may_submit_to(const state::State& state, const StreamSearch& search, const Queue& queue) {
  if (!queue.open) return false;  // it refuses a job before it checks the user's rights
  Job job;
  job.spec.user = search.who.user;
  job.spec.uid = search.who.uid;
  job.spec.gid = search.who.gid;
  job.spec.queue = queue.name;
  job.spec.body = std::make_shared<const JobBody>(JobBody{"", {"true"}, {}});
  const auto is_admitted = [&](Job trial) {
    return state.try_submit(search.who, search.now_ms, &trial).status != E_XCE_PERM;
  };
  if (is_admitted(job)) return true;
  // The job may name another of the user's accounts, or another QOS.
  size_t trials = 0;
  std::vector<std::string> accounts = state.viewer(search.who).accounts;
  if (accounts.empty()) accounts.emplace_back();
  for (const std::string& account : accounts) {
    const AccountChain chain = account_chain(state.policies(), account, job.spec.user);
    if (!account.empty() && (chain.empty() || chain.front()->user != job.spec.user)) continue;
    std::vector<std::string> choices = allowed_qos(chain);
    if (choices.empty()) choices = queue.allowed_qos;
    choices.insert(choices.begin(), default_qos(chain));
    for (const std::string& qos : choices) {
      if (!refusal_at_start(queue, chain, job.spec.user, account, qos).empty()) continue;
      if (++trials > kMaxStreamTrials) return false;
      JobOptions options;
      options.qos = qos;
      job.spec.account = account;
      job.spec.options = std::move(options);
      if (is_admitted(job)) return true;
    }
  }
  return false;
}

const Host* stream_host_in(const state::State& state, const StreamSearch& search,
                           const Queue& queue, const std::function<bool(const Host&)>& accept) {
  const absl::StatusOr<HostNames> names = HostNames::parse(queue.hosts);
  if (!queue.hosts.empty() && !names.ok()) return nullptr;
  const auto& hosts = state.hosts();
  const Host* drained = nullptr;
  auto next = hosts.upper_bound(search.after);
  for (size_t left = hosts.size(); left > 0; --left, ++next) {
    if (next == hosts.end()) next = hosts.begin();
    const Host& host = next->second;
    if (!accept(host) || !offers_streams(host, search.who.user) ||
        (!queue.hosts.empty() && !names->contains(host.attrs.name)))
      continue;
    if (!host.drained && host.attrs.fault.empty()) return &host;
    drained = &host;
  }
  return drained;
}

}  // namespace

bool offers_streams(const Host& host, const std::string& user) {
  return version_of(host.attrs.version) >= kFirstWithStreams &&
         (host.attrs.only_user.empty() || host.attrs.only_user == user);
}

const Host* find_stream_host(const state::State& state, const StreamSearch& search,
                             const std::function<bool(const Host&)>& accept) {
  const auto is_named = [&search](const Queue* queue) {
    return search.queue.empty() ? queue->is_default : queue->name == search.queue;
  };
  std::vector<const Queue*> queues;
  for (const auto& [name, queue] : state.queues()) queues.push_back(&queue);
  std::stable_partition(queues.begin(), queues.end(), is_named);
  queues.resize(std::min(queues.size(), kMaxStreamQueues));
  for (const Queue* const queue : queues) {
    const bool has_job = search.job != nullptr && is_named(queue);
    if (!(has_job && keeps_access(state, search, *queue)) && !may_submit_to(state, search, *queue))
      continue;
    if (const Host* const host = stream_host_in(state, search, *queue, accept)) return host;
  }
  return nullptr;
}

}  // namespace xce::service
