#include "cli/commands/admin/maintenance_windows.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "cli/commands.h"
#include "frontend/text/labels.h"
#include "model/text/words.h"
#include "model/types/reservation.h"

namespace xce::cli {
namespace {

constexpr char kWindowTimeFormat[] = "%Y-%m-%d %H:%M";

std::vector<Reservation> next_windows(std::vector<Reservation> reservations, int64_t now_ms) {
  std::vector<Reservation> windows;
  for (Reservation& one : reservations) {
    if (!one.maintenance || Timetable(one).is_over(now_ms)) continue;
    std::sort(one.hosts.begin(), one.hosts.end());
    windows.push_back(at_occurrence(std::move(one), now_ms));
  }
  std::stable_sort(windows.begin(), windows.end(), [](const Reservation& a, const Reservation& b) {
    return a.start_ms < b.start_ms;
  });
  return windows;
}

bool may_run_into(const Job& job, const Reservation& window, int64_t now_ms) {
  const int64_t left_ms =
      int64_t{job.spec.time_limit_s} * 1000 - std::max<int64_t>(run_ms(job, now_ms), 0);
  if (job.spec.time_limit_s != 0 && now_ms + left_ms <= window.start_ms) return false;
  return job.spec.options->reservation != window.name &&
         std::any_of(job.allocs.begin(), job.allocs.end(),
                     [&window](const Alloc& alloc) { return reserves_host(window, alloc.host); });
}

}  // namespace

std::vector<Reservation> read_maintenance(Session& session) {
  auto all =
      session.read<std::vector<Reservation>>("cannot list reservations", client::reservations);
  if (!all.ok() || all->empty()) return {};
  return next_windows(*std::move(all), session.now_ms().value_or(0));
}

std::string maintenance_words(const std::vector<Reservation>& windows, const std::string& host) {
  for (const Reservation& window : windows) {
    if (!reserves_host(window, host)) continue;
    return absl::StrCat("maintenance from ", local_time(window.start_ms, kWindowTimeFormat), " to ",
                        local_time(window.end_ms, kWindowTimeFormat), " (", window.name, ")");
  }
  return "";
}

std::vector<std::string> jobs_in_maintenance(Session& session,
                                             std::vector<Reservation> reservations) {
  if (reservations.empty()) return {};
  const int64_t now_ms = session.now_ms().value_or(0);
  const std::vector<Reservation> windows = next_windows(std::move(reservations), now_ms);
  if (windows.empty()) return {};
  std::vector<uint64_t> counts(windows.size());
  std::vector<std::string> examples(windows.size());
  JobFilter running;
  running.states = kPlacedStates;
  running.steps = Steps::kNone;
  const absl::Status status = session.all_jobs(running, [&](const Job& job) {
    for (size_t i = 0; i < windows.size(); ++i) {
      if (may_run_into(job, windows[i], now_ms) && counts[i]++ == 0) examples[i] = id_of(job);
    }
    return true;
  });
  if (!status.ok()) return {std::string(status.message())};
  std::vector<std::string> warnings;
  for (size_t i = 0; i < windows.size(); ++i) {
    if (counts[i] == 0) continue;
    warnings.push_back(absl::StrCat(
        count_words(counts[i], "running job", "running jobs"), " (", examples[i],
        counts[i] > 1 ? ", ..." : "", ") may not end before maintenance '", windows[i].name,
        "' begins, and a reservation stops no job; use 'xce requeue' or 'xce kill'"));
  }
  return warnings;
}

void warn_of_jobs_in_maintenance(Session& session, const std::string& name) {
  for (Reservation& window : read_maintenance(session)) {
    if (window.name != name) continue;
    for (const std::string& warning : jobs_in_maintenance(session, {std::move(window)})) {
      complain(printable(warning));
    }
  }
}

}  // namespace xce::cli
