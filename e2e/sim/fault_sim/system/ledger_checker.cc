#include "e2e/sim/fault_sim/system/ledger_checker.h"

#include <algorithm>
#include <optional>
#include <set>
#include <variant>

#include "absl/strings/str_join.h"
#include "model/accounting/budget.h"

namespace xce::sim {

void LedgerChecker::applied(const state::Applied& applied,
                            const std::vector<const AttemptFacts*>& released) {
  const int64_t steady_ms = scene_.state.now_ms() - scene_.state.ledger().head().clock_offset_ms;
  const int64_t before_s = std::exchange(now_s_, steady_ms / 1000);
  if (now_s_ > before_s) pass(static_cast<uint64_t>(now_s_ - before_s));
  follow_boots(static_cast<uint64_t>(std::max<int64_t>(now_s_ - before_s, 0)));
  for (const Event& event : applied.events)
    if (const auto* const job = std::get_if<Job>(&event); job != nullptr && !job->spec.step)
      job_changed(*job);
  for (auto& [id, holding] : holdings_)
    if (holding.open &&
        scene_.state.hosts().at(holding.first_host).state >= HostState::kUnreachable)
      holding.was_unreachable = true;
  hosts_before_.clear();
  for (const auto& [name, host] : scene_.state.hosts())
    if (host.state != HostState::kGone) hosts_before_.insert(name);
  for (const AttemptFacts* const attempt : released) note_true_time(*attempt);
  if (complete_ && (now_s_ != before_s || !released.empty())) compare();
}

void LedgerChecker::corrected(const LedgerCorrection& correction) {
  auto& sums = corrections_[{correction.account, correction.user, correction.queue}];
  for (const UsageChange& change : correction.changes)
    for (size_t i = 0; i < kResources.size(); ++i)
      if (change.resource == kResources[i]) sums[i] += change.seconds;
}

void LedgerChecker::pass(uint64_t seconds) {
  for (auto& [id, holding] : holdings_) {
    if (!holding.open) continue;
    if (holding.paused) {
      scene_.history.jobs.at(id.first).attempts.at(id.second).uncharged += seconds * kSecond;
      continue;
    }
    holding.held_s += seconds;
    for (size_t i = 0; i < kResources.size(); ++i) holding.sum[i] += holding.most[i] * seconds;
  }
}

LedgerChecker::Amounts LedgerChecker::blocked_by(const Job& job, const Holding& holding,
                                                 bool most) const {
  std::map<std::string, Amounts> by_host;
  const auto count = [&](const std::string& host, uint64_t cpus, uint64_t memory_mb,
                         const std::vector<Gres>& all) {
    uint64_t gpu_ppm = 0;
    for (const Gres& gres : all)
      gpu_ppm += gres.fraction_ppm != 0 ? gres.fraction_ppm : gres.count * kPpm;
    const Amounts amounts{cpus, memory_mb, 1, gpu_ppm};
    for (size_t i = 0; i < amounts.size(); ++i)
      by_host[host][i] = std::max(by_host[host][i], amounts[i]);
  };
  std::set<std::string> racks;
  for (const Alloc& alloc : job.allocs) {
    count(alloc.host, alloc.cpus, alloc.memory_mb, alloc.gres);
    const auto host = scene_.state.hosts().find(alloc.host);
    if (job.spec.options->exclusive_racks && host != scene_.state.hosts().end())
      racks.insert(host->second.location);
  }
  for (const auto& [name, host] : scene_.state.hosts()) {
    const bool is_there = host.state != HostState::kGone,
               was_there = hosts_before_.count(name) != 0;
    const bool counts =
        holding.placed_on.count(name) == 0 && (is_there == was_there ? is_there : most);
    const bool is_blocked = by_host.count(name) != 0 ? job.spec.exclusive || !racks.empty()
                                                     : racks.count(host.location) != 0 && counts;
    if (is_blocked) count(name, host.attrs.cpus, host.attrs.memory_mb, host.attrs.gres);
  }
  Amounts sum{0, 0, 0, 0, 1};
  for (const auto& [name, amounts] : by_host)
    for (size_t i = 0; i < sum.size(); ++i) sum[i] += amounts[i];
  return sum;
}

void LedgerChecker::job_changed(const Job& job) {
  const uint64_t limit_s = job.spec.time_limit_s != 0 ? job.spec.time_limit_s : UINT64_MAX;
  for (auto it = holdings_.lower_bound({job.id, 0});
       it != holdings_.end() && it->first.first == job.id; ++it)
    if (std::exchange(it->second.open, false))
      it->second.shortest_limit_s = std::min(it->second.shortest_limit_s, limit_s);
  if (!has_hosts(job.state) || is_completing(job)) return;
  complete_ = complete_ && job.placed_ms != 0;
  const auto [it, fresh] = holdings_.try_emplace({job.id, job.attempt});
  Holding& holding = it->second;
  holding.open = true;
  holding.paused = job.attempts->paused_at_ms != 0;
  // A job pays at the rates of its start, less the hosts that it has lost.
  if (std::exchange(holding.hosts, job.allocs.size()) != job.allocs.size()) {
    for (const Alloc& alloc : job.allocs) holding.placed_on.insert(alloc.host);
    for (Amounts* const rates : {&holding.least, &holding.most}) {
      const Amounts blocked = blocked_by(job, holding, rates == &holding.most);
      for (size_t i = 0; i < kResources.size(); ++i)
        (*rates)[i] = fresh ? blocked[i] : std::min((*rates)[i], blocked[i]);
    }
  }
  if (!fresh) {
    holding.unmeasured_s = unmeasured_seconds(job);
    return;
  }
  holding.key = {job.spec.account, job.spec.user, job.spec.queue};
  holding.first_host = job.allocs.front().host;
  holding.shortest_limit_s = limit_s;
}

// After an outage of the controllers or of the first host, the attempt pays only for the measured
// run time. That can hold as soon as it is reported, although the attempt may keep its hosts: a
// host's clock that is slow, or was set forward, looks like a step of the controllers' clocks.
uint64_t LedgerChecker::unmeasured_seconds(const Job& job) const {
  if (job.usage->wall_ms == 0) return 0;
  const AttemptFacts& attempt = scene_.history.jobs.at(job.id).attempts.at(job.attempt);
  const Execution* const script = attempt.script();
  const bool was_unseen = holdings_.at({job.id, job.attempt}).was_unreachable ||
                          scene_.troubles.any(Trouble::kControllers, "", attempt.placed);
  if (script == nullptr || script->alive() || !was_unseen) return 0;
  const uint64_t lost = earlier(scene_.world.now() - attempt.placed, job.usage->wall_ms * kMs);
  return lost < kSecond ? 0 : (lost + kSecond - 1) / kSecond;
}

// A job may be charged its share of a host from the confirmed start until the host has a job.
void LedgerChecker::follow_boots(uint64_t seconds) {
  for (auto& [key, boot] : boots_) {
    for (size_t i = 0; i < kResources.size(); ++i) boot.sum[i] += boot.rates[i] * seconds;
    boot.rates = {};
  }
  for (const auto& [name, host] : scene_.state.hosts()) {
    const Instance& instance = host.instance_of_pool;
    if (!instance.unused() || instance.started_ms == 0 || instance.stopping()) continue;
    const Alloc& share = instance.planned_share[0];
    Boot& boot = boots_[instance.key];
    boot.key = {instance.owner_account, instance.owner_user, instance.owner_queue};
    boot.rates = {share.cpus, share.memory_mb, 1};
    for (const Gres& gres : share.gres)
      boot.rates[kGpus] += gres.fraction_ppm != 0 ? gres.fraction_ppm : gres.count * kPpm;
  }
}

void LedgerChecker::note_true_time(const AttemptFacts& attempt) {
  constexpr uint64_t kRounding = 1500 * kMs;  // to whole seconds, and the time to commit
  const auto holding = holdings_.find({attempt.job, attempt.number});
  const Execution* const script = attempt.script();
  const Troubles& troubles = scene_.troubles;
  const auto troubled = [&](const std::string& host) {
    return troubles.any_on(host, attempt.placed);
  };
  if (holding == holdings_.end() || script == nullptr || script->alive() ||
      troubles.any(Trouble::kClock, "", 0) ||
      troubles.any(Trouble::kControllers, "", earlier(attempt.placed, kSecond)) ||
      std::any_of(attempt.hosts.begin(), attempt.hosts.end(), troubled))
    return;
  const uint64_t ran = billable(scene_, attempt, script->ended - script->started);
  holding->second.ran_s = earlier(ran, attempt.uncharged + kRounding) / kSecond;
}

void LedgerChecker::compare() {
  struct Sums {
    Amounts least{}, most{}, charged{};
  };
  std::map<Key, Sums> all;
  for (const auto& [id, holding] : holdings_) {
    Sums& sums = all[holding.key];
    const uint64_t least_s = holding.open ? earlier(holding.held_s, holding.unmeasured_s)
                                          : std::min(holding.ran_s, holding.shortest_limit_s);
    for (size_t i = 0; i < kResources.size(); ++i) {
      sums.most[i] += holding.sum[i];
      sums.least[i] += holding.least[i] * least_s;
    }
  }
  for (const auto& [key, boot] : boots_)
    for (size_t i = 0; i < kResources.size(); ++i) all[boot.key].most[i] += boot.sum[i];
  for (auto& [key, sums] : all) {
    sums.least[kGpus] /= kPpm;
    sums.most[kGpus] = (sums.most[kGpus] + kPpm - 1) / kPpm;
  }
  std::optional<state::LedgerKey> position;
  do {
    const LedgerPage page =
        state::read_ledger(scene_.state.ledger(), {}, scene_.state.now_ms(), &position, Viewer());
    for (const LedgerRow& row : page.rows) {
      Sums& sums = all[{row.account, row.user, row.queue}];
      for (size_t i = 0; i < kResources.size(); ++i)
        sums.charged[i] = used_seconds(row.used, kResources[i]);
    }
  } while (position);
  for (const auto& [key, seconds] : corrections_)
    for (size_t i = 0; i < kResources.size(); ++i) all[key].charged[i] -= seconds[i];
  // Cluster time can lag while two clocks disagree. A measured run time then exceeds the held time.
  const bool may_lag = scene_.troubles.any(Trouble::kClock, "", 0);
  for (const auto& [key, sums] : all)
    for (size_t i = 0; i < kResources.size(); ++i)
      if (sums.charged[i] < sums.least[i] || (sums.charged[i] > sums.most[i] && !may_lag))
        scene_.findings.broken(Rule::kLedger, absl::StrJoin(key, "/"), " held ", sums.least[i],
                               " to ", sums.most[i], " seconds of ", kResources[i],
                               ", but without corrections the ledger has ", sums.charged[i]);
}

}  // namespace xce::sim
