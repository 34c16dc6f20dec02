#include "slurm/display/read_contents.h"

#include <algorithm>

#include "absl/time/clock.h"
#include "common/base/status_macros.h"
#include "frontend/session/unstarted_hosts.h"
#include "model/types/host_names.h"
#include "slurm/display/read_reservations.h"
#include "slurm/display/show.h"

namespace xce::slurm {
namespace {

template <typename Item>
void keep_named(const std::string& name, std::vector<Item>* items) {
  const auto is_other = [&name](const Item& item) { return !name.empty() && item.name != name; };
  items->erase(std::remove_if(items->begin(), items->end(), is_other), items->end());
}

absl::StatusOr<std::vector<Queue>> read_all_queues(cli::Session& session) {
  return session.read<std::vector<Queue>>("cannot list queues", client::queues);
}

absl::StatusOr<json::Content> ping_controllers(const ContentQuery& query,
                                               decltype(json::pings_content)* content_of) {
  const absl::Time start = absl::Now();
  ASSIGN_OR_RETURN(const auto cluster, query.session.read<ClusterStatus>("cannot list controllers",
                                                                         client::cluster_status));
  if (cluster.leader_id == 0) return absl::UnavailableError("there is no primary controller");
  return content_of(cluster, absl::ToInt64Microseconds(absl::Now() - start), query.version);
}

}  // namespace

absl::StatusOr<json::Content> read_nodes_content(const ContentQuery& query) {
  ASSIGN_OR_RETURN(const auto queues, read_all_queues(query.session));
  ASSIGN_OR_RETURN(auto hosts, cli::read_possible_hosts(query.session));
  Facts facts;
  facts.now_ms = query.now_ms;
  facts.gres = kinds_of_gres(hosts);
  RETURN_IF_ERROR(read_reserved_hosts(query.session, hosts, &facts));
  if (!query.name.empty()) {
    const auto names = HostNames::parse(query.name);
    const auto is_other = [&names](const Host& host) {
      return !names.ok() || !names->contains(host.attrs.name);
    };
    hosts.erase(std::remove_if(hosts.begin(), hosts.end(), is_other), hosts.end());
  }
  return json::nodes_content(queues, hosts, facts, query.version);
}

absl::StatusOr<json::Content> read_partitions_content(const ContentQuery& query) {
  ASSIGN_OR_RETURN(auto queues, read_all_queues(query.session));
  ASSIGN_OR_RETURN(const auto hosts, cli::read_possible_hosts(query.session));
  keep_named(query.name, &queues);
  return json::partitions_content(queues, hosts, Facts(), query.version);
}

absl::StatusOr<json::Content> read_reservations_content(const ContentQuery& query) {
  ASSIGN_OR_RETURN(auto reservations, read_reservations(query.session, query.now_ms));
  ASSIGN_OR_RETURN(const auto hosts, cli::read_possible_hosts(query.session));
  keep_named(query.name, &reservations);
  return json::reservations_content(reservations, hosts, query.version);
}

absl::StatusOr<json::Content> read_licenses_content(const ContentQuery& query) {
  ASSIGN_OR_RETURN(const auto policies, query.session.read<std::vector<Policy>>(
                                            "cannot list licenses", client::policies));
  std::vector<License> licenses;
  for (const Policy& policy : policies) {
    if (policy.kind == PolicyKind::kLicense) licenses.push_back(policy.license);
  }
  keep_named(query.name, &licenses);
  return json::licenses_content(licenses, query.version);
}

absl::StatusOr<json::Content> read_pings_content(const ContentQuery& query) {
  return ping_controllers(query, json::pings_content);
}

absl::StatusOr<json::Content> read_accounting_pings_content(const ContentQuery& query) {
  return ping_controllers(query, json::accounting_pings_content);
}

absl::StatusOr<json::Content> read_statistics_content(const ContentQuery& query) {
  ASSIGN_OR_RETURN(const json::Statistics statistics, read_statistics(query.session, query.now_ms));
  return json::statistics_content(statistics, query.version);
}

absl::StatusOr<json::Statistics> read_statistics(cli::Session& session, int64_t now_ms) {
  ASSIGN_OR_RETURN(const auto cluster,
                   session.read<ClusterStatus>("cannot reach the cluster", client::cluster_status));
  ASSIGN_OR_RETURN(const Json scheduler, ask_scheduler(session, "statistics"));
  const auto of = [&scheduler](const char* name) { return scheduler.value(name, int64_t{0}); };
  json::Statistics out;
  out.now_ms = now_ms;
  out.since_ms = of("since_ms");
  out.submitted = of("submitted");
  out.started = of("started");
  out.completed = of("completed");
  out.cancelled = of("killed");
  out.failed = of("failed");
  out.backfilled = of("backfilled");
  out.pending = static_cast<int64_t>(cluster.jobs_pending);
  out.running = static_cast<int64_t>(cluster.jobs_running);
  out.rounds = of("rounds");
  out.rounds_per_minute = out.rounds / std::max<int64_t>((now_ms - out.since_ms) / 60000, 1);
  out.tries = of("tries");
  out.mean_tries = out.tries / std::max<int64_t>(out.rounds, 1);
  out.queue_length = of("waiting");
  out.last_round_us = of("last_round_us");
  out.longest_round_us = of("longest_round_us");
  out.total_round_us = of("total_round_us");
  out.mean_round_us = out.total_round_us / std::max<int64_t>(out.rounds, 1);
  return out;
}

}  // namespace xce::slurm
