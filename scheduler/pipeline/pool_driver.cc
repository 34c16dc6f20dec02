#include "scheduler/pipeline/pool_driver.h"

#include <xce/errnox.h>

#include <algorithm>
#include <chrono>
#include <map>
#include <string>

#include "absl/strings/str_cat.h"
#include "common/base/crash_point.h"
#include "model/configuration/pool_rules.h"
#include "scheduler/policy/view/snapshot.h"

namespace xce::sched {
namespace {

constexpr int64_t kPoolTickMs = 1000;
// After work that took some time, the driver rests this many times as long. Starts wait while it
// holds the view.
constexpr int64_t kPoolRestFactor = 9;
// The same after a plan, which works on a copy.
constexpr int64_t kPlanRestFactor = 3;
constexpr int64_t kMinTurnRestMs = 5, kMinPlanRestMs = 50;

}  // namespace

PoolDriver::PoolDriver(client::Link* link, const SchedulerSession* session, SharedView* shared,
                       const PoolOptions& options, const PassOptions& round, Clock now_ms,
                       LogFn log)
    : link_(link),
      session_(session),
      shared_(shared),
      provider_(options.provider),
      now_ms_(std::move(now_ms)),
      log_(std::move(log)) {
  plan_options_.round = round;
  plan_options_.is_cancelled = [this] { return stop_.load(); };
}

void PoolDriver::stop() {
  std::lock_guard<std::mutex> lock(mutex_);
  stop_ = true;
  changed_.notify_all();
}

void PoolDriver::wake() {
  std::lock_guard<std::mutex> lock(mutex_);
  if (!std::exchange(woken_, true)) changed_.notify_all();
}

bool PoolDriver::rest(int64_t at_least_ms) {
  std::unique_lock<std::mutex> lock(mutex_);
  changed_.wait_for(lock, std::chrono::milliseconds(at_least_ms), [this] { return stop_.load(); });
  const int64_t until_plan_ms = plan_due_ ? next_plan_ms_ - monotonic_ms() : kPoolTickMs;
  changed_.wait_for(lock,
                    std::chrono::milliseconds(std::clamp<int64_t>(until_plan_ms, 0, kPoolTickMs)),
                    [this] { return stop_ || woken_; });
  woken_ = plan_due_ = false;
  return !stop_;
}

void PoolDriver::run() {
  int64_t rest_ms = 0;
  while (rest(rest_ms)) {
    collect_answers();
    const std::optional<uint64_t> epoch = session_->deciding_epoch();
    rest_ms = kMinTurnRestMs;
    // An outdated log lacks busy hosts, which would be stopped as strays.
    if (!epoch || session_->is_log_outdated()) continue;
    if (const std::pair connection(*epoch, link_->generation()); connection != connection_) {
      keeper_.list_soon(/*new_epoch=*/connection.first != connection_.first);
      connection_ = connection;
      plan_options_.connected_ms = now_ms_();
    }
    const int64_t began_ms = monotonic_ms();
    for (ProviderCall& call : keeper_.step(records(), began_ms)) launch(std::move(call));
    rest_ms =
        std::clamp((monotonic_ms() - began_ms) * kPoolRestFactor, kMinTurnRestMs, kPoolTickMs / 4);
    if (!turn(*epoch)) rest_ms = kPoolTickMs / 4;
  }
  for (Running& one : running_) one.thread.join();
}

void PoolDriver::collect_answers() {
  std::list<Running> done;
  {
    std::lock_guard<std::mutex> lock(mutex_);
    for (auto it = running_.begin(); it != running_.end();) {
      const auto one = it++;
      if (one->answer) done.splice(done.end(), running_, one);
    }
  }
  for (Running& one : done) {
    one.thread.join();
    keeper_.answered(one.call, one.answer.value_or(ProviderAnswer{"no answer"}), monotonic_ms());
  }
}

std::vector<PoolRecord> PoolDriver::records() {
  std::vector<PoolRecord> pools;
  shared_->call([&pools, &view = shared_->view] {
    std::map<std::string, size_t> places;
    for (const Pool* const pool : view.rules().pools()) {
      places[pool->name] = pools.size();
      pools.push_back({with_defaults(*pool), {}});
    }
    for (const auto& [name, entry] : view.pool_hosts().all()) {
      const Host& host = entry.host;
      const auto place = places.find(host.instance_of_pool->pool);
      if (place == places.end()) continue;
      pools[place->second].members.push_back(
          {name, host.instance_of_pool, host.state < HostState::kUnreachable});
    }
  });
  return pools;
}

void PoolDriver::launch(ProviderCall call) {
  if (call.action == ProviderAction::kStart) crash_point("pool.before_start");
  Running& one = running_.emplace_back();
  one.call = std::move(call);
  one.thread = std::thread([this, &one] {
    ProviderAnswer answer = provider_->call(one.call, stop_);
    std::lock_guard<std::mutex> lock(mutex_);
    one.answer = std::move(answer);
    woken_ = true;
    changed_.notify_all();
  });
}

// Writes what the providers have said, and then a new plan if one is due. False: a write has failed.
bool PoolDriver::turn(uint64_t epoch) {
  for (std::vector<InstanceChange> facts;
       !(facts = keeper_.take_changes(kMaxInstanceChanges)).empty();) {
    if (publish(epoch, facts)) continue;
    keeper_.put_back(facts);
    return false;
  }
  const int64_t now_ms = monotonic_ms();
  plan_due_ = now_ms < next_plan_ms_;
  return plan_due_ || keeper_.awaits_log(now_ms) || publish(epoch, plan(epoch));
}

// Places the jobs on a copy, so that no start waits for that.
HostDemand PoolDriver::demand(uint64_t retake) {
  View& view = shared_->view;
  const int64_t time_ms = now_ms_();
  Snapshot snapshot = Snapshot::for_pools(plan_options_.max_jobs);
  bool has_jobs = false;
  shared_->read_in_slices([&] {
    if (retake != shared_->retake || !view.rules().has_pools()) return has_jobs = false;
    if (!has_jobs) view.release_parked(time_ms);
    has_jobs = has_jobs || view.ready().size() != 0;
    return has_jobs && snapshot.read(view);
  });
  if (!has_jobs) return {};
  return find_demand(snapshot.build(time_ms).get(), time_ms, plan_options_);
}

std::vector<InstanceChange> PoolDriver::plan(uint64_t epoch) {
  const int64_t began_ms = monotonic_ms();
  const uint64_t retake = shared_->retake;
  HostDemand found = demand(retake);
  const int64_t ended_ms = monotonic_ms(), time_ms = now_ms_();
  next_plan_ms_ = ended_ms + std::max(kMinPlanRestMs, (ended_ms - began_ms) * kPlanRestFactor);
  if (stop_) return {};
  std::vector<InstanceChange> planned;
  std::map<std::string, Pool> pools;
  shared_->update(retake, [&, &view = shared_->view] {
    view.set_now(time_ms);
    planned = plan_for_demand(&view, time_ms, plan_options_, std::move(found));
    for (const Pool* const pool : view.rules().pools()) pools[pool->name] = with_defaults(*pool);
  });
  // The time tells the keys apart after a restore, when epochs may repeat.
  const std::string unique = absl::StrCat(absl::Hex(time_ms), "-", absl::Hex(epoch));
  std::vector<InstanceChange> changes;
  for (InstanceChange& change : planned) {
    if (changes.size() == kMaxInstanceChanges) break;  // the next plan has the others
    // Strays must be on record first, so that they count against the maximum.
    if (change.action == InstanceAction::kStart && !keeper_.has_listed(pools.at(change.pool)))
      continue;
    if (change.action != InstanceAction::kStart ||
        keeper_.intend(pools.at(change.pool), unique, ended_ms, &change))
      changes.push_back(std::move(change));
  }
  return changes;
}

bool PoolDriver::publish(uint64_t epoch, const std::vector<InstanceChange>& changes) {
  if (changes.empty()) return true;
  Result result;
  if (stop_) return false;
  if (const int status = link_->write(PoolControl{epoch, changes}, &result); status < 0) {
    if (status == -E_XCE_INVALID && !std::exchange(is_paused_, true))
      log_(XCE_LOG_WARN, "pools are paused: " + link_->last_error());
    return false;
  }
  is_paused_ = false;
  for (size_t i = 0; i < changes.size() && i < result.item_status.size(); ++i) {
    const InstanceChange& change = changes[i];
    if (result.item_status[i] != 0) {
      if (change.action == InstanceAction::kStart) keeper_.withdraw(change.key);
      continue;
    }
    const bool is_trouble =
        change.action == InstanceAction::kFailed || change.action == InstanceAction::kStopFailed ||
        change.action == InstanceAction::kStray || change.action == InstanceAction::kExhaust ||
        (change.action == InstanceAction::kError && !change.reason.empty());
    const bool has_reason = !change.reason.empty() && change.action != InstanceAction::kGone;
    log_(is_trouble ? XCE_LOG_WARN : XCE_LOG_INFO,
         absl::StrCat(change.key.empty() ? "pool " + change.pool : "host " + change.host, ": ",
                      name_of(change.action), change.key.empty() ? "" : " ", change.key,
                      has_reason ? ": " + change.reason.text() : ""));
  }
  return true;
}

}  // namespace xce::sched
