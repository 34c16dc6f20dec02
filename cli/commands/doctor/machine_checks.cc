#include <algorithm>
#include <optional>

#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "cli/commands/doctor/checks.h"
#include "common/base/host_port.h"
#include "common/base/loopback.h"

namespace xce::doctor {
namespace {

using absl::StrCat;

constexpr char kRestartWorker[] = ", then run: systemctl restart xce-worker";

std::vector<std::string> words_of(absl::string_view text, const char* separators = " \t\r") {
  return absl::StrSplit(text, absl::ByAnyChar(separators), absl::SkipEmpty());
}

bool lists(absl::string_view text, const std::string& word) {
  const std::vector<std::string> words = words_of(text, " ,");
  return std::find(words.begin(), words.end(), word) != words.end();
}

// The lines of a file as words, without comments.
std::vector<std::vector<std::string>> lines_of(const std::string& text) {
  std::vector<std::vector<std::string>> lines;
  for (const absl::string_view line : absl::StrSplit(text, '\n'))
    lines.push_back(words_of(line.substr(0, line.find('#'))));
  return lines;
}

std::string property(const MachineFacts& machine, const std::string& unit, const std::string& key) {
  const auto found = machine.units.find(unit);
  return found == machine.units.end() ? "" : value_of(found->second, key);
}

// An installed unit that is neither enabled nor started is unused, like a login host's worker.
bool uses_unit(const MachineFacts& machine, const std::string& unit) {
  return machine.units.count(unit) != 0 && (property(machine, unit, "UnitFileState") == "enabled" ||
                                            property(machine, unit, "ActiveState") != "inactive");
}

std::string override_fix(const std::string& unit, const std::string& section,
                         const std::string& line) {
  return StrCat("run 'systemctl edit ", unit, "' and set ", line, " under [", section, "]");
}

void check_settings(const MachineFacts& machine, Check check) {
  if (machine.tables.count("controller") == 0 && machine.has_controller_key) {
    check.problem(
        "this machine has a controller's key, but /etc/xce/xce.toml has no [controller] table",
        "restore the table from /etc/xce/xce.toml.old or from another controller; if this machine "
        "is no longer a controller, delete /etc/xce/pki/controller.*");
  }
  const bool controller_removed =
      !machine.units.empty() && machine.units.count("xce-controller") == 0;
  if (machine.has_authority_key && controller_removed) {
    check.warning(
        "the controller is not installed, but the cluster's CA key is still on this machine",
        "if this machine no longer issues certificates, move /etc/xce/authority to a safe place");
  }
  check.otherwise_ok(machine.tables.empty()
                         ? "/etc/xce/xce.toml configures no daemon on this machine"
                         : StrCat("configured as ", absl::StrJoin(machine.tables, ", ")));
}

void check_units(const MachineFacts& machine, Check check) {
  std::vector<std::string> used;
  for (const auto& [name, unit] : machine.units) {
    if (name == "xce-jobs" || !uses_unit(machine, name)) continue;
    used.push_back(name);
    if (value_of(unit, "ActiveState") != "active") {
      check.problem(StrCat(name, " is ", value_of(unit, "ActiveState"), " (",
                           value_of(unit, "SubState"), ")"),
                    StrCat("read 'journalctl -u ", name, "', then run: systemctl restart ", name));
    } else if (value_of(unit, "UnitFileState") != "enabled") {
      check.warning(StrCat(name, " will not start after a reboot"), "systemctl enable " + name);
    }
    if (value_of(unit, "Type") == "simple") {
      check.warning(
          StrCat(name,
                 " has Type=simple, so systemd reports success even if the daemon fails to start"),
          StrCat("replace ", value_of(unit, "FragmentPath"),
                 " with this release's unit, and remove any Type= override"));
    }
  }
  if (!used.empty()) check.otherwise_ok(StrCat("running: ", absl::StrJoin(used, ", ")));
}

// The address that other machines use for this controller.
std::string controller_address(const Properties& settings) {
  const std::string prefix = value_of(settings, "controller.id") + "=";
  for (const std::string& peer : words_of(value_of(settings, "controller.peers"), ", "))
    if (absl::StartsWith(peer, prefix)) return peer.substr(prefix.size());
  const std::string advertised = value_of(settings, "controller.advertise");
  return advertised.empty() ? value_of(settings, "controller.listen") : advertised;
}

void check_listen(const MachineFacts& machine, Check check) {
  std::string host, listen_host;
  uint16_t port = 0;
  if (!parse_host_port(controller_address(machine.settings), &host, &port)) return;
  parse_host_port(value_of(machine.settings, "controller.listen"), &listen_host, &port);
  if (means_loopback(host)) return;
  std::string loopback;
  for (const Listener& listener : machine.listeners) {
    if (listener.port != port) continue;
    const std::string address = address_text(listener.address, port);
    if (!is_loopback_address(listener.address)) {
      check.otherwise_ok("the controller listens on " + address);
      return;
    }
    loopback = address;
  }
  if (loopback.empty()) {
    check.problem(StrCat("nothing is listening on controller port ", port),
                  "systemctl restart xce-controller");
    return;
  }
  check.problem(
      StrCat("the controller listens only on ", loopback, ", so other machines cannot reach it"),
      StrCat("set listen = \"0.0.0.0:", port,
             "\" under [controller] in /etc/xce/xce.toml, then run: systemctl restart "
             "xce-controller"));
}

void check_certificates(const MachineFacts& machine, Check check) {
  for (const std::string& path : machine.due_certificates) {
    check.warning(path + " has expired or is due for renewal",
                  "run 'xce pki renew', and check that xce-certificates is running");
  }
  const std::string& certified = machine.worker_certificate_name;
  const auto own_name = machine.settings.find("worker.name");
  const std::string name =
      own_name != machine.settings.end() ? own_name->second : machine.host_name;
  if (!certified.empty() && certified != name) {
    check.problem(
        StrCat("the worker is named ", name, ", but its certificate is for ", certified),
        StrCat("set name = \"", certified,
               "\" under [worker] in /etc/xce/xce.toml, or run 'xce join --again worker.xce'"));
  }
  check.otherwise_ok("no certificate is due for renewal");
}

void check_clock(const MachineFacts& machine, Check check) {
  if (!machine.clock_synchronized)
    check.warning("the clock is not synchronized", "start chrony or systemd-timesyncd");
  check.otherwise_ok("synchronized");
}

void check_mail(const MachineFacts& machine, Check check) {
  if (!machine.has_exim || !uses_unit(machine, "xce-scheduler")) return;
  if (property(machine, "xce-scheduler", "ProtectHome") == "yes") {
    check.warning(
        "Exim cannot deliver the scheduler's mail to home directories, because xce-scheduler has "
        "ProtectHome=yes",
        "if mail is delivered on this machine, " +
            override_fix("xce-scheduler", "Service", "ProtectHome=no"));
  }
  check.otherwise_ok("Exim can reach home directories");
}

void check_jobs_unit(const MachineFacts& machine, Check check) {
  if (!lists(property(machine, "xce-worker", "Requires"), "xce-jobs.service")) {
    check.problem(
        "jobs run inside xce-worker.service, so the worker cannot restart while a job runs, and a "
        "reboot does not stop jobs cleanly",
        StrCat("replace ", property(machine, "xce-worker", "FragmentPath"),
               " with this release's unit and install xce-jobs.service", kRestartWorker));
  } else if (property(machine, "xce-jobs", "ActiveState") != "active") {
    check.problem("xce-jobs.service is not running",
                  StrCat("read 'journalctl -u xce-jobs'", kRestartWorker));
  }
  check.otherwise_ok("jobs survive a worker restart and are stopped cleanly at shutdown");
}

// Whether an fstab entry is a remote file system that remote-fs.target does not wait for.
bool mounts_late(const std::string& type, const std::string& options) {
  const bool remote = lists(options, "_netdev") ||
                      lists("nfs nfs4 cifs smb3 ceph glusterfs lustre gpfs beegfs wekafs", type);
  return remote && !lists(options, "x-systemd.automount") &&
         (lists(options, "nofail") || lists(options, "bg") || lists(options, "noauto"));
}

void check_boot_order(const MachineFacts& machine, Check check) {
  const auto of_both_units = [&](const char* key) {
    return StrCat(property(machine, "xce-worker", key), " ", property(machine, "xce-jobs", key));
  };
  for (const char* target : {"remote-fs.target", "nss-user-lookup.target"}) {
    if (lists(of_both_units("After"), target)) continue;
    check.problem(StrCat("after a boot, jobs can start before systemd reaches ", target),
                  override_fix("xce-worker", "Unit", StrCat("After=", target)));
  }
  for (const std::vector<std::string>& entry : lines_of(machine.fstab)) {
    if (entry.size() < 4 || !mounts_late(entry[2], entry[3])) continue;
    if (lists(of_both_units("RequiresMountsFor"), entry[1])) continue;
    check.warning(StrCat("after a boot, jobs can start before ", entry[1], " is mounted"),
                  override_fix("xce-worker", "Unit", "RequiresMountsFor=" + entry[1]));
  }
  check.otherwise_ok("at boot, jobs wait until remote file systems and user lookup are available");
}

void check_process_limits(const MachineFacts& machine, Check check) {
  for (const char* limit : {"LimitMEMLOCK", "LimitSTACK"}) {
    const std::string value = property(machine, "xce-worker", limit);
    if (value == "infinity") continue;
    check.warning(
        StrCat("jobs inherit ", limit, "=", value, ", which can break MPI over InfiniBand"),
        StrCat(override_fix("xce-worker", "Service", StrCat(limit, "=infinity")), kRestartWorker));
  }
  check.otherwise_ok("jobs may use unlimited locked memory and stack");
}

void check_cgroups(const MachineFacts& machine, Check check) {
  if (value_of(machine.settings, "worker.cgroup") == "none") {
    check.warning("cgroups are turned off, so jobs can exceed their limits and use any CPU or GPU",
                  StrCat("remove cgroup = \"none\" from /etc/xce/xce.toml", kRestartWorker));
    return;
  }
  for (const char* controller : {"cpu", "cpuset", "memory", "pids"}) {
    if (machine.cgroup_controllers.count(controller) != 0) continue;
    check.warning(StrCat("the kernel's ", controller, " cgroup controller is not available"),
                  StrCat("remove cgroup_disable=", controller,
                         " from the kernel command line, or use a kernel that has the controller"));
  }
  check.otherwise_ok("the cpu, cpuset, memory and pids cgroup controllers are available");
}

void check_system_memory(const MachineFacts& machine, Check check) {
  uint64_t offered_mb = 0;
  const bool offers_all =
      absl::SimpleAtoi(value_of(machine.settings, "worker.memory_mb"), &offered_mb) &&
      offered_mb >= machine.memory_mb;
  if (offers_all || value_of(machine.settings, "worker.reserved_memory_mb") == "0") {
    check.warning("no memory is reserved for the system, so jobs can use all of it",
                  StrCat("remove memory_mb and reserved_memory_mb from [worker]", kRestartWorker));
  }
  if (uses_unit(machine, "xce-worker") &&
      !absl::StartsWith(property(machine, "xce-worker", "OOMScoreAdjust"), "-")) {
    check.warning(
        "the kernel may kill the worker instead of a job when memory runs out",
        StrCat(override_fix("xce-worker", "Service", "OOMScoreAdjust=-900"), kRestartWorker));
  }
  check.otherwise_ok("memory is reserved for the system");
}

void check_logout(const MachineFacts& machine, Check check) {
  if (!machine.logind_removes_ipc) return;
  if (*machine.logind_removes_ipc) {
    check.problem("when a user logs out, logind deletes the shared memory of that user's jobs",
                  "set RemoveIPC=no under [Login] in /etc/systemd/logind.conf.d/zz-xce.conf, then "
                  "run: systemctl kill --kill-who=main --signal=HUP systemd-logind");
  }
  check.otherwise_ok("logging out does not delete the shared memory of jobs");
}

void check_user_managers(const MachineFacts& machine, Check check) {
  if (!machine.user_managers.empty()) {
    check.warning(StrCat("jobs can escape their limits with 'systemd-run --user', because these "
                         "units are running: ",
                         absl::StrJoin(machine.user_managers, ", ")),
                  "unless users need their own systemd services on this host, run: "
                  "systemctl mask user@.service && systemctl stop 'user@*'");
  }
  check.otherwise_ok("no user's service manager is running");
}

void check_gpu_drivers(const MachineFacts& machine, Check check) {
  if (machine.gpu_cards.empty()) return;
  for (const std::string& vendor : machine.gpu_cards) {
    if (machine.gpu_drivers.count(vendor) != 0) continue;
    check.warning(StrCat("there is an ", vendor, " GPU, but it has no device file"),
                  vendor == "NVIDIA" ? "install the driver and enable nvidia-persistenced"
                                     : "install the amdgpu driver, which provides /dev/kfd");
  }
  check.otherwise_ok("the GPU driver is loaded");
}

void check_pam(const MachineFacts& machine, Check check) {
  const std::string service = value_of(machine.settings, "worker.pam");
  if (service.empty()) return;
  if (!machine.pam) {
    check.problem(StrCat("the PAM service '", service, "' cannot be read"),
                  "create the service's file in /etc/pam.d; see docs/admin/hosts.md");
    return;
  }
  for (const std::vector<std::string>& line : lines_of(*machine.pam)) {
    if (!absl::StrContains(absl::StrJoin(line, " "), "pam_systemd.so")) continue;
    check.problem(StrCat("the PAM service '", service,
                         "' uses pam_systemd, which moves jobs out of their cgroup"),
                  "in that service's PAM file, remove the line that loads pam_systemd, directly or "
                  "through an include");
    break;
  }
  check.otherwise_ok(
      StrCat("the PAM service '", service, "' does not move jobs out of their cgroup"));
}

}  // namespace

bool runs_daemon(const MachineFacts& machine, const std::string& role) {
  if (machine.units.empty()) return machine.tables.count(role) != 0;
  return uses_unit(machine, "xce-" + role);
}

std::vector<Finding> check_machine(const MachineFacts& machine) {
  std::vector<Finding> findings;
  check_settings(machine, {"settings", &findings});
  check_units(machine, {"units", &findings});
  check_daemons(machine, &findings);
  check_listen(machine, {"listen", &findings});
  check_mail(machine, {"mail", &findings});
  if (!machine.tables.empty()) {
    check_certificates(machine, {"certificates", &findings});
    check_clock(machine, {"clock", &findings});
  }
  if (uses_unit(machine, "xce-worker")) {
    check_jobs_unit(machine, {"jobs-unit", &findings});
    check_boot_order(machine, {"boot-order", &findings});
    check_process_limits(machine, {"ulimits", &findings});
    check_user_managers(machine, {"user-units", &findings});
  }
  if (runs_daemon(machine, "worker")) {
    check_cgroups(machine, {"cgroups", &findings});
    check_system_memory(machine, {"memory", &findings});
    check_logout(machine, {"logout", &findings});
    check_gpu_drivers(machine, {"gpu-driver", &findings});
    check_pam(machine, {"pam", &findings});
  }
  return findings;
}

}  // namespace xce::doctor
