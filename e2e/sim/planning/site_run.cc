#include "e2e/sim/planning/site_run.h"

#include <algorithm>
#include <cmath>
#include <map>
#include <optional>
#include <set>
#include <utility>

#include "absl/strings/str_cat.h"
#include "e2e/sim/planning/host_checks.h"
#include "e2e/sim/planning/order_checks.h"
#include "e2e/sim/planning/preemption_checks.h"
#include "e2e/sim/planning/reason_checks.h"
#include "e2e/sim/planning/site_cluster.h"
#include "e2e/sim/planning/start_checks.h"
#include "e2e/sim/planning/suggestion_run.h"

namespace xce::planning {
namespace {

constexpr int kMostRounds = 200;        // within one tick
constexpr int kMostRoundsOfSweep = 30;  // with tight bounds
constexpr int64_t kQuietMs = 400'000;   // without a running job, after which a run ends
constexpr int64_t kLongestRunMs = 86'400'000;

class SiteRun {
 public:
  SiteRun(const Site& site, std::string* trace)
      : site_(site), trace_(trace), cluster_(&site, trace, &found_) {}

  SiteResult run() {
    for (int64_t busy_ms = kBeginningMs; cluster_.now_ms() < busy_ms + kQuietMs;) {
      cluster_.tick();
      if (cluster_.now_ms() == site_.restart_ms) {
        cluster_.restart_scheduler();
        preemptions_.on_restart();
      }
      if (!settle() || cluster_.now_ms() > kBeginningMs + kLongestRunMs) {
        found_.push_back({"never settles", ""});
        return finish();
      }
      if (check_settled() || cluster_.has_arrivals()) busy_ms = cluster_.now_ms();
      take_findings();
      if (!cluster_.has_arrivals() && cluster_.state().stats().pending == 0 &&
          cluster_.state().stats().running == 0)
        break;
    }
    check_unstarted_estimates();
    check_bills();
    return finish();
  }

 private:
  Situation situation() { return {cluster_.state(), site_, cluster_.line(), &result_.exemptions}; }

  void take_findings() {
    for (Finding& finding : std::exchange(found_, {})) {
      if (!kinds_.insert(finding.kind).second) continue;
      absl::StrAppend(&finding.details, " at ", (cluster_.now_ms() - kBeginningMs) / 1000, " s");
      if (trace_ != nullptr)
        absl::StrAppend(trace_, "FOUND ", finding.kind, ": ", finding.details, "\n");
      result_.findings.push_back(std::move(finding));
    }
  }

  SiteResult finish() {
    take_findings();
    return std::move(result_);
  }

  bool settle() {
    const int most_rounds = kMostRounds * (site_.has_tight_bounds ? kMostRoundsOfSweep : 1);
    for (int rounds = 0; rounds < most_rounds; ++rounds) {
      std::vector<LineEntry> line = cluster_.line();
      const sched::RoundResult round = cluster_.run_round();
      if (!round.evictions.empty())
        preemptions_.check_rights({cluster_.state(), site_, line}, round.evictions);
      size_t sent = 0;
      for (; sent < round.dispatches.size() && !cluster_.is_round_outdated(); ++sent) {
        if (!start(line, round.dispatches[sent], sent == 0)) return false;
        line = line_without(line, round.dispatches[sent].job);
      }
      if (sent < round.dispatches.size()) {
        cluster_.withdraw(round, sent);
      } else if (!round.evictions.empty()) {
        preemptions_.on_evictions({cluster_.state(), site_, line, &result_.exemptions},
                                  round.evictions, round.dispatches);
        result_.preemptions += round.evictions.size();
        cluster_.evict(round.evictions);
      }
      take_findings();
      const bool decided = round.more || round.is_unfinished || !round.dispatches.empty() ||
                           !round.evictions.empty();
      if (!cluster_.run_pool() && !decided) return true;
    }
    return false;
  }

  // The rest of an array keeps its place.
  std::vector<LineEntry> line_without(const std::vector<LineEntry>& line, JobId started) const {
    const Job* const next = cluster_.state().job(started + 1);
    const bool goes_on = next != nullptr && next->state == JobState::kPending &&
                         next->array_id != 0 &&
                         next->array_id == cluster_.state().job(started)->array_id &&
                         std::none_of(line.begin(), line.end(),
                                      [&](const LineEntry& entry) { return entry.id == next->id; });
    std::vector<LineEntry> rest;
    for (LineEntry entry : line)
      if (entry.id != started || (goes_on && ++entry.id != 0)) rest.push_back(std::move(entry));
    return rest;
  }

  bool start(const std::vector<LineEntry>& line, const Dispatch& dispatch, bool is_first) {
    const Situation now(cluster_.state(), site_, line, &result_.exemptions);
    const Job* const job = now.state.job(dispatch.job);
    const std::string& queue = dispatch.queue.empty() ? job->spec.queue : dispatch.queue;
    Tenant started{{job, &now.state.queues().at(queue), dispatch.job}, dispatch.allocs};
    started.end_ms = plus(now.world.time_ms, started.longest_ms());
    check_limits(now, started, &found_);
    check_allocation(now, started, &found_);
    if (is_first && !preemptions_.has_room_made(*job)) {
      check_passing(now, started, &found_);
      check_weights_of_hosts(now, started, &found_);
    }
    preemptions_.on_start(now, started);
    check_estimate(dispatch.job);
    ++result_.starts;
    if (cluster_.start(dispatch)) return true;
    found_.push_back({"start refused", absl::StrCat("job ", dispatch.job)});
    return false;
  }

  // True: a job runs.
  bool check_settled() {
    cluster_.publish_reasons();
    const Situation now = situation();
    check_nothing_can_start(now, &found_);
    check_line(now, &found_);
    check_order(now, &found_);
    check_counted_reservations(now, &found_);
    check_reasons(now, &found_);
    preemptions_.on_settled(now);
    add_bills(now);
    // A new scheduler does not know when a grace period began.
    const bool is_unsure =
        now.has_leaving_jobs() && cluster_.now_ms() < site_.restart_ms + kLongestGraceMs;
    if (site_.is_predictable && !cluster_.has_arrivals() && !has_estimated_ && !is_unsure) {
      has_estimated_ = true;
      const std::map<JobId, int64_t> starts = cluster_.estimates();
      for (const Job* const job : now.pending)
        estimates_[job->id] = starts.count(job->id) != 0 ? starts.at(job->id) : kNoTime;
    }
    return !now.world.tenants.empty();
  }

  void check_estimate(JobId id) {
    const auto estimate = estimates_.extract(id);
    if (!estimate) return;
    ++result_.estimates;
    if (estimate.mapped() == kNoTime)
      return found_.push_back({"no estimate", absl::StrCat("job ", id)});
    if (estimate.mapped() != cluster_.now_ms()) wrong_estimate(id, estimate.mapped());
  }

  void check_unstarted_estimates() {
    for (const auto& [id, start_ms] : estimates_)
      if (start_ms <= cluster_.now_ms()) wrong_estimate(id, start_ms);
  }

  void wrong_estimate(JobId id, int64_t start_ms) {
    found_.push_back({"wrong estimate", absl::StrCat("job ", id, " was estimated for ",
                                                     (start_ms - kBeginningMs) / 1000, " s,")});
  }

  // What the running jobs owe for the next tick.
  void add_bills(const Situation& now) {
    uint64_t cpus = 0, cards = 0;
    for (const Machine& host : now.world.machines) {
      cards += host.cards;
      cpus += host.cards != 0 ? host.cpus : 0;
    }
    const uint64_t gpu_price = cards == 0 ? 1 : std::max<uint64_t>(cpus / cards, 1);
    for (const Tenant& tenant : now.world.tenants) {
      const std::map<std::string, uint64_t> prices =
          prices_ppm(now.world, tenant, tenant.placement);
      const auto owed = [](uint64_t ppm) {
        return static_cast<double>(ppm * kTickMs) / 1000 / kOne;
      };
      for (const Association* const account : now.rules.accounts_of(tenant))
        for (const auto& [resource, ppm] : prices)
          owed_s_[{account->account, resource}] += owed(ppm);
      const uint64_t gpu_ppm = tenant.queue->billing_weights.empty() ? prices.at("gres/gpu") : 0;
      usage_s_[tenant.spec().user] += owed(prices.at("billing") + gpu_ppm * gpu_price);
    }
  }

  void check_bills() {
    // Each attempt's charge is rounded up.
    const auto differ = [this](double a, double b) { return std::abs(a - b) > result_.starts; };
    const auto& policies = cluster_.state().policies();
    // A rack with hosts of a pool changes its size while a job has it.
    if (policies.count("pool p") != 0) return;
    for (const auto& [who, owed_s] : owed_s_) {
      double paid_s = 0;
      for (const TimeUsed& used : policies.at("account " + who.first).association.used)
        if (used.resource == who.second) paid_s = static_cast<double>(used.seconds);
      if (differ(paid_s, owed_s))
        found_.push_back({"wrong bill", absl::StrCat(who.first, " paid ", paid_s, " ", who.second,
                                                     " seconds for ", owed_s)});
    }
    if (!site_.order.fair_share || site_.restart_ms != 0) return;
    for (const auto& [user, usage_s] : usage_s_)
      if (differ(cluster_.fair_share_usage(user), usage_s))
        found_.push_back({"wrong usage for fair share", user});
  }

  const Site& site_;
  std::string* const trace_;
  Findings found_;  // in this tick
  SiteCluster cluster_;
  PreemptionChecks preemptions_{&found_};
  std::set<std::string> kinds_;
  bool has_estimated_ = false;
  std::map<JobId, int64_t> estimates_;  // of the jobs that have not started since
  std::map<std::pair<std::string, std::string>, double> owed_s_;  // by account and resource
  std::map<std::string, double> usage_s_;                         // by user
  SiteResult result_;
};

}  // namespace

SiteResult run_site(const Site& site, std::string* trace) {
  return site.follows_suggestions ? follow_suggestions(site, trace) : SiteRun(site, trace).run();
}

}  // namespace xce::planning
