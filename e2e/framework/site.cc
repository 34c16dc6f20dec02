// A site for programs that were written for Slurm: runs a command in it, and exits as that does.
//
//   site [--kill SECONDS] [--network] [--gpu-hosts N] [--faults] [--hook PROGRAM] COMMAND [ARGUMENT...]
//
// | hosts    | n1 to n4, each with a name of its own, 16 processors and 64000 MiB (pretended); n1-n3 have
// |          | the feature small, n4 has big and two GPUs (pretended)
// | queues   | normal: the default, 1 hour unless asked, 1 day at most; short: n1 and n2, 10 minutes
// | account  | lab
//
// Slurm's commands come first on PATH, then xce. Jobs run as root, without limits of memory. All that
// was started ends with the command.

#include <sched.h>
#include <signal.h>
#include <sys/mount.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include <CLI/CLI.hpp>
#include <atomic>
#include <cerrno>
#include <cstdio>
#include <cstdlib>
#include <cstring>
#include <filesystem>
#include <fstream>

#include "absl/strings/str_cat.h"
#include "e2e/framework/cluster.h"
#include "e2e/framework/run.h"
#include "e2e/framework/site_control.h"
#include "libxce/client/operations.h"
#include "model/types/command.h"

namespace xce::e2e {
namespace {

constexpr int kControllers = 3, kHosts = 4, kSchedulers = 1;
constexpr int kDeadlineMs = 30000;
constexpr milliseconds kLimit{30000};

std::atomic<int> interrupted{0};  // the signal
std::vector<std::string> controller_args;
std::string hook;  // the prolog and epilog of every host

void say(const std::string& line) { fprintf(stderr, "site: %s\n", line.c_str()); }

std::string host_name(int i) { return absl::StrCat("n", i + 1); }

// A copy of /etc for this process and all that it starts, which knows the hosts by name.
absl::Status make_etc(const std::string& etc, const Network* network) {
  if (unshare(CLONE_NEWNS) != 0 || mount("none", "/", nullptr, MS_REC | MS_PRIVATE, nullptr) != 0)
    return absl::PermissionDeniedError(
        absl::StrCat("hosts with names of their own need root: ", strerror(errno)));
  const Finished copied = run("/bin/cp", {"-a", "/etc", etc});
  if (copied.code != 0) return absl::InternalError("cannot copy /etc: " + copied.err);
  const std::string old = read_file(etc + "/hosts");
  std::ofstream hosts(etc + "/hosts");
  char here[256] = "";
  gethostname(here, sizeof here - 1);
  if (network != nullptr) hosts << network->address(Network::kHere) << " " << here << "\n";
  for (int i = 0; i < kHosts; ++i)
    hosts << (network != nullptr ? network->address(kControllers + i)
                                 : absl::StrCat("127.0.0.", 11 + i))
          << " " << host_name(i) << "\n";
  hosts << old;
  if (mount(etc.c_str(), "/etc", nullptr, MS_BIND, nullptr) == 0) return absl::OkStatus();
  return absl::InternalError(absl::StrCat("cannot mount ", etc, ": ", strerror(errno)));
}

// Installs Slurm's commands under `prefix`. Gives the folders for PATH that have them and xce.
absl::StatusOr<std::string> install_commands(const std::string& prefix) {
  const std::string xce = find_program("cli/xce");
  if (xce.empty()) return absl::NotFoundError("cli/xce is not built: run ./dev build");
  const std::string built = xce.substr(0, xce.rfind("/cli/"));
  const Finished installed =
      run("tools/install.sh", {"--slurm", "--destdir", prefix, "--built", built, "/"},
          {"XCE_INSTALL_MANUALS=no"});
  if (installed.code != 0) return absl::InternalError(installed.err);
  return absl::StrCat(prefix, "/lib/xce/slurm:", built, "/cli");
}

// Programs find the commands and the controllers as on any host of a site: the latter by xce.toml,
// the former also in login shells.
void write_settings(const std::string& etc, const Cluster& cluster, const ClientTls& tls,
                    const std::string& commands) {
  std::ofstream(etc + "/profile.d/xce.sh") << "PATH=" << commands << ":$PATH\n";
  const char* const old = getenv("PATH");
  const std::string path = old != nullptr ? old : "/usr/local/bin:/usr/bin:/bin";
  setenv("PATH", absl::StrCat(commands, ":", path).c_str(), 1);
  for (const char* name : {"XCE_MASTERS", "XCE_TLS_CA", "XCE_TLS_CERT", "XCE_TLS_KEY"})
    unsetenv(name);
  std::filesystem::create_directories(etc + "/xce");
  std::ofstream settings(etc + "/xce/xce.toml");
  settings << "masters = \"" << cluster.masters() << "\"\n";
  if (!tls.ca.empty())
    settings << "tls_ca = \"" << tls.ca << "\"\ntls_cert = \"" << tls.cert << "\"\ntls_key = \""
             << tls.key << "\"\n";
}

// Queues and accounts.
absl::Status furnish(xcecli_ctx_t ctx) {
  QueueControl normal, quick, old;
  normal.queue.name = "normal";
  normal.queue.is_default = true;
  normal.queue.default_time_s = 3600;
  normal.queue.max_time_s = 24 * 3600;
  quick.queue.name = "short";
  quick.queue.hosts = "n[1-2]";
  quick.queue.max_time_s = 600;
  normal.queue.default_memory_per_cpu_mb = quick.queue.default_memory_per_cpu_mb = 100;
  old.action = QueueAction::kRemove;
  old.queue.name = "default";
  PolicyControl qos, lab, root;
  qos.policy.kind = PolicyKind::kQos;
  qos.policy.qos.name = "normal";
  lab.policy.association.account = root.policy.association.account = "lab";
  root.policy.association.user = "root";
  for (const Op& op : {Op(normal), Op(quick), Op(old), Op(qos), Op(lab), Op(root)}) {
    const int rc = client::write(ctx, op);
    if (rc >= 0) continue;
    xce_error_t why;
    xcecli_last_error(&why);
    return absl::InternalError(absl::StrCat("queues and accounts: ", why.message));
  }
  return absl::OkStatus();
}

absl::StatusOr<std::unique_ptr<Cluster>> build(const std::string& dir, Network* network,
                                               int gpu_hosts, bool faults) {
  ClusterOptions options;
  options.dir = dir;
  options.controllers = kControllers;
  options.controller_args = controller_args;
  options.workers = kHosts;
  options.schedulers = kSchedulers;
  options.network = network;
  options.tls = network != nullptr;
  options.worker_cpus = 16;
  options.worker_memory_mb = 64000;
  options.worker_args = {"--no-limit-memory"};
  if (!hook.empty()) {
    const std::string path = std::filesystem::absolute(hook);
    options.worker_args.insert(options.worker_args.end(),
                               {"--prolog", path, "--epilog", path, "--prolog-at-placement"});
  }
  for (int i = 0; i < kHosts; ++i)
    options.hosts.push_back({host_name(i), {"--features", i < kHosts - 1 ? "small" : "big"}});
  for (int i = kHosts - gpu_hosts; i < kHosts; ++i)
    options.hosts[i].args.insert(options.hosts[i].args.end(), {"--gres", "gpu:2"});
  if (faults)
    for (WorkerHost& host : options.hosts) host.boot_id_file = new_boot_id(dir, host.name);
  if (absl::Status status = make_etc(dir + "/etc", network); !status.ok()) return status;
  auto cluster = Cluster::start(options);
  if (!cluster.ok()) return cluster;
  const ClientTls tls = (*cluster)->certificate("user", "root");
  {
    Client client((*cluster)->masters(), kDeadlineMs, tls);
    if (absl::Status status = furnish(client.ctx()); !status.ok()) return status;
  }
  const auto commands = install_commands(dir);
  if (!commands.ok()) return commands.status();
  write_settings(dir + "/etc", **cluster, tls, *commands);
  return cluster;
}

void kill_primary(Cluster& cluster) {
  const int node = cluster.wait_primary(-1, kLimit);
  if (node < 0) return say("no controller leads");
  cluster.controller(node).kill9();
  const auto begin = Clock::now();
  const int next = cluster.wait_primary(node, kLimit);
  const int64_t took = std::chrono::duration_cast<milliseconds>(Clock::now() - begin).count();
  say(absl::StrCat("controller ", node + 1, ", the primary, was killed; ",
                   next < 0 ? "nobody leads now"
                            : absl::StrCat("controller ", next + 1, " leads ", took, " ms later")));
  if (absl::Status status = cluster.start_controller(node); !status.ok()) say(status.ToString());
}

// Runs it to its end, in the foreground. Its exit code, or 128 + signal.
int run_command(Cluster& cluster, const std::vector<std::string>& command, int kill_every_s,
                SiteControl* control) {
  std::vector<char*> argv;
  for (const std::string& word : command) argv.push_back(const_cast<char*>(word.c_str()));
  argv.push_back(nullptr);
  const pid_t pid = fork();
  if (pid == 0) {
    prctl(PR_SET_PDEATHSIG, SIGKILL);
    execvp(argv[0], argv.data());
    fprintf(stderr, "site: cannot run %s: %s\n", argv[0], strerror(errno));
    _exit(127);
  }
  int status = 0;
  const auto ended = [&] { return waitpid(pid, &status, WNOHANG) != 0; };
  const milliseconds pause(kill_every_s > 0 ? kill_every_s * 1000 : 1000);
  const auto over = [&] {
    if (control != nullptr) control->serve();
    return ended() || interrupted != 0;
  };
  while (!wait_until(over, pause))
    if (kill_every_s > 0) kill_primary(cluster);
  if (interrupted != 0) {
    if (interrupted != SIGINT) kill(pid, interrupted);  // Ctrl-C has reached it, too
    if (!wait_until(ended, kLimit)) return 128 + interrupted;
  }
  return WIFEXITED(status) ? WEXITSTATUS(status) : 128 + WTERMSIG(status);
}

}  // namespace

int site_main(int argc, char** argv) {
  CLI::App app{"Runs a command in a site that looks like one of Slurm's."};
  int kill_every_s = 0, gpu_hosts = 1;
  bool on_network = false;
  app.add_option("--kill", kill_every_s, "kill the primary every so many seconds")
      ->check(CLI::Range(1, 3600));
  app.add_option("--gpu-hosts", gpu_hosts, "how many of the last hosts have two GPUs")
      ->check(CLI::Range(0, kHosts));
  app.add_flag("--network", on_network, "each host has a network card of its own; speaks TLS");
  app.add_flag("--or-skip")->group("");  // the tests of releases up to 0.6 pass it
  bool faults = false;
  app.add_flag("--faults", faults, "let the command stop and start daemons: see site_control.h");
  app.add_option("--controller-arg", controller_args, "one more argument of each controller")
      ->allow_extra_args(false);
  app.add_option("--hook", hook, "the prolog and epilog of every host");
  app.prefix_command();
  CLI11_PARSE(app, argc, argv);
  const std::vector<std::string> command = app.remaining();
  if (command.empty()) return say("give a command to run"), 2;

  struct sigaction action {};
  action.sa_handler = [](int signal) { interrupted = signal; };
  for (const int signal : {SIGHUP, SIGINT, SIGTERM}) sigaction(signal, &action, nullptr);

  std::unique_ptr<Network> network;
  absl::Status status;
  if (on_network) {
    auto made = Network::make(kControllers + kHosts + kSchedulers);
    status = made.status();
    if (made.ok()) network = *std::move(made);
  }
  const std::string dir = make_temp_dir("site");
  std::unique_ptr<Cluster> cluster;
  if (status.ok()) {
    auto built = build(dir, network.get(), gpu_hosts, faults);
    status = built.status();
    if (built.ok()) cluster = *std::move(built);
  }
  int code = 1;
  if (!status.ok()) {
    say(status.ToString());
  } else {
    std::unique_ptr<SiteControl> control;
    if (faults) control = std::make_unique<SiteControl>(cluster.get(), network.get());
    code = run_command(*cluster, command, kill_every_s, control.get());
  }
  cluster.reset();
  if (code != 0 && std::filesystem::exists(dir + "/logs")) {
    // Bazel deletes a test's temporary folders.
    const char* const outputs = getenv("TEST_UNDECLARED_OUTPUTS_DIR");
    const std::string kept = outputs != nullptr ? absl::StrCat(outputs, "/site-logs.", getpid())
                                                : make_temp_dir("site-logs") + "/logs";
    std::error_code error;
    std::filesystem::copy(dir + "/logs", kept, std::filesystem::copy_options::recursive, error);
    say(error ? "cannot keep the daemons' logs: " + error.message()
              : "the daemons' logs are kept in " + kept);
  }
  remove_tree(dir);
  return code;
}

}  // namespace xce::e2e

int main(int argc, char** argv) { return xce::e2e::site_main(argc, argv); }
