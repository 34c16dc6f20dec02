#include "cli/commands/doctor/gather.h"

#include <arpa/inet.h>
#include <sys/timex.h>
#include <toml++/toml.h>
#include <unistd.h>

#include <algorithm>
#include <chrono>
#include <cstdlib>
#include <filesystem>
#include <fstream>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "cli/commands/pool/pool_text.h"
#include "cli/commands/setup/machine_file.h"
#include "common/base/detached.h"
#include "common/base/site_program.h"
#include "common/base/status_macros.h"
#include "common/base/toml_file.h"
#include "common/net/exchange.h"
#include "frontend/review/review.h"
#include "frontend/session/caller.h"
#include "model/tls/pki.h"
#include "model/tunnel/login.h"
#include "xce/config.h"

namespace xce::doctor {
namespace {

namespace fs = std::filesystem;

constexpr int kPatienceMs = 10000;
constexpr int kConnectMs = 3000;
constexpr int kMaxPamFiles = 16;

bool exists(const std::string& path) { return access(path.c_str(), F_OK) == 0; }

std::string text_or_empty(const std::string& path) {
  return cli::read_setup_file(path).value_or("");
}

std::vector<std::string> fields_of(absl::string_view line) {
  return absl::StrSplit(line, absl::ByAnyChar(" \t\r\n"), absl::SkipEmpty());
}

std::set<std::string> entries_of(const std::string& directory) {
  std::set<std::string> paths;
  std::error_code error;
  for (fs::directory_iterator at(directory, error), end; !error && at != end; at.increment(error))
    paths.insert(at->path());
  return paths;
}

std::string scalar_text(const toml::node& node) {
  if (const auto number = node.value_exact<int64_t>()) return absl::StrCat(*number);
  if (const auto flag = node.value_exact<bool>()) return *flag ? "true" : "false";
  return node.value_exact<std::string>().value_or("");
}

void add_setting(std::string key, const toml::node& node, Properties* settings) {
  std::replace(key.begin(), key.end(), '-', '_');
  std::vector<std::string> values;
  if (const toml::array* list = node.as_array()) {
    for (const toml::node& item : *list) values.push_back(scalar_text(item));
  } else {
    values.push_back(scalar_text(node));
  }
  (*settings)[key] = absl::StrJoin(values, ",");
}

absl::Status read_settings(MachineFacts* facts) {
  ASSIGN_OR_RETURN(const std::string text, cli::read_setup_file_if_any(cli::kSettings));
  try {
    const toml::table file = parse_toml(text);
    for (const auto& [key, node] : file) {
      const std::string name(key.str());
      if (!node.is_table()) {
        add_setting(name, node, &facts->settings);
        continue;
      }
      facts->tables.insert(name);
      for (const auto& [inner, value] : *node.as_table())
        add_setting(name + "." + std::string(inner.str()), value, &facts->settings);
    }
  } catch (const TomlError& error) {
    return absl::InvalidArgumentError(
        absl::StrCat(cli::kSettings, ":", error.line(), ": ", error.what()));
  }
  return absl::OkStatus();
}

// The kernel writes addresses as 32-bit words in hexadecimal and in host byte order.
void read_listeners(const char* path, int family, std::vector<Listener>* listeners) {
  const size_t digits = family == AF_INET ? 8 : 32;
  std::ifstream table(path);
  for (std::string line; std::getline(table, line);) {
    const std::vector<std::string> fields = fields_of(line);
    if (fields.size() < 4 || fields[1].find(':') != digits) continue;
    if (fields[3] != "0A") break;  // listening sockets come first
    const auto hex = [&](size_t from, size_t count) {
      return std::strtoul(fields[1].substr(from, count).c_str(), nullptr, 16);
    };
    uint32_t words[4] = {};
    for (size_t i = 0; i < digits / 8; ++i) words[i] = static_cast<uint32_t>(hex(i * 8, 8));
    char address[INET6_ADDRSTRLEN] = "";
    inet_ntop(family, words, address, sizeof address);
    listeners->push_back({address, static_cast<uint16_t>(hex(digits + 1, 4))});
  }
}

ProgramEnd run_tool(std::vector<std::string> command) {
  command.insert(command.begin(), "/usr/bin/env");
  return run_site_command(std::move(command), "", {"PATH=/usr/bin:/bin", "LC_ALL=C"},
                          std::chrono::milliseconds(kPatienceMs));
}

absl::Status read_systemd(MachineFacts* facts) {
  if (!exists("/run/systemd/system")) return absl::OkStatus();
  const std::string properties =
      "--property=Id,LoadState,ActiveState,SubState,UnitFileState,FragmentPath,Type,Requires,After,"
      "RequiresMountsFor,LimitMEMLOCK,LimitSTACK,OOMScoreAdjust,ProtectHome,ExecStart,User,"
      "Environment";
  const ProgramEnd shown = run_tool(
      {"systemctl", "show", properties, "xce-apiserver", "xce-certificates", "xce-controller",
       "xce-jobs", "xce-scheduler", "xce-worker", "xce-backup.service", "xce-backup.timer"});
  if (!shown.failure.empty())
    return absl::FailedPreconditionError("'systemctl show' failed: " + shown.failure);
  for (const absl::string_view block : absl::StrSplit(shown.output, "\n\n")) {
    Properties unit;
    for (const absl::string_view line : absl::StrSplit(block, '\n'))
      unit.insert(
          std::pair<std::string, std::string>(absl::StrSplit(line, absl::MaxSplits('=', 1))));
    if (unit["LoadState"] != "loaded") continue;
    const std::string name = unit["Id"].substr(0, unit["Id"].rfind('.'));
    if (name != "xce-backup")
      facts->units[name] = unit;
    else
      (unit["Id"] == "xce-backup.timer" ? facts->backups.timer : facts->backups.service) = unit;
  }
  const ProgramEnd logind =
      run_tool({"busctl", "--auto-start=no", "get-property", "org.freedesktop.login1",
                "/org/freedesktop/login1", "org.freedesktop.login1.Manager", "RemoveIPC"});
  if (logind.failure.empty()) facts->logind_removes_ipc = absl::StrContains(logind.output, "true");
  const ProgramEnd managers = run_tool(
      {"systemctl", "list-units", "--plain", "--no-legend", "--state=active", "user@*.service"});
  if (!managers.failure.empty())
    return absl::FailedPreconditionError("'systemctl list-units' failed: " + managers.failure);
  for (const absl::string_view line : absl::StrSplit(managers.output, '\n')) {
    const std::vector<std::string> fields = fields_of(line);
    if (!fields.empty() && fields[0] != "user@0.service") facts->user_managers.push_back(fields[0]);
  }
  return absl::OkStatus();
}

std::set<std::string> cgroup_controllers() {
  const std::vector<std::string> v2 = fields_of(text_or_empty("/sys/fs/cgroup/cgroup.controllers"));
  std::set<std::string> controllers(v2.begin(), v2.end());
  const std::string v1 = text_or_empty("/proc/cgroups");
  for (const absl::string_view line : absl::StrSplit(v1, '\n')) {
    const std::vector<std::string> fields = fields_of(line);  // name, hierarchy, count, enabled
    if (fields.size() == 4 && fields[1] != "0" && fields[3] == "1") controllers.insert(fields[0]);
  }
  return controllers;
}

void read_gpus(MachineFacts* facts) {
  for (const std::string& device : entries_of("/sys/bus/pci/devices")) {
    const std::string vendor = text_or_empty(device + "/vendor").substr(0, 6);
    const std::string kind = text_or_empty(device + "/class").substr(0, 6);
    if (vendor == "0x10de" && (kind == "0x0300" || kind == "0x0302"))
      facts->gpu_cards.insert("NVIDIA");
    // Accelerators only: many servers have an AMD VGA controller for their console.
    if (vendor == "0x1002" && (kind == "0x0380" || kind == "0x1200"))
      facts->gpu_cards.insert("AMD");
  }
  for (const std::string& path : entries_of("/dev")) {
    constexpr absl::string_view kNvidia = "/dev/nvidia";
    if (path == "/dev/kfd") facts->gpu_drivers.insert("AMD");
    if (absl::StartsWith(path, kNvidia) && absl::ascii_isdigit(path[kNvidia.size()]))
      facts->gpu_drivers.insert("NVIDIA");
  }
}

// Returns a PAM service's text, followed by that of the files whose session modules it includes.
std::optional<std::string> read_pam(const std::string& service) {
  std::vector<std::string> files = {service};
  std::string all;
  for (size_t i = 0; i < files.size() && i < kMaxPamFiles; ++i) {
    const auto text = cli::read_setup_file(fs::path("/etc/pam.d") / files[i]);
    if (!text.ok() && i == 0) return std::nullopt;
    if (!text.ok()) continue;
    absl::StrAppend(&all, *text, "\n");
    for (const absl::string_view line : absl::StrSplit(*text, '\n')) {
      const std::vector<std::string> words = fields_of(line);
      if (words.size() >= 2 && words[0] == "@include") files.push_back(words[1]);
      if (words.size() >= 3 && (words[0] == "session" || words[0] == "-session") &&
          (words[1] == "include" || words[1] == "substack"))
        files.push_back(words[2]);
    }
  }
  return all;
}

PortProbe probe_port(const std::string& address) {
  const auto error = call_within(std::chrono::milliseconds(kPatienceMs), [address] {
    const absl::StatusOr<int> fd = net::dial(address, net::deadline_in(kConnectMs));
    if (fd.ok()) close(*fd);
    return std::string(fd.status().message());
  });
  return {address, error.value_or("the name lookup timed out")};
}

absl::Status read_cluster(const cli::Connection& connection, ClusterFacts* facts) {
  ASSIGN_OR_RETURN(const auto session, cli::Session::open(connection));
  ASSIGN_OR_RETURN(facts->status, session->read<ClusterStatus>("cannot read the cluster's status",
                                                               client::cluster_status));
  ASSIGN_OR_RETURN(facts->hosts,
                   session->read<std::vector<Host>>("cannot list hosts", client::hosts));
  ASSIGN_OR_RETURN(facts->policies,
                   session->read<std::vector<Policy>>("cannot list pools", client::policies));
  ASSIGN_OR_RETURN(const AccessInfo access, cli::read_access(*session));
  facts->hides_accounts = access.viewer.hides_accounts;
  for (const Policy& policy : facts->policies)
    if (policy.kind == PolicyKind::kPool) facts->pools.push_back(policy.pool);
  ASSIGN_OR_RETURN(const int64_t now_ms, session->now_ms());
  for (const Pool& pool : facts->pools)
    facts->pools_at_limit[pool.name] = cli::spending_limit_words(pool, now_ms);
  // Some certificates do not allow these reads.
  facts->likely_mistakes = cli::read_likely_mistakes(*session).value_or(std::vector<std::string>());
  return absl::OkStatus();
}

}  // namespace

absl::StatusOr<MachineFacts> gather_machine() {
  MachineFacts facts;
  RETURN_IF_ERROR(read_settings(&facts));
  RETURN_IF_ERROR(read_systemd(&facts));
  char name[256] = "";
  gethostname(name, sizeof name - 1);
  facts.host_name = name;
  facts.has_controller_key = exists(cli::kPki + "/controller.key");
  facts.has_authority_key = exists(cli::kAuthority + "/ca.key");
  for (const std::string& path : entries_of(cli::kPki)) {
    if (absl::EndsWith(path, ".crt") && !absl::EndsWith(path, "/ca.crt") &&
        net::pki_is_due(path).value_or(false))
      facts.due_certificates.push_back(path);
  }
  if (const auto path = facts.settings.find("worker.tls_cert"); path != facts.settings.end())
    facts.worker_certificate_name =
        net::pki_identity_of(path->second).value_or(net::CertIdentity()).name;
  read_listeners("/proc/net/tcp", AF_INET, &facts.listeners);
  read_listeners("/proc/net/tcp6", AF_INET6, &facts.listeners);
  facts.fstab = text_or_empty("/etc/fstab");
  facts.cgroup_controllers = cgroup_controllers();
  facts.memory_mb = static_cast<uint64_t>(sysconf(_SC_PHYS_PAGES) * sysconf(_SC_PAGESIZE)) >> 20;
  read_gpus(&facts);
  if (const auto pam = facts.settings.find("worker.pam"); pam != facts.settings.end())
    facts.pam = read_pam(pam->second);
  facts.has_exim = exists("/usr/sbin/exim4") || exists("/usr/sbin/exim");
  timex clock{};
  facts.clock_synchronized = adjtimex(&clock) != TIME_ERROR;
  return facts;
}

ClusterFacts gather_cluster(cli::Connection connection, const MachineFacts& machine) {
  ClusterFacts facts;
  const bool has_certificate_service =
      connection.masters.origin == cli::kSettings && machine.settings.count("authority") != 0;
  for (const std::string& master : cli::split_commas(connection.masters.text)) {
    if (tunnel::is_outside()) break;  // only the API server reaches their ports
    if (facts.controller_ports.size() == MAX_HA_CANDIDATES) break;    // the session reports it
    const std::string address = master.substr(master.find('=') + 1);  // without an "ID="
    facts.controller_ports.push_back(probe_port(address));
    if (has_certificate_service)
      facts.certificate_ports.push_back(probe_port(cli::authority_beside(address)));
  }
  if (!connection.deadline_given) connection.deadline_ms = kPatienceMs;
  connection.notice = false;
  facts.error = std::string(read_cluster(connection, &facts).message());
  return facts;
}

}  // namespace xce::doctor
