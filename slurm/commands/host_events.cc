#include "slurm/commands/host_events.h"

#include <algorithm>
#include <cstdint>
#include <optional>

#include "absl/algorithm/container.h"
#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "common/base/status_macros.h"
#include "frontend/session/terminal.h"
#include "frontend/text/slurm_settings.h"
#include "libxce/client/site_reports.h"
#include "model/codes/ledger.h"
#include "model/text/parse.h"
#include "slurm/cluster_name.h"
#include "slurm/display/format.h"
#include "slurm/display/show.h"
#include "submission/slurm/when.h"

namespace xce::slurm {
namespace {

struct HostEvent : HostPeriod {
  const Facts* facts;

  bool is_down() const { return condition == HostCondition::kDown; }
  std::string state() const { return is_down() && !drained ? "DOWN" : "DRAIN"; }
  std::string duration() const {
    const int64_t until_ms = end_ms == 0 ? facts->now_ms : end_ms;
    return long_duration(*facts, std::max<int64_t>(until_ms / 1000 - start_ms / 1000, 0));
  }
  std::string reason_text() const {
    return reason.empty() && is_down() ? "Not responding" : reason.text();
  }
  std::string author() const { return user.empty() ? "root" : user; }
};

#define TEXT(...) []([[maybe_unused]] const HostEvent& row) -> std::string { return __VA_ARGS__; }
constexpr auto kEventStart = TEXT(time_text(*row.facts, row.start_ms, "Unknown"));
constexpr auto kEventEnd = TEXT(time_text(*row.facts, row.end_ms, "Unknown"));
constexpr Field<HostEvent> kEventFields[] = {
    {"Cluster", 0, "Cluster", 10, TEXT(cluster_name())},
    {"Duration", 0, "Duration", 13, TEXT(row.duration())},
    {"End", 0, "TimeEnd", 19, kEventEnd},
    {"Event", 0, "Event", 7, TEXT("Node")},
    {"NodeName", 0, "NodeName", -15, TEXT(row.host)},
    {"Reason", 0, "Reason", 30, TEXT(row.reason_text())},
    {"Start", 0, "TimeStart", 19, kEventStart},
    {"State", 0, "State", 6, TEXT(row.state() + (row.is_down() ? "*" : ""))},
    {"TimeEnd", 0, "TimeEnd", 19, kEventEnd},
    {"TimeStart", 0, "TimeStart", 19, kEventStart},
    {"User", 0, "User", 10, TEXT(absl::StrCat(row.author(), "(", row.uid, ")"))},
};
#undef TEXT

struct EventQuery {
  std::string format = "cluster,nodename,timestart,timeend,state,reason,user", hosts;
  std::vector<std::string> states, reasons, users;
  std::optional<int64_t> since_ms;
  int64_t until_ms = 0;
  bool of_hosts = true;

  absl::Status take(const std::string& word, int64_t now_ms) {
    const cli::Setting one = cli::read_setting(word);
    const auto is = [&one](const char* key) {
      return one.key.size() >= 3 && begins_with(key, one.key);
    };
    if (is("Format")) {
      format = one.value;
    } else if (is("Nodes")) {
      hosts = one.value;
    } else if (is("Start")) {
      ASSIGN_OR_RETURN(since_ms, parse_when(one.value, now_ms));
    } else if (is("End")) {
      ASSIGN_OR_RETURN(until_ms, parse_when(one.value, now_ms));
    } else if (is("States")) {
      states = cli::split_commas(absl::AsciiStrToUpper(one.value));
    } else if (is("Reason")) {
      reasons = cli::split_commas(absl::AsciiStrToLower(one.value));
    } else if (is("Users")) {
      users = cli::split_commas(one.value);
    } else if (is("Events")) {
      of_hosts = begins_with("Node", one.value);
    } else if (is("All_Time") && !is("All_Clusters")) {
      since_ms = 0;
    } else if (!is("Where") && !is("Clusters") && !is("All_Clusters")) {
      return absl::InvalidArgumentError("Unknown condition: " + word);
    }
    return absl::OkStatus();
  }

  // As in Slurm, states without a start select only the open events.
  bool selects(const HostEvent& event) const {
    const auto among = [](const std::vector<std::string>& list, const std::string& one) {
      return list.empty() || absl::c_linear_search(list, one);
    };
    const std::string reason = absl::AsciiStrToLower(event.reason_text());
    const auto is_in_reason = [&reason](const std::string& part) {
      return reason.find(part) != std::string::npos;
    };
    const bool is_powering =
        event.condition == HostCondition::kStarting || event.condition == HostCondition::kStopping;
    return of_hosts && !is_powering && among(states, event.state()) &&
           among(users, event.author()) &&
           (reasons.empty() || absl::c_any_of(reasons, is_in_reason)) &&
           (states.empty() || since_ms || event.end_ms == 0);
  }
};

}  // namespace

absl::StatusOr<std::string> shown_events(cli::Session& session,
                                         const std::vector<std::string>& words, const Given& given,
                                         const Facts& facts) {
  EventQuery query;
  for (const std::string& word : words) RETURN_IF_ERROR(query.take(word, facts.now_ms));
  ASSIGN_OR_RETURN(const int64_t yesterday_ms, parse_when("yesterday", facts.now_ms));
  report::Period period{query.since_ms.value_or(yesterday_ms), query.until_ms};
  if (!query.since_ms && period.until_ms != 0)
    period.since_ms = std::min(period.since_ms, period.until_ms);
  const auto read = [&](xcecli_ctx_t ctx, client::HostHistory* out) {
    return client::host_history(ctx, {query.hosts, period, /*only_outages=*/true}, out);
  };
  ASSIGN_OR_RETURN(const auto history,
                   session.read<client::HostHistory>("cannot list events", read));
  for (const CodedText& notice : history.notices) {
    if (query.since_ms || !notice.is(code::kHostHistoryIncomplete))
      cli::complain("warning: " + notice.text());
  }
  std::vector<HostEvent> events;
  for (const HostPeriod& one : history.periods) {
    if (HostEvent event{one, &facts}; query.selects(event)) events.push_back(std::move(event));
  }
  std::stable_sort(events.begin(), events.end(),
                   [](const HostEvent& a, const HostEvent& b) { return a.start_ms < b.start_ms; });
  std::vector<std::string> unknown;
  auto columns =
      columns_of(Fields<HostEvent>(kEventFields), Spelling::kBeginnings, query.format, &unknown);
  if (!unknown.empty()) return absl::InvalidArgumentError("Unknown field '" + unknown[0] + "'");
  const Look look = parsed_look(given, &columns);
  return render(columns, events, look);
}

}  // namespace xce::slurm
