#include "slurm/commands/host_events.h"

#include <algorithm>
#include <cstdint>
#include <optional>

#include "absl/algorithm/container.h"
#include "absl/strings/ascii.h"
#include "common/base/status_macros.h"
#include "frontend/text/slurm_settings.h"
#include "model/text/parse.h"
#include "model/types/host_names.h"
#include "slurm/cluster_name.h"
#include "slurm/display/format.h"
#include "slurm/display/host_rows.h"
#include "slurm/display/show.h"
#include "submission/slurm/when.h"

namespace xce::slurm {
namespace {

struct HostEvent {
  const Host* host;
  const Facts* facts;

  int64_t start_ms() const { return reason_time_ms(*host); }
  std::string state() const { return host->state == HostState::kDrained ? "DRAIN" : "DOWN"; }
  std::string duration() const {
    return start_ms() == 0 ? "" : long_duration(*facts, (facts->now_ms - start_ms()) / 1000);
  }
  std::string reason() const {
    return find_name(host_fields(), "Reason")->text({nullptr, {host}, facts});
  }
};

#define TEXT(...) []([[maybe_unused]] const HostEvent& row) -> std::string { return __VA_ARGS__; }
constexpr auto kEventStart = TEXT(time_text(*row.facts, row.start_ms(), "Unknown"));
constexpr Field<HostEvent> kEventFields[] = {
    {"Cluster", 0, "Cluster", 10, TEXT(cluster_name())},
    {"Duration", 0, "Duration", 13, TEXT(row.duration())},
    {"End", 0, "TimeEnd", 19, TEXT("Unknown")},
    {"Event", 0, "Event", 7, TEXT("Node")},
    {"NodeName", 0, "NodeName", -15, TEXT(row.host->attrs.name)},
    {"Reason", 0, "Reason", 30, TEXT(row.reason())},
    {"Start", 0, "TimeStart", 19, kEventStart},
    {"State", 0, "State", 6, TEXT(row.state())},
    {"TimeEnd", 0, "TimeEnd", 19, TEXT("Unknown")},
    {"TimeStart", 0, "TimeStart", 19, kEventStart},
    {"User", 0, "User", 10, TEXT(reason_user(*row.host))},
};
#undef TEXT

struct EventQuery {
  std::string format = "cluster,nodename,timestart,timeend,state,reason,user";
  std::optional<HostNames> hosts;
  std::vector<std::string> states;
  int64_t until_ms = INT64_MAX;
  bool of_hosts = true;

  absl::Status take(const std::string& word, int64_t now_ms) {
    const cli::Setting one = cli::read_setting(word);
    const auto is = [&one](const char* key) {
      return one.key.size() >= 3 && begins_with(key, one.key);
    };
    if (is("Format")) {
      format = one.value;
    } else if (is("Nodes")) {
      ASSIGN_OR_RETURN(hosts, HostNames::parse(one.value));
    } else if (is("Start") || is("End")) {  // an open event lasts beyond any start
      ASSIGN_OR_RETURN(const int64_t ms, parse_when(one.value, now_ms));
      if (is("End")) until_ms = ms;
    } else if (is("States")) {
      states = cli::split_commas(absl::AsciiStrToUpper(one.value));
    } else if (is("Events")) {
      of_hosts = begins_with("Node", one.value);
    } else if (!is("Where") && !is("Clusters") && !is("All_Clusters") && !is("All_Time")) {
      return absl::InvalidArgumentError("Unknown condition: " + word);
    }
    return absl::OkStatus();
  }

  bool selects(const HostEvent& event) const {
    return of_hosts && event.start_ms() <= until_ms &&
           (!hosts || hosts->contains(event.host->attrs.name)) &&
           (states.empty() || absl::c_linear_search(states, event.state()));
  }
};

}  // namespace

absl::StatusOr<std::string> shown_events(const std::vector<std::string>& words, const Given& given,
                                         const std::vector<Host>& hosts, const Facts& facts) {
  EventQuery query;
  for (const std::string& word : words) RETURN_IF_ERROR(query.take(word, facts.now_ms));
  std::vector<HostEvent> events;
  for (const Host& host : hosts) {
    const HostEvent event{&host, &facts};
    if (host.state != HostState::kUp && query.selects(event)) events.push_back(event);
  }
  std::stable_sort(events.begin(), events.end(), [](const HostEvent& a, const HostEvent& b) {
    return a.start_ms() < b.start_ms();
  });
  std::vector<std::string> unknown;
  auto columns =
      columns_of(Fields<HostEvent>(kEventFields), Spelling::kBeginnings, query.format, &unknown);
  if (!unknown.empty()) return absl::InvalidArgumentError("Unknown field '" + unknown[0] + "'");
  const Look look = parsed_look(given, &columns);
  return render(columns, events, look);
}

}  // namespace xce::slurm
