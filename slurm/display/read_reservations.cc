#include "slurm/display/read_reservations.h"

#include <algorithm>
#include <map>
#include <string>
#include <utility>

#include "common/base/status_macros.h"
#include "frontend/session/unstarted_hosts.h"
#include "frontend/text/labels.h"
#include "model/codes/scheduler.h"
#include "model/types/reservation.h"
#include "slurm/display/completing.h"

namespace xce::slurm {
namespace {

// Like Slurm's backfill, this looks only at the first pending jobs.
absl::Status mark_planned_hosts(cli::Session& session, const std::vector<Host>& hosts,
                                Facts* facts) {
  std::map<std::string, std::vector<Facts::Reserved*>> partly_used;  // by reservation
  for (const Host& host : hosts) {
    const auto found = facts->reserved.find(host.attrs.name);
    if (found != facts->reserved.end() && !found->second.maintenance && host.used_cpus > 0 &&
        host.used_cpus < host.attrs.cpus) {
      partly_used[found->second.reservation].push_back(&found->second);
    }
  }
  if (partly_used.empty()) return absl::OkStatus();
  JobFilter filter;
  filter.states = bit_of(JobState::kPending);
  filter.steps = Steps::kNone;
  int jobs_left = 1000;
  return session.all_jobs(filter, [&](const Job& job) {
    if (job.reason.is(code::kHostsReservedUntil)) {
      const std::string name(argument_of(job.reason, "reservation"));
      for (Facts::Reserved* host : std::exchange(partly_used[name], {})) host->planned = true;
    }
    return --jobs_left > 0;
  });
}

absl::Status mark_hosts_after_epilogs(cli::Session& session, const std::vector<Host>& hosts,
                                      Facts* facts) {
  if (std::none_of(hosts.begin(), hosts.end(), awaits_other_epilogs)) return absl::OkStatus();
  ASSIGN_OR_RETURN(const auto queues,
                   session.read<std::vector<Queue>>("cannot list queues", client::queues));
  JobFilter filter;
  filter.states = kAliveStates;
  filter.steps = Steps::kNone;
  constexpr size_t kMaxJobsRead = 10'000;
  std::vector<Job> jobs;
  RETURN_IF_ERROR(session.all_jobs(filter, [&jobs](const Job& job) {
    jobs.push_back(job);
    return jobs.size() < kMaxJobsRead;
  }));
  plan_hosts_after_epilogs(rows_of(queues, hosts, *facts), std::move(jobs), facts);
  return absl::OkStatus();
}

}  // namespace

absl::StatusOr<std::vector<Reservation>> read_reservations(cli::Session& session, int64_t now_ms) {
  ASSIGN_OR_RETURN(auto all, session.read<std::vector<Reservation>>("cannot list reservations",
                                                                    client::reservations));
  std::vector<Host> hosts;
  for (Reservation& one : all) {
    one = at_occurrence(std::move(one), now_ms);
    if (!one.all_hosts) continue;
    if (hosts.empty()) {
      ASSIGN_OR_RETURN(hosts, cli::read_possible_hosts(session));
    }
    for (const Host& host : hosts) one.hosts.push_back(host.attrs.name);
  }
  return all;
}

absl::Status read_reserved_hosts(cli::Session& session, const std::vector<Host>& hosts,
                                 Facts* facts) {
  ASSIGN_OR_RETURN(const auto all, read_reservations(session, facts->now_ms));
  for (const Reservation& one : all) {
    if (!Timetable(one).is_active(facts->now_ms)) continue;
    for (const std::string& name : one.hosts) {
      Facts::Reserved& host = facts->reserved[name];
      if (!host.maintenance) host = {one.name, one.maintenance};
    }
  }
  RETURN_IF_ERROR(mark_planned_hosts(session, hosts, facts));
  return mark_hosts_after_epilogs(session, hosts, facts);
}

}  // namespace xce::slurm
