#include "e2e/sim/fault_sim/system/spending_checks.h"

#include <algorithm>
#include <cmath>
#include <optional>
#include <utility>
#include <variant>

#include "absl/algorithm/container.h"
#include "e2e/sim/fault_sim/system/pools.h"
#include "model/accounting/budget.h"
#include "model/codes/pools.h"

namespace xce::sim {
namespace {

constexpr int64_t kDayMs = 86'400'000;
constexpr double kHourS = 3600;
// For a plan and its commit, and the most that the manual reserves beyond a pool's own times.
constexpr uint64_t kPlanDelayMs = 2000, kReactionS = 5;
constexpr uint64_t kLongestReserve = 45 * kSecond, kRecoveryTime = 6 * kSecond;

double cost_during(const Pool& pool, size_t hosts, double seconds) {
  return static_cast<double>(hosts * pool.price_micros) * seconds / kHourS;
}

double join_and_stop_s(const Pool& pool) {
  return static_cast<double>(pool.join_timeout_s + pool.provider_timeout_s + pool.list_delay_s +
                             kReactionS);
}

bool any_wide_job_waits(const Scene& scene) {
  return absl::c_any_of(scene.history.jobs, [](const auto& each) {
    const Job& job = each.second.record;
    return job.state == JobState::kPending && (job.spec.nodes > 1 || job.spec.options->tasks > 1);
  });
}

}  // namespace

void SpendingChecks::applied(const Entry& entry, const state::Applied& applied) {
  const int64_t now_ms = scene_.state.now_ms();
  const int64_t steady_ms = now_ms - scene_.state.ledger().head().clock_offset_ms;
  const int64_t before_ms = std::exchange(steady_ms_, steady_ms);
  if (accounts_.empty()) first_day_ = now_ms / kDayMs;
  is_same_day_ = is_same_day_ && (now_ms + 60'000) / kDayMs == first_day_;
  for (auto& [id, account] : accounts_) pass(account, steady_ms - before_ms);
  for (size_t i = 0; i < entry.commands.size(); ++i) {
    const auto* const control = std::get_if<PoolControl>(&entry.commands[i].op);
    const Result& result = applied.results[i];
    if (control == nullptr || result.status != 0 || absl::c_linear_search(applied.repeated, i))
      continue;
    // With other commands, the states before and after the entry are not those of this one.
    for (size_t item = 0; entry.commands.size() == 1 && item < result.item_status.size(); ++item)
      if (result.item_status[item] == 0) accepted(control->items[item]);
  }
  check_stopped_jobs(applied);
  for (auto& [id, account] : accounts_)
    if (const Pool* const pool = stored_pool(scene_, account.pool.name);
        pool == nullptr || pool->status.id != id)
      account.hosts.clear();
  scene_.history.boot_cpu_s = 0;
  for (const PoolPlan& plan : scene_.setup.pools)
    if (const Pool* const pool = stored_pool(scene_, plan.name))
      follow(*pool, accounts_[pool->status.id]);
  if (steady_ms / 1000 != before_ms / 1000) check_ledger();
}

void SpendingChecks::check_stopped_jobs(const state::Applied& applied) {
  for (const Event& event : applied.events)
    if (const auto* const job = std::get_if<Job>(&event);
        job != nullptr && !job->spec.step && job->reason.is(code::kPoolLimitReached))
      check_stopped_job(*job);
}

bool SpendingChecks::was_calm(const Account& account, uint64_t duration) const {
  const uint64_t since = earlier(scene_.world.now(), duration);
  for (const Trouble::Kind kind : {Trouble::kControllers, Trouble::kScheduler, Trouble::kClock})
    if (scene_.troubles.any(kind, "", since)) return false;
  return absl::c_none_of(
      account.hosts, [&](const auto& host) { return scene_.troubles.any_on(host.first, since); });
}

void SpendingChecks::pass(Account& account, uint64_t ms) {
  const Pool& pool = account.pool;
  uint32_t billed = 0, busy = 0, unused = 0, spares = pool.spares;
  for (const auto& [name, host] : account.hosts) {
    const Instance& instance = host.instance_of_pool;
    if (instance.started_ms == 0) continue;
    ++billed;
    if (instance.noticed) ++spares;
    const bool works = host.state == HostState::kUp && !host.drained;
    if (host.running_jobs != 0 && instance.running()) ++busy;
    if (instance.starting() || (instance.running() && works && host.running_jobs == 0)) ++unused;
  }
  const double seconds = static_cast<double>(ms) / 1000;
  const auto limit = static_cast<double>(pool.daily_limit_micros);
  const bool was_within = account.spent <= limit;
  account.host_s += billed * seconds;
  account.spent += cost_during(pool, billed, seconds);
  if (limit != 0 && is_same_day_ && was_within && account.spent > limit &&
      was_calm(account, kLongestReserve) &&
      std::max(account.changed, scene_.history.stop_delayed) + kLongestReserve < scene_.world.now())
    scene_.findings.broken(Rule::kPoolSpending, "pool ", pool.name, " spends past its limit");
  if (limit != 0 && is_same_day_ && account.spent > limit) check_silent_hosts(account);
  if (!was_calm(account, kRecoveryTime)) {
    // A new scheduler gives each host its join timeout again.
    account.unused_ms = 0;
    account.permitted_ms =
        account.hosts.size() * ((pool.join_timeout_s + pool.idle_s) * 1000 + 2 * kPlanDelayMs);
    return;
  }
  if (any_wide_job_waits(scene_)) return;  // its hosts wait for the others
  const uint64_t reserve = std::max<uint64_t>(earlier(pool.min_hosts, busy), spares);
  account.unused_ms += earlier(unused, reserve) * ms;
  if (account.unused_ms > account.permitted_ms)
    scene_.findings.broken(Rule::kPoolSpending, "pool ", pool.name, " has kept unused hosts for ",
                           account.unused_ms, " ms, but its starts and jobs explain only ",
                           account.permitted_ms);
}

// The pool is past its limit.
void SpendingChecks::check_silent_hosts(const Account& account) {
  if (!was_calm(Account(), kLongestReserve) ||
      account.changed + kLongestReserve >= scene_.world.now())
    return;
  for (const auto& [name, host] : account.hosts)
    if (host.state >= HostState::kUnreachable && !host.is_changing_power() &&
        scene_.state.now_ms() - host.unreachable_ms > static_cast<int64_t>(kLongestReserve / kMs))
      scene_.findings.broken(Rule::kPoolSpending, "the silent host ", name, " is not stopped");
}

void SpendingChecks::accepted(const InstanceChange& change) {
  const Host* const host = stored_host(scene_, change.host);
  const Pool* const pool =
      stored_pool(scene_, host != nullptr ? host->instance_of_pool->pool : change.pool);
  if (pool == nullptr) return;
  Account& account = accounts_[pool->status.id];
  if (change.action == InstanceAction::kStart) check_start(account, change);
  if (change.action == InstanceAction::kStop) check_stop(account, change);
}

void SpendingChecks::check_start(Account& account, const InstanceChange& change) {
  const Pool& pool = account.pool;
  const auto limit = static_cast<double>(pool.daily_limit_micros);
  constexpr double kRoundingMicros = 1000;
  if (limit != 0 && is_same_day_ &&
      account.spent + cost_during(pool, account.hosts.size() + 1, join_and_stop_s(pool)) >
          limit + kRoundingMicros)
    scene_.findings.broken(Rule::kPoolSpending, "the limit does not cover ", change.host);
  // Also if the back-off began while the plan was under way. A step of the clock moves its end.
  if (pool.status.retry_ms > scene_.state.now_ms() &&
      !scene_.troubles.any(Trouble::kClock, "", earlier(scene_.world.now(), 2 * kRecoveryTime)))
    scene_.findings.broken(Rule::kPoolSpending, change.host, " is started during a back-off");
  const Instance& instance = stored_host(scene_, change.host)->instance_of_pool;
  const Job* const job = scene_.state.job(change.owner_job);
  if (job != nullptr &&
      (instance.owner_user != job->spec.user || instance.owner_account != job->spec.account.get()))
    scene_.findings.broken(Rule::kPoolSpending, change.host, " has the wrong owner");
}

void SpendingChecks::check_stop(const Account& account, const InstanceChange& change) {
  const auto before = account.hosts.find(change.host);
  if (before == account.hosts.end()) return;
  const Instance& instance = before->second.instance_of_pool;
  if (!instance.unused() || instance.draining() || instance.stopping()) return;
  scene_.report.coverage.count(Situation::kWastedStart);
  const PoolStatus& status = stored_pool(scene_, instance.pool)->status;
  if (status.retry_ms <= scene_.state.now_ms() || status.error.empty())
    scene_.findings.broken(Rule::kPoolSpending, change.host,
                           " never had a job, but its pool does not back off with an error");
}

void SpendingChecks::check_stopped_job(const Job& job) {
  AttemptFacts* const attempt = scene_.history.jobs.at(job.id).open_attempt();
  if (attempt == nullptr || !stopped_.insert(attempt).second) return;
  scene_.report.coverage.count(Situation::kStoppedForLimit);
  if (job.attempts->stop == StopCause::kCancelled) attempt->cancelled = scene_.world.now();
  const auto is_short = [&](const auto& entry) {
    const Account& account = entry.second;
    const auto has_host = [&](const std::string& host) { return account.hosts.count(host) != 0; };
    const Pool* const pool = stored_pool(scene_, account.pool.name);
    if (pool == nullptr || pool->daily_limit_micros == 0 ||
        absl::c_none_of(attempt->hosts, has_host))
      return false;
    return account.pool.status.exhausted_ms != 0 || !is_same_day_ ||
           account.spent + cost_during(*pool, pool->status.hosts + 1, join_and_stop_s(*pool)) >
               static_cast<double>(pool->daily_limit_micros);
  };
  if (absl::c_none_of(accounts_, is_short))
    scene_.findings.broken(Rule::kPoolSpending, attempt->name(), " is stopped, but money is left");
}

void SpendingChecks::follow(const Pool& pool, Account& account) {
  const Pool before = std::exchange(account.pool, pool);
  const bool has_other_price = before.price_micros != pool.price_micros;
  if (has_other_price || before.daily_limit_micros != pool.daily_limit_micros)
    account.changed = scene_.world.now();
  const bool has_other_reserve = before.min_hosts != pool.min_hosts || before.spares != pool.spares;
  const uint64_t idle_ms = pool.idle_s * 1000 + kPlanDelayMs;
  const std::map<std::string, Host> earlier_hosts = std::exchange(account.hosts, {});
  for (const auto& [name, host] : scene_.state.hosts()) {
    const Instance& instance = host.instance_of_pool;
    if (instance.pool != pool.name) continue;
    account.hosts.emplace(name, host);
    const auto old = earlier_hosts.find(name);
    if (old == earlier_hosts.end() || old->second.instance_of_pool->key != instance.key) {
      account.permitted_ms += pool.join_timeout_s * 1000 + idle_ms;
      // An adopted or stray host comes unasked.
      if (!instance.starting()) account.changed = scene_.world.now();
      ++account.meter_changes;
      continue;
    }
    if (has_other_reserve || (old->second.running_jobs != 0 && host.running_jobs == 0) ||
        (old->second.state != host.state && !old->second.instance_of_pool->starting()))
      account.permitted_ms += idle_ms;
    if (has_other_price) ++account.meter_changes;
    const Instance& was = old->second.instance_of_pool;
    if (was.unused() && was.started_ms != 0 && was.owner_account == kAccount &&
        (!instance.unused() || instance.stopping()))
      scene_.history.boot_cpu_s +=
          was.planned_share[0].cpus * (scene_.state.now_ms() / 1000 - was.started_ms / 1000);
  }
}

// The ledger counts in whole seconds, and rounds the fractions of each row up.
void SpendingChecks::check_ledger() {
  double host_s = 0, spent = 0, roundings = 0;
  for (const auto& [id, account] : accounts_) {
    host_s += account.host_s;
    spent += account.spent;
    roundings += static_cast<double>(account.meter_changes);
  }
  double ledger_s = 0, ledger_spent = 0, rows = 0;
  std::optional<state::LedgerKey> position;
  do {
    for (const LedgerRow& row :
         state::read_ledger(scene_.state.ledger(), {}, scene_.state.now_ms(), &position, Viewer())
             .rows) {
      ledger_s += static_cast<double>(used_seconds(row.used, "pool/hosts"));
      ledger_spent += static_cast<double>(used_seconds(row.used, "pool/cost")) * 1e6 / kHourS;
      ++rows;
    }
  } while (position);
  constexpr double kHighestPricePerS = 100e6 / kHourS;
  if (scene_.troubles.any(Trouble::kClock, "", 0)) return;
  if (std::abs(ledger_s - host_s) > roundings + 0.001 ||
      std::abs(ledger_spent - spent) > roundings * kHighestPricePerS + rows * 1e6 / kHourS)
    scene_.findings.broken(Rule::kPoolCost, "the pools had hosts for ", host_s, " s at ", spent,
                           ", but the ledger has ", ledger_s, " s at ", ledger_spent);
}

}  // namespace xce::sim
