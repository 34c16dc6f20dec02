#include "e2e/sim/planning/large_sites.h"

#include <memory>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "e2e/sim/planning/dice.h"

namespace xce::planning {
namespace {

constexpr uint32_t kGroups = 4, kUsersPerGroup = 5, kJobsPerHost = 20;

class LargeSiteMaker : Dice {
 public:
  LargeSiteMaker(uint64_t seed, uint32_t hosts) : Dice(seed), hosts_(hosts) {
    site_.is_large = true;
    site_.order.fair_share = true;
    site_.order.half_life_ms = 60 * kTickMs;
  }

  Site campus() {
    add_hosts(16);
    add_queue("secondary", -5);
    add_queue("scavenger", -10).min_run_s = 30;
    site_.queues.back().preemptible = true;
    const uint32_t each = hosts_ / kGroups;
    for (uint32_t group = 0; group < kGroups; ++group) {
      add_queue(name_of_group(group), 0).hosts =
          absl::StrCat("n[", group * each + 1, "-", (group + 1) * each, "]");
      add_group(group, {});
    }
    while (JobSpec* const spec = add_job(100)) {
      spec->queue = one_in(2) ? spec->account.get() : one_in(2) ? "secondary" : "scavenger";
      if (spec->queue == "secondary") spec->time_limit_s = 40;
      spec->cpus = pick({1, 4, 4, 8, 16, 16});
      spec->nodes = pick({1, 1, 1, 1, 2, 4});
      if (spec->nodes == 1 && one_in(20)) spec->array = first_indices(10);
    }
    return std::move(site_);
  }

  Site national() {
    add_hosts(128);
    add_queue("standard", 0).exclusive = true;
    add_qos("short", 100).each_user.max_running = 2;
    add_qos("standard", 10).each_user.max_cpus = hosts_ / 4 * 128;
    add_qos("long", 10).all.max_cpus = hosts_ / 4 * 128;
    add_qos("large", 50).each_user.max_running = 1;
    add_qos("lowpriority", 0);
    for (uint32_t group = 0; group < kGroups; ++group) add_group(group, {});
    site_.order.age_weight = 5000;
    site_.order.qos_weight = 10'000;
    site_.order.fair_share_weight = site_.order.size_weight = 1000;
    Reservation& window = site_.reservations.emplace_back();
    window.name = "repair";
    window.users = {"root"};
    window.all_hosts = window.maintenance = true;
    window.start_ms = kBeginningMs + 100 * kTickMs;
    window.end_ms = window.start_ms + 5 * kTickMs;
    while (JobSpec* const spec = add_job(300)) {
      JobOptions options;
      options.qos = one_in(200) ? "large" : pick({"short", "standard", "standard", "lowpriority"});
      if (one_in(30)) options.qos = "long";
      spec->queue = "standard";
      spec->nodes = options.qos == "large" ? hosts_ / 2 : pick({1, 1, 1, 1, 2, 4});
      if (options.qos == "short") spec->time_limit_s = 20;
      if (options.qos == "long") spec->time_limit_s = 500;
      spec->options = std::move(options);
    }
    return std::move(site_);
  }

  Site gpu_labs() {
    add_hosts(32);
    for (uint32_t i = 0; i < hosts_; ++i)
      site_.hosts[i].gres = {{i % 2 == 0 ? "gpu:a" : "gpu:b", 8}};
    add_queue("lab", 0);
    add_queue("overcap", -10).preemptible = true;
    for (uint32_t group = 0; group < kGroups; ++group) {
      Association lab;
      if (group < 2) lab.max_gres = {{"gpu:a", hosts_}, {"gpu:b", 2 * hosts_}};
      if (group >= 2) lab.guaranteed_gpus = 2 * hosts_;
      add_group(group, std::move(lab));
    }
    while (JobSpec* const spec = add_job(90)) {
      const uint32_t cards = pick({1, 1, 2, 4, 8, 8});
      spec->queue = one_in(2) ? "lab" : "overcap";
      spec->gres = std::vector<Gres>{{one_in(2) ? "gpu:a" : "gpu:b", cards}};
      spec->cpus = 4 * cards;
      if (cards == 8 && one_in(4)) spec->nodes = 2;
    }
    return std::move(site_);
  }

 private:
  static std::string name_of_group(uint32_t group) { return absl::StrCat("group", group); }

  void add_hosts(uint32_t cpus) {
    for (uint32_t i = 1; i <= hosts_; ++i) {
      HostAttrs& host = site_.hosts.emplace_back();
      host.name = absl::StrCat("n", i);
      host.cpus = cpus;
      host.memory_mb = 256'000;
    }
    const size_t failing = below(hosts_);
    site_.host_changes = {{HostChange::kFail, kBeginningMs + 40 * kTickMs, failing},
                          {HostChange::kJoin, kBeginningMs + 50 * kTickMs, failing}};
  }

  Queue& add_queue(std::string name, int32_t priority) {
    Queue& queue = site_.queues.emplace_back();
    queue.name = std::move(name);
    queue.priority = priority;
    return queue;
  }

  Qos& add_qos(const char* name, uint32_t priority) {
    Policy& policy = site_.policies.emplace_back();
    policy.kind = PolicyKind::kQos;
    policy.qos.name = name;
    policy.qos.priority = priority;
    policy.qos.for_everyone = true;
    return policy.qos;
  }

  void add_group(uint32_t group, Association account) {
    account.account = name_of_group(group);
    account.shares = group + 1;
    site_.policies.emplace_back().association = std::move(account);
    for (uint32_t user = 0; user < kUsersPerGroup; ++user) {
      Association& member = site_.policies.emplace_back().association;
      member.account = name_of_group(group);
      member.user = absl::StrCat("user", group * kUsersPerGroup + user);
    }
  }

  // The submissions are spread over this number of ticks. Null after the last one.
  JobSpec* add_job(int64_t ticks) {
    const auto count = static_cast<int64_t>(site_.jobs.size());
    const int64_t all = int64_t{hosts_} * kJobsPerHost;
    if (count == all) return nullptr;
    SiteJob& job = site_.jobs.emplace_back();
    job.submit_ms = kBeginningMs + count * ticks / all * kTickMs;
    JobSpec& spec = job.spec;
    const uint32_t user = below(size_t{kGroups} * kUsersPerGroup);
    spec.body = std::make_shared<const JobBody>(JobBody{"", {"/bin/true"}, {}});
    spec.user = absl::StrCat("user", user);
    spec.uid = spec.gid = 1001 + user;
    spec.account = name_of_group(user / kUsersPerGroup);
    spec.time_limit_s = pick({50, 120, 300});
    job.run_ms = between(1, spec.time_limit_s / 10) * kTickMs;
    Recovery recovery;
    recovery.grace_s = pick({0, 0, 0, 20});
    spec.recovery = std::move(recovery);
    return &spec;
  }

  const uint32_t hosts_;
  Site site_;
};

}  // namespace

std::vector<Site> large_sites_of(uint64_t seed, uint32_t hosts) {
  return {LargeSiteMaker(seed, hosts).campus(), LargeSiteMaker(seed, hosts).national(),
          LargeSiteMaker(seed, hosts).gpu_labs()};
}

}  // namespace xce::planning
