// xce join: puts a file of `xce setup` or a pool's credential in place on its machine, and starts
// the daemons. xce pki renew, xce pki serve: keep the machine's certificates good from then on.
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <cstdlib>
#include <cstring>
#include <functional>
#include <optional>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "cli/commands.h"
#include "cli/commands/setup/authority.h"
#include "cli/commands/setup/enrollment.h"
#include "cli/commands/setup/machine_file.h"
#include "cli/commands/setup/pool_host.h"
#include "cli/commands/setup/private_worker.h"
#include "cli/commands/setup/record_exchange.h"
#include "cli/commands/setup/renewal.h"
#include "common/base/systemd.h"

namespace xce::cli {
namespace {

struct JoinOptions {
  std::string file, run_dir;
  bool again = false, login = false;
};

std::string host_name() {
  char name[256] = "";
  gethostname(name, sizeof name - 1);
  return name;
}

absl::StatusOr<std::string> read_join_file(const std::string& path) {
  if (path != "-") return read_whole_file(path, kMaxJoinFileBytes);
  // Not /dev/stdin, which cannot be opened if it is a socket or another user's pipe.
  std::string text;
  while (text.size() <= kMaxJoinFileBytes) {
    char buffer[4096];
    const ssize_t size = read(STDIN_FILENO, buffer, sizeof buffer);
    if (size == 0) return text;
    if (size > 0)
      text.append(buffer, static_cast<size_t>(size));
    else if (errno != EINTR)
      return absl::FailedPreconditionError(
          absl::StrCat("cannot read standard input: ", std::strerror(errno)));
  }
  return absl::InvalidArgumentError("the join file on standard input is larger than 64 MiB");
}

absl::Status start_units(std::vector<std::string> units) {
  // The worker waits for it only if its start is already queued.
  absl::c_stable_partition(units, [](const auto& unit) { return unit == "xce-certificates"; });
  const std::string names = absl::StrJoin(units, " ");
  const std::string start =
      absl::StrCat("systemctl enable ", names, " && systemctl restart ", names);
  print(start + "\n");
  if (std::system(start.c_str()) == 0) {
    // The next command may be a person's.
    const bool has_voucher = absl::c_linear_search(units, "xce-certificates");
    for (int i = 0; has_voucher && i < 100 && access(kVoucherSocket.c_str(), F_OK) != 0; ++i)
      sleep_ms(50);
    return absl::OkStatus();
  }
  return absl::FailedPreconditionError(
      "installed the certificates and settings, but could not start the daemons; if this machine "
      "has no systemd, start the services listed above manually");
}

// Both return the host's name.
absl::StatusOr<std::string> join_machine(const std::string& text, const JoinOptions& options) {
  try {
    MachineFile machine(text);
    if (!options.again) RETURN_IF_ERROR(check_replaces_nothing(machine));
    if (options.login) machine.start({"xce-certificates"});
    RETURN_IF_ERROR(enroll(machine, host_name()));
    RETURN_IF_ERROR(start_units(machine.json().at("start")));
  } catch (const Json::exception&) {
    return absl::InvalidArgumentError(absl::StrCat(
        options.file, " is not a join file from 'xce setup' or 'xce pki token', or of a pool"));
  }
  return host_name();
}

absl::StatusOr<std::string> join_pool(const std::string& text, const JoinOptions& options) {
  if (options.login)
    return absl::InvalidArgumentError("--login cannot be used with the credential of a pool");
  ASSIGN_OR_RETURN(const net::HostCredential credential, net::parse_host_credential(text));
  RETURN_IF_ERROR(enroll_pool_host(credential, options.again));
  std::vector<std::string> units = {"xce-worker"};
  if (!credential.ca.empty()) units.emplace_back("xce-certificates");
  RETURN_IF_ERROR(start_units(units));
  return credential.host;
}

absl::StatusOr<int> run_in_foreground(const JoinOptions& options,
                                      const std::vector<std::string>& worker_flags) {
  ASSIGN_OR_RETURN(const std::string text, read_join_file(options.file));
  if (!net::is_host_credential(text))
    return absl::InvalidArgumentError(
        absl::StrCat(options.file, " is not the credential of a pool's host, which --run needs"));
  ASSIGN_OR_RETURN(const net::HostCredential credential, net::parse_host_credential(text));
  RETURN_IF_ERROR(run_private_worker(credential, options.run_dir, worker_flags));
  return kOk;
}

absl::StatusOr<int> run_join(const Context& context, const JoinOptions& options) {
  if (!options.run_dir.empty()) return run_in_foreground(options, context.tail.words);
  if (!context.tail.words.empty())
    return absl::InvalidArgumentError(
        absl::StrCat("'xce join' accepts '", context.tail.words[0],
                     "' only with --run; an installed worker reads its flags from ", kSettings));
  if (geteuid() != 0)
    return absl::PermissionDeniedError(
        "only root can add a machine to a cluster; run: sudo xce join " + options.file);
  umask(022);  // daemons go through these folders
  ASSIGN_OR_RETURN(const std::string text, read_join_file(options.file));
  ASSIGN_OR_RETURN(const std::string host, net::is_host_credential(text)
                                               ? join_pool(text, options)
                                               : join_machine(text, options));
  if (context.json) print_json(Json{{"host", host}});
  return kOk;
}

// ---- renewal ----

// The administrator's connection of a machine that has the authority. The service cannot read
// root's settings. Nothing if the machine was configured by hand.
absl::StatusOr<std::optional<Connection>> connection_of_authority() {
  Connection connection;
  connection.tls = {kPki + "/ca.crt", kPki + "/root.crt", kPki + "/root.key"};
  if (access((kAuthority + "/ca.key").c_str(), F_OK) != 0 ||
      access(connection.tls.key.c_str(), F_OK) != 0)
    return std::optional<Connection>();
  ASSIGN_OR_RETURN(connection.masters, find_masters("", {kSettings}));
  return std::optional<Connection>(std::move(connection));
}

// Renews what is due of /etc/xce/pki, or everything, and fetches the list of what was revoked.
absl::StatusOr<int> renew_all(bool everything, bool is_confirmed) {
  ASSIGN_OR_RETURN(std::string address, find_text("authority", "ctl1:9989", {kSettings}));
  const absl::StatusOr<net::CertIdentity> worker = net::pki_identity_of(worker_files_in(kPki).cert);
  if (worker.ok() && !worker->instance_key.empty()) {  // a pool's host knows only the controllers
    ASSIGN_OR_RETURN(const Masters masters, find_masters("", {kSettings}));
    address = authorities_beside(masters.text);
  }
  return renew_certificates({kPki, kAuthority, address, is_confirmed}, everything);
}

struct RenewOptions {
  bool all = false;
};

absl::StatusOr<int> run_renew(const Context& context, const RenewOptions& options) {
  ASSIGN_OR_RETURN(const std::optional<Connection> cluster, connection_of_authority());
  const bool is_confirmed = !cluster || exchange_records(*cluster, kAuthority).ok();
  ASSIGN_OR_RETURN(const int renewed, renew_all(options.all, is_confirmed));
  if (context.json)
    print_json(Json{{"renewed", renewed}});
  else
    print(absl::StrCat(renewed, renewed == 1 ? " certificate" : " certificates", " renewed\n"));
  return kOk;
}

absl::StatusOr<uint32_t> max_login_hours() {
  ASSIGN_OR_RETURN(const std::string text, find_text("max_login_hours", "720", {kSettings}));
  if (text.empty()) return kLoginHours;
  const absl::StatusOr<uint32_t> hours = number<uint32_t>(1, kMaxLoginHours)(text);
  if (hours.ok()) return hours;
  return absl::InvalidArgumentError(
      absl::StrCat(kSettings, ": max_login_hours: ", hours.status().message()));
}

absl::StatusOr<int> run_serve(const Context&) {
  const bool controller = access((kPki + "/controller.key").c_str(), F_OK) == 0;
  const std::string stem = kPki + (controller ? "/controller" : "/worker");
  const net::TlsFiles own{kPki + "/ca.crt", stem + ".crt", stem + ".key"};
  ASSIGN_OR_RETURN(const std::optional<Connection> cluster, connection_of_authority());
  std::function<bool()> is_confirmed = [] { return true; };
  if (cluster) {
    ASSIGN_OR_RETURN(is_confirmed, keep_exchanging_records(*cluster, kAuthority));
  }
  if (controller) {
    ASSIGN_OR_RETURN(const std::string hosts,
                     find_text("controller.login_hosts", "login[1-2]", {kSettings}));
    ASSIGN_OR_RETURN(const HostNames login_hosts, HostNames::parse(hosts));
    ASSIGN_OR_RETURN(const std::string munge, find_text("munge", "off", {kSettings}));
    ASSIGN_OR_RETURN(const uint32_t max_hours, max_login_hours());
    RETURN_IF_ERROR(serve_authority(kAuthority, own, kAuthorityPort,
                                    {kPki + "/token.key", login_hosts, munge != "off", max_hours},
                                    is_confirmed)
                        .status());
  }
  RETURN_IF_ERROR(serve_voucher(kVoucherSocket, own));
  notify_ready();
  while (true) {
    if (const auto renewed = renew_all(false, is_confirmed()); !renewed.ok())
      complain(
          absl::StrCat("cannot renew the certificates: ", std::string(renewed.status().message())));
    sleep_ms(kRenewalCheckMs);
  }
}

}  // namespace

void register_join(Registry* registry, CLI::App* pki) {
  auto [join, options] = registry->add_with<JoinOptions>(
      "join", "add this machine to a cluster, using a file from 'xce setup'",
      "  xce join ctl1.xce      set up the controller ctl1\n"
      "  xce join worker.xce    set up a worker (can share a machine with a controller)\n"
      "  xce join login.xce --login    set up a login host without a worker\n"
      "  xce join credential --run DIR -- --cpus 4    run a pool's host as this user",
      run_join);
  join.app
      ->add_option("FILE", options.file,
                   "a join file from 'xce setup' or 'xce pki token', or the credential of a pool's "
                   "host; - for standard input")
      ->required();
  CLI::Option* const again =
      join.app->add_flag("--again", options.again,
                         "replace existing settings and certificates; the old settings are saved "
                         "as xce.toml.old");
  CLI::Option* const without_worker =
      join.app->add_flag("--login", options.login, "set up a login machine, without a worker");
  add_parsed(join.app, "--run", &options.run_dir, parse_text,
             "install nothing, and run a pool's host in the foreground with its files in DIR; "
             "flags after -- go to its worker",
             "DIR")
      ->excludes(again)
      ->excludes(without_worker);

  auto [renew, renewal] = registry->add_with<RenewOptions>(
      "renew",
      "renew this machine's certificates once they are in the last third of their lifetime",
      "  xce pki renew --all    replace all keys and certificates now", run_renew, pki);
  renew.app->add_flag("--all", renewal.all, "renew all certificates, even those that are not due");

  registry
      ->add("serve", "run the daemon that authenticates users, and issues and renews certificates",
            "  systemctl enable --now xce-certificates", pki)
      .run = run_serve;
}

}  // namespace xce::cli
