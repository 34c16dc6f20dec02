#include "cli/commands/doctor/checks.h"

#include <gtest/gtest.h>

#include <functional>
#include <string>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"

namespace xce::doctor {
namespace {

constexpr Severity kWarn = Severity::kWarning, kFail = Severity::kProblem;

struct Site {
  MachineFacts machine;
  ClusterFacts cluster;
};

// A controller and GPU worker as the packages set it up.
Site healthy_site() {
  Site site;
  MachineFacts& m = site.machine;
  m.host_name = "ctl1";
  m.tables = {"controller", "worker"};
  m.settings = {{"controller.id", "1"}, {"controller.peers", "11=other:1,1=ctl1:9990"}};
  m.has_controller_key = m.has_authority_key = true;
  m.listeners = {{"127.0.0.1", 9991}, {"0.0.0.0", 9990}};
  const Properties running = {
      {"ActiveState", "active"}, {"UnitFileState", "enabled"}, {"Type", "notify"}};
  for (const char* unit : {"xce-controller", "xce-scheduler", "xce-worker", "xce-jobs"})
    m.units[unit] = running;
  m.has_exim = true;
  m.units["xce-jobs"]["After"] = "basic.target remote-fs.target nss-user-lookup.target";
  m.units["xce-worker"].insert({{"Requires", "sysinit.target xce-jobs.service"},
                                {"RequiresMountsFor", "/var/lib/xce/worker /data"},
                                {"LimitMEMLOCK", "infinity"},
                                {"LimitSTACK", "infinity"},
                                {"OOMScoreAdjust", "-900"}});
  m.logind_removes_ipc = false;
  m.fstab =
      "# nas:/old /old nfs nofail\nnas:/home /home nfs defaults 0 0\n/dev/sdb /usb ext4 nofail\n"
      "nas:/data /data nfs nofail\nnas:/auto /auto nfs noauto,x-systemd.automount\n";
  m.cgroup_controllers = {"cpu", "cpuset", "memory", "pids"};
  m.memory_mb = 64000;
  m.gpu_cards = m.gpu_drivers = {"NVIDIA"};
  m.trials = {{"xce-controller", true, "xce-controller"}, {"xce-worker", false}};
  m.disks = {{"xce-worker", "/var/lib/xce/worker", 500, 2000}};
  m.backups = {running, {{"ActiveState", "inactive"}}, "/backups", "26", "", 25 * 3600};
  m.settings["worker.pam"] = "xce";
  m.pam = "session required pam_limits.so\n# session optional pam_systemd.so\n";

  ClusterFacts& c = site.cluster;
  c.controller_ports = {{"ctl1:9990", ""}};
  c.certificate_ports = {{"ctl1:9989", ""}};
  c.status.node_id = c.status.leader_id = 1;
  c.status.nodes = {{1, "ctl1", 9990}, {2, "ctl2", 9990, "follower", true}};
  c.status.disk = "ok";
  c.status.scheduler = "ctl1";
  Host& host = c.hosts.emplace_back();
  host.attrs.name = "ctl1";
  host.attrs.gres = {{"gpu:h100", 2}};
  host.attrs.enforces = Enforcement{"cgroup", "cgroup", "cpuset", "cgroup", "shared"};
  return site;
}

std::vector<Finding> complaints(const Site& site) {
  std::vector<Finding> found;
  for (const auto& list : {check_machine(site.machine), check_cluster(site.cluster, site.machine)})
    for (const Finding& finding : list)
      if (finding.severity != Severity::kOk) found.push_back(finding);
  return found;
}

// Expects that `damage` causes exactly one finding, whose message or fix contains `text`.
void expect_finding(const std::string& check, Severity severity, const std::string& text,
                    const std::function<void(MachineFacts&, ClusterFacts&)>& damage) {
  SCOPED_TRACE(text);
  Site site = healthy_site();
  damage(site.machine, site.cluster);
  const std::vector<Finding> found = complaints(site);
  ASSERT_EQ(found.size(), 1);
  EXPECT_EQ(found[0].check, check);
  EXPECT_EQ(found[0].severity, severity);
  EXPECT_NE(found[0].fix, "");
  EXPECT_TRUE(absl::StrContains(found[0].message + found[0].fix, text))
      << found[0].message << found[0].fix;
}

TEST(Doctor, FindsNothingOnAHealthySite) {
  for (const Finding& finding : complaints(healthy_site())) ADD_FAILURE() << finding.message;
}

TEST(Doctor, FindsWhatWillStopADaemon) {
  expect_finding("next-start", kFail, "xce-controller may not start again: no key",
                 [](auto& m, auto&) { m.trials[0].error = "no key"; });
  expect_finding("disk", kFail, "is full", [](auto& m, auto&) { m.disks[0].free_mb = 3; });
  expect_finding("disk", kWarn, "only 90 MiB", [](auto& m, auto&) { m.disks[0].free_mb = 90; });
  expect_finding("disk", kFail, "inodes", [](auto& m, auto&) { m.disks[0].has_inodes = false; });
  expect_finding("disk", kFail, "read-only", [](auto& m, auto&) { m.disks[0].read_only = true; });
}

TEST(Doctor, OnlyWarnsOfTheSettingsOfADaemonWithoutAUnit) {
  expect_finding("next-start", kWarn, "xce-apiserver cannot start from xce.toml alone: no key",
                 [](auto& m, auto&) {
                   m.trials = {{"xce-apiserver", true, "", "no key"}};
                 });
}

TEST(Doctor, FindsFailedAndOverdueBackups) {
  expect_finding("backups", kFail, "backup failed",
                 [](auto& m, auto&) { m.backups.service["ActiveState"] = "failed"; });
  expect_finding("backups", kFail, "overdue",
                 [](auto& m, auto&) { m.backups.newest_age_s = 27 * 3600; });
  expect_finding("backups", kFail, "no backup in /backups",
                 [](auto& m, auto&) { m.backups.newest_age_s.reset(); });
  expect_finding("backups", kFail, "timer is not running",
                 [](auto& m, auto&) { m.backups.timer["ActiveState"] = "inactive"; });
  expect_finding("backups", kWarn, "takes no backups", [](auto& m, auto&) {
    m.backups.timer = {{"UnitFileState", "disabled"}};
  });
  expect_finding("backups", kFail, "'1d'", [](auto& m, auto&) { m.backups.max_age_hours = "1d"; });
}

TEST(Doctor, FindsControllerFaults) {
  expect_finding("listen", kFail, "only on 127.0.1.1:9990",
                 [](auto& m, auto&) { m.listeners[1].address = "127.0.1.1"; });
  expect_finding("listen", kFail, "port 7000",
                 [](auto& m, auto&) { m.settings["controller.listen"] = "0.0.0.0:7000"; });
  expect_finding("settings", kFail, "no [controller] table",
                 [](auto& m, auto&) { m.tables.erase("controller"); });
  expect_finding("settings", kWarn, "CA key",
                 [](auto& m, auto&) { m.units.erase("xce-controller"); });
  expect_finding("mail", kWarn, "ProtectHome=no",
                 [](auto& m, auto&) { m.units["xce-scheduler"]["ProtectHome"] = "yes"; });
  expect_finding("certificates", kWarn, "xce pki renew",
                 [](auto& m, auto&) { m.due_certificates = {"worker.crt"}; });
  expect_finding("certificates", kFail, "is for old",
                 [](auto& m, auto&) { m.worker_certificate_name = "old"; });
  expect_finding("clock", kWarn, "chrony", [](auto& m, auto&) { m.clock_synchronized = false; });
}

TEST(Doctor, FindsUnitFaults) {
  const auto with = [](const char* unit, const char* key, const char* value) {
    return [=](MachineFacts& m, ClusterFacts&) { m.units[unit][key] = value; };
  };
  expect_finding("units", kFail, "is failed", with("xce-worker", "ActiveState", "failed"));
  expect_finding("units", kWarn, "enable", with("xce-worker", "UnitFileState", "disabled"));
  expect_finding("units", kWarn, "reports success", with("xce-controller", "Type", "simple"));
  expect_finding("jobs-unit", kFail, "cannot restart", with("xce-worker", "Requires", ""));
  expect_finding("jobs-unit", kFail, "not running", with("xce-jobs", "ActiveState", "failed"));
  expect_finding("boot-order", kFail, "After=remote-fs.target",
                 with("xce-jobs", "After", "nss-user-lookup.target"));
  expect_finding("boot-order", kWarn, "RequiresMountsFor=/data",
                 with("xce-worker", "RequiresMountsFor", "/data2"));
  expect_finding("ulimits", kWarn, "LimitMEMLOCK=infinity",
                 with("xce-worker", "LimitMEMLOCK", "8388608"));
  expect_finding("memory", kWarn, "OOMScoreAdjust", with("xce-worker", "OOMScoreAdjust", "0"));
}

TEST(Doctor, FindsWorkerFaults) {
  expect_finding("cgroups", kWarn, "cpuset",
                 [](auto& m, auto&) { m.cgroup_controllers.erase("cpuset"); });
  expect_finding("cgroups", kWarn, "turned off",
                 [](auto& m, auto&) { m.settings["worker.cgroup"] = "none"; });
  expect_finding("memory", kWarn, "all of",
                 [](auto& m, auto&) { m.settings["worker.memory_mb"] = "64000"; });
  expect_finding("logout", kFail, "RemoveIPC=no",
                 [](auto& m, auto&) { m.logind_removes_ipc = true; });
  expect_finding("user-units", kWarn, "mask user@.service",
                 [](auto& m, auto&) { m.user_managers = {"user@1000.service"}; });
  expect_finding("gpu-driver", kWarn, "persistenced",
                 [](auto& m, auto&) { m.gpu_drivers.clear(); });
  expect_finding("gpus", kWarn, "does not offer them",
                 [](auto&, auto& c) { c.hosts[0].attrs.gres.clear(); });
  expect_finding("pam", kFail, "cannot be read", [](auto& m, auto&) { m.pam.reset(); });
  expect_finding("pam", kFail, "pam_systemd",
                 [](auto& m, auto&) { m.pam = "-session\toptional pam_systemd.so\r\n"; });
}

TEST(Doctor, FindsClusterFaults) {
  expect_finding("ports", kFail, "xce-certificates",
                 [](auto&, auto& c) { c.certificate_ports[0].error = "refused"; });
  expect_finding("controllers", kFail, "no primary",
                 [](auto&, auto& c) { c.error = "no primary"; });
  expect_finding("controllers", kFail, "ctl2:9990",
                 [](auto&, auto& c) { c.status.nodes[1].connected = false; });
  expect_finding("controllers", kFail, "is full",
                 [](auto&, auto& c) { c.status.disk = "is full"; });
  expect_finding("alarms", kFail, "it broke (and 3 more like it)restart it", [](auto&, auto& c) {
    c.status.alarms = {Alarm{"it broke", "restart it", 2, 3}};
  });
  expect_finding("scheduler", kFail, "no jobs can start",
                 [](auto&, auto& c) { c.status.scheduler = ""; });
  expect_finding("hosts", kFail, "no hosts", [](auto&, auto& c) { c.hosts.clear(); });
  expect_finding("hosts", kFail, "and 995 more", [](auto&, auto& c) {
    c.hosts[0].state = HostState::kGone;
    c.hosts.resize(1000, Host(c.hosts[0]));
  });
  const auto enforcing = [](const Enforcement& how) {
    return [how](MachineFacts&, ClusterFacts& c) { c.hosts[0].attrs.enforces = how; };
  };
  expect_finding("isolation", kWarn, "memory", enforcing({"polling", "", "cpuset", "cgroup"}));
  expect_finding("isolation", kWarn, "mpirun", enforcing({"cgroup", "", "affinity", "cgroup"}));
  expect_finding("isolation", kWarn, "GPUs", enforcing({"cgroup", "", "cpuset", "environment"}));
}

TEST(Doctor, AcceptsThatPoolsStartAndStopHosts) {
  Site site = healthy_site();
  site.cluster.pools = {Pool{"gpu"}};
  site.cluster.hosts.clear();
  EXPECT_TRUE(complaints(site).empty());
  for (const InstancePhase phase :
       {InstancePhase::kStarting, InstancePhase::kDraining, InstancePhase::kStopping}) {
    Host host = phase == InstancePhase::kDraining ? healthy_site().cluster.hosts[0] : Host();
    host.instance_of_pool = Instance{phase, "gpu", "key"};
    host.state = host.is_changing_power() ? HostState::kGone : HostState::kDrained;
    site.cluster.hosts.push_back(host);
  }
  for (const Finding& finding : complaints(site)) ADD_FAILURE() << finding.message;
  expect_finding("pools", kFail, "pool gpu: no capacity", [](auto&, auto& c) {
    c.pools.emplace_back(Pool{"gpu"}).status.error = "no capacity";
  });
}

TEST(Doctor, WarnsIfAQosThatPreemptsIsForEveryone) {
  Policy urgent;
  urgent.kind = PolicyKind::kQos;
  urgent.qos.name = "urgent";
  urgent.qos.preempts = {"normal"};
  Site site = healthy_site();
  site.cluster.policies = {urgent};
  EXPECT_TRUE(complaints(site).empty());
  urgent.qos.for_everyone = true;
  expect_finding("preemption", kWarn, "QOS urgent",
                 [&](MachineFacts&, ClusterFacts& cluster) { cluster.policies = {urgent}; });
}

TEST(Doctor, DoesNotJudgeALoginHostAsAWorker) {
  Site site = healthy_site();
  site.machine.units["xce-worker"] = {{"ActiveState", "inactive"}, {"UnitFileState", "disabled"}};
  site.machine.logind_removes_ipc = true;
  EXPECT_TRUE(complaints(site).empty());
}

TEST(Doctor, AcceptsAControllerThatIsMeantToBeLocal) {
  Site site = healthy_site();
  site.machine.settings["controller.peers"] = "1=localhost:9990";
  site.machine.listeners = {{"127.0.0.1", 9990}};
  EXPECT_TRUE(complaints(site).empty());
}

}  // namespace
}  // namespace xce::doctor
