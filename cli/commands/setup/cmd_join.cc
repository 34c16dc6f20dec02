// xce join: puts a file of `xce setup` in place on its machine, and starts the daemons. xce pki
// renew, xce pki serve: keep the machine's certificates good from then on.
#include <sys/stat.h>
#include <unistd.h>

#include <cstdlib>
#include <filesystem>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "cli/commands.h"
#include "cli/commands/setup/authority.h"
#include "cli/commands/setup/enrollment.h"
#include "cli/commands/setup/machine_file.h"
#include "cli/commands/setup/renewal.h"

namespace xce::cli {
namespace {

constexpr int kLookEveryMs = 3600 * 1000;

struct JoinOptions {
  std::string file;
  bool again = false, login = false;
};

std::string host_name() {
  char name[256] = "";
  gethostname(name, sizeof name - 1);
  return name;
}

absl::Status join(const JoinOptions& options) {
  umask(022);  // daemons go through these folders
  ASSIGN_OR_RETURN(const std::string text, read_setup_file(options.file));
  MachineFile machine(text);
  if (!options.again) RETURN_IF_ERROR(check_replaces_nothing(machine));
  if (options.login) machine.start({"xce-certificates"});
  RETURN_IF_ERROR(enroll(machine, host_name()));
  const std::vector<std::string> units = machine.json().at("start");
  const std::string names = absl::StrJoin(units, " ");
  const std::string start =
      absl::StrCat("systemctl enable ", names, " && systemctl restart ", names);
  print(start + "\n");
  if (std::system(start.c_str()) == 0) {
    // The next command may be a person's.
    for (int i = 0; i < 100 && access(kVoucherSocket.c_str(), F_OK) != 0; ++i) sleep_ms(50);
    return absl::OkStatus();
  }
  return absl::FailedPreconditionError(
      "installed the certificates and settings, but could not start the daemons; if this machine "
      "has no systemd, start the services listed above manually");
}

absl::StatusOr<int> run_join(const Context& context, const JoinOptions& options) {
  if (geteuid() != 0)
    return absl::PermissionDeniedError(
        "only root can add a machine to a cluster; run: sudo xce join " + options.file);
  try {
    RETURN_IF_ERROR(join(options));
  } catch (const Json::exception&) {
    return absl::InvalidArgumentError(
        absl::StrCat(options.file, " is not a join file from 'xce setup' or 'xce pki token'"));
  }
  if (context.json) print_json(Json{{"host", host_name()}});
  return kOk;
}

// ---- renewal ----

// Renews what is due of /etc/xce/pki, or everything, and fetches the list of what was revoked.
absl::StatusOr<int> renew_all(bool everything) {
  ASSIGN_OR_RETURN(const std::string address, find_text("authority", "ctl1:9989", {kSettings}));
  return renew_certificates({kPki, kAuthority, address}, everything);
}

struct RenewOptions {
  bool all = false;
};

absl::StatusOr<int> run_renew(const Context& context, const RenewOptions& options) {
  ASSIGN_OR_RETURN(const int renewed, renew_all(options.all));
  if (context.json)
    print_json(Json{{"renewed", renewed}});
  else
    print(absl::StrCat(renewed, renewed == 1 ? " certificate" : " certificates", " renewed\n"));
  return kOk;
}

absl::StatusOr<std::string> new_token(const Connection& connection, uint32_t hours) {
  if (connection.masters.origin == up_file()) {
    ASSIGN_OR_RETURN(const std::string file, find_text("token_file", "", {up_file()}));
    if (hours != 0) {  // `xce up` keeps its secret next to its token
      const std::string key = std::filesystem::path(file).replace_extension(".key").string();
      ASSIGN_OR_RETURN(const std::string secret, read_setup_file(key));
      return web_token(secret, {Role::kUser, user_name(), true, geteuid(), getegid()}, true,
                       int64_t{hours} * 3600);
    }
    ASSIGN_OR_RETURN(const std::string token, read_setup_file(file));
    return std::string(absl::StripAsciiWhitespace(token));
  }
  const Tls& tls = connection.tls;
  if (tls.ca.empty())
    return absl::FailedPreconditionError(
        "a cluster without TLS cannot authenticate you; create a token with 'xce_apiserver token'");
  absl::StatusOr<std::string> token;
  for (const std::string& master : split_commas(connection.masters.text)) {
    token = log_in(authority_beside(master), {tls.ca, tls.cert, tls.key}, hours);
    if (!absl::IsUnavailable(token.status())) break;
  }
  return token;
}

absl::StatusOr<int> run_login(const Context& context, uint32_t hours) {
  ASSIGN_OR_RETURN(const std::string token, new_token(context.connection, hours));
  if (context.json)
    print_json(Json{{"token", token}});
  else
    print(token + "\n");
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
  if (controller) {
    ASSIGN_OR_RETURN(const std::string hosts,
                     find_text("controller.login_hosts", "login[1-2]", {kSettings}));
    ASSIGN_OR_RETURN(const HostNames login_hosts, HostNames::parse(hosts));
    ASSIGN_OR_RETURN(const std::string munge, find_text("munge", "off", {kSettings}));
    ASSIGN_OR_RETURN(const uint32_t max_hours, max_login_hours());
    RETURN_IF_ERROR(serve_authority(kAuthority, own, kAuthorityPort,
                                    {kPki + "/token.key", login_hosts, munge != "off", max_hours})
                        .status());
  }
  RETURN_IF_ERROR(serve_voucher(kVoucherSocket, own));
  while (true) {
    if (const auto renewed = renew_all(false); !renewed.ok())
      complain(
          absl::StrCat("cannot renew the certificates: ", std::string(renewed.status().message())));
    sleep_ms(kLookEveryMs);
  }
}

}  // namespace

void register_join(Registry* registry, CLI::App* pki) {
  auto [join, options] = registry->add_with<JoinOptions>(
      "join", "add this machine to a cluster, using a file from 'xce setup'",
      "  xce join ctl1.xce      set up the controller ctl1\n"
      "  xce join worker.xce    set up a worker (can share a machine with a controller)",
      run_join);
  join.app->add_option("FILE", options.file, "a join file from 'xce setup' or 'xce pki token'")
      ->required();
  join.app->add_flag("--again", options.again,
                     "replace existing settings and certificates; the old settings are saved as "
                     "xce.toml.old");
  join.app->add_flag("--login", options.login, "set up a login machine, without a worker");

  auto [login, hours] = registry->add_with<uint32_t>(
      "login", "print a token for the REST API and the dashboard",
      "  curl -H \"Authorization: Bearer $(xce login)\" localhost:9980/api/v1/jobs\n"
      "  xce login --hours 720    for a pipeline, if the cluster allows it",
      run_login);
  add_parsed(login.app, "--hours", &hours, number<uint32_t>(1, kMaxLoginHours),
             "lifetime of the token in hours (the default is 12; on an 'xce up' cluster, the "
             "default is until the cluster restarts)",
             "N");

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
