#include "bench/turn_watch.h"

#include <algorithm>
#include <atomic>
#include <cstdint>
#include <future>
#include <map>
#include <thread>
#include <utility>
#include <vector>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "common/base/status_macros.h"
#include "e2e/framework/http.h"

namespace xce::bench::growth {
namespace {

constexpr double kBoundMs = 20;
constexpr milliseconds kMetricsAge{450};  // two of a controller's intervals

// For each bound in seconds, the number of turns within it, summed over the controllers.
using Turns = std::map<double, uint64_t>;

absl::Status add_turns(Cluster& cluster, int node, Turns* turns) {
  const std::string log = cluster.log(absl::StrCat("controller", node + 1));
  const std::string words = "metrics on http://";
  if (log.find(words) == std::string::npos) return absl::InternalError("no address for metrics");
  const size_t begin = log.find(words) + words.size();
  const e2e::HttpAnswer page =
      e2e::Http(log.substr(begin, log.find('/', begin) - begin)).call("GET", "/metrics");
  bool found = false;
  for (absl::string_view line : absl::StrSplit(page.text, '\n')) {
    if (!absl::ConsumePrefix(&line, "xce_consensus_turn_cpu_seconds_bucket{le=\"")) continue;
    const std::pair<std::string, std::string> parts = absl::StrSplit(line, "\"} ");
    double bound_s = 0, count = 0;
    found = absl::SimpleAtod(parts.first, &bound_s) && absl::SimpleAtod(parts.second, &count);
    if (!found) break;
    (*turns)[bound_s] += static_cast<uint64_t>(count);
  }
  return found ? absl::OkStatus() : absl::InternalError("the metrics lack the turns");
}

absl::StatusOr<Turns> read_turns(Cluster& cluster) {
  std::this_thread::sleep_for(kMetricsAge);
  Turns turns;
  for (int node = 0; node < cluster.controllers(); ++node)
    RETURN_IF_ERROR(add_turns(cluster, node, &turns));
  return turns;
}

// The lowest bound that no turn between the two readings exceeds; may be infinite.
double longest_turn_ms(const Turns& before, const Turns& after) {
  const uint64_t all = after.rbegin()->second - before.rbegin()->second;
  const auto covers_all = [&](const auto& bucket) {
    return bucket.second - before.at(bucket.first) == all;
  };
  return std::find_if(after.begin(), after.end(), covers_all)->first * 1000;
}

absl::StatusOr<uint64_t> term_of(Site& site) {
  RETURN_IF_ERROR(site.primary().status());
  ClusterStatus status;
  RETURN_IF_ERROR(status_of_call(client::cluster_status(site.admin().ctx(), &status)));
  return status.term;
}

double longest_read_us(Client* other, const std::atomic<bool>* is_over) {
  double longest_us = 0;
  while (!*is_over) {
    const auto begin = Clock::now();
    std::vector<Reservation> none;
    client::reservations(other->ctx(), &none);
    longest_us = std::max(longest_us, since_us(begin));
    std::this_thread::sleep_for(milliseconds(2));
  }
  return longest_us;
}

}  // namespace

absl::Status watch_turns(Run* run, Site& site, const std::string& what,
                         const std::function<absl::Status()>& request) {
  note(what);
  const std::unique_ptr<Client> other = run->client(&site.cluster());
  ASSIGN_OR_RETURN(const uint64_t term_before, term_of(site));
  ASSIGN_OR_RETURN(const Turns before, read_turns(site.cluster()));
  std::atomic<bool> is_over{false};
  std::future<double> wait_us =
      std::async(std::launch::async, longest_read_us, other.get(), &is_over);
  const absl::Status status = request();
  const absl::StatusOr<Turns> after = read_turns(site.cluster());
  is_over = true;
  RETURN_IF_ERROR(status);
  RETURN_IF_ERROR(after.status());
  ASSIGN_OR_RETURN(const uint64_t term_after, term_of(site));

  const uint64_t elections = term_after - term_before;
  Row row{"turns", what, longest_turn_ms(before, *after), "ms",
          absl::StrCat("no turn was longer; ", elections,
                       " elections; another client waited up to ", ms(wait_us.get()))};
  row.target = absl::StrCat(kBoundMs, " ms and no election");
  row.met = row.value <= kBoundMs && elections == 0;
  run->report.add(std::move(row));
  return absl::OkStatus();
}

}  // namespace xce::bench::growth
