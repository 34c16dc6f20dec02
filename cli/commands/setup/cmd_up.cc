// xce up: a cluster on this machine for the one who starts it. It has an authority and certificates
// of its own, in a folder that only this user can read: so nobody else here can use it.
#include <arpa/inet.h>
#include <fcntl.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstdio>
#include <cstring>
#include <filesystem>
#include <fstream>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "cli/commands.h"
#include "cli/commands/setup/daemons.h"
#include "cli/commands/setup/machine_file.h"
#include "cli/commands/setup/settings_tables.h"
#include "common/base/data_dir.h"
#include "common/base/host_port.h"
#include "common/base/new_file.h"
#include "frontend/text/labels.h"
#include "model/tls/pki.h"
#include "model/types/grace.h"
#include "xce/config.h"

namespace xce::cli {
namespace {

constexpr char kLoopback[] = "127.0.0.1";
constexpr uint16_t kWebPort = 9980;
constexpr int kTokenHours = 365 * 24;
constexpr int kSecondCtrlCMs = 3000;
constexpr size_t kJobsACall = 1000;
constexpr int kEndJobsMs = int{kDefaultGraceS + 10} * 1000;  // for jobs that ignore SIGTERM, too

struct UpOptions {
  std::string data_dir;
  HostPort listen{kLoopback, 0};  // port 0: the default one, or else a free one
  bool no_worker = false;
};

std::string default_data_dir() {
  const char* home = getenv("HOME");
  return absl::StrCat(home == nullptr || *home == '\0' ? "." : home, "/.xce");
}

// "HOST" or "HOST:PORT".
absl::StatusOr<HostPort> parse_listen(const std::string& text) {
  HostPort address{text, 0};
  const bool has_port = absl::StrContains(text, ':');
  const bool is_plain = text.find_first_of(" ,=\"\\") == std::string::npos;
  if (!is_plain || text.empty() ||
      (has_port && (!parse_host_port(text, &address.host, &address.port) ||
                    (absl::StrContains(address.host, ':') && text[0] != '['))))
    return absl::InvalidArgumentError("must be HOST, HOST:PORT or [IPV6]:PORT");
  if (address.host == "0.0.0.0" || address.host == "::")
    return absl::InvalidArgumentError(
        "must be a name or address at which other machines reach this one");
  return address;
}

// "HOST:PORT": that port, or a free one when somebody has it.
std::string free_address(const std::string& host, uint16_t port) {
  const int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0), yes = 1;
  setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &yes, sizeof yes);
  sockaddr_in address{};
  address.sin_family = AF_INET;
  address.sin_addr.s_addr = htonl(host == kLoopback ? INADDR_LOOPBACK : INADDR_ANY);
  address.sin_port = htons(port);
  socklen_t size = sizeof address;
  if (bind(fd, reinterpret_cast<sockaddr*>(&address), size) != 0) {
    address.sin_port = 0;
    if (bind(fd, reinterpret_cast<sockaddr*>(&address), size) == 0)
      getsockname(fd, reinterpret_cast<sockaddr*>(&address), &size);
  }
  close(fd);
  return address_text(host, ntohs(address.sin_port));
}

// Takes the file that tells this user's `xce` about the cluster; it counts while it is locked.
absl::StatusOr<int> take_note(const std::string& path) {
  if (const std::string wrong =
          make_data_dir(path.substr(0, path.rfind('/')), fixed_data_dir(0755, "--data-dir"));
      !wrong.empty())
    return absl::FailedPreconditionError(wrong);
  const int fd = open(path.c_str(), O_RDWR | O_CREAT | O_CLOEXEC, 0600);
  if (fd < 0)
    return absl::FailedPreconditionError(
        absl::StrCat("cannot write ", path, ": ", std::strerror(errno)));
  struct flock lock {};
  lock.l_type = F_WRLCK;
  if (fcntl(fd, F_OFD_SETLK, &lock) == 0) return fd;
  close(fd);
  std::ifstream note(path);
  std::string who;
  std::getline(note, who);
  return absl::FailedPreconditionError(
      absl::StrCat("your cluster is already running", who.empty() ? "" : ": ",
                   who.substr(who.find(' ') + 1), "; use it, or stop it with 'xce down'"));
}

absl::StatusOr<Tls> issue(const std::string& pki, Role role, const std::string& name) {
  net::CertIdentity identity{role, name, role == Role::kUser, geteuid(), getegid()};
  ASSIGN_OR_RETURN(const net::TlsFiles files, net::pki_issue(pki, identity, net::kCaDays));
  return Tls{files.ca, files.cert, files.key};
}

std::vector<std::string> with_tls(std::vector<std::string> argv, const Tls& tls) {
  argv.insert(argv.end(), {"--tls-ca", tls.ca, "--tls-cert", tls.cert, "--tls-key", tls.key});
  return argv;
}

// What makes the shell of another terminal find this program; "": it does.
std::string path_command() {
  std::error_code ignored;
  const std::filesystem::path own = std::filesystem::read_symlink("/proc/self/exe", ignored);
  for (const std::string& folder : path_folders())
    if (std::filesystem::equivalent(folder + "/xce", own, ignored)) return "";
  return absl::StrCat("  export PATH=", own.parent_path().string(), ":$PATH\n");
}

class Cluster {
 public:
  Cluster(const UpOptions& options, int note, bool verbose)
      : options_(options),
        dir_(std::filesystem::absolute(options.data_dir)),
        pki_(dir_ + "/pki"),
        note_(note),
        verbose_(verbose) {}

  absl::StatusOr<int> run() {
    absl::Status status = start();
    if (status.ok()) {
      greet();
      const absl::StatusOr<int> signal = daemons_.run();
      status = signal.status();
      if (signal.ok() && *signal == SIGINT) ask_about_jobs();
    }
    daemons_.stop();
    if (!status.ok() && !absl::IsCancelled(status)) return status;
    return kOk;
  }

 private:
  absl::Status start() {
    if (access((pki_ + "/ca.crt").c_str(), F_OK) != 0) RETURN_IF_ERROR(net::pki_init(pki_));
    const std::string user = user_name();
    ASSIGN_OR_RETURN(const Tls mine, issue(pki_, Role::kUser, user));
    connection_.tls = mine;
    const HostPort& listen = options_.listen;
    connection_.masters = {listen.port != 0 ? address_text(listen.host, listen.port)
                                            : free_address(listen.host, XCE_DEFAULT_PORT),
                           "xce up"};
    connection_.deadline_ms = 2000;
    connection_.notice = false;
    RETURN_IF_ERROR(start_one("controller", "controller", "xce_controller", Role::kController, "1",
                              {"--single", "--listen", connection_.masters.text, "--advertise",
                               connection_.masters.text, "--data-dir", dir_ + "/controller",
                               "--owner-is-admin"}));
    RETURN_IF_ERROR(tell_xce());
    RETURN_IF_ERROR(start_one("scheduler", "scheduler", "xce_scheduler", Role::kScheduler, "up",
                              {"--peers", connection_.masters.text, "--name", "up"}));
    if (!options_.no_worker) RETURN_IF_ERROR(start_worker());
    return start_web(user);
  }

  absl::Status start_worker() {
    char host[256] = "localhost";
    gethostname(host, sizeof host - 1);
    std::vector<std::string> worker = {"--peers",    connection_.masters.text, "--name", host,
                                       "--data-dir", dir_ + "/worker"};
    if (geteuid() == 0) worker.push_back("--jobs-as-root");  // root alone can submit any
    return start_one("worker", "worker", "xcecd", Role::kWorker, host, worker);
  }

  // certified: the name in its certificate.
  absl::Status start_one(const std::string& name, const std::string& folder,
                         const std::string& program, Role role, const std::string& certified,
                         std::vector<std::string> flags) {
    ASSIGN_OR_RETURN(const std::string path, find_program(folder, program));
    ASSIGN_OR_RETURN(const Tls tls, issue(pki_, role, certified));
    flags.insert(flags.begin(), path);
    const bool go = role == Role::kApiserver;
    flags.insert(flags.end(), {"--log-level", verbose_ ? "info" : "warn"});
    // A cluster that this machine belongs to has nothing to do with this one.
    if (!go) flags.insert(flags.end(), {"--log-format", "text", "--config", "/dev/null"});
    std::string ready;
    if (role == Role::kController || go) {
      ready = absl::StrCat(dir_, "/", name, ".port");
      flags.insert(flags.end(), {"--port-file", ready});
    }
    return daemons_.start(name, with_tls(std::move(flags), tls), ready);
  }

  // Its token is good until the next start.
  absl::Status start_web(const std::string& user) {
    const std::string key = dir_ + "/token.key", token = dir_ + "/token";
    const std::string secret = new_web_secret();
    RETURN_IF_ERROR(write_new_file(key, secret, 0600));
    web_ = free_address(kLoopback, kWebPort);
    RETURN_IF_ERROR(start_one("web page", "apiserver", "xce_apiserver", Role::kApiserver, "up",
                              {"--peers", connection_.masters.text, "--name", "up", "--listen",
                               web_, "--auth-key", key, "--data-dir", dir_}));
    token_ = web_token(secret, {Role::kUser, user, true, geteuid(), getegid()}, true,
                       int64_t{kTokenHours} * 3600);
    return write_new_file(token, token_ + "\n", 0600);
  }

  // What `xce` reads while this runs (config_files()).
  absl::Status tell_xce() {
    const std::string text =
        absl::StrCat("# process ", getpid(), ", with its data in ", dir_, "\n",
                     setting_line("masters", connection_.masters.text), setting_line("tls_ca", connection_.tls.ca),
                     setting_line("tls_cert", connection_.tls.cert), setting_line("tls_key", connection_.tls.key),
                     setting_line("token_file", dir_ + "/token"));
    if (ftruncate(note_, 0) == 0 &&
        pwrite(note_, text.data(), text.size(), 0) == static_cast<ssize_t>(text.size()))
      return absl::OkStatus();
    return absl::FailedPreconditionError(
        absl::StrCat("cannot save the cluster's address: ", std::strerror(errno)));
  }

  void greet() const {
    print(absl::StrCat(
        "Your cluster is up, with its data in ", dir_,
        ". Nobody else can use it.\n\nIn another terminal:\n", path_command(),
        options_.no_worker
            ? "  xce pool add --help    it has no host yet\n"
            : "  xce run -- echo hello\n  xce submit --array 0-9 -- sleep 5\n  xce jobs\n",
        "In a browser:\n  http://",
        web_, "/#token=", token_,
        "\n"
        "\n"
        "Ctrl-C stops the cluster. The next 'xce up' continues with the same jobs.\n"));
  }

  // Jobs do not end with the daemons: who wants that says so.
  void ask_about_jobs() {
    JobFilter filter;
    filter.states = kAliveStates;
    const auto session = Session::open(connection_);
    const auto running = [&] {
      JobControl kill;
      if (session.ok())
        (*session)
            ->all_jobs(filter,
                       [&](const Job& job) {
                         if (!is_waiting(job.state)) kill.ids.push_back(job.id);
                         return kill.ids.size() < kJobsACall;
                       })
            .IgnoreError();
      return kill;
    };
    JobControl kill = running();
    if (kill.ids.empty()) return;
    complain(absl::StrCat(kill.ids.size(), kill.ids.size() == 1 ? " job is" : " jobs are",
                          " still running and will continue; press Ctrl-C again to kill all jobs"));
    if (daemons_.wait_signal(kSecondCtrlCMs) == 0) return;
    const long long end = steady_ms() + kEndJobsMs;
    for (; !kill.ids.empty() && steady_ms() < end; kill = running()) {
      (*session)->write("cannot kill the jobs", kill).IgnoreError();
      daemons_.wait_signal(200);
    }
  }

  const UpOptions options_;
  const std::string dir_, pki_;
  const int note_;
  const bool verbose_;
  Connection connection_;
  Daemons daemons_;
  std::string web_, token_;
};

// Scripts keep their own files there too, such as a log. Each secret has a mode of its own.
DataDirKind up_data_dir() {
  DataDirKind kind;
  kind.title = "a data directory of 'xce up'";
  kind.option = "--data-dir";
  kind.marks = {{"pki", "controller"}, {"pki", "worker"}, {"controller.port"}};
  kind.unmarked = {"pki"};
  kind.written = {"pki",       "controller",    "controller.port", "worker",     "token",
                  "token.key", "web page.port", "samples.jsonl",   "hosts.json"};
  return kind;
}

absl::StatusOr<int> run_up(const Context& context, const UpOptions& options) {
  const std::string note = up_file();
  if (note.empty())
    return absl::FailedPreconditionError("the HOME environment variable must be set");
  ASSIGN_OR_RETURN(const int fd, take_note(note));
  if (const std::string wrong = make_data_dir(options.data_dir, up_data_dir()); !wrong.empty())
    return absl::FailedPreconditionError(wrong);
  return Cluster(options, fd, context.connection.verbose).run();
}

}  // namespace

void register_up(Registry* registry) {
  auto [up, options] = registry->add_with<UpOptions>(
      "up", "run a private cluster on this machine until Ctrl-C or 'xce down'",
      "  xce up                       then, in another terminal: xce submit job.sh\n"
      "  xce up --data-dir /data/xce  keep the cluster's data in /data/xce",
      run_up);
  options.data_dir = default_data_dir();
  up.app->add_option("--data-dir", options.data_dir, "directory for the cluster's data")
      ->type_name("DIR")
      ->capture_default_str();
  up.app->add_flag("--no-worker", options.no_worker,
                   "run no jobs on this machine, only on the hosts of pools");
  add_parsed(up.app, "--listen", &options.listen, parse_listen,
             "name or address at which the hosts of pools reach the controller (default: "
             "127.0.0.1)",
             "HOST[:PORT]");
}

}  // namespace xce::cli
