// xcecd: the worker daemon. Wires the parts together and owns the process: lock of the data
// directory, signals, threads.
//
//   connector ──observe, confirm──► supervisor (main thread) ──► shepherds, one a job
//       ▲                               │ outbox
//   controllers ◄──notify── reporter ◄──┘
#include <fcntl.h>
#include <signal.h>
#include <spdlog/spdlog.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <atomic>
#include <cerrno>
#include <chrono>
#include <cstdlib>
#include <cstring>
#include <filesystem>
#include <memory>
#include <random>
#include <string>
#include <system_error>
#include <thread>
#include <vector>

#include "absl/strings/str_cat.h"
#include "common/base/data_dir.h"
#include "common/base/detached.h"
#include "common/base/log.h"
#include "common/base/systemd.h"
#include "common/base/version.h"
#include "common/net/own_address.h"
#include "libxce/client/operations.h"
#include "worker/agent/connector.h"
#include "worker/agent/file_streams.h"
#include "worker/agent/former_jobs.h"
#include "worker/agent/identity.h"
#include "worker/agent/load_meter.h"
#include "worker/agent/outbox.h"
#include "worker/agent/output_reader.h"
#include "worker/agent/processors.h"
#include "worker/agent/reporter.h"
#include "worker/agent/site_reboot.h"
#include "worker/agent/supervisor.h"
#include "worker/agent/unsupported_shepherds.h"
#include "worker/agent/users.h"
#include "worker/common/process_tree.h"
#include "worker/container/container_watch.h"
#include "worker/gpu/gpu_inventory.h"
#include "worker/gpu/xid_log.h"
#include "worker/isolation.h"
#include "worker/options.h"
#include "worker/pool_link.h"
#include "worker/ssh/ssh_logins.h"

namespace xce::worker {
namespace {

constexpr int kNameServicesS = 10;

// Holds DATA/lock for as long as this process lives. The lock goes with the process, however that
// ends.
bool lock_data_dir(const std::string& dir) {
  if (const std::string unsafe = make_data_dir(dir, worker_data_dir()); !unsafe.empty()) {
    spdlog::error("{}", unsafe);
    return false;
  }
  const std::string path = dir + "/lock";
  const int fd = open(path.c_str(), O_RDWR | O_CREAT | O_CLOEXEC, 0600);
  if (fd < 0) {
    spdlog::error("cannot open {}: {}; use a different --data-dir", path, std::strerror(errno));
    return false;
  }
  if (flock(fd, LOCK_EX | LOCK_NB) != 0) {
    std::string pid = read_small_file(path);
    spdlog::error(
        "another xcecd (process {}) is using the data directory {}; stop that process, or use a "
        "different --data-dir and --name",
        pid.empty() ? "?" : pid, dir);
    return false;
  }
  const std::string pid = std::to_string(getpid());
  if (ftruncate(fd, 0) != 0 || write(fd, pid.data(), pid.size()) < 0)
    spdlog::warn("cannot write {}", path);
  return true;  // fd stays open
}

HostAttrs host_attrs(const Options& options, uint64_t worker, const Processors* processors) {
  HostAttrs host;
  host.worker_id = worker;
  host.name = options.name;
  host.version = xce::kRelease;
  host.address = own_host_name();
  host.boot_id = boot_id();
  host.cpus = options.cpus;
  host.memory_mb = options.memory_mb;
  host.memory_per_cpu_mb = static_cast<uint32_t>(options.memory_per_cpu_mb);
  host.features = options.features;
  host.own_location = options.location;
  host.has_prolog = !options.prolog.empty();
  host.has_epilog = !options.epilog.empty();
  const auto shape = processors ? processors->shape() : Processors::Shape{1, options.cpus, 1};
  host.sockets = shape.sockets;
  host.cores = shape.cores;
  host.threads = shape.threads;
  std::error_code unknown;
  const auto tmp =
      std::filesystem::space(options.private_tmp.empty() ? "/tmp" : options.private_tmp, unknown);
  if (!unknown)
    host.tmp_mb = static_cast<uint32_t>(std::min<uintmax_t>(tmp.capacity >> 20, UINT32_MAX));
  return host;
}

std::string absolute(const std::string& path) {
  if (!path.empty() && path.front() == '/') return path;
  char cwd[4096];
  return getcwd(cwd, sizeof cwd) == nullptr ? path : std::string(cwd) + "/" + path;
}

// Waits for SIGTERM or SIGINT on a thread of its own; all other threads have them blocked.
class SignalThread {
 public:
  SignalThread(const sigset_t& signals, Supervisor* supervisor)
      : thread_([signals, supervisor] {
          int signal = 0;
          sigwait(&signals, &signal);
          if (signal != SIGUSR2)
            spdlog::info("{}: the worker is stopping; its jobs keep running", strsignal(signal));
          supervisor->stop();
        }) {}
  ~SignalThread() {
    pthread_kill(thread_.native_handle(), SIGUSR2);
    thread_.join();
  }

 private:
  std::thread thread_;
};

// As whom jobs run. An identity that nobody has proven never becomes a uid: docs/admin/hosts.md.
// False: that is not said, or cannot be; it has been explained.
bool choose_users(const Options& options, JobSettings* settings) {
  const bool root = geteuid() == 0, tls = !options.tls_cert.empty();
  settings->min_uid = options.min_uid;
  settings->allow_root_jobs = options.allow_root_jobs;
  if (!options.jobs_as.empty()) {
    const auto user = call_within(std::chrono::seconds(kNameServicesS),
                                  [name = options.jobs_as] { return look_up_user(name); })
                          .value_or(absl::UnavailableError(absl::StrCat(
                              "the user lookup in this host's name service timed out after ",
                              kNameServicesS, " s")));
    if (!user.ok()) {
      spdlog::error("--jobs-as: {}", std::string(user.status().message()));
      return false;
    }
    if (!root && user->uid != geteuid()) {
      spdlog::error("--jobs-as {}: only root can run jobs as another user", options.jobs_as);
      return false;
    }
    if (root) settings->all_as = *user;
    spdlog::info("all jobs run as {}", options.jobs_as);
  } else if (root && options.jobs_as_root) {
    spdlog::warn("--jobs-as-root gives root access on this host to {}",
                 tls ? "everybody who can submit jobs" : "everybody who can reach a controller");
  } else if (root && tls) {
    settings->submitters = std::make_shared<UserDirectory>();
    spdlog::info("running as root with TLS: each job runs as the user who submitted it");
  } else if (root) {
    spdlog::error(
        "refusing to run as root without TLS, because anyone who can reach a controller would get "
        "root access. Start the worker as another user, run all jobs as one user with --jobs-as "
        "USER, or enable TLS (--tls-ca, --tls-cert, --tls-key) to run each job as its submitter. "
        "On a machine that nobody else uses, --jobs-as-root overrides this check");
    return false;
  } else if (tls) {
    const auto own = call_within(std::chrono::seconds(kNameServicesS),
                                 [] { return look_up_user(geteuid(), getegid()); });
    const bool has_name = own && own->ok() && !(*own)->name.empty();
    settings->only_user = has_name ? (*own)->name : absl::StrCat(geteuid());  // as in libxce
    spdlog::info("running without root: this host gets only the jobs of {}", settings->only_user);
  }
  return true;
}

// The first directory of the path that not everybody can pass through, or "". Jobs that run as
// other users have their scripts below it.
std::string closed_on_the_way(const std::string& path) {
  for (size_t slash = path.find('/', 1);; slash = path.find('/', slash + 1)) {
    const std::string part = path.substr(0, slash);
    struct stat st;
    if (stat(part.c_str(), &st) == 0 && (st.st_mode & S_IXOTH) == 0) return part;
    if (slash == std::string::npos) return "";
  }
}

// The worker's own TMPDIR, if the users of its jobs can reach it.
std::string parent_of_job_tmp(bool other_users) {
  const char* const own = std::getenv("TMPDIR");
  const bool usable = own != nullptr && own[0] == '/' && access(own, W_OK) == 0 &&
                      (!other_users || closed_on_the_way(own).empty());
  return usable ? own : "/tmp";
}

std::string gpu_faults_dir(const Options& options) { return options.data_dir + "/gpu_faults"; }

std::shared_ptr<GpuInventory> make_gpu_inventory(const Options& options) {
  GpuInventory::Options inventory{options.data_dir + "/gpus", boot_id(), options.gres};
  inventory.kernel_log = options.kernel_log;
  inventory.devices = options.gpu_devices;
  inventory.faults_dir = gpu_faults_dir(options);
  return std::make_shared<GpuInventory>(std::move(inventory));
}

JobSettings job_settings(const Options& options) {
  JobSettings settings;
  settings.limit_cpus = options.limit_cpus;
  settings.limit_memory = options.limit_memory;
  settings.max_processes = options.max_processes;
  settings.processes_per_extra_cpu = options.processes_per_extra_cpu;
  settings.no_new_privs = options.no_new_privs;
  if (options.visible_devices == "uuids") settings.gpu_names = GpuNames::kUuids;
  settings.container_runtime = options.container_runtime;
  settings.container_dir = absolute(options.container_dir);
  settings.worker_tag = worker_tag(options.peers, options.worker_id);
  return settings;
}

// False: a PAM session was asked for and cannot be had; it has been explained.
bool choose_pam(const Options& options, JobSettings* settings) {
  if (options.pam.empty()) return true;
  if (!settings->all_as && !settings->submitters) {
    spdlog::error("--pam requires running xcecd as root, with either TLS or --jobs-as USER");
    return false;
  }
  const bool named = options.pam.find('/') == std::string::npos;
  const std::string file = named ? "/etc/pam.d/" + options.pam : absolute(options.pam);
  const std::string program =
      options.shepherd.substr(0, options.shepherd.rfind('/') + 1) + "xce_pam_session";
  for (const std::string& needed : {file, program}) {
    if (access(needed.c_str(), R_OK) == 0) continue;
    spdlog::error("--pam {}: cannot read {}: {} (docs/admin/hosts.md lists the requirements)",
                  options.pam, needed, std::strerror(errno));
    return false;
  }
  settings->pam_service = named ? options.pam : file;
  return true;
}

// False: one of the site's programs cannot be run; it has been explained.
bool choose_programs(Options* options) {
  if (options->prolog_at_placement && options->prolog.empty()) {
    spdlog::error("--prolog-at-placement requires --prolog");
    return false;
  }
  std::vector<std::string*> programs = {&options->prolog, &options->epilog, &options->health_check};
  if (!options->reboot_command.empty()) programs.push_back(&options->reboot_command.front());
  for (std::string* program : programs) {
    if (program->empty()) continue;
    *program = absolute(*program);
    if (access(program->c_str(), X_OK) == 0) continue;
    spdlog::error("cannot run {}: {}; make it executable, or remove the option", *program,
                  std::strerror(errno));
    return false;
  }
  return true;
}

// What must be so before anything is started. Returns 0 or an exit status; it has been explained.
int prepare(Options* options, JobSettings* settings) {
  *settings = job_settings(*options);
  if (!choose_users(*options, settings)) return 2;
  options->data_dir = absolute(options->data_dir);
  if (!options->upload_dir.empty()) options->upload_dir = absolute(options->upload_dir);
  if (!options->private_tmp.empty()) options->private_tmp = absolute(options->private_tmp);
  if (options->check_report.empty() && !lock_data_dir(options->data_dir)) return 1;
  if (const absl::Status old = refuse_unsupported_shepherds(options->data_dir); !old.ok()) {
    spdlog::error("{}", std::string(old.message()));
    return 1;
  }
  if (options->shepherd.empty()) {
    spdlog::error(
        "xce_shepherd was not found in the same directory as xcecd; specify its path with "
        "--shepherd");
    return 1;
  }
  if (!choose_pam(*options, settings) || !choose_programs(options)) return 2;
  const bool other_users = settings->all_as.has_value() || settings->submitters != nullptr;
  settings->tmp_parent = parent_of_job_tmp(other_users);
  const std::string closed = other_users ? closed_on_the_way(options->data_dir) : "";
  if (!closed.empty())
    spdlog::warn(
        "jobs cannot access their scripts because other users cannot enter {}; run 'chmod o+x {}', "
        "or use a different --data-dir",
        closed, closed);
  return 0;
}

// Those that end the worker are for a thread of their own.
sigset_t block_signals() {
  sigset_t signals;
  sigemptyset(&signals);
  for (int sig : {SIGTERM, SIGINT, SIGUSR2}) sigaddset(&signals, sig);
  pthread_sigmask(SIG_BLOCK, &signals, nullptr);
  signal(SIGPIPE, SIG_IGN);
  signal(SIGXFSZ, SIG_IGN);  // a write over a size limit is an error to report, not a reason to die
  return signals;
}

int run(Options options) {
  if (!options.check_report.empty()) spdlog::set_level(spdlog::level::warn);
  JobSettings settings;
  if (const int status = prepare(&options, &settings); status != 0) return status;
  const sigset_t signals = block_signals();
  xce_set_log_callback(&log::write_of_libxce, nullptr);
  std::string wrong;
  client::ContextPtr context =
      client::make_context({options.peers, Role::kWorker, options.name, options.tls_ca,
                            options.tls_cert, options.tls_key, options.call_deadline_ms},
                           &wrong);
  if (context == nullptr) {
    spdlog::error("cannot start: {}", wrong);
    return 2;
  }
  if (!options.check_report.empty()) return fputs(options.check_report.c_str(), stdout) < 0 ? 1 : 0;
  PoolLink link(context.get());
  const bool is_new_directory = access((options.data_dir + "/outbox").c_str(), F_OK) != 0;
  auto outbox = Outbox::open(options.data_dir + "/outbox");
  if (!outbox.ok()) {
    spdlog::error("{}", std::string(outbox.status().message()));
    return 1;
  }
  const auto worker = worker_id(options.data_dir, options.worker_id);
  const auto directory = worker.ok() ? data_dir_id(options.data_dir) : worker;
  if (!directory.ok()) {
    spdlog::error("{}", std::string(directory.status().message()));
    return 1;
  }
  // An earlier directory of this worker may have recorded faults since the host booted.
  if (is_new_directory && !options.worker_id.empty())
    XidLog({options.kernel_log, gpu_faults_dir(options), boot_id()}).begin_at_boot();
  // A host that offers another number of processors than there are only pretends.
  auto processors = std::make_shared<Processors>();
  if (processors->count() != options.cpus) processors = nullptr;
  const auto limits = set_up_isolation(options, processors != nullptr, &settings);
  if (!limits.ok()) {
    spdlog::error("{}", std::string(limits.status().message()));
    return 2;
  }
  settings.gpus = make_gpu_inventory(options);
  Supervisor::Options for_supervisor;
  for_supervisor.data_dir = options.data_dir;
  for_supervisor.host = options.name;
  for_supervisor.shepherd_binary = absolute(options.shepherd);
  for_supervisor.jobs = settings;
  for_supervisor.health.min_free_mb = options.min_free_mb;
  for_supervisor.site = {options.prolog, options.epilog, options.health_check,
                         int64_t{options.site_timeout_s} * 1000};
  for_supervisor.site.prolog_at_placement = options.prolog_at_placement;
  for_supervisor.site.cluster_name = [ctx = context.get()] { return client::cluster_name(ctx); };
  for_supervisor.site.on_gpu_findings = [gpus = settings.gpus](CardFaults findings) {
    gpus->set_findings(std::move(findings));
  };
  for_supervisor.site.gpu_illness = [gpus = settings.gpus] { return gpus->unmatched_evidence(); };
  for_supervisor.gpu_report_interval_ms = int64_t{options.gpu_report_interval_s} * 1000;
  if (options.limit_cpus) for_supervisor.processors = processors;
  Supervisor supervisor(for_supervisor, outbox->get());
  const absl::Status started = supervisor.start();
  if (!started.ok()) {
    spdlog::error("{}", std::string(started.message()));
    return 1;
  }

  std::random_device random;
  const uint64_t instance = (uint64_t{random()} << 32) | random();
  std::atomic<int> exit_status{0};
  FileStreams streams({options.name, options.upload_dir, options.upload_limit_mb,
                       options.upload_days, settings, [&supervisor](JobId job) {
                         const auto files = supervisor.output_files(job);
                         return files && !files->ended;
                       }});
  OutputReader logs(&link, &supervisor, settings,
                    [&streams](const OutputQuery& query) { return streams.open(query); });
  Connector::Options for_connector;
  for_connector.host = host_attrs(options, *worker, processors.get());
  for_connector.host.data_dir_id = *directory;
  for_connector.host.enforces = *limits;
  for_connector.host.only_user = settings.only_user;
  ContainerRuntimeWatch container_runtime(options.container_runtime);
  std::string ip_address = options.address;
  for_connector.devices = [&](HostAttrs* host) {
    settings.gpus->announce(host);
    host->lacks_container_runtime = container_runtime.is_missing();
    // Only once, and briefly, because a dead name server must not delay a join.
    if (ip_address.empty()) {
      const auto find = [master = link.current_master()] { return net::own_address(master); };
      ip_address = call_within(std::chrono::seconds(1), find).value_or("");
    }
    host->ip_address = ip_address;
  };
  for_connector.load = [meter = LoadMeter()]() mutable { return meter.load(); };
  const FormerJobs former_jobs{options.name, options.data_dir, settings.worker_tag};
  for_connector.signal_former_jobs = [&](uint64_t cluster_id, int signal) {
    return former_jobs.signal(cluster_id, signal);
  };
  if (!options.worker_id.empty())
    for_connector.cluster_of_former_jobs = [&] { return former_jobs.cluster_id(); };
  for_connector.instance = instance;
  for_connector.hello_interval_ms = options.hello_interval_ms;
  for_connector.exit_if_unreachable = options.exit_if_unreachable;
  for_connector.membership_file = local_membership_file(options.data_dir + "/cluster_id");
  SiteReboot reboot({options.reboot_command, options.name, for_connector.host.boot_id,
                     options.data_dir, std::chrono::seconds(options.site_timeout_s)},
                    &supervisor);
  if (!options.reboot_command.empty()) for_connector.reboot_program = &reboot;
  Connector connector(for_connector, &link, &supervisor,
                      [&logs](const OutputQuery& query) { logs.ask(query); });
  Reporter reporter({options.name, instance}, &link, outbox->get(), &connector);
  supervisor.set_reports_handler([&] { reporter.wake(); });
  supervisor.set_fault_handler([&] { connector.rejoin(); });
  connector.set_handlers([&] { reporter.rejoined(); },
                         [&] {
                           exit_status = 1;
                           supervisor.stop();
                         });
  if (options.exit_if_dismissed) {
    link.set_dismissal_handler([&](int status, const CodedText& why) {
      spdlog::info("exiting: {}", why.text());
      exit_status = status;
      supervisor.stop();
    });
  }
  SignalThread signal_thread(signals, &supervisor);
  logs.start();
  reporter.start();
  settings.gpus->start([&] { return supervisor.specs(); }, [&] { connector.rejoin(); });
  container_runtime.start([&] { connector.rejoin(); });
  connector.start();
  SshLogins ssh_logins(options.data_dir, options.name, &link);
  if (const absl::Status listening = geteuid() == 0 ? ssh_logins.start() : absl::OkStatus();
      !listening.ok())
    spdlog::warn("pam_xce.so will refuse logins: {}", std::string(listening.message()));
  notify_ready(describe(*limits));
  supervisor.run();
  link.stop();
  ssh_logins.stop();
  settings.gpus->stop();
  container_runtime.stop();
  connector.stop();
  reporter.stop();
  if (!logs.stop()) _exit(exit_status);  // a file server is away: nobody waits for it
  context.reset();                       // its pushes go to the connector
  return exit_status;
}

}  // namespace
}  // namespace xce::worker

int main(int argc, char** argv) {
  const xce::worker::ParsedOptions parsed = xce::worker::parse_options(argc, argv);
  if (!parsed.run) return parsed.exit_status;
  const std::string wrong =
      xce::log::init("xcecd", parsed.options.log_level, parsed.options.log_format);
  if (!wrong.empty()) {
    fprintf(stderr, "xcecd: %s\nRun 'xcecd --help' for a list of options.\n", wrong.c_str());
    return 2;
  }
  return xce::worker::run(parsed.options);
}
