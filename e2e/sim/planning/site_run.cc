#include "e2e/sim/planning/site_run.h"

#include <algorithm>
#include <cmath>
#include <iterator>
#include <map>
#include <set>
#include <string>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "common/base/check.h"
#include "common/base/json_parse.h"
#include "e2e/sim/planning/bills.h"
#include "e2e/sim/planning/conservative_checks.h"
#include "e2e/sim/planning/host_checks.h"
#include "e2e/sim/planning/order_checks.h"
#include "e2e/sim/planning/pool_checks.h"
#include "e2e/sim/planning/preemption_checks.h"
#include "e2e/sim/planning/promise_checks.h"
#include "e2e/sim/planning/reason_checks.h"
#include "e2e/sim/planning/site_cluster.h"
#include "e2e/sim/planning/site_text.h"
#include "e2e/sim/planning/start_checks.h"
#include "e2e/sim/planning/suggestion_run.h"
#include "model/json/json.h"

namespace xce::planning {
namespace {

constexpr int kMostPasses = 200, kMostRounds = 20'000;  // within one tick
constexpr int64_t kQuietMs = 400'000;  // without a running job, after which a run ends
constexpr int64_t kLongestRunMs = 86'400'000;

// What the scheduler sees at the beginning of a round.
struct Outset {
  std::vector<LineEntry> line, turns;  // see SiteCluster::in_order_of_turns()
  std::vector<Eviction> held;
};

// The state does not show these preemptions yet.
void note_held(const std::vector<Eviction>& held, Situation* now) {
  for (const Eviction& eviction : held)
    for (Tenant& tenant : now->world.tenants) tenant.is_leaving |= tenant.id == eviction.job;
  now->with_pool.tenants = now->world.tenants;
}

bool is_same_entry(const LineEntry& a, const LineEntry& b) {
  return a.id == b.id && a.queue == b.queue;
}

class SiteRun {
 public:
  SiteRun(const Site& site, std::string* trace)
      : site_(site), trace_(trace), cluster_(&site, trace, &found_) {}

  SiteResult run() {
    for (int64_t busy_ms = kBeginningMs; cluster_.now_ms() < busy_ms + kQuietMs;) {
      cluster_.tick();
      if (has_changes()) latest_starts_.clear();
      note_lost_hosts();
      if (cluster_.now_ms() == site_.restart_ms) {
        bills_.round_usage();
        cluster_.restart_scheduler(bills_.usage());
        preemptions_.on_restart();
      }
      if (!settle() || cluster_.now_ms() > kBeginningMs + kLongestRunMs) {
        found_.push_back({"never settles", ""});
        return finish();
      }
      check_settled();
      bills_.add_tick(situation({}));
      take_findings();
      const bool is_busy = cluster_.state().stats().running != 0 || cluster_.has_arrivals();
      if (is_busy) busy_ms = cluster_.now_ms();
      if (!is_busy && cluster_.state().stats().pending == 0) break;
    }
    check_none_is_left(situation(cluster_.line()), &found_);
    check_unstarted_estimates();
    check_usage();
    if (site_.is_large && cluster_.state().stats().pending != 0)
      found_.push_back({"jobs never start", ""});
    return finish();
  }

 private:
  Situation situation(const std::vector<LineEntry>& line) {
    return {cluster_.state(), site_, line, &result_.exemptions, &competitors_};
  }

  // Whether hosts or time limits have changed in this tick.
  bool has_changes() const {
    const auto is_now = [this](const auto& change) { return change.time_ms == cluster_.now_ms(); };
    const auto loses_limit = [this](const SiteJob& job) {
      return job.unlimit_ms == cluster_.now_ms();
    };
    return absl::c_any_of(site_.host_changes, is_now) ||
           absl::c_any_of(site_.time_changes, is_now) || absl::c_any_of(site_.jobs, loses_limit);
  }

  void note_lost_hosts() {
    for (const HostChange& change : site_.host_changes) {
      if (change.time_ms == cluster_.now_ms() &&
          (change.kind == HostChange::kFail || change.kind == HostChange::kDrain)) {
        preemptions_.on_lost_host(situation({}), site_.hosts.at(change.host).name);
      }
    }
  }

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
    bool has_evicted = false, has_decided = false;
    for (int rounds = 0, passes = 0; rounds < kMostRounds && passes < kMostPasses; ++rounds) {
      const Outset outset = read_outset();
      const sched::Plan round = cluster_.step();
      check_decision(outset, round);
      if (!carry_out(round)) return false;
      take_findings();
      if (site_.interrupts_passes && !awaits_rounds(site_) && round.has_decisions()) {
        cluster_.stop_pass();
      }
      has_evicted = has_evicted || !round.evictions.empty();
      has_decided = has_decided || round.more || round.has_decisions();
      if (cluster_.is_in_pass()) continue;
      bills_.end_pass();
      ++passes;
      const bool goes_on = std::exchange(has_decided, false);
      if (awaits_rounds(site_) && (goes_on || cluster_.end_due_jobs())) continue;
      if (std::exchange(has_evicted, false)) cluster_.end_due_jobs();
      if (!cluster_.run_pool(&result_.exemptions) && !goes_on) return true;
    }
    return false;
  }

  Outset read_outset() {
    std::vector<LineEntry> line = cluster_.line();
    std::vector<LineEntry> turns = cluster_.in_order_of_turns(line);
    return {line, turns, cluster_.held_evictions()};
  }

  // False: a start was refused.
  bool carry_out(const sched::Plan& round) {
    size_t sent = 0;
    for (; sent < round.dispatches.size() && !cluster_.is_round_outdated(); ++sent) {
      ++result_.starts;
      if (!cluster_.start(round.dispatches[sent])) {
        found_.push_back({"start refused", absl::StrCat("job ", round.dispatches[sent].job)});
        return false;
      }
    }
    if (sent < round.dispatches.size()) {
      cluster_.withdraw(round, sent);
    } else if (!round.evictions.empty()) {
      result_.preemptions += round.evictions.size();
      cluster_.evict(round.evictions);
    }
    // The scheduler decides again after such a charge.
    if (cluster_.is_round_outdated()) cluster_.stop_pass();
    return true;
  }

  // The round has started one job, or preempted for one, or neither.
  void check_decision(const Outset& outset, const sched::Plan& round) {
    std::vector<Eviction> decided;
    const std::vector<Eviction> now_held = cluster_.held_evictions();
    for (const std::vector<Eviction>* const some : {&round.evictions, &now_held}) {
      absl::c_copy_if(*some, std::back_inserter(decided), [&](const Eviction& one) {
        return absl::c_none_of(outset.held, [&](const auto& held) { return held.job == one.job; });
      });
    }
    XCE_CHECK(round.dispatches.size() + (decided.empty() ? 0 : 1) <= 1);
    if (round.dispatches.empty() && round.evictions.empty() && decided.empty()) return;
    Situation now = situation(outset.line);
    note_held(outset.held, &now);
    for (Tenant& job : now.world.tenants) {
      job.gone_ms = std::min(cluster_.end_ms_of(job.id), now.world.time_ms + job.grace_ms());
    }
    Findings misplaced;
    if (!site_.is_large) check_order(now, bills_.usage_with_charges(), &misplaced);
    for (const Finding& one : misplaced) {
      found_.push_back({"wrong order within a pass", absl::StrCat(one.kind, ": ", one.details)});
    }
    latest_starts_.drop_overtaken(now);
    if (!absl::c_equal(outset.line, outset.turns, is_same_entry)) now.set_line(outset.turns);
    if (trace_ != nullptr && !site_.is_large) absl::StrAppend(trace_, line_text(outset.turns));
    if (!round.dispatches.empty()) check_start(now, round.dispatches[0]);
    if (!decided.empty()) {
      preemptions_.check_rights(now, decided);
      preemptions_.check_victims(now, decided);
    }
    preemptions_.on_evictions(now, round.evictions);
  }

  void check_start(const Situation& now, const Dispatch& dispatch) {
    const Job* const job = now.state.job(dispatch.job);
    const std::string& queue = dispatch.queue.empty() ? job->spec.queue : dispatch.queue;
    Tenant started{{job, &now.state.queues().at(queue), dispatch.job}, dispatch.allocs};
    started.shortened_ms = int64_t{dispatch.time_limit_s} * 1000;
    started.end_ms = plus(now.world.time_ms, started.longest_ms());
    check_limits(now, started, &found_);
    check_allocation(now, started, &found_);
    const Claimants& claimants = preemptions_.claimants();
    if (!now.exempts(Exemption::kRoomIsMade, is_claimant(claimants, *job)))
      check_turn(now, started, claimants);
    competitors_.erase(dispatch.job);
    latest_starts_.on_start(dispatch.job);
    preemptions_.on_start(now, started);
    bills_.charge_start(now, started);
    check_estimate(dispatch.job);
  }

  void check_turn(const Situation& now, const Tenant& started, const Claimants& claimants) {
    check_passing(now, started, &found_);
    check_kept_limits(now, started, &found_);
    check_promises(now, started, claimants, &found_);
    check_conservative_plan(now, cluster_.places(), started, &found_);
    check_choice_of_hosts(now, started, claimants, &found_);
    kept_pools_.on_start(now, started, &found_);
  }

  // A job that a reservation keeps off some hosts, but not off all, also waits for the others.
  void check_obstacles(const Situation& now) {
    const auto job = absl::c_find_if(now.line, [&](const Waiter& one) {
      return one.job->why == Why::kReservation && one.reserved_until_ms == now.world.time_ms &&
             !one.may_be_limited && one.spec().options->queues.empty() && !now.has_pool;
    });
    if (job == now.line.end() || std::exchange(has_asked_why_, true)) return;
    const Json obstacles = parse_json<Json>(cluster_.why(absl::StrCat(job->id))).at("obstacles");
    const auto is_reservation = [](const Json& one) { return one.at("why") == "reservation"; };
    if (!obstacles.empty() && absl::c_all_of(obstacles, is_reservation))
      found_.push_back({"why blames only a reservation", absl::StrCat("job ", job->id)});
  }

  void check_settled() {
    constexpr int64_t kOrderOfLargeSitesMs = 10 * kTickMs;
    cluster_.publish_reasons();
    const Situation now = situation(cluster_.line());
    check_nothing_can_start(now, &found_);
    check_line(now, &found_);
    if (!site_.is_large || now.world.time_ms % kOrderOfLargeSitesMs == 0)
      check_order(now, bills_.usage(), &found_);
    check_counted_reservations(now, &found_);
    check_reasons(now, &found_);
    check_obstacles(now);
    latest_starts_.on_settled(now, &found_);
    kept_pools_.on_settled(now);
    preemptions_.on_settled(now);
    // A new scheduler does not know when a grace period began.
    const bool is_unsure = absl::c_any_of(now.world.tenants, [&](const Tenant& job) {
      return job.is_leaving && cluster_.now_ms() < site_.restart_ms + job.grace_ms();
    });
    if (site_.is_predictable && !cluster_.has_arrivals() && !has_estimated_ && !is_unsure) {
      has_estimated_ = true;
      const std::map<JobId, int64_t> starts = cluster_.estimates();
      for (const Job* const job : now.pending)
        estimates_[job->id] = starts.count(job->id) != 0 ? starts.at(job->id) : kNoTime;
    }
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

  void check_usage() {
    bills_.check(situation({}), result_.starts, &found_);
    if (!site_.order.fair_share) return;
    std::map<std::string, double> by_user;
    for (const auto& [member, usage] : bills_.usage()) by_user[member.second] += usage;
    // The bills have decayed for one further tick.
    const double decay =
        std::exp2(-static_cast<double>(kTickMs) / static_cast<double>(site_.order.half_life_ms));
    for (const auto& [user, usage] : by_user)
      if (std::abs(cluster_.fair_share_usage(user) * decay - usage) > 1)
        found_.push_back({"wrong usage for fair share", user});
  }

  const Site& site_;
  std::string* const trace_;
  Findings found_;  // in this tick
  SiteCluster cluster_;
  PreemptionChecks preemptions_{&found_};
  LatestStarts latest_starts_;
  KeptPools kept_pools_;
  Bills bills_;
  std::set<std::string> kinds_;
  std::set<JobId> competitors_;
  bool has_estimated_ = false, has_asked_why_ = false;
  std::map<JobId, int64_t> estimates_;  // of the jobs that have not started since
  SiteResult result_;
};

}  // namespace

void SiteResult::count(const SiteResult& other) {
  for (size_t i = 0; i < exemptions.size(); ++i) exemptions[i] += other.exemptions[i];
  starts += other.starts;
  preemptions += other.preemptions;
  estimates += other.estimates;
  suggestions += other.suggestions;
}

SiteResult run_site(const Site& site, std::string* trace) {
  if (site.follows_suggestions) return follow_suggestions(site, trace);
  return SiteRun(site, trace).run();
}

}  // namespace xce::planning
