// The cluster's simulation: many seeds, or one with its trace. See `./dev help stress`.
#include <malloc.h>
#include <signal.h>
#include <spdlog/sinks/stdout_sinks.h>
#include <spdlog/spdlog.h>
#include <unistd.h>

#include <CLI/CLI.hpp>
#include <chrono>
#include <cinttypes>
#include <cstdio>
#include <numeric>
#include <string>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "e2e/sim/fault_sim/shrink.h"
#include "e2e/sim/fault_sim/simulation.h"
#include "e2e/sim/fault_sim/system/findings.h"
#include "common/base/check.h"

namespace {

using xce::sim::RunOptions;
using xce::sim::RunReport;

constexpr uint64_t kSeedsPerCycle = 7;  // with one run each of controllers, disasters, roles, pools
constexpr size_t kMostShrinkRuns = 400;

struct Flags {
  uint64_t seeds = 1, seed = 1;
  double minutes = 0;
  bool keep_going = false, no_shrink = false, survey = false, hashes = false;
  std::string only;
  RunOptions run;
};

uint64_t running = 0;  // the seed

// The code under test may crash: then too the seed must be known.
void on_crash(int number) {
  char text[64];
  const int n = std::snprintf(text, sizeof text, "seed %" PRIu64 " aborted\n", running);
  (void)!::write(2, text, static_cast<size_t>(n));
  ::signal(number, SIG_DFL);
}

RunReport simulate(const Flags& flags, const RunOptions& options) {
  const auto is_kind = [&](const char* kind, uint64_t place) {
    return flags.only.empty() ? running % kSeedsPerCycle == place : flags.only == kind;
  };
  if (is_kind("controllers", 0)) return xce::sim::simulate_controllers(running, options);
  if (is_kind("disasters", 3)) return xce::sim::simulate_disasters(running, options);
  if (is_kind("pools", kSeedsPerCycle - 1)) return xce::sim::simulate_pools(running, options);
  if (is_kind("roles", kSeedsPerCycle - 2)) return xce::sim::simulate_roles(running, options);
  return xce::sim::simulate_system(running, options);
}

std::string command(const Flags& flags, const std::string& rule) {
  return absl::StrCat("./dev stress sim --seed ", running, flags.only.empty() ? "" : " --only ",
                      flags.only, " --rule ", rule, " --trace");
}

void print_shrunk(const Flags& flags, RunReport report) {
  RunOptions options;
  options.stop_at_rule = report.rule;
  std::vector<size_t> all(report.planned_events);
  std::iota(all.begin(), all.end(), 0);
  const auto still_fails = [&](const std::vector<size_t>& events) {
    options.events = events;
    RunReport shorter = simulate(flags, options);
    if (shorter.rule != options.stop_at_rule) return false;
    report = std::move(shorter);
    return true;
  };
  const std::vector<size_t> needed =
      xce::sim::shrink(flags.run.events.value_or(all), still_fails, kMostShrinkRuns);
  std::printf("  %zu of its %zu events are enough:\n", needed.size(), all.size());
  for (const std::string& line : report.story) std::printf("    %s\n", line.c_str());
  std::printf("    => %s\n  again: %s --events %s\n", report.wrong.c_str(),
              command(flags, report.rule).c_str(),
              needed.empty() ? "none" : absl::StrJoin(needed, ",").c_str());
}

struct Totals {
  struct Breaches {
    uint64_t seeds = 0, first_seed = 0;
    std::string first;
  };

  void add(const RunReport& report) {
    ++seeds;
    failed += report.broken.empty() ? 0 : 1;
    sum.coverage.add(report.coverage);
    sum.simulated_s += report.simulated_s;
    for (const auto count :
         {&RunReport::events, &RunReport::writes, &RunReport::attempts, &RunReport::restarts,
          &RunReport::stale_writes, &RunReport::member_changes, &RunReport::bare_majorities})
      sum.*count += report.*count;
    for (const auto& [rule, what] : report.broken)
      ++rules.try_emplace(rule, Breaches{0, running, what}).first->second.seeds;
  }

  void print_situations() const {
    for (size_t i = 0; i < sum.coverage.situations.size(); ++i)
      std::printf("%7" PRIu64 " %s\n", sum.coverage.situations[i], xce::sim::kSituationNames[i]);
    std::printf("%7" PRIu64 " bare majorities that made progress\n", sum.bare_majorities);
  }

  void print(double took_s) const {
    for (const auto& [rule, breaches] : rules)
      std::printf("%-22s %5" PRIu64 " seeds; first %" PRIu64 ": %s\n", rule.c_str(), breaches.seeds,
                  breaches.first_seed, breaches.first.c_str());
    std::printf("%" PRIu64 " seeds, %" PRIu64 " failed; %.0f s simulated in %.1f s; %" PRIu64
                " events, %" PRIu64 " writes, %" PRIu64 " changes of members, %" PRIu64
                " attempts, %" PRIu64 " restarts, %" PRIu64 " stale writes refused\n",
                seeds, failed, sum.simulated_s, took_s, sum.events, sum.writes, sum.member_changes,
                sum.attempts, sum.restarts, sum.stale_writes);
  }

  uint64_t seeds = 0, failed = 0;
  RunReport sum;
  std::map<std::string, Breaches> rules;
};

int run(const Flags& flags) {
  const auto begin = std::chrono::steady_clock::now();
  const auto took_s = [begin] {
    return std::chrono::duration<double>(std::chrono::steady_clock::now() - begin).count();
  };
  Totals totals;
  for (running = flags.seed; totals.seeds < flags.seeds; ++running) {
    if (flags.minutes > 0 && totals.seeds > 0 && took_s() >= flags.minutes * 60) break;
    const RunReport report = simulate(flags, flags.run);
    totals.add(report);
    if (flags.run.print || flags.hashes)
      std::printf("hash %016" PRIx64 ", %" PRIu64 " events, %" PRIu64 " terms, seed %" PRIu64 "\n",
                  report.hash, report.events, report.terms, running);
    for (const auto& [rule, what] : report.broken)
      std::printf("seed %" PRIu64 ": %s: %s\n  again: %s\n", running, rule.c_str(), what.c_str(),
                  command(flags, rule).c_str());
    std::fflush(stdout);
    if (report.wrong.empty() || flags.survey) continue;
    if (!flags.no_shrink && !flags.run.print) print_shrunk(flags, report);
    if (!flags.keep_going) break;
  }
  if (flags.survey) totals.print_situations();
  if (!flags.survey) totals.rules.clear();
  totals.print(took_s());
  return totals.failed == 0 ? 0 : 1;
}

}  // namespace

int main(int argc, char** argv) {
  CLI::App app{"Simulates a whole cluster with faults, from seeds: the same seed is the same run."};
  Flags flags;
  std::vector<std::string> events;
  const auto* const seeds =
      app.add_option("--seeds", flags.seeds, "how many runs, each with the next seed");
  app.add_option("--seed", flags.seed, "the first seed");
  app.add_option("--minutes", flags.minutes, "start no new seed after this time")
      ->check(CLI::PositiveNumber);
  app.add_flag("--trace", flags.run.print, "print what happens (for one seed)");
  app.add_flag("--hashes", flags.hashes, "print a hash of each run's events, log and states");
  app.add_flag("--keep-going", flags.keep_going, "continue after a seed that fails");
  app.add_flag("--no-shrink", flags.no_shrink, "do not reduce a failure to the events it needs");
  std::vector<std::string> rules(std::begin(xce::sim::kRuleNames), std::end(xce::sim::kRuleNames));
  rules.emplace_back(xce::sim::kConsensusRule);
  auto* const rule =
      app.add_option("--rule", flags.run.stop_at_rule, "end a run only when it breaks this rule")
          ->check(CLI::IsMember(rules));
  app.add_flag("--survey", flags.survey, "run each seed to its end, and count every broken rule")
      ->excludes(rule);
  app.add_option("--events", events, "run only these of the seed's planned events, or none")
      ->delimiter(',')
      ->check(CLI::TypeValidator<size_t>() | CLI::IsMember({"none"}));
  app.add_option("--only", flags.only, "one kind of run for every seed; \"hosts\" means \"system\"")
      ->check(CLI::IsMember({"controllers", "system", "pools", "roles", "disasters", "hosts"}));
  CLI11_PARSE(app, argc, argv);
  if (flags.minutes > 0 && seeds->empty()) flags.seeds = UINT64_MAX;
  if (flags.survey) flags.run.stop_at_rule = xce::sim::kConsensusRule;
  if (!events.empty()) flags.run.events.emplace();
  for (const std::string& event : events)
    if (event != "none") flags.run.events->push_back(std::stoull(event));

  if (flags.run.print) {
    spdlog::set_default_logger(
        std::make_shared<spdlog::logger>("sim", std::make_shared<spdlog::sinks::stdout_sink_st>()));
    spdlog::set_pattern("               %l: %v");
  } else {
    spdlog::set_level(spdlog::level::off);
  }
  xce::set_abort_on_failed_check(true);
  ::signal(SIGABRT, on_crash);
  ::signal(SIGSEGV, on_crash);
  // Each seed reuses the memory of the one before, instead of faulting it in again.
  mallopt(M_TRIM_THRESHOLD, 256 << 20);
  mallopt(M_MMAP_THRESHOLD, 32 << 20);
  return run(flags);
}
