// A year's reports. The controller starts from a snapshot that holds a generated ledger.
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/time/clock.h"
#include "absl/time/time.h"
#include "bench/bench.h"
#include "bench/year_of_hosts.h"
#include "bench/year_of_usage.h"
#include "common/base/json_parse.h"
#include "common/base/status_macros.h"
#include "controller/consensus/snapshots/backup_file.h"
#include "controller/history/store.h"
#include "controller/saved_state/state_codec.h"
#include "controller/state/snapshot.h"
#include "e2e/framework/run.h"
#include "nlohmann/json.hpp"

namespace xce::bench {
namespace {

constexpr double kTargetReportMs = 1000;

state::LedgerTime start_of_year(absl::CivilYear year) {
  return state::ledger_time(absl::ToUnixMillis(absl::FromCivil(year, absl::UTCTimeZone())));
}

struct YearRecords {
  state::Ledger ledger;
  state::Books books;
  state::HostHistory history;
};

absl::StatusOr<std::unique_ptr<state::State>> state_with_ledger(const YearRecords& records) {
  const auto& [ledger, books, history] = records;
  state::SavedTotals totals;
  totals.version = own_version();
  totals.applied = 1000;
  totals.now_ms = absl::ToUnixMillis(absl::Now());
  totals.ledger = ledger.head();
  totals.books = books.head();
  state::StateBuilder builder;
  builder.totals(totals);
  builder.queue(state::State().queues().at("default"));
  for (const auto& [key, line] : ledger.lines()) builder.ledger_line(key, line);
  for (const auto& [key, tally] : books.tallies()) builder.tally(key, tally);
  for (const auto& [host, periods] : history.all()) builder.host_periods(periods);
  builder.repair_ledger();  // the hosts are gone
  return builder.finish();
}

absl::Status restart_with_ledger(Cluster* cluster, const YearRecords& records) {
  ASSIGN_OR_RETURN(const auto filled, state_with_ledger(records));
  cluster->controller(0).terminate();
  cluster->lose_disk(0);
  consensus::Founding founding;
  founding.data_dir = cluster->data_dir(0);
  founding.self = founding.term = 1;
  founding.host = XCE_DEFAULT_HOST;  // the identity of every controller with --single
  founding.port = XCE_DEFAULT_PORT;
  founding.index = filled->applied();
  const auto save = [&](const auto& write) {
    const auto store = history::Store::open(founding.data_dir + "/history", /*max_jobs=*/0);
    return store.ok() && (*store)->write({}, founding.index).ok() && (*store)->sync().ok() &&
           service::save_state(*filled, write);
  };
  RETURN_IF_ERROR(consensus::found_with_state(nullptr, founding, save));
  RETURN_IF_ERROR(cluster->start_controller(0));
  cluster->use_masters({0});  // forgets the ID of the earlier cluster
  return cluster->wait_primary(-1, milliseconds(60000)) < 0
             ? absl::UnavailableError(cluster->log_tails())
             : absl::OkStatus();
}

struct YearReport {
  std::string id, title, detail;
  std::vector<std::string> arguments;
  std::function<bool(nlohmann::json& total)> is_right;
};

void time_report(Run* run, const std::vector<std::string>& env, const YearReport& report) {
  Samples times;
  for (int round = 0; round < run->settings.pick(3, 11, 31); ++round) {
    const auto begin = Clock::now();
    const e2e::Finished done = e2e::run("cli/xce", report.arguments, env);
    times.add(since_us(begin));
    auto answer = try_parse_json<nlohmann::json>(done.out);
    if (done.code != 0 || !answer.is_object() || !report.is_right(answer["total"]))
      return run->failed("wrong report: " + done.err + done.out.substr(0, 1000));
  }
  Row row{report.id, report.title, times.quantile(0.5) / 1000, "ms"};
  row.detail = absl::StrCat("longest ", ms(times.quantile(1)), "; ", report.detail);
  row.target = absl::StrCat("<= ", kTargetReportMs, " ms");
  row.met = row.value <= kTargetReportMs;
  row.bound = "summing the points of the ledger";
  run->report.add(std::move(row));
}

}  // namespace

void yearly_report(Run* run) {
  if (!run->settings.wants({"report", "report-hosts"})) return;
  ClusterOptions options;
  options.controllers = 1;
  const auto cluster = run->cluster(options);
  if (cluster == nullptr) return;
  const uint64_t jobs = run->settings.pick(100'000, 5'000'000, 5'000'000);
  note(absl::StrCat("a ledger of ", jobs, " jobs"));
  const absl::CivilYear year = absl::ToCivilYear(absl::Now(), absl::UTCTimeZone()) - 1;
  const state::LedgerSpan span{start_of_year(year), start_of_year(year + 1)};
  YearRecords records;
  const uint64_t cpu_s = charge_year(jobs, span, &records.ledger);
  const uint32_t hosts = run->settings.pick(200, 10'000, 10'000);
  const uint32_t days = run->settings.pick(7, 365, 365);
  const uint64_t capacity_s =
      record_year(hosts, {span.from, span.from + days * 86'400}, &records.books, &records.history);
  if (const absl::Status status = restart_with_ledger(cluster.get(), records); !status.ok())
    return run->failed("no controller with a large ledger: " + status.ToString());

  const e2e::ClientTls tls = cluster->user_certificate();
  const std::vector<std::string> env = {"XCE_MASTERS=" + cluster->masters(), "XCE_TLS_CA=" + tls.ca,
                                        "XCE_TLS_CERT=" + tls.cert, "XCE_TLS_KEY=" + tls.key,
                                        "TZ=UTC"};
  const std::string number = absl::StrCat(year.year());
  time_report(run, env,
              {"report",
               absl::StrCat("xce report for a year of ", jobs, " jobs (p50)"),
               absl::StrCat("the ledger has ", records.ledger.lines().size(), " lines and ",
                            records.ledger.points(), " points"),
               {"report", "--year", number, "--json"},
               [&](nlohmann::json& total) {
                 return total["jobs"] == jobs && total["used_s"]["cpu"] == cpu_s;
               }});
  time_report(
      run, env,
      {"report-hosts",
       absl::StrCat("xce report --utilization for ", days, " days of ", hosts, " hosts (p50)"),
       absl::StrCat("the books have ", records.books.points(), " points and ",
                    records.history.size(), " periods"),
       {"report", "--utilization", "--by", "queue", "--year", number, "--json"},
       [&](nlohmann::json& total) { return total["capacity_s"]["cpu"] == capacity_s; }});
}

}  // namespace xce::bench
