#include "worker/options.h"

#include <sched.h>
#include <unistd.h>

#include <CLI/CLI.hpp>
#include <algorithm>
#include <cstdlib>
#include <initializer_list>
#include <iostream>
#include <iterator>

#include "absl/strings/ascii.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "common/base/flag_values.h"
#include "common/base/settings_file.h"
#include "common/base/usage_errors.h"
#include "common/base/version.h"
#include "model/configuration/topology_check.h"
#include "common/net/address.h"

namespace xce::worker {
namespace {

constexpr size_t kMaxFeatureBytes = 64;
constexpr char kAbout[] =
    "The XCE worker: runs jobs on this host.\n"
    "A root worker with TLS runs each job as the user who submitted it. Without TLS, users cannot "
    "be authenticated, so a root worker requires --jobs-as. A non-root worker runs all jobs as its "
    "own user. Jobs keep running while the worker is stopped, killed or upgraded. SIGTERM stops "
    "the worker, not the jobs.";

}  // namespace

absl::StatusOr<std::vector<Gres>> parse_gres(const std::string& text) {
  std::vector<Gres> out;
  for (const std::string& entry :
       std::vector<std::string>(absl::StrSplit(text, ',', absl::SkipEmpty()))) {
    std::vector<std::string> words = absl::StrSplit(entry, ':');
    Gres gres{"", 1};
    bool ok = true;
    if (words.size() > 1 && absl::ascii_isdigit(static_cast<unsigned char>(words.back()[0]))) {
      ok = absl::SimpleAtoi(words.back(), &gres.count);
      words.pop_back();
    }
    if (!ok || words.size() > 2 || std::count(words.begin(), words.end(), "") != 0) {
      return absl::InvalidArgumentError(absl::StrCat(
          "--gres: '", entry, "' is not name:count or name:type:count, for example gpu:2"));
    }
    gres.name = absl::StrJoin(words, ":");
    out.push_back(gres);
  }
  return out;
}

std::string own_host_name() {
  char name[256] = "";
  gethostname(name, sizeof name - 1);
  return name;
}

uint32_t own_cpus() {
  cpu_set_t set;
  if (sched_getaffinity(0, sizeof set, &set) == 0) return static_cast<uint32_t>(CPU_COUNT(&set));
  const long n = sysconf(_SC_NPROCESSORS_ONLN);
  return n > 0 ? static_cast<uint32_t>(n) : 1;
}

uint64_t own_memory_mb() {
  const long pages = sysconf(_SC_PHYS_PAGES), size = sysconf(_SC_PAGESIZE);
  return pages > 0 && size > 0
             ? static_cast<uint64_t>(pages) * static_cast<uint64_t>(size) / (1024 * 1024)
             : 1024;
}

uint64_t default_reserved_memory_mb(uint64_t total_mb) {
  return std::min(std::clamp<uint64_t>(total_mb / 20, 256, 4096), total_mb / 4);
}

DataDirKind worker_data_dir() {
  DataDirKind kind;
  kind.title = "a worker's data directory";
  kind.option = "--data-dir";
  kind.mode = 0755;
  kind.marks = {{"cluster_id"}, {"worker_id"}, {"data_dir_id"}};
  // Other programs use these names too. A running worker renews its lease in an emptied directory.
  for (const char* name : {"jobs", "outbox", "spare"})
    for (const char* witness : {"lock", "lease"}) kind.marks.push_back({witness, name});
  kind.unmarked = {"lock", "events", "lease", "xce.toml"};
  return kind;
}

std::string find_shepherd() {
  char path[4096];
  const ssize_t n = readlink("/proc/self/exe", path, sizeof path - 1);
  if (n <= 0) return "";
  const std::string exe(path, static_cast<size_t>(n));
  const std::string dir = exe.substr(0, exe.rfind('/'));
  for (const char* place :
       {"/xce_shepherd", "/shepherd/xce_shepherd", "/../libexec/xce/xce_shepherd"}) {
    if (access((dir + place).c_str(), X_OK) == 0) return dir + place;
  }
  return "";
}

ParsedOptions parse_options(int argc, char** argv) {
  ParsedOptions parsed;
  Options& o = parsed.options;
  std::string gres, features, reboot_program;
  CLI::App app(kAbout, "xcecd");
  app.set_version_flag("--version", version_line("xcecd"));
  app.add_option("--peers", o.peers,
                 "addresses of the controllers, as [name=]host:port[,...]; default: localhost:9990")
      ->envname("XCE_MASTERS");
  app.add_option("--name", o.name, "name of this host in the cluster; default: its host name");
  app.add_option("--tls-ca", o.tls_ca,
                 "PEM file of the authority that signs the cluster's certificates; with --tls-cert "
                 "and --tls-key, enables TLS")
      ->envname("XCE_TLS_CA");
  app.add_option("--tls-cert", o.tls_cert, "PEM file of this host's certificate")
      ->envname("XCE_TLS_CERT");
  app.add_option("--tls-key", o.tls_key, "PEM file of this host's private key")
      ->envname("XCE_TLS_KEY");
  app.add_option("--data-dir", o.data_dir,
                 "directory for job files and for job results not yet sent to the controllers")
      ->capture_default_str();
  app.add_option("--cpus", o.cpus,
                 "number of CPUs to offer; default: all CPUs available to the worker");
  CLI::Option* const memory =
      app.add_option("--memory-mb", o.memory_mb,
                     "memory to offer, in MiB; default: total memory minus --reserved-memory-mb");
  o.reserved_memory_mb = default_reserved_memory_mb(own_memory_mb());
  app.add_option("--reserved-memory-mb", o.reserved_memory_mb,
                 "memory to keep for the system, in MiB; default: 5% of total memory, but at least "
                 "256 and at most 4096")
      ->check(in_range(uint64_t{0}, own_memory_mb() - 1).description(""))
      ->excludes(memory);
  app.add_option(
      "--gres", gres,
      "generic resources to offer, for example gpu:2,disk:10 or gpu:h100:2. GPUs are detected "
      "automatically unless you list them here; use gpu:0 to offer none");
  std::string gpu_devices;
  app.add_option(
         "--gpu-devices", gpu_devices,
         "offer only the GPUs with these device files, for example /dev/nvidia[1-3]; default: all")
      ->check([](const std::string& given) {
        return std::string(HostNames::parse(given).status().message());
      });
  app.add_option("--features", features,
                 "features that jobs can request, for example infiniband,rack7");
  app.add_option("--address", o.address,
                 "numeric address at which jobs on the hosts of pools reach this host; default: the "
                 "one from which it connects to the controllers")
      ->check([](const std::string& given) {
        sockaddr_storage parsed;
        return net::numeric_address(given, 0, &parsed) ? "" : "must be an IPv4 or IPv6 address";
      });
  app.add_option("--location", o.location,
                 "place of this host in the network, for example spine1/rack7; default: its rack "
                 "in the cluster's topology, or else its NVLink domain")
      ->check([](const std::string& given) { return check_location(given).text(); });
  app.add_option("--container-runtime", o.container_runtime,
                 "path of the Apptainer program, or a command name to look up in the job's PATH")
      ->capture_default_str();
  app.add_option("--container-dir", o.container_dir,
                 "local directory, writable by all users, in which named containers are kept")
      ->capture_default_str();
  app.add_option(
      "--prolog", o.prolog,
      "program to run before each job starts on this host; runs as the worker's user");
  app.add_option("--epilog", o.epilog, "program to run after each job ends on this host");
  app.add_flag("--prolog-at-placement", o.prolog_at_placement,
               "run the prolog as soon as a job is placed on this host, instead of before its "
               "first process here");
  app.add_option("--health-check", o.health_check,
                 "program that checks this host's health once a minute; a failure drains the host");
  app.add_option("--kernel-log", o.kernel_log,
                 "file from which to read the Xid errors of NVIDIA GPUs, in the format of "
                 "/dev/kmsg; an empty value ignores these errors")
      ->capture_default_str();
  app.add_option("--site-timeout-s", o.site_timeout_s,
                 "timeout for the prolog, epilog and health check, in seconds. If one of them "
                 "fails or times out, the host is drained; after a failed prolog, the job is also "
                 "held")
      ->check(in_range(1, 24 * 3600))
      ->capture_default_str();
  app.add_option("--gpu-report-interval-s", o.gpu_report_interval_s,
                 "interval between reports of the jobs' GPU usage to the controller, in seconds")
      ->check(in_range(1, 3600))
      ->capture_default_str();
  app.add_option("--hello-interval-ms", o.hello_interval_ms,
                 "interval between heartbeats to the controller")
      ->check(in_range(10, 3600 * 1000))
      ->capture_default_str();
  app.add_option("--reboot-program", reboot_program,
                 "path and arguments of the program that 'xce host reboot' runs on this host, or "
                 "'none'; default: /sbin/reboot under xce-worker.service, otherwise none");
  app.add_option("--call-deadline-ms", o.call_deadline_ms,
                 "timeout for a request to the controllers; a request that times out is logged and "
                 "retried")
      ->check(in_range(100, 3600 * 1000))
      ->capture_default_str();
  app.add_flag("--exit-if-unreachable", o.exit_if_unreachable,
               "exit with status 1 when no controller can be reached at startup");
  app.add_flag("--exit-if-dismissed", o.exit_if_dismissed,
               "exit with status 3 when this host's pool stops it, or with 4 if its credential has "
               "already been used");
  app.add_option("--shepherd", o.shepherd,
                 "path of xce_shepherd; default: in the same directory as xcecd");
  app.add_option("--cgroup", o.cgroup,
                 "parent cgroup directory for jobs; default: detected automatically. With 'none', "
                 "limits are enforced by polling instead, and very short jobs start faster");
  app.add_option("--jobs-unit", o.jobs_unit,
                 "runtime directory of xce-jobs.service, the systemd unit in which jobs run; "
                 "normally set by xce-worker.service")
      ->envname("XCE_JOBS_UNIT");
  app.add_option("--private-tmp", o.private_tmp,
                 "give each job its own /tmp and /dev/shm, stored below this directory and removed "
                 "when the job ends; requires root");
  app.add_option("--upload-dir", o.upload_dir,
                 "shared directory for 'xce submit --upload', in which every user may create a "
                 "directory; default: each user's ~/.local/share/xce/uploads");
  app.add_option("--upload-limit-mb", o.upload_limit_mb, "largest upload, in MiB")
      ->check(CLI::Range(1, 1 << 30))
      ->capture_default_str();
  app.add_option("--upload-days", o.upload_days,
                 "days after which unused uploads and their jobs' directories expire")
      ->check(CLI::Range(1, 36500))
      ->capture_default_str();
  app.add_flag(
      "--limit-cpus,!--no-limit-cpus", o.limit_cpus,
      "limit each job to the CPUs that it requested, if cgroups are available (on by default)");
  app.add_flag("--limit-memory,!--no-limit-memory", o.limit_memory,
               "kill a job that uses more memory than it requested (on by default)");
  app.add_option("--max-processes", o.max_processes,
                 "maximum number of processes and threads per job; 0 means no limit; default: "
                 "4096, plus 512 for each of the job's CPUs after the first");
  app.add_option("--memory-per-cpu-mb", o.memory_per_cpu_mb,
                 "memory per CPU, in MiB, of jobs for which neither the request nor the queue "
                 "names any; 0: they have no limit and reserve none; default: the host's memory "
                 "per CPU, or 0 with --no-limit-memory")
      ->check(expecting(CLI::NonNegativeNumber, "0 or more"));
  app.add_option("--jobs-as", o.jobs_as,
                 "run all jobs as this user, regardless of who submitted them");
  app.add_flag(
      "--jobs-as-root", o.jobs_as_root,
      "run all jobs as root; anyone who can submit a job then has root access to this host");
  app.add_option("--min-uid", o.min_uid,
                 "refuse jobs from users whose UID is below this value; does not apply to root")
      ->capture_default_str();
  app.add_flag(
      "--allow-root-jobs", o.allow_root_jobs,
      "accept jobs submitted as root; this gives root access on this host to anyone who may submit "
      "jobs as another user");
  app.add_option("--visible-devices", o.visible_devices,
                 "how CUDA_VISIBLE_DEVICES and ROCR_VISIBLE_DEVICES name whole GPUs: numbers "
                 "or uuids. The value auto means numbers")
      ->check(CLI::IsMember({"auto", "numbers", "uuids"}))
      ->capture_default_str();
  app.add_flag("--no-new-privs", o.no_new_privs,
               "prevent jobs from gaining privileges, so that sudo and su fail");
  app.add_option("--pam", o.pam,
                 "run each job in a session of this PAM service (a name in /etc/pam.d, or a file "
                 "path), for example for limits or auditing; default: none");
  app.add_option("--min-free-mb", o.min_free_mb,
                 "drain the host when the data directory has less free space than this, in MiB")
      ->check(expecting(CLI::PositiveNumber, "more than 0"))
      ->capture_default_str();
  app.add_option("--worker-id", o.worker_id,
                 "stable ID for this worker, such as a serial number; needed if the data directory "
                 "does not survive a reboot")
      ->envname("XCE_WORKER_ID");
  app.add_option("--log-level", o.log_level, "log level: trace, debug, info, warn, error or off")
      ->capture_default_str();
  app.add_option("--log-format", o.log_format,
                 "log format: text, json (one object per line) or auto (text on a terminal, "
                 "otherwise json)")
      ->capture_default_str();
  use_settings_file(&app, "worker", Masters::kArePeers);
  try {
    app.parse(argc, argv);
  } catch (const CLI::Success& success) {  // --help, --version
    parsed.exit_status = app.exit(success);
    return parsed;
  } catch (const CLI::ParseError& e) {
    std::cerr << explain_parse_error(e, app, argv[argc - 1])
              << "\nRun 'xcecd --help' for a list of options.\n";
    parsed.exit_status = 2;
    return parsed;
  }
  const auto resources = parse_gres(gres);
  if (!resources.ok()) {
    std::cerr << std::string(resources.status().message()) << "\n";
    parsed.exit_status = 2;
    return parsed;
  }
  o.gres = *resources;
  o.gpu_devices = HostNames::parse(gpu_devices).value_or(HostNames());
  if (app.count("--max-processes") != 0) o.processes_per_extra_cpu = 0;
  // There is no built-in default, so that a test or a private worker cannot reboot the machine.
  const char* const of_unit = std::getenv("XCE_UNIT_REBOOT_PROGRAM");
  if (app.count("--reboot-program") == 0 && of_unit != nullptr && access(of_unit, X_OK) == 0)
    o.reboot_command = {of_unit};
  else if (reboot_program != "none")
    o.reboot_command =
        std::vector<std::string>(absl::StrSplit(reboot_program, ' ', absl::SkipEmpty()));
  o.features = std::vector<std::string>(absl::StrSplit(features, ',', absl::SkipEmpty()));
  for (const std::string& feature : o.features) {
    if (feature.size() <= kMaxFeatureBytes &&
        std::all_of(feature.begin(), feature.end(), [](unsigned char c) {
          return absl::ascii_isalnum(c) || std::string_view("_-.:=").find(c) != std::string::npos;
        }))
      continue;
    std::cerr << "--features: '" << feature << "' may contain only letters, digits and _-.:=\n";
    parsed.exit_status = 2;
    return parsed;
  }
  if (o.peers.empty()) o.peers = "localhost:9990";
  if (o.name.empty()) o.name = own_host_name();
  if (const auto odd = std::find_if(o.name.begin(), o.name.end(),
                                    [](unsigned char c) { return c <= ' ' || c == 0x7f; });
      odd != o.name.end()) {
    std::cerr << "--name: a host name must not contain spaces or control characters\n";
    parsed.exit_status = 2;
    return parsed;
  }
  if (o.cpus == 0) o.cpus = own_cpus();
  if (o.memory_mb == 0) o.memory_mb = own_memory_mb() - o.reserved_memory_mb;
  if (o.memory_per_cpu_mb < 0) {
    const uint64_t share_mb = std::max<uint64_t>(o.memory_mb / std::max(o.cpus, 1u), 1);
    o.memory_per_cpu_mb = o.limit_memory ? static_cast<int64_t>(share_mb) : 0;
  }
  o.memory_per_cpu_mb = std::min<int64_t>(o.memory_per_cpu_mb, UINT32_MAX);
  if (o.shepherd.empty()) o.shepherd = find_shepherd();
  o.check_report = settings_check_report(app);
  parsed.run = true;
  return parsed;
}

}  // namespace xce::worker
