// Requests about services: those of users, and an API server's reports on the replicas.
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "e2e/sim/fault_sim/system/job_maker.h"
#include "e2e/sim/fault_sim/system/requests.h"
#include "libxce/client/services.h"

namespace xce::sim {
namespace {

constexpr char kSimulatedService[] = "web";

std::string define_service(Caller& caller) {
  const JobSpec job = make_job(caller.scene.setup, caller.random, caller.client.who().user, 0);
  JobSpec spec;
  spec.name = kSimulatedService;
  spec.body = job.body;
  spec.queue = job.queue;
  spec.account = job.account;
  spec.time_limit_s = job.time_limit_s;
  const auto replicas = static_cast<uint32_t>(caller.random.below(3));
  return with_outcome(absl::StrCat("serve ", replicas, " replicas", describe(spec)),
                      caller.write(client::service_definition(spec, {replicas})));
}

// Most replicas pass their checks.
void report_on_replicas(Caller& caller) {
  constexpr ServiceAction kReports[] = {ServiceAction::kReady, ServiceAction::kReady,
                                        ServiceAction::kReady, ServiceAction::kUnready,
                                        ServiceAction::kBusy};
  std::vector<ServiceControl> reports;
  for (const auto& [label, service] : caller.scene.state.services()) {
    const ServiceRecord& record = service.record;
    for (const ServiceReplica& replica : record.replicas)
      reports.push_back(
          {one_of(caller.random, kReports), record.name, record.user, 0, {}, replica.job});
  }
  if (reports.empty()) return;
  Identity who = identity_of(kAdministrator);
  who.role = Role::kApiserver;
  who.name = "api";
  UserClient client(&caller.scene.clients, Process::current(), kLoginHost, who, kCommandDeadlineMs);
  Caller server{caller.scene, client, caller.random};
  for (const ServiceControl& report : reports) server.write(report);
}

std::string change_service(Caller& caller) {
  Random& random = caller.random;
  ServiceControl control{static_cast<ServiceAction>(random.below(3)), kSimulatedService};
  if (random.one_in(2)) control.user = one_of(random, kJobOwners);
  control.replicas = static_cast<uint32_t>(random.below(4));
  control.allowed_users = {one_of(random, kJobOwners)};
  std::vector<ServiceRecord> listed;
  client::services(caller.client.context(), &listed);
  return with_outcome(
      absl::StrCat(kEnumNames<ServiceAction>.at(static_cast<size_t>(control.action)),
                   " the service of '", control.user, "' (", control.replicas, ")"),
      caller.write(control));
}

}  // namespace

std::string send_service_request(Caller& caller) {
  report_on_replicas(caller);
  const bool defines = caller.scene.state.services().empty() || caller.random.one_in(2);
  std::string line = defines ? define_service(caller) : change_service(caller);
  Process::sleep(caller.random.below(2 * kSecond));
  report_on_replicas(caller);
  return line;
}

}  // namespace xce::sim
