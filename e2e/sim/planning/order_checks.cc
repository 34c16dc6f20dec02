#include "e2e/sim/planning/order_checks.h"

#include <algorithm>
#include <cmath>
#include <cstdint>
#include <limits>
#include <set>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"

namespace xce::planning {
namespace {

using Member = ShareUsage::key_type;

constexpr double kUnbounded = std::numeric_limits<double>::max();

// A value that the manual determines only within these bounds.
struct Range {
  double low = 0, high = 0;
};

enum class Order : uint8_t { kBefore, kAfter, kEqual, kOpen };

// The smaller one goes first.
Order compare(const Range& a, const Range& b) {
  if (a.high < b.low) return Order::kBefore;
  if (a.low > b.high) return Order::kAfter;
  return a.low == a.high && b.low == b.high ? Order::kEqual : Order::kOpen;
}

template <typename T>
Order compare_exactly(const T& a, const T& b) {
  return a < b ? Order::kBefore : b < a ? Order::kAfter : Order::kEqual;
}

struct Level {  // of the account tree
  Member node;
  double usage_per_share = 0;
};

// The hosts and CPUs that a job asks for.
struct Asked {
  double hosts = 0, cpus = 0, gpus = 0;
  bool is_exact = true;  // false: it can get or count more
};

Asked asked_by(const Job& job) {
  Asked asked;
  for (const Job& part : parts_alone(job)) {
    const JobSpec& spec = part.spec;
    asked.hosts += spec.nodes;
    asked.cpus += std::max(spec.nodes, spec.options->tasks) * spec.cpus;
    for (const Gres& gres : spec.gres) {
      const bool is_whole = gres.name != "shard" && gres.fraction_ppm == 0;
      asked.gpus += is_whole ? spec.nodes * gres.count : 0;
      asked.is_exact = asked.is_exact && is_whole;
    }
    asked.is_exact = asked.is_exact && spec.options->total_gpus.empty();
  }
  return asked;
}

// The keys of a job, in the manual's order.
struct Place {
  const Waiter* job = nullptr;
  Range guarantee;  // the negated depth of the account whose guarantee covers it
  std::tuple<int64_t, bool, int64_t> priorities;
  std::vector<Level> fair_share;
  Range weighted_sum;  // negated
  Range size;          // before it is scaled by the user's recent jobs
  std::tuple<JobId, bool, JobId> arrival;
};

class Ranker {
 public:
  Ranker(const Situation& now, const ShareUsage& usage)
      : now_(now), order_(now.site.order), usage_(usage) {
    for (const auto& [key, policy] : now.state.policies()) {
      top_qos_priority_ = std::max<double>(top_qos_priority_, policy.qos.priority);
      if (!policy.association.user.empty())
        members_.emplace(policy.association.account, policy.association.user);
    }
    for (const auto& [member, used] : usage) members_.insert(member);
    for (const Waiter& job : now.line) members_.insert(member_of(job));
    for (const Tenant& job : now.world.tenants) members_.insert(member_of(job));
    if (order_.smallest_first) backlog_ms_ = backlog_ms();
  }

  std::vector<Place> places() const {
    std::vector<Place> all;
    all.reserve(now_.line.size());
    for (const Waiter& job : now_.line) all.push_back(place_of(job));
    if (order_.has_weights())
      for (Place& place : all) stay_behind_preemptors(all, &place);
    return all;
  }

  // Whether the first job would surely go first if there were no guarantees.
  bool is_before_without_guarantees(Place first, Place second) const {
    first.guarantee = second.guarantee = {};
    return misplacing_key(second, first) != nullptr;
  }

  // Returns the key by which the jobs are in the wrong order, or null.
  const char* misplacing_key(const Place& first, const Place& second) const {
    const Waiter &a = *first.job, &b = *second.job;
    const bool by_sum = order_.has_weights();
    const std::tuple<const char*, Order, Exemption> keys[] = {
        {"reservation",
         compare_exactly(a.spec().options->reservation.empty(),
                         b.spec().options->reservation.empty()),
         {}},
        {"guarantee", compare(first.guarantee, second.guarantee), Exemption::kGuarantee},
        {"queue", compare_exactly(b.queue->priority, a.queue->priority), {}},
        {"weighted sum", compare(first.weighted_sum, second.weighted_sum), Exemption::kWeightedSum},
        {"priority",
         by_sum ? Order::kEqual : compare_exactly(first.priorities, second.priorities),
         {}},
        {"fair share", by_sum ? Order::kEqual : compare_shares(first.fair_share, second.fair_share),
         Exemption::kFairShare},
        {"size", compare(scaled_size(first, b), scaled_size(second, a)), Exemption::kExpectedUsage},
        {"ID", compare_exactly(first.arrival, second.arrival), {}}};
    for (const auto& [name, order, if_open] : keys) {
      if (order == Order::kAfter) return name;
      if (order == Order::kBefore || now_.exempts(if_open, order == Order::kOpen)) break;
    }
    return nullptr;
  }

 private:
  static Member member_of(const Request& job) { return {job.spec().account, job.spec().user}; }

  const Policy* policy(const std::string& key) const {
    const auto found = now_.state.policies().find(key);
    return found == now_.state.policies().end() ? nullptr : &found->second;
  }

  Place place_of(const Waiter& job) const {
    const Policy* const qos = policy("qos " + job.spec().options->qos);
    int64_t qos_priority = qos == nullptr ? 0 : qos->qos.priority;
    // In a site, no QOS that preempts is preempted itself.
    const bool preempts = qos != nullptr && !qos->qos.preempts.empty();
    for (size_t i = 0; preempts && i < qos->qos.preempts.size(); ++i)
      qos_priority =
          std::max<int64_t>(qos_priority, policy("qos " + qos->qos.preempts[i])->qos.priority);
    const JobId behind = job.job->attempts->behind_job;
    return {&job,
            guarantee_of(job),
            {-qos_priority, !preempts, -int64_t{job.spec().priority}},
            levels_of(member_of(job)),
            order_.has_weights() ? weighted_sum_of(job) : Range(),
            order_.smallest_first ? size_of(job) : Range(),
            {behind != 0 ? behind : job.id, behind != 0, job.id}};
  }

  // A pending job counts with the most that it could get.
  Range guarantee_of(const Waiter& job) const {
    if (!now_.rules.has_guarantee(job)) return {};
    const std::vector<const Association*>& upwards = now_.rules.accounts_of(job);
    const auto negated_depth = [&](const Association* claim) {
      return static_cast<double>(absl::c_find(upwards, claim) - upwards.end());
    };
    const JobOptions& options = job.spec().options;
    const bool has_fixed_hosts = dealt_count_of(job.spec()) == 0 && options.max_nodes == 0 &&
                                 !options.exclusive_racks && options.parts.empty();
    const uint64_t most_ppm = Rules::most_size_ppm(now_.world, job);
    const uint64_t size_ppm = has_fixed_hosts ? most_ppm : now_.least_size_ppm(job);
    return {negated_depth(now_.rules.claim_of(now_.world, job, size_ppm)),
            most_ppm == 0 ? 0 : negated_depth(now_.sure_claim(job))};
  }

  // ---- fair share

  std::vector<Level> levels_of(const Member& member) const {
    if (!order_.fair_share) return {};
    const auto own = usage_.find(member);
    const Policy* const user = policy("account " + member.first + " user " + member.second);
    std::vector<Level> levels = {{member, (own == usage_.end() ? 0 : own->second) / shares(user)}};
    for (const Policy* account = policy("account " + member.first); account != nullptr;
         account = policy("account " + account->association.parent)) {
      const std::string& name = account->association.account;
      levels.insert(levels.begin(), Level{{name, ""}, usage_below(name) / shares(account)});
    }
    return levels;
  }

  static double shares(const Policy* node) {
    return node == nullptr ? 1 : std::max<uint32_t>(node->association.shares, 1);
  }

  double usage_below(const std::string& ancestor) const {
    double sum = 0;
    for (const auto& [member, used] : usage_)
      for (const Policy* account = policy("account " + member.first); account != nullptr;
           account = policy("account " + account->association.parent))
        sum += account->association.account == ancestor ? used : 0;
    return sum;
  }

  static Order compare_shares(const std::vector<Level>& a, const std::vector<Level>& b) {
    const auto rounded = [](const Level& level) {
      constexpr double kError = 1e-9;
      return Range{level.usage_per_share * (1 - kError), level.usage_per_share * (1 + kError)};
    };
    for (size_t i = 0; i < a.size() && i < b.size(); ++i)
      if (const Order order = compare(rounded(a[i]), rounded(b[i]));
          order != Order::kEqual && a[i].node != b[i].node)
        return order;
    return a.size() == b.size() ? Order::kEqual : Order::kOpen;
  }

  // ---- weighted priorities

  // After a dependency or an earlier attempt, the state does not show when the wait began.
  Range wait_ms(const Waiter& job) const {
    const int64_t since_ms = std::max(job.job->eligible_ms, job.spec().options->begin_ms);
    const auto waited_ms = static_cast<double>(now_.world.time_ms - since_ms);
    if (job.job->attempt == 0 && job.spec().dependencies.empty()) return {waited_ms, waited_ms};
    return {0, static_cast<double>(now_.world.time_ms - job.job->submit_ms)};
  }

  Range fair_share_factor(const Waiter& job) const {
    const std::vector<Level> own = levels_of(member_of(job));
    Range factor{1, 1};
    const double step = 1 / static_cast<double>(members_.size());
    for (const Member& other : members_) {
      const Order order = compare_shares(levels_of(other), own);
      factor.low -= order == Order::kBefore || order == Order::kOpen ? step : 0;
      factor.high -= order == Order::kBefore ? step : 0;
    }
    return factor;
  }

  Range size_factor(const Waiter& job) const {
    const Asked asked = asked_by(*job.job);
    if (!job.spec().options->total_gpus.empty()) return {0, 1};
    double cpus = 0, hosts = 0;
    for (const auto& [name, host] : now_.state.hosts()) {
      if (host.instance_of_pool->starting()) continue;  // it is not in the cluster yet
      cpus += host.attrs.cpus;
      ++hosts;
    }
    if (hosts == 0) return {};
    const double factor =
        (std::min(asked.hosts / hosts, 1.0) + std::min(asked.cpus / cpus, 1.0)) / 2;
    return {factor, factor};
  }

  Range weighted_sum_of(const Waiter& job) const {
    const Policy* const qos = policy("qos " + job.spec().options->qos);
    const double of_qos = qos == nullptr ? 0 : qos->qos.priority / top_qos_priority_;
    const Range waited_ms = wait_ms(job), size = size_factor(job);
    const Range share = order_.fair_share_weight == 0 ? Range() : fair_share_factor(job);
    const auto sum = [&](double Range::*end, double rounding) {
      const double age =
          std::min(waited_ms.*end / static_cast<double>(order_.max_age_s * 1000), 1.0);
      const double exact = order_.age_weight * age + order_.size_weight * size.*end +
                           order_.fair_share_weight * share.*end + order_.qos_weight * of_qos;
      return -(job.spec().priority + std::floor(std::max(exact + rounding, 0.0)));
    };
    constexpr double kError = 1e-6;
    return {sum(&Range::high, kError), sum(&Range::low, -kError)};
  }

  // Its sum is lowered below theirs, to which a negative priority of their own does not count.
  void stay_behind_preemptors(const std::vector<Place>& all, Place* place) const {
    for (const Place& other : all) {
      if (other.job->queue->priority != place->job->queue->priority ||
          !now_.rules.may_preempt(*other.job, nullptr, *place->job))
        continue;
      const double own = std::min(other.job->spec().priority, 0);
      Range& sum = place->weighted_sum;
      const bool may_be_lowered = sum.low <= other.weighted_sum.high + own + 1;
      sum.low = std::max(sum.low, other.weighted_sum.low + own + 1);
      if (may_be_lowered) sum.high = std::max(sum.high, other.weighted_sum.high + own + 1.5);
    }
  }

  // ---- smallest jobs first

  // How long the cluster needs for all running and eligible jobs.
  Range backlog_ms() const {
    const auto most_ms = static_cast<double>(order_.overdue_after_s * 1000);
    double cpus = 0, cards = 0, least_cpu_ms = 0, cpu_ms = 0, gpu_ms = 0;
    for (const Machine* const host : now_.world.machines) {
      cpus += host->cpus;
      cards += host->cards;
    }
    bool is_known = now_.world.closed.empty();
    const auto add = [&](const Request& job, int64_t time_ms, bool is_sure) {
      const Asked asked = asked_by(*job.job);
      is_known = is_known && job.limit_ms() != kNoTime && asked.is_exact && !job.spec().exclusive &&
                 !job.spec().options->exclusive_racks && job.spec().options->max_nodes == 0;
      if (job.limit_ms() == kNoTime) return;
      least_cpu_ms += is_sure ? asked.cpus * static_cast<double>(time_ms) : 0;
      cpu_ms += asked.cpus * static_cast<double>(time_ms);
      gpu_ms += asked.gpus * static_cast<double>(time_ms) * (dealt_count_of(job.spec()) + 1);
    };
    for (const Tenant& job : now_.world.tenants) {
      // A pass keeps the backlog of its beginning, when its own starts had no grace period yet.
      const bool is_new = job.job->placed_ms == now_.world.time_ms && job.end_ms != kNoTime;
      const int64_t grace_ms = is_new ? job.grace_ms() : 0;
      add(job, job.end_ms - now_.world.time_ms - grace_ms,
          !job.is_leaving && now_.world.closed.empty());
      add(job, grace_ms, /*is_sure=*/false);
    }
    for (const Waiter& job : now_.line)
      add(job, job.limit_ms() == kNoTime ? 0 : job.limit_ms() * job.job->tasks,
          job.spec().options->queues.empty());
    if (cpus == 0) return {0, most_ms};
    const double high_ms = std::max(cpu_ms / cpus, cards == 0 ? 0 : gpu_ms / cards);
    return {std::min(std::floor(least_cpu_ms / cpus), most_ms),
            is_known ? std::min(high_ms, most_ms) : most_ms};
  }

  // A job that has waited as long as the backlog takes is no longer passed, like one of size 0.
  Range size_of(const Waiter& job) const {
    const Range waited_ms = wait_ms(job);
    if (waited_ms.low >= backlog_ms_.high) return {};
    const Asked asked = asked_by(*job.job);
    if (!asked.is_exact || job.limit_ms() == kNoTime) return {0, kUnbounded};
    const double units = job.queue->billing_weights.empty()
                             ? asked.cpus + asked.gpus * static_cast<double>(gpu_price(now_.state))
                             : std::max(asked.gpus, 1.0);
    const double size = units * static_cast<double>(job.limit_ms());
    return {waited_ms.high < backlog_ms_.low ? size : 0, size};
  }

  // The manual has no formula for how much of their limits a user's recent jobs have used.
  Range scaled_size(const Place& place, const Waiter& other) const {
    const std::string& user = place.job->spec().user;
    if (now_.users_with_past_runs.count(user) == 0) return place.size;
    const bool is_same_factor = user == other.spec().user && other.limit_ms() != kNoTime;
    constexpr double kError = 1e-9;
    return {is_same_factor ? place.size.low * (1 - kError) : 0, place.size.high};
  }

  const Situation& now_;
  const SiteOrder& order_;
  const ShareUsage& usage_;
  std::set<Member> members_;  // that fair share orders
  double top_qos_priority_ = 1;
  Range backlog_ms_;
};

// Whether the job is overdue, and could use its account's guarantee if no other job ran.
bool keeps_guarantee(const Situation& now, const Waiter& job) {
  if (!now.rules.has_guarantee(job) || !now.is_surely_overdue(job) || job.may_be_limited ||
      !job.competes())
    return false;
  const Association& account = *now.rules.accounts_of(job).back();
  return job.spec().account.get() == account.account &&
         now.most_size_ppm(job) <= Rules::guarantee_ppm(job, account) &&
         !placements(now.world.without_tenants(), job).empty();
}

// The account's later jobs must not use up the guarantee that an overdue job needs.
void check_kept_guarantees(const Situation& now, const Ranker& ranker,
                           const std::vector<Place>& places, Findings* findings) {
  for (auto kept = places.begin(); kept != places.end(); ++kept) {
    const Waiter& large = *kept->job;
    if (!keeps_guarantee(now, large)) continue;
    if (now.exempts(Exemption::kRoomIsMade, now.has_leaving_jobs())) return;
    const Association& account = *now.rules.accounts_of(large).back();
    for (auto ahead = places.begin(); ahead != kept; ++ahead) {
      const Waiter& small = *ahead->job;
      // In another of its queues, that job may be the first overdue one.
      const auto keeps_it_first = [&](const Place& own) {
        return own.job->job == small.job && now.is_maybe_overdue(small) &&
               !ranker.is_before_without_guarantees(*kept, own);
      };
      if (small.job != large.job && small.spec().account == large.spec().account &&
          Rules::guaranteed_resource(small, account) ==
              Rules::guaranteed_resource(large, account) &&
          ranker.is_before_without_guarantees(*kept, *ahead) &&
          !now.exempts(Exemption::kGuarantee, absl::c_any_of(places, keeps_it_first)))
        findings->push_back({"later jobs take an overdue job's guarantee",
                             absl::StrCat("job ", small.id, " is before job ", large.id)});
    }
  }
}

}  // namespace

void check_order(const Situation& now, const ShareUsage& usage, Findings* findings) {
  if (now.line.size() < 2) return;
  const Ranker ranker(now, usage);
  const std::vector<Place> places = ranker.places();
  check_kept_guarantees(now, ranker, places, findings);
  for (size_t second = 1; second < places.size(); ++second) {
    for (size_t first = 0; first < second; ++first) {
      const char* const key = ranker.misplacing_key(places[first], places[second]);
      if (key == nullptr) continue;
      return findings->push_back(
          {absl::StrCat("wrong order by ", key),
           absl::StrCat("job ", now.line[first].id, " is before job ", now.line[second].id)});
    }
  }
}

}  // namespace xce::planning
