#include "e2e/sim/fault_sim/system/cloud.h"

#include <algorithm>
#include <optional>
#include <utility>
#include <variant>

#include "e2e/sim/fault_sim/system/pools.h"
#include "e2e/sim/fault_sim/system/racks.h"
#include "model/configuration/pool_rules.h"

namespace xce::sim {
namespace {

using sched::InstanceReport;
using sched::InstanceState;
using sched::ProviderAction;

constexpr HostId kFirstOutsider = 300;
constexpr uint64_t kLookForStopEvery = 500 * kMs;
// An instance of another cluster.
constexpr char kForeignPrefix[] = "xce-00000000000000ff-", kForeignKey[] = "xce-00000000000000ff-1";

HostCredential credential_of(const std::string& key) { return {key, "key of " + key}; }

}  // namespace

Cloud::Cloud(Scene* scene, HostFaults* faults, ClusterFaults* cluster_faults, Workload* workload,
             PoolChecks* checks)
    : scene_(*scene),
      faults_(*faults),
      cluster_faults_(*cluster_faults),
      workload_(*workload),
      checks_(*checks),
      instances_(scene->history.instances),
      random_(scene->world.random().fork()) {
  InstanceFacts& foreign = instances_[kForeignKey];
  foreign.key_prefix = kForeignPrefix;
  foreign.host = host_named(scene_.setup.hosts);
  foreign.created = 1;
}

void Cloud::end_processes() {
  notice_commands_.clear();
  outsiders_.clear();
}

bool Cloud::strikes(Situation fault, uint64_t one_in) {
  const bool is_used = (scene_.setup.provider_faults >> static_cast<int>(fault) & 1) != 0;
  if (!is_used || scene_.peace || !random_.one_in(one_in)) return false;
  scene_.report.coverage.count(fault);
  if (fault < Situation::kNeverJoins || fault > Situation::kStartPutOff)
    scene_.history.stop_delayed = scene_.world.now();
  scene_.world.tell(absl::StrCat("provider fault: ", kSituationNames[static_cast<size_t>(fault)]));
  return true;
}

// ---- calls --------------------------------------------------------------------------------------

sched::ProviderAnswer Cloud::call(const sched::ProviderCall& call, const std::atomic<bool>& stop) {
  struct Progress {
    std::optional<std::vector<InstanceReport>> reports;
    bool caller_died = false;
  };
  World& world = scene_.world;
  const Process& caller = *Process::current();
  const int64_t left_ms = call.deadline_ms - sched::monotonic_ms() - 1;
  if (caller.ending() || left_ms <= 0) return {"the deadline has passed"};
  checks_.provider_called(call);
  const uint64_t left = static_cast<uint64_t>(left_ms) * kMs;
  if (strikes(Situation::kProviderFails, 10)) return {"exit code 1"};
  const bool hangs = strikes(Situation::kProviderHangs, 10);
  const bool is_lost = hangs || strikes(Situation::kLostAnswer, 5);
  const bool is_late = hangs || strikes(Situation::kLateEffect, 3);
  const uint64_t effect_after = random_.below(is_late ? left : std::min(left, 600 * kMs));
  if (call.action == ProviderAction::kStart && strikes(Situation::kCallerKilled, 8))
    world.after(random_.below(effect_after + 1), [this] { kill_a_scheduler(); });
  const auto progress = std::make_shared<Progress>();
  if (!hangs || random_.one_in(2)) {
    world.after(effect_after, [this, call, progress] {
      if (progress->caller_died && call.action == ProviderAction::kStart)
        scene_.report.coverage.count(Situation::kOrphanedStart);
      progress->reports = carry_out(call);
    });
  }
  // A program that loses its answer may exit before its request has taken effect.
  uint64_t duration = effect_after + kUs + random_.below(is_late ? left - effect_after : 20 * kMs);
  if (is_lost) duration = hangs ? left : random_.below(duration);
  for (uint64_t waited = 0; waited < duration && !stop && !caller.ending();
       waited += kLookForStopEvery)
    Process::sleep(std::min(kLookForStopEvery, duration - waited));
  progress->caller_died = caller.ending();
  if (is_lost || !progress->reports) return {hangs ? "timed out" : "connection reset"};
  return {"", std::move(*progress->reports)};
}

void Cloud::kill_a_scheduler() {
  if (!scene_.peace) scene_.world.tell(cluster_faults_.cause(EventKind::kKillScheduler, random_));
}

std::vector<InstanceReport> Cloud::carry_out(const sched::ProviderCall& call) {
  // The provider learns the key of an adopted host from a call.
  for (const sched::ProviderInstance& each : call.instances)
    if (InstanceFacts& named = instances_[each.key]; named.listed_from == kForever)
      named.listed_from = 0;
  std::vector<InstanceReport> reports;
  if (call.action == ProviderAction::kList) {
    reports = list(call.pool);
  } else {
    for (const sched::ProviderInstance& each : call.instances)
      reports.push_back(call.action == ProviderAction::kStart ? start(call.pool, each)
                                                              : stop(call.pool, each.key));
  }
  if (reports.empty() || !strikes(Situation::kUnknownAnswer, 4)) return reports;
  InstanceReport& last = reports.back();
  last = {last.key, InstanceState::kUnknown};
  if (call.action != ProviderAction::kList && random_.one_in(2)) reports.pop_back();
  return reports;
}

InstanceReport Cloud::start(const Pool& pool, const sched::ProviderInstance& wanted) {
  if (strikes(Situation::kNoCapacity, 6))
    return {wanted.key, InstanceState::kFailed, "", "", "no capacity"};
  if (strikes(Situation::kStartPutOff, 8))
    return {wanted.key, InstanceState::kFailed, "", "", "throttled", "", /*retry=*/true};
  InstanceFacts& instance = instances_[wanted.key];
  instance.key_prefix = key_prefix_of(pool);
  instance.host = wanted.host;
  instance.settings = pool.settings;
  instance.created = instance.listed_from = scene_.world.now();
  if (strikes(Situation::kListedLate, 2))
    instance.listed_from += pool.list_delay_s * kSecond - random_.below(500 * kMs);
  scene_.world.tell(absl::StrCat("the provider creates ", wanted.host, " as ", wanted.key));
  checks_.instance_created(wanted.key);
  if (!strikes(Situation::kNeverJoins, 8)) {
    const uint64_t longest = strikes(Situation::kSlowBoot, 4) ? 15 * kSecond : 2 * kSecond;
    const PoolPlan* const plan = &plan_of_pool(scene_.setup, pool.name);
    scene_.world.after(random_.below(longest),
                       [this, key = wanted.key, plan] { boot(key, *plan); });
  }
  return {wanted.key, InstanceState::kRunning, absl::StrCat("i-", instance.created)};
}

// An instance that does not exist yet is reported as stopped too.
InstanceReport Cloud::stop(const Pool& pool, const std::string& key) {
  const auto found = instances_.find(key);
  if (found == instances_.end() || !found->second.exists() ||
      found->second.settings != pool.settings)
    return {key, InstanceState::kStopped};
  if (strikes(Situation::kStopIgnored, 4))
    return {key, InstanceState::kUnknown, "", "", "throttled"};
  if (std::exchange(found->second.stopping, true)) return {key, InstanceState::kStopping};
  const bool is_slow = strikes(Situation::kSlowStop, 3);
  if (!is_slow && random_.one_in(2)) {
    terminate(key);
    return {key, InstanceState::kStopped};
  }
  scene_.world.after(random_.below(is_slow ? 10 * kSecond : kSecond),
                     [this, key] { terminate(key); });
  return {key, InstanceState::kStopping};
}

std::vector<InstanceReport> Cloud::list(const Pool& pool) {
  const std::string prefix = key_prefix_of(pool);
  const bool with_foreign = random_.one_in(4), with_ended = random_.one_in(2);
  const bool with_hosts = !random_.one_in(4);
  if (with_foreign) scene_.report.coverage.count(Situation::kForeignListed);
  std::vector<InstanceReport> reports;
  for (const auto& [key, instance] : instances_) {
    const bool is_shown =
        instance.key_prefix == prefix ? instance.settings == pool.settings : with_foreign;
    if (!is_shown || instance.created == 0 || scene_.world.now() < instance.listed_from ||
        (!instance.exists() && !with_ended))
      continue;
    const InstanceState state = !instance.exists()  ? InstanceState::kStopped
                                : instance.stopping ? InstanceState::kStopping
                                                    : InstanceState::kRunning;
    reports.push_back({key, state, absl::StrCat("i-", instance.created),
                       with_hosts ? instance.host : "", "",
                       instance.exists() ? instance.notice : ""});
  }
  return reports;
}

// ---- machines -----------------------------------------------------------------------------------

void Cloud::boot(const std::string& key, const PoolPlan& plan) {
  InstanceFacts& instance = instances_.at(key);
  const auto has_that_machine = [&](const auto& other) {
    return other.second.has_machine && other.second.host == instance.host;
  };
  if (!instance.exists() || instance.stray_since != 0 ||
      std::any_of(instances_.begin(), instances_.end(), has_that_machine))
    return;
  const bool is_small = plan.cpus > 1 && strikes(Situation::kTooSmall, 8);
  scene_.world.tell(absl::StrCat(instance.host, " boots as ", key));
  instance.has_machine = true;
  scene_.troubles.end_instance(instance.host);
  HostAttrs attrs;
  attrs.cpus = plan.cpus - (is_small ? 1 : 0);
  attrs.gres = {{"gpu", kHostGpus - (strikes(Situation::kOtherGpus, 8) ? 1 : 0)}};
  if (strikes(Situation::kOtherFeatures, 4)) attrs.features = {"unplanned"};
  attrs.own_location = scene_.setup.has(Feature::kRacks) && strikes(Situation::kOtherRack, 3)
                           ? kUnplannedRack
                           : own_location_of(scene_.setup, std::stoi(instance.host.substr(1)));
  scene_.hosts.at(instance.host)
      ->reinstall(attrs, plan.uses_credentials ? credential_of(key) : HostCredential());
  faults_.set_present(instance.host, true);
}

void Cloud::take_machine_from(const std::string& key) {
  InstanceFacts& instance = instances_.at(key);
  if (!std::exchange(instance.has_machine, false)) return;
  faults_.set_present(instance.host, false);
  notice_commands_.erase(key);
}

// A forgotten instance's host can be on record too: a worker without a credential joins again.
void Cloud::cut_power(const std::string& key) {
  const InstanceFacts& instance = instances_.at(key);
  if (instance.has_machine && stored_host(scene_, instance.host) != nullptr)
    scene_.troubles.at(scene_.troubles.begin(Trouble::kPowerOff, instance.host)).ends_with_record =
        true;
  take_machine_from(key);
}

void Cloud::terminate(const std::string& key) {
  InstanceFacts& instance = instances_.at(key);
  if (!instance.exists()) return;
  scene_.world.tell(absl::StrCat("instance ", key, " of ", instance.host, " ends"));
  instance.ended = scene_.world.now();
  // PoolChecks has checked whether the pool may stop this host with its jobs.
  if (!scene_.state.work_on(instance.host).empty()) cut_power(key);
  take_machine_from(key);
}

void Cloud::applied(const state::Applied& applied) {
  for (const Event& event : applied.events) {
    const auto* const host = std::get_if<Host>(&event);
    if (host == nullptr || host->instance_of_pool.empty()) continue;
    const Instance& record = host->instance_of_pool;
    if (!awaits_adoption(scene_, host->attrs.name)) continue;
    scene_.pooled.insert(host->attrs.name);
    const Pool& pool = *stored_pool(scene_, record.pool);
    InstanceFacts& instance = instances_[record.key];
    instance = {key_prefix_of(pool), host->attrs.name, pool.settings, scene_.world.now()};
    instance.has_machine = true;
    instance.listed_from = kForever;
    checks_.instance_created(record.key);
  }
  // A request to forget a host came so late that it hit the next instance of that name.
  for (const auto& [key, instance] : instances_)
    if (instance.stray_since != 0 && instance.has_machine)
      scene_.world.after(0, [this, key = key] { cut_power(key); });
}

// ---- faults -------------------------------------------------------------------------------------

std::string Cloud::cause(EventKind kind, Random& random, JobId job) {
  if (kind == EventKind::kStray) return add_stray(random);
  const std::string key = choose_instance(random, job);
  if (key.empty()) return "";
  return kind == EventKind::kReclaim ? reclaim(key, random) : copy_credential(key, random);
}

std::string Cloud::choose_instance(Random& random, JobId job) const {
  std::vector<std::string> all, of_job;
  const Job* const record = scene_.state.job(job);
  for (const auto& [key, instance] : instances_) {
    if (!instance.exists() || instance.stray_since != 0 || key == kForeignKey) continue;
    all.push_back(key);
    if (record == nullptr) continue;
    for (const Alloc& alloc : record->allocs)
      if (alloc.host == instance.host) of_job.push_back(key);
  }
  const std::vector<std::string>& keys = of_job.empty() ? all : of_job;
  return keys.empty() ? "" : keys[random.below(keys.size())];
}

std::string Cloud::reclaim(const std::string& key, Random& random) {
  InstanceFacts& instance = instances_.at(key);
  const Situation how =
      one_of(random, {Situation::kReclaimed, Situation::kNoticeByWorker, Situation::kNoticeByList});
  uint64_t delay = 0;
  if (how == Situation::kReclaimed) {
    scene_.report.coverage.count(how);
  } else if (how == Situation::kNoticeByWorker) {
    delay = random.below(8 * kSecond);
    send_notice_from(key);
  } else {
    delay = random.below(40 * kSecond);
    instance.notice = "spot interruption";
  }
  scene_.world.after(delay, [this, key] {
    const InstanceFacts& reclaimed = instances_.at(key);
    if (!reclaimed.exists() || scene_.peace) return;
    if (reclaimed.stray_since == 0) cut_power(key);
    terminate(key);
  });
  return absl::StrCat("the provider reclaims ", instance.host, " in ", delay / kMs, " ms",
                      how == Situation::kReclaimed        ? ""
                      : how == Situation::kNoticeByWorker ? ", with a notice from its worker"
                                                          : ", with a notice in its list");
}

// As `xce host notice` does on that host.
void Cloud::send_notice_from(const std::string& key) {
  ComputeHost* const machine = scene_.hosts.at(instances_.at(key).host).get();
  const Host* const record = record_of_key(scene_, key);
  if (!instances_.at(key).has_machine || !machine->powered() || record == nullptr) return;
  const bool has_credential = record->instance_of_pool->host_key == credential_of(key).host_key;
  auto& command = notice_commands_[key] =
      std::make_unique<Process>(&scene_.world, &machine->clock());
  command->spawn(
      [this, machine, credential = has_credential ? credential_of(key) : HostCredential()] {
        const client::ContextPtr context = scene_.clients.connect(
            Process::current(), machine->address(),
            {"", Role::kWorker, machine->name(), "", "", "", kCommandDeadlineMs}, credential);
        InstanceChange notice{InstanceAction::kNotice, machine->name()};
        notice.reason = "spot interruption";
        if (xcecli_start(context.get()) >= 0)
          client::write(context.get(), PoolControl{0, {notice}});
      });
}

// What a restored backup leaves behind: an instance without a record, whose worker tries to join.
std::string Cloud::add_stray(Random& random) {
  const PoolPlan& plan = scene_.setup.pools[random.below(scene_.setup.pools.size())];
  const Pool* const pool = stored_pool(scene_, plan.name);
  if (pool == nullptr) return "";
  const std::string key = absl::StrCat(key_prefix_of(*pool), "lost-", instances_.size());
  const std::string host =
      host_named(static_cast<int>(random.between(plan.first_host, plan.last_host)));
  InstanceFacts& instance = instances_[key];
  instance = {key_prefix_of(*pool), host, pool->settings, scene_.world.now()};
  instance.stray_since = scene_.world.now();
  boot_outsider(key, host, random.below(5 * kSecond));
  return absl::StrCat("the provider has an instance of ", host, " that the log lacks");
}

std::string Cloud::copy_credential(const std::string& key, Random& random) {
  const Host* const record = record_of_key(scene_, key);
  if (record == nullptr || record->instance_of_pool->host_key != credential_of(key).host_key)
    return "";
  boot_outsider(key, record->attrs.name, random.below(5 * kSecond));
  return absl::StrCat("a second machine uses the credential of ", record->attrs.name);
}

void Cloud::boot_outsider(const std::string& key, const std::string& host, uint64_t duration) {
  ComputeHost::Options options;
  options.attrs.name = host;
  options.attrs.cpus = scene_.setup.cpus;
  // With the ID of the rightful host, only its credential tells it apart.
  if (const Host* const rightful = stored_host(scene_, host))
    options.attrs.worker_id = rightful->attrs.worker_id;
  options.credential = {key, kOutsiderKey};
  options.address = kFirstOutsider + static_cast<HostId>(outsiders_.size());
  ComputeHost* const machine = outsiders_
                                   .emplace_back(std::make_unique<ComputeHost>(
                                       &scene_.world, &scene_.clients, &workload_, options))
                                   .get();
  machine->boot();
  scene_.world.after(duration, [machine] { machine->lose_power(); });
}

}  // namespace xce::sim
