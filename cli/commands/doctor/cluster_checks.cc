#include <algorithm>
#include <functional>
#include <map>
#include <set>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "cli/commands/doctor/checks.h"
#include "common/base/host_port.h"

namespace xce::doctor {
namespace {

using absl::StrCat;

constexpr size_t kMaxNamedHosts = 5;

// "a, b, c, d, e and 7 more", or "" if no host matches. Skips starting and stopping hosts.
std::string hosts_where(const ClusterFacts& cluster,
                        const std::function<bool(const Host&)>& matches) {
  std::vector<std::string> names;
  size_t count = 0;
  for (const Host& host : cluster.hosts)
    if (!host.is_changing_power() && matches(host) && ++count <= kMaxNamedHosts)
      names.push_back(host.attrs.name);
  return StrCat(absl::StrJoin(names, ", "),
                count > names.size() ? StrCat(" and ", count - names.size(), " more") : "");
}

bool offers_gpus(const Host& host) {
  return std::any_of(host.attrs.gres.begin(), host.attrs.gres.end(), [](const Gres& gres) {
    return gres.count > 0 && (gres.name == "gpu" || absl::StartsWith(gres.name, "gpu:"));
  });
}

void check_ports(const ClusterFacts& cluster, Check check) {
  const auto report = [&check](const std::vector<PortProbe>& probes, const char* unit) {
    for (const PortProbe& probe : probes) {
      if (probe.error.empty()) continue;
      check.problem(StrCat("cannot connect to ", probe.address, ": ", probe.error),
                    StrCat("check that the name resolves, that ", unit,
                           " is running there and that the firewall allows the port; run 'xce "
                           "doctor' on that machine"));
    }
  };
  report(cluster.controller_ports, "xce-controller");
  report(cluster.certificate_ports, "xce-certificates");
  check.otherwise_ok("this machine can connect to every controller");
}

void check_controllers(const ClusterStatus& status, Check check) {
  std::set<std::string> releases;
  for (const NodeStatus& node : status.nodes) {
    if (!node.release.empty()) releases.insert(node.release);
    if (node.id == status.node_id || node.connected) continue;
    check.problem(StrCat("the primary cannot reach controller ", node.id, " at ",
                         address_text(node.host, node.port)),
                  "run 'xce doctor' on that machine");
  }
  if (status.disk != "ok")
    check.problem(status.disk, "see docs/admin/troubleshooting.md for this message");
  if (releases.size() > 1) {
    check.warning(StrCat("the controllers run different releases: ", absl::StrJoin(releases, ", ")),
                  "finish the upgrade, one controller at a time");
  }
  check.otherwise_ok(StrCat("controller ", status.leader_id, " of ", status.nodes.size(),
                            " is the primary, and all controllers are connected"));
}

void check_alarms(const ClusterStatus& status, Check check) {
  for (const Alarm& alarm : status.alarms) {
    const std::string more = alarm.more == 0 ? "" : StrCat(" (and ", alarm.more, " more like it)");
    check.problem(alarm.message.text() + more, alarm.remedy);
  }
  check.otherwise_ok("no alarms are raised");
}

void check_scheduler(const ClusterStatus& status, Check check) {
  if (status.scheduler.empty()) {
    check.problem("no scheduler is active, so no jobs can start",
                  "on a controller, run: systemctl enable --now xce-scheduler");
  }
  check.otherwise_ok(status.scheduler + " is active");
}

void check_hosts(const ClusterFacts& cluster, Check check) {
  if (cluster.hosts.empty() && cluster.pools.empty())
    check.problem("the cluster has no hosts", "on a worker, run: xce join worker.xce");
  const std::string lost = hosts_where(cluster, [](const Host& host) {
    return host.state == HostState::kUnreachable || host.state == HostState::kGone;
  });
  if (!lost.empty())
    check.problem("hosts that are not connected: " + lost,
                  "run 'xce doctor' on each of these hosts");
  const std::string drained = hosts_where(cluster, [](const Host& host) {
    const bool only_reboots = !host.drained && !host.reboot.empty() && !host.reboot->failed();
    return host.state == HostState::kDrained && !only_reboots && !host.instance_of_pool->draining();
  });
  if (!drained.empty()) {
    check.warning(
        "drained hosts: " + drained,
        "see the reason with 'xce hosts'; return a host to service with 'xce undrain HOST'");
  }
  size_t up = 0;
  std::map<std::string, size_t> changing;  // by "starting in pool gpu"
  for (const Host& host : cluster.hosts) {
    const Instance& instance = host.instance_of_pool;
    ++(instance.empty() || instance.running()
           ? up
           : changing[StrCat(name_of(instance.phase), " in pool ", instance.pool)]);
  }
  std::string summary = StrCat(up, " up");
  for (const auto& [what, count] : changing) absl::StrAppend(&summary, ", ", count, " ", what);
  check.otherwise_ok(summary);
}

void check_pools(const ClusterFacts& cluster, Check check) {
  if (cluster.pools.empty()) return;
  for (const Pool& pool : cluster.pools) {
    if (const std::string limit = value_of(cluster.pools_at_limit, pool.name); !limit.empty()) {
      check.warning(StrCat("pool ", pool.name, ": ", limit),
                    StrCat("wait, or raise the limit with 'xce pool modify ", pool.name, "'"));
    }
    if (pool.status.error.empty()) continue;
    check.problem(StrCat("pool ", pool.name, ": ", pool.status.error.text()),
                  StrCat("see 'xce pool show ", pool.name, "' and the active scheduler's log"));
  }
  check.otherwise_ok("no pool has an error");
}

void check_preemption(const ClusterFacts& cluster, Check check) {
  for (const Policy& policy : cluster.policies) {
    if (!policy.qos.for_everyone || policy.qos.preempts.empty()) continue;
    const std::string& name = policy.qos.name;
    check.warning(StrCat("the QOS ", name, " is for everyone, and preempts other jobs"),
                  StrCat("grant it with 'xce account modify NAME --qos normal,", name,
                         "', and run 'xce qos modify ", name, " --for-everyone no'"));
  }
  check.otherwise_ok("no QOS that preempts is open to every user");
}

void check_names(const ClusterFacts& cluster, Check check) {
  for (const std::string& mistake : cluster.likely_mistakes)
    check.warning(mistake, "correct the setting, unless it is intended; see 'xce config export'");
}

void check_isolation(const ClusterFacts& cluster, Check check) {
  if (hosts_where(cluster, [](const Host&) { return true; }).empty()) return;
  const auto warn = [&](const char* message,
                        const std::function<bool(const Host&, const Enforcement&)>& weak) {
    const std::string names = hosts_where(cluster, [&](const Host& host) {
      return !host.attrs.enforces.empty() && weak(host, host.attrs.enforces.get());
    });
    if (names.empty()) return;
    check.warning(
        StrCat(message, ": ", names),
        "on those hosts, run the worker as root from xce-worker.service and remove the worker "
        "settings 'cpus', 'cgroup' and 'limit_*'; then run 'xce doctor' there to check the kernel");
  };
  warn("the kernel does not limit the memory of jobs",
       [](const Host&, const Enforcement& by) { return by.memory != "cgroup"; });
  warn("jobs have no cpuset, so mpirun can place ranks on other jobs' cores",
       [](const Host&, const Enforcement& by) { return by.cpus != "cpuset"; });
  warn("jobs can open other jobs' GPUs", [](const Host& host, const Enforcement& by) {
    return offers_gpus(host) && by.gpus != "cgroup";
  });
  check.otherwise_ok("every host confines jobs to their memory, CPUs and GPUs");
}

void check_own_gpus(const ClusterFacts& cluster, const MachineFacts& machine, Check check) {
  if (machine.gpu_drivers.empty()) return;
  if (absl::StrContains(value_of(machine.settings, "worker.gres"), "gpu")) return;
  std::string name = value_of(machine.settings, "worker.name");
  if (name.empty()) name = machine.host_name;
  for (const Host& host : cluster.hosts) {
    if (host.attrs.name != name || host.is_changing_power()) continue;
    if (!offers_gpus(host)) {
      check.warning("this machine has GPUs, but its worker does not offer them to jobs",
                    "systemctl restart xce-worker");
    }
    check.otherwise_ok("this machine's GPUs are available to jobs");
  }
}

}  // namespace

std::vector<Finding> check_cluster(const ClusterFacts& cluster, const MachineFacts& machine) {
  std::vector<Finding> findings;
  check_ports(cluster, {"ports", &findings});
  if (!cluster.error.empty()) {
    Check("controllers", &findings)
        .problem(cluster.error, "run 'xce cluster status' to see the state of each controller");
    return findings;
  }
  check_controllers(cluster.status, {"controllers", &findings});
  check_alarms(cluster.status, {"alarms", &findings});
  check_scheduler(cluster.status, {"scheduler", &findings});
  check_hosts(cluster, {"hosts", &findings});
  check_pools(cluster, {"pools", &findings});
  check_preemption(cluster, {"preemption", &findings});
  check_names(cluster, {"names", &findings});
  check_isolation(cluster, {"isolation", &findings});
  check_own_gpus(cluster, machine, {"gpus", &findings});
  return findings;
}

}  // namespace xce::doctor
