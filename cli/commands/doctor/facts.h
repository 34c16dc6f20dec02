// What `xce doctor` observes. gather.h collects these values and checks.h judges them. PURE.
#ifndef XCE_CLI_COMMANDS_DOCTOR_FACTS_H_
#define XCE_CLI_COMMANDS_DOCTOR_FACTS_H_

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "model/types/host.h"
#include "model/types/policy.h"
#include "model/types/reply.h"

namespace xce::doctor {

using Properties = std::map<std::string, std::string>;

struct Listener {
  std::string address;  // numeric
  uint16_t port = 0;
};

// The result of running a daemon with --check-config.
struct DaemonTrial {
  std::string unit;  // "xce-worker"
  bool tried = false;
  std::string user;   // as whom it ran; "": as the caller
  std::string error;  // "": it accepts its settings
};

// The file system of a daemon's data directory.
struct DataDisk {
  std::string unit, path;
  uint64_t free_mb = 0, total_mb = 0;
  bool has_inodes = true, read_only = false;
};

struct BackupFacts {
  Properties timer, service;             // `systemctl show` of xce-backup's two units
  std::string directory, max_age_hours;  // from the service's environment
  std::string error;                     // why the directory could not be read
  std::optional<int64_t> newest_age_s;   // unset: it has no backup
};

struct MachineFacts {
  std::string host_name;
  // /etc/xce/xce.toml. A table's keys are "table.key", with underscores. Lists are comma-separated.
  std::set<std::string> tables;
  Properties settings;
  bool has_controller_key = false;
  bool has_authority_key = false;
  std::string worker_certificate_name;        // "": there is no such certificate
  std::vector<std::string> due_certificates;  // paths; two thirds of their life are over
  std::vector<Listener> listeners;            // TCP
  // `systemctl show` of each XCE unit that is installed, by name: "xce-worker". Empty without
  // systemd.
  std::map<std::string, Properties> units;
  std::optional<bool> logind_removes_ipc;  // unset: logind is not running
  std::vector<std::string> user_managers;  // running units: "user@1000.service", without root's
  std::string fstab;
  std::set<std::string> cgroup_controllers;
  uint64_t memory_mb = 0;
  std::set<std::string> gpu_cards;    // vendors on the PCI bus: "NVIDIA", "AMD"
  std::set<std::string> gpu_drivers;  // vendors whose device files exist
  std::optional<std::string> pam;     // the worker's PAM service with the files that it includes
  bool has_exim = false;
  bool clock_synchronized = true;
  std::vector<DaemonTrial> trials;
  std::vector<DataDisk> disks;
  BackupFacts backups;
};

struct PortProbe {
  std::string address;  // "host:port"
  std::string error;    // "": it accepted a connection
};

struct ClusterFacts {
  std::vector<PortProbe> controller_ports, certificate_ports;
  std::string error;  // why the status and the hosts could not be read
  ClusterStatus status;
  std::vector<Host> hosts;
  std::vector<Pool> pools;
  Properties pools_at_limit;  // by name: for how long its spending limit covers no further host
  std::vector<Policy> policies;
  bool hides_accounts = false;               // the policies include only the caller's accounts
  std::vector<std::string> likely_mistakes;  // in the queues, accounts and other settings
};

}  // namespace xce::doctor

#endif  // XCE_CLI_COMMANDS_DOCTOR_FACTS_H_
