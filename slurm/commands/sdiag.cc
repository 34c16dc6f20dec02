// sdiag: the scheduler's statistics, under the labels that monitoring programs parse.
#include <cstdint>
#include <string>

#include "absl/strings/str_cat.h"
#include "frontend/session/terminal.h"
#include "slurm/commands.h"
#include "slurm/display/print_json.h"
#include "slurm/display/read_contents.h"
#include "slurm/display/show.h"

namespace xce::slurm {
namespace {

// "Mon Dec 21 16:30:53 2026 (1797870653)\n".
std::string stamp_line(int64_t ms) {
  std::string date = date_line(ms);
  date.pop_back();
  return absl::StrCat(date, " (", ms / 1000, ")\n");
}

std::string diagnostics(const json::Statistics& of) {
  // XCE has no agents, no accounting daemon and no separate backfill pass: their values are 0.
  const struct {
    const char* label;  // with the lines before it
    int64_t value;
  } values[] = {
      {"Server thread count:  ", 1},
      {"Agent queue size:     ", 0},
      {"Agent count:          ", 0},
      {"Agent thread count:   ", 0},
      {"DBD Agent queue size: ", 0},
      {"\nJobs submitted: ", of.submitted},
      {"Jobs started:   ", of.started},
      {"Jobs completed: ", of.completed},
      {"Jobs canceled:  ", of.cancelled},
      {"Jobs failed:    ", of.failed},
      {"\nJobs pending:   ", of.pending},
      {"Jobs running:   ", of.running},
      {"\nMain schedule statistics (microseconds):\n\tLast cycle:   ", of.last_round_us},
      {"\tMax cycle:    ", of.longest_round_us},
      {"\tTotal cycles: ", of.rounds},
      {"\tMean cycle:   ", of.mean_round_us},
      {"\tMean depth cycle:  ", of.mean_tries},
      {"\tCycles per minute: ", of.rounds_per_minute},
      {"\tLast queue length: ", of.queue_length},
      {"\nBackfilling stats\n\tTotal backfilled jobs (since last slurm start): ", of.backfilled},
      {"\tTotal backfilled jobs (since last stats cycle start): ", of.backfilled},
      {"\tTotal backfilled heterogeneous job components: ", 0},
      {"\tTotal cycles: ", 0},
      {"\tLast cycle: ", 0},
      {"\tMax cycle:  ", 0},
      {"\tMean cycle: ", 0},
      {"\tDepth Mean: ", 0},
  };
  const std::string rule = std::string(55, '*') + "\n";
  std::string text = absl::StrCat(rule, "sdiag output at ", stamp_line(of.now_ms),
                                  "Data since      ", stamp_line(of.since_ms), rule);
  for (const auto& one : values) absl::StrAppend(&text, one.label, one.value, "\n");
  return text;
}

int run_sdiag(const Given& given) {
  constexpr char kStatisticsCall[] = "slurm_get_statistics";
  const auto session = connect();
  if (!session.ok()) return complain(kStatisticsCall, session.status());
  const auto now_ms = (*session)->now_ms();
  if (!now_ms.ok()) return complain(kStatisticsCall, now_ms.status());
  const auto statistics = read_statistics(**session, *now_ms);
  if (!statistics.ok()) return complain(kStatisticsCall, statistics.status());
  if (wants_json(given)) {
    return print_json(**session, given, "sdiag", [&statistics](int version) {
      return json::statistics_content(*statistics, version);
    });
  }
  cli::print(diagnostics(*statistics));
  return 0;
}

}  // namespace

Command sdiag() {
  constexpr Option::Value kNo = Option::kNo;
  constexpr Effect kHarmless = Effect::kHarmless;
  static constexpr char kNoCalls[] = "sdiag prints no RPC statistics, so there is nothing to sort";
  return {"sdiag",
          {
              {"all", 'a', kNo, kHarmless, "", "all statistics are printed by default"},
              {"cluster", 'M', Option::kNeeded, Effect::kHonoured, "",
               "fail unless this is the cluster's name"},
              kJsonOption,
              {"reset", 'r', kNo, Effect::kRefused, "",
               "the counters are reset only when the scheduler restarts"},
              {"sort-by-id", 'i', kNo, kHarmless, "", kNoCalls},
              {"sort-by-time", 't', kNo, kHarmless, "", kNoCalls},
              {"sort-by-time2", 'T', kNo, kHarmless, "", kNoCalls},
              kYamlOption,
          },
          run_sdiag};
}

}  // namespace xce::slurm
