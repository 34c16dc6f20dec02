#include "e2e/sim/planning/site.h"

#include <algorithm>
#include <memory>
#include <numeric>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "e2e/sim/planning/dice.h"

namespace xce::planning {
namespace {

constexpr int64_t kDayMs = 86'400'000;

class SiteMaker : Dice {
 public:
  explicit SiteMaker(uint64_t seed)
      : Dice(seed), is_varied_(seed % 12 == 1), is_extended_(is_varied_ || seed % 7 == 3) {}

  Site make() {
    add_hosts();
    add_queues();
    if (uses_qos_) add_qos();
    if (uses_accounts_) add_accounts();
    if (uses_accounts_) add_members();
    if (uses_licenses_) add_license();
    if (uses_reservation_) add_reservation();
    if (uses_pool_) add_pool();
    if (uses_pool_ && is_varied_) add_cheap_pool();
    choose_order();
    int64_t time_ms = kBeginningMs;
    for (uint32_t left = between(6, 18); left > 0; --left) {
      time_ms += pick({0, 0, 1, 1, 2, 4}) * kTickMs;
      add_job(time_ms);
    }
    if (one_in(6)) site_.restart_ms = kBeginningMs + between(1, 15) * kTickMs;
    site_.interrupts_passes = one_in(2);
    site_.is_predictable = uses_whole_limits_ && !uses_pool_;
    if (is_varied_) vary();
    site_.awaits_rounds = one_in(4);
    return std::move(site_);
  }

 private:
  std::string some_host() { return site_.hosts[below(site_.hosts.size())].name; }

  void add_hosts() {
    for (uint32_t i = 1, count = between(is_varied_ ? 2 : 1, 4); i <= count; ++i) {
      HostAttrs& host = site_.hosts.emplace_back();
      host.name = absl::StrCat("n", i);
      host.cpus = pick({2, 4, 4, 8});
      host.memory_mb = 4000;
      if (is_extended_ && one_in(2)) host.features = {"ib"};
      if (uses_racks_) host.own_location = pick({"s/r1", "s/r2"});
      if (!uses_gpus_ || (i > 1 && one_in(4))) continue;
      const uint32_t cards = pick({1, 2, 2, 4});
      host.gres.push_back({pick({"gpu:a", "gpu:b"}), cards});
      if (uses_fractions_) host.gres.push_back({"shard", 4 * cards});
    }
  }

  void add_queues() {
    for (const auto& [name, priority] : {std::pair("mid", 0), {"low", -10}, {"high", 10}}) {
      Queue& queue = site_.queues.emplace_back();
      queue.name = name;
      queue.priority = priority;
      queue.preemptible = priority < 0 && !one_in(4);
      if (one_in(is_varied_ ? 2 : 5))
        queue.hosts = absl::StrCat("n[1-", between(1, site_.hosts.size()), "]");
      if (uses_min_run_ && !one_in(3)) queue.min_run_s = pick({30, 60});
      if (uses_gpus_ && one_in(3)) queue.billing_weights = "gres/gpu=1";
      if (uses_limits_ && one_in(3)) queue.max_running = pick({1, 2, 1000});
      if (uses_limits_ && one_in(4)) queue.max_running_per_user = between(1, 2);
      if (uses_limits_ && one_in(4)) queue.max_cpus_per_user = pick({4, 6});
      if (!uses_queues_) return;
    }
  }

  Quota some_quota() {
    Quota quota;
    if (!uses_limits_) return quota;
    if (one_in(5)) quota.max_running = pick({1, 3, 1000});
    if (one_in(4)) quota.max_cpus = pick({2, 4, 8});
    if (one_in(4)) quota.max_gpus = between(1, 3);
    if (one_in(5)) quota.max_hosts = between(1, 2);
    if (one_in(8)) quota.max_memory_mb = 4000;
    return quota;
  }
  std::vector<Gres> some_gpu_type() {
    if (!uses_limits_ || !uses_gpus_ || !one_in(4)) return {};
    return {{"gpu:a", between(0, 2)}};
  }

  void add_qos() {
    for (const auto& [name, priority] : {std::pair("spot", 0), {"gold", 100}, {"urgent", 10}}) {
      Policy& policy = site_.policies.emplace_back();
      policy.kind = PolicyKind::kQos;
      Qos& qos = policy.qos;
      qos.name = name;
      qos.priority = priority;
      qos.for_everyone = true;
      if (qos.name == "urgent") qos.preempts = {"spot"};
      if (one_in(3)) qos.each_user = some_quota();
      if (one_in(3)) qos.each_account = some_quota();
      if (is_extended_ && one_in(3)) qos.all = some_quota();
      qos.max_gres_per_user = some_gpu_type();
    }
  }

  void add_accounts() {
    for (const char* const name : {"a", "b", "c", "a1"}) {
      Association& account = site_.policies.emplace_back().association;
      account.account = name;
      const bool is_child = account.account == "a1";
      if (is_child) account.parent = "a";
      account.quota = one_in(2) ? some_quota() : Quota();
      account.max_gres = some_gpu_type();
      if (uses_limits_ && !uses_unlimited_ && one_in(5))
        account.budgets = {{pick({"cpu", "gres/gpu", "billing"}), between(2, 20)}};
      if (!uses_guarantees_ || account.account == "c" || (is_child && one_in(2))) continue;
      if (account.account == "b" && one_in(2)) continue;
      account.guaranteed_cpus = is_child ? 2 : pick({2, 4, 8});
      if (uses_gpus_) account.guaranteed_gpus = is_child ? 1 : pick({1, 2, 4});
      if (uses_gpus_ && !is_child && one_in(4)) account.guaranteed_gres = {{"gpu:a", 2}};
    }
  }

  void add_members() {
    for (const char* const account : {"a", "b", "c", "a1"}) {
      for (const char* const user : {"ann", "bob"}) {
        Association& member = site_.policies.emplace_back().association;
        member.account = account;
        member.user = user;
        if (is_extended_ && one_in(5)) member.quota = some_quota();
      }
    }
  }

  void add_license() {
    Policy& policy = site_.policies.emplace_back();
    policy.kind = PolicyKind::kLicense;
    policy.license.name = "solver";
    policy.license.total = between(1, 3);
  }

  void add_reservation() {
    Reservation& reservation = site_.reservations.emplace_back();
    reservation.name = "exam";
    reservation.hosts = {some_host()};
    reservation.users = {"bob"};
    reservation.start_ms = kBeginningMs + pick<int64_t>({0, 0, 10 * kTickMs, 7 * kDayMs});
    reservation.end_ms = reservation.start_ms + pick<int64_t>({20 * kTickMs, 30 * kDayMs});
  }

  void add_pool() {
    Pool pool;
    pool.name = "p";
    pool.provider = "cloud";
    pool.cpus = pick({2, 4});
    pool.memory_mb = 4000;
    if (uses_gpus_) pool.gres = {{"gpu:a", 2}};
    pool.max_hosts = between(1, 3);
    pool.idle_s = 60;
    if (is_varied_) pool.price_micros = 30;
    Policy& policy = site_.policies.emplace_back();
    policy.kind = PolicyKind::kPool;
    policy.pool = std::move(pool);
  }

  void add_cheap_pool() {
    Policy policy = site_.policies.back();
    Pool pool = policy.pool;
    pool.name = "q";
    pool.cpus = 1;
    pool.gres.clear();
    pool.max_hosts = between(2, 3);
    pool.price_micros = 1;
    policy.pool = std::move(pool);
    site_.policies.push_back(std::move(policy));
  }

  // Adds queues for parts, implied tasks, and time limits that change during the run.
  void vary() {
    site_.reverses_hosts = true;
    site_.has_dry_runs = true;
    const auto some_queue = [this] { return site_.queues[below(site_.queues.size())]; };
    for (SiteJob& job : site_.jobs) {
      JobOptions options = job.spec.options;
      if (options.queues.empty() && !one_in(3))
        for (JobPart& part : options.parts) part.queue = some_queue().name;
      // The checks do not know that an unlimited job waits if a part's queue gets a maximum time.
      if (job.spec.time_limit_s == 0)
        for (JobPart& part : options.parts) part.queue.clear();
      if (options.tasks != 0 && one_in(2)) {
        options.tasks = 0;
        options.tasks_per_host = 2;
      }
      job.spec.options = std::move(options);
      if (uses_unlimited_ && one_in(3)) job.unlimit_ms = job.submit_ms + between(0, 5) * kTickMs;
    }
    for (uint32_t left = uses_unlimited_ ? between(3, 6) : 0; left > 0; --left) {
      Queue queue = some_queue();
      queue.default_time_s = pick({0, 20, 20, 50});
      if (!uses_reservation_ && one_in(3)) queue.max_time_s = 300;  // no job asks for more
      site_.time_changes.push_back({kBeginningMs + between(0, 6) * kTickMs, std::move(queue)});
    }
    for (Reservation& reservation : site_.reservations)
      for (const Queue& queue : site_.queues)
        if (site_.queues.size() > 1 && one_in(2)) reservation.queues.push_back(queue.name);
  }

  void choose_order() {
    SiteOrder& order = site_.order;
    order.backfill = pick({SiteOrder::kNone, SiteOrder::kEasy, SiteOrder::kEasy,
                           SiteOrder::kShortest, SiteOrder::kShortest, SiteOrder::kConservative});
    order.fair_share = one_in(4);
    if (one_in(2)) order.overdue_after_s = pick({20, 60});
    if (one_in(4)) {
      order.age_weight = pick({1000, 100'000});
      order.qos_weight = pick({0, 10'000});
      order.size_weight = pick({0, 0, 1000});
      if (order.fair_share) order.fair_share_weight = 10'000;
    } else {
      order.smallest_first = one_in(8);
    }
  }

  JobPart some_part() {
    JobPart part{pick({1U, 1U, 1U, 2U}), pick({1U, 1U, 2U, 4U})};
    if (one_in(5)) part.memory_mb = pick({1000, 3000});
    if (one_in(5)) part.features = "ib";
    if (uses_gpus_ && one_in(2)) part.gres = {{pick({"gpu", "gpu", "gpu:a"}), pick({1U, 1U, 2U})}};
    return part;
  }

  void ask_for_resources(JobSpec* spec, JobOptions* options) {
    if (is_extended_ && one_in(is_varied_ ? 2 : 3)) {
      options->parts = {some_part(), some_part()};
      if (one_in(4)) options->parts.push_back(some_part());
      spec->exclusive = one_in(12);
      return;
    }
    spec->cpus = pick({1, 1, 1, 2, 2, 4});
    if (one_in(12)) {
      options->tasks = between(2, 6);
      return;
    }
    if (one_in(5)) spec->nodes = pick({2, 2, 3});
    if (one_in(5)) spec->memory_mb = pick({1000, 3000});
    spec->exclusive = one_in(12);
    options->exclusive_racks = uses_racks_ && one_in(10);
    if (uses_racks_ && spec->nodes > 1 && one_in(2)) options->max_racks = 1;
    if (spec->nodes == 1 && one_in(10)) options->wanted_hosts = some_host();
    if (!uses_gpus_ || one_in(4)) return;
    Gres gpus{pick({"gpu", "gpu", "gpu", "gpu:a"}), pick({1U, 1U, 1U, 2U, 4U})};
    if (uses_fractions_ && one_in(2)) {
      gpus.count = 1;
      gpus.fraction_ppm = pick({250'000, 500'000});
      if (one_in(3)) gpus = {"shard", between(1, 2)};
    }
    spec->gres.push_back(std::move(gpus));
  }

  void add_job(int64_t time_ms) {
    SiteJob job;
    job.submit_ms = time_ms;
    JobSpec& spec = job.spec;
    JobOptions options;
    spec.user = pick({"ann", "bob"});
    complete_submission(&spec);
    spec.queue = site_.queues[below(site_.queues.size())].name;
    if (uses_queues_ && spec.queue == "low" && one_in(6)) options.queues = {"low", "mid"};
    if (uses_accounts_) spec.account = std::string(pick({"a", "a", "a1", "b", "b", "c"}));
    if (uses_qos_) options.qos = pick({"spot", "spot", "gold", "urgent"});
    ask_for_resources(&spec, &options);
    if (uses_licenses_ && one_in(3)) options.licenses = {{"solver", pick({1U, 1U, 2U})}};
    if (uses_reservation_ && spec.user == "bob" && one_in(4)) options.reservation = "exam";
    spec.time_limit_s = uses_unlimited_ && one_in(5) ? 0 : 10 * pick({2, 3, 5, 8, 12, 20, 30});
    if (spec.time_limit_s == 0 || !uses_whole_limits_)
      job.run_ms = kTickMs * between(1, spec.time_limit_s == 0 ? 30 : spec.time_limit_s / 10);
    Recovery recovery;
    if (one_in(4)) recovery.grace_s = pick({20, 30});
    spec.recovery = std::move(recovery);
    if (one_in(4)) {
      for (uint32_t i = between(2, 8); i > 0; --i) spec.array.push_back(spec.array.size());
      if (one_in(4)) spec.array_limit = between(1, 2);
    }
    if (one_in(8)) spec.priority = -1;
    if (one_in(12)) options.begin_ms = time_ms + between(1, 10) * kTickMs;
    if (one_in(12)) job.release_ms = time_ms + between(1, 10) * kTickMs;
    spec.hold = job.release_ms != 0;
    for (uint32_t i = site_.jobs.empty() || !one_in(8) ? 0 : between(1, 2); i > 0; --i)
      spec.dependencies.push_back({DependencyKind::kAfterAny, below(site_.jobs.size())});
    options.never_again = one_in(12);
    options.slurm = options.reservation.empty() && one_in(4);
    spec.options = std::move(options);
    site_.jobs.push_back(std::move(job));
  }

  const bool is_varied_;    // see vary(); also with a second pool
  const bool is_extended_;  // with parts, features and further limits
  Site site_;
  const bool uses_gpus_ = one_in(2), uses_fractions_ = one_in(2), uses_racks_ = one_in(3);
  const bool uses_queues_ = is_varied_ || one_in(2), uses_qos_ = one_in(3);
  const bool uses_limits_ = one_in(is_varied_ ? 4 : 2);
  const bool uses_accounts_ = !one_in(3), uses_guarantees_ = !one_in(3), uses_min_run_ = one_in(4);
  const bool uses_licenses_ = one_in(4), uses_reservation_ = one_in(3);
  const bool uses_pool_ = one_in(is_varied_ ? 3 : 5);
  const bool uses_whole_limits_ = one_in(2);
  const bool uses_unlimited_ = !uses_whole_limits_ && (is_varied_ || one_in(2));
};

}  // namespace

std::vector<uint32_t> first_indices(size_t tasks) {
  std::vector<uint32_t> indices(tasks);
  std::iota(indices.begin(), indices.end(), 0);
  return indices;
}

void complete_submission(JobSpec* spec) {
  spec->body = std::make_shared<const JobBody>(JobBody{"", {"/bin/true"}, {}});
  spec->uid = spec->gid = spec->user == "ann" ? 1001 : 1002;
}

Site generate_site(uint64_t seed) { return SiteMaker(seed).make(); }

}  // namespace xce::planning
