// Command line of xcecd, the worker daemon, and what this host has. Thread safe: functions of their
// arguments and the host.
#ifndef XCE_WORKER_OPTIONS_H_
#define XCE_WORKER_OPTIONS_H_

#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "common/base/data_dir.h"
#include "model/types/host.h"
#include "model/types/host_names.h"

namespace xce::worker {

struct Options {
  std::string peers;
  std::string name;
  std::string check_report;  // see settings_check_report()
  std::string data_dir = "/var/lib/xce/worker";
  std::string shepherd;     // path of xce_shepherd
  std::string cgroup;       // an operator's parent for the jobs' control groups
  std::string jobs_unit;    // runtime directory of xce-jobs.service; "": jobs stay below the worker
  std::string private_tmp;  // parent of each job's own /tmp and /dev/shm; "": they are shared
  std::string worker_id;    // stands for the data directory's own number
  std::string upload_dir;   // parent of the users' uploads; "": their home directories
  uint32_t upload_limit_mb = 2048, upload_days = 30;
  bool limit_cpus = true, limit_memory = true;
  uint32_t max_processes = 4096;
  uint32_t processes_per_extra_cpu = 512;
  int64_t memory_per_cpu_mb = -1;  // of jobs that asked for none; 0: any; -1: the host's share
  std::string jobs_as;             // the user that all jobs run as
  bool jobs_as_root = false;
  uint32_t min_uid = 1000;
  bool allow_root_jobs = false;
  bool no_new_privs = false;
  std::string visible_devices = "numbers";
  std::string pam;  // service of a session around each job, or the path of its file
  uint64_t min_free_mb = 32;
  std::string log_level = "info";
  std::string log_format = "auto";
  std::string tls_ca, tls_cert, tls_key;
  std::vector<Gres> gres;
  HostNames gpu_devices;  // paths; empty: all
  std::vector<std::string> features;
  std::string address;   // numeric; "": the one from which it reaches the controllers
  std::string location;  // "spine1/rack7"; "": the controllers decide
  std::string container_runtime = "apptainer", container_dir = "/var/tmp";
  std::string prolog, epilog, health_check;
  bool prolog_at_placement = false;
  std::string kernel_log = "/dev/kmsg";  // for Xid errors; "": they are ignored
  int site_timeout_s = 300;
  int gpu_report_interval_s = 60;
  std::vector<std::string> reboot_command;  // the path, then its arguments; empty: none
  uint32_t cpus = 0;
  uint64_t memory_mb = 0;
  uint64_t reserved_memory_mb = 0;  // of the machine's memory, for the system
  int hello_interval_ms = 1000;
  int call_deadline_ms = 10000;
  bool exit_if_unreachable = false;
  bool exit_if_dismissed = false;
};

// Reads the command line and the environment. Gives an exit status instead when the program is to
// end at once (help, version, or a mistake, which has been explained: 2).
struct ParsedOptions {
  Options options;
  bool run = false;
  int exit_status = 0;
};
ParsedOptions parse_options(int argc, char** argv);

// "gpu:2,disk:10" as resources; "gpu:h100:2" are two of a type. InvalidArgument names the entry
// that is wrong.
absl::StatusOr<std::vector<Gres>> parse_gres(const std::string& text);

// Host name, processors and memory as this machine has them.
std::string own_host_name();
uint32_t own_cpus();
uint64_t own_memory_mb();
// The memory that is kept for the system by default on a machine with `total_mb`.
uint64_t default_reserved_memory_mb(uint64_t total_mb);
// For make_data_dir(). A worker creates the lock before anything else.
DataDirKind worker_data_dir();
// The xce_shepherd that came with this program, or "".
std::string find_shepherd();

}  // namespace xce::worker

#endif  // XCE_WORKER_OPTIONS_H_
