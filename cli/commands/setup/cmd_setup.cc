// xce setup, xce pki token: the certificates and settings of a cluster, as a file for each machine.
#include <algorithm>
#include <ctime>
#include <filesystem>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "cli/commands.h"
#include "cli/commands/setup/machine_file.h"
#include "cli/commands/setup/record_exchange.h"
#include "common/base/flag_values.h"
#include "common/base/new_file.h"
#include "xce/config.h"

namespace xce::cli {
namespace {

namespace fs = std::filesystem;

constexpr int64_t kTokenHours = 7 * 24;

// What the settings of all machines begin with.
std::string common_lines(const std::string& masters, const std::string& authority) {
  std::string vouchers;
  for (const std::string& master : split_commas(masters))
    absl::StrAppend(&vouchers, authority_beside(master), ",");
  return absl::StrCat("masters = \"", masters, "\"\nauthority = \"", authority, "\"\ntls_ca = \"",
                      kPki, "/ca.crt\"\nvouchers = \"", vouchers, kVoucherSocket, "\"\n");
}

// New workers or login hosts: all that they need but their certificates.
absl::StatusOr<MachineFile> workers_file(const std::string& authority, const std::string& masters,
                                         const std::string& address, int64_t hours,
                                         bool for_login) {
  ASSIGN_OR_RETURN(const Token token,
                   make_token(authority, std::time(nullptr) + hours * 3600, for_login));
  MachineFile file;
  file.start({"xce-worker", "xce-certificates"});
  ASSIGN_OR_RETURN(const std::string ca, read_setup_file(authority + "/ca.crt"));
  file.add(kPki + "/ca.crt", ca);
  file.add(kSettings,
           absl::StrCat(common_lines(masters, address), "\n[worker]\n", tls_lines(kPki, "worker")));
  file.add_token(address, token);
  return file;
}

absl::Status add_certificate(const std::string& authority, Role role, const std::string& name,
                             const std::string& file_name, const std::string& owner,
                             MachineFile* file) {
  ASSIGN_OR_RETURN(const net::KeyPair key, net::pki_new_key());
  const net::CertIdentity identity{role, name, role == Role::kUser, 0, 0};
  ASSIGN_OR_RETURN(const std::string certificate, net::pki_certify(authority, identity, key.open));
  file->add_certificate(file_name, certificate, key.secret, owner);
  return absl::OkStatus();
}

struct ControllerMachine {
  std::string id, host;
  std::string masters, authority_address, peers, login_hosts;  // as in the settings
  std::string web_secret;
  bool joins = false;  // a cluster that exists
};

// Everything for the services of a controller's machine, except the authority itself.
absl::StatusOr<MachineFile> controller_file(const std::string& authority,
                                            const ControllerMachine& machine) {
  const std::string& host = machine.host;
  MachineFile file;
  file.start(
      {"xce-controller", "xce-scheduler", "xce-apiserver", "xce-certificates", "xce-backup.timer"});
  ASSIGN_OR_RETURN(const std::string ca, read_setup_file(authority + "/ca.crt"));
  file.add(kPki + "/ca.crt", ca);
  RETURN_IF_ERROR(add_certificate(authority, Role::kController, machine.id, "controller",
                                  "xce-controller", &file));
  RETURN_IF_ERROR(
      add_certificate(authority, Role::kScheduler, host, "scheduler", "xce-scheduler", &file));
  RETURN_IF_ERROR(
      add_certificate(authority, Role::kApiserver, host, "apiserver", "xce-apiserver", &file));
  RETURN_IF_ERROR(add_certificate(authority, Role::kUser, "root", "root", "root", &file));
  file.add("/root/.config/xce/config.toml", tls_lines(kPki, "root"));
  file.add(kSettings,
           absl::StrCat(common_lines(machine.masters, machine.authority_address),
                        "\n[controller]\nid = ", machine.id, machine.joins ? "\njoin = true" : "",
                        "\npeers = \"", machine.peers, "\"\nlogin_hosts = \"", machine.login_hosts,
                        "\"\nmetrics_listen = \"127.0.0.1:9991\"\n", tls_lines(kPki, "controller"),
                        "\n[scheduler]\nname = \"", host, "\"\n", tls_lines(kPki, "scheduler")));
  file.add("/etc/xce/apiserver.yaml",
           absl::StrCat("# A non-loopback address requires HTTPS; see docs/admin/api-server.md\n"
                        "listen: 127.0.0.1:9980\ncontroller_metrics: 127.0.0.1:9991\n"
                        "auth:\n  key_file: ",
                        kPki, "/token.key\nbackend:\n  peers: [\"", machine.masters,
                        "\"]\n  name: ", host, "\n  tls_ca: ", kPki, "/ca.crt\n  tls_cert: ", kPki,
                        "/apiserver.crt\n  tls_key: ", kPki, "/apiserver.key\n"));
  file.add(kPki + "/token.key", machine.web_secret, "xce-apiserver", 0600);
  return file;
}

// Makes it the file of the first controller. Call it last, so that the records are complete.
absl::Status add_authority(const std::string& authority, MachineFile* file) {
  for (const char* part : {"/ca.crt", "/ca.key", "/issued.txt", "/ledger.txt", "/ca.crl",
                           "/previous.crt", "/next/ca.crt", "/next/ca.key"}) {
    const absl::StatusOr<std::string> text = read_whole_file(authority + part, kMaxJoinFileBytes);
    if (absl::IsNotFound(text.status())) continue;
    RETURN_IF_ERROR(text.status());
    file->add(kAuthority + part, *text, "root", 0600);
  }
  return absl::OkStatus();
}

struct SetupOptions {
  std::vector<std::string> controllers;
  std::string dir = "xce-setup", login_hosts;
};

class Setup {
 public:
  explicit Setup(const SetupOptions& options)
      : hosts_(options.controllers),
        dir_(options.dir),
        authority_(dir_ + "/authority"),
        login_hosts_(options.login_hosts) {
    for (const std::string& host : hosts_)
      addresses_.push_back(absl::StrCat(host, ":", XCE_DEFAULT_PORT));
    masters_ = absl::StrJoin(addresses_, ",");
    address_ = absl::StrCat(hosts_[0], ":", kAuthorityPort);
  }

  // The paths of the files.
  absl::StatusOr<std::vector<std::string>> run() {
    std::error_code error;
    if (!fs::create_directories(dir_, error))
      return absl::FailedPreconditionError(
          error
              ? absl::StrCat("cannot create ", dir_, ": ", error.message())
              : absl::StrCat(
                    dir_,
                    " already exists. To create a new cluster, remove that directory first. To add "
                    "workers, run 'xce pki token' on the first controller"));
    fs::permissions(dir_, fs::perms::owner_all, error);
    RETURN_IF_ERROR(net::pki_init(authority_));
    // The first one comes last: it gets the authority, which then knows all certificates.
    for (size_t i = hosts_.size(); i-- > 0;) RETURN_IF_ERROR(write_controller(i));
    for (const bool for_login : {true, false}) {
      if (for_login && login_hosts_.empty()) continue;
      ASSIGN_OR_RETURN(const MachineFile file,
                       workers_file(authority_, masters_, address_, kTokenHours, for_login));
      RETURN_IF_ERROR(write(for_login ? "login" : "worker", file));
    }
    fs::remove_all(authority_, error);
    return written_;
  }

 private:
  absl::Status write_controller(size_t i) {
    std::vector<std::string> peers;
    for (const std::string& address : addresses_)
      peers.push_back(absl::StrCat(peers.size() + 1, "=", address));
    const std::string& host = hosts_[i];
    ASSIGN_OR_RETURN(MachineFile file,
                     controller_file(authority_, {absl::StrCat(i + 1), host, masters_, address_,
                                                  absl::StrJoin(peers, ","), login_hosts_,
                                                  web_secret_}));
    if (i == 0) RETURN_IF_ERROR(add_authority(authority_, &file));
    return write(host, file);
  }

  absl::Status write(const std::string& name, const MachineFile& file) {
    written_.push_back(absl::StrCat(dir_, "/", name, ".xce"));
    return write_new_file(written_.back(), file.json().dump(1) + "\n", 0600);
  }

  const std::vector<std::string> hosts_;
  const std::string dir_, authority_, login_hosts_;
  std::vector<std::string> addresses_, written_;
  const std::string web_secret_ = new_web_secret();
  std::string masters_, address_;
};

absl::StatusOr<int> run_setup(const Context& context, const SetupOptions& options) {
  if (options.controllers.size() != 1 && options.controllers.size() != 3)
    return absl::InvalidArgumentError(
        "--controllers: list one machine, or three for high availability");
  for (const std::string& host : options.controllers)
    if (!net::valid_cert_name(host) || host == "worker" || host == "login" ||
        std::count(options.controllers.begin(), options.controllers.end(), host) > 1)
      return absl::InvalidArgumentError(
          absl::StrCat("--controllers: '", host, "' is not a valid host name, or is listed twice"));
  RETURN_IF_ERROR(HostNames::parse(options.login_hosts).status());
  ASSIGN_OR_RETURN(const std::vector<std::string> files, Setup(options).run());
  if (context.json) {
    print_json(Json{{"files", files}});
    return kOk;
  }
  print(absl::StrCat("Copy each file to its machine, and run 'xce join FILE' there as root:\n  ",
                     absl::StrJoin(files, "\n  "), "    for all workers; valid for ",
                     kTokenHours / 24, " days\nThen remove ", options.dir,
                     ": anyone who has these files can control the cluster.\n"));
  return kOk;
}

struct TokenOptions {
  std::string file;
  int64_t hours = kTokenHours;
  bool login = false, revoke = false;
};

absl::StatusOr<int> revoke_join_files(const Context& context) {
  RETURN_IF_ERROR(revoke_join_tokens(kAuthority));
  if (context.json)
    print_json(Json{{"revoked", true}});
  else
    print("Revoked all join files of workers and login hosts. Hosts that have joined remain.\n");
  return kOk;
}

absl::StatusOr<int> run_token(const Context& context, const TokenOptions& options) {
  if (options.revoke) return revoke_join_files(context);
  ASSIGN_OR_RETURN(const std::string address, find_text("authority", "ctl1:9989", {kSettings}));
  ASSIGN_OR_RETURN(const Masters masters, find_masters("", {kSettings}));
  ASSIGN_OR_RETURN(const MachineFile file,
                   workers_file(kAuthority, masters.text, address, options.hours, options.login));
  const std::string usual = options.login ? "login.xce" : "worker.xce";
  const std::string path = options.file.empty() ? usual : options.file;
  RETURN_IF_ERROR(write_new_file(path, file.json().dump(1) + "\n", 0600));
  if (context.json)
    print_json(Json{{"file", path}});
  else
    print(absl::StrCat("Copy ", path, " to each new ", options.login ? "login host" : "worker",
                       ", and run 'xce join ", path, "' there as root. The file is valid for ",
                       options.hours, " hours.\n"));
  return kOk;
}

// The new machine's entry, and up to three other controllers through which it finds the cluster.
absl::StatusOr<std::string> peers_for(const ControllerMachine& machine) {
  ASSIGN_OR_RETURN(const std::string own,
                   find_text("controller.peers", "1=ctl1:9990", {kSettings}));
  std::vector<std::string> peers = {
      absl::StrCat(machine.id, "=", machine.host, ":", XCE_DEFAULT_PORT)};
  for (const std::string& peer : split_commas(own))
    if (!absl::StartsWith(peer, machine.id + "=") && peers.size() < MAX_HA_CANDIDATES)
      peers.push_back(peer);
  if (peers.size() == 1)
    return absl::FailedPreconditionError(
        absl::StrCat(kSettings, " names no other controller in 'peers'; run this on another one"));
  return absl::StrJoin(peers, ",");
}

absl::StatusOr<ControllerMachine> joining_machine(const std::string& member) {
  ControllerMachine machine;
  machine.joins = true;
  const std::pair<std::string, std::string> parts = absl::StrSplit(member, absl::MaxSplits('=', 1));
  uint32_t id = 0;
  if (!absl::SimpleAtoi(parts.first, &id) || id == 0 || !net::valid_cert_name(parts.second))
    return absl::InvalidArgumentError(absl::StrCat(
        "'", member, "' is not a controller's ID and host name, such as 2=ctl2"));
  machine.id = absl::StrCat(id);
  machine.host = parts.second;
  ASSIGN_OR_RETURN(const Masters masters, find_masters("", {kSettings}));
  machine.masters = masters.text;
  ASSIGN_OR_RETURN(machine.authority_address, find_text("authority", "ctl1:9989", {kSettings}));
  ASSIGN_OR_RETURN(machine.login_hosts,
                   find_text("controller.login_hosts", "login[1-2]", {kSettings}));
  ASSIGN_OR_RETURN(machine.peers, peers_for(machine));
  ASSIGN_OR_RETURN(machine.web_secret, read_setup_file(kPki + "/token.key"));
  return machine;
}

// If the controllers are unavailable, xce-certificates updates the copy on the new machine.
absl::StatusOr<MachineFile> first_controller_file(const Context& context, const std::string& copy,
                                                  const ControllerMachine& machine) {
  if (!absl::StartsWith(machine.authority_address, machine.host + ":"))
    return absl::InvalidArgumentError(
        absl::StrCat("--authority is only for the first controller, but ", kSettings,
                     " has the authority at ", machine.authority_address));
  const absl::Status updated = exchange_records(context.connection, copy);
  if (absl::IsFailedPrecondition(updated)) return updated;
  ASSIGN_OR_RETURN(MachineFile file, controller_file(copy, machine));
  RETURN_IF_ERROR(add_authority(copy, &file));
  return file;
}

struct ControllerOptions {
  std::string member, copy;
};

absl::StatusOr<int> run_controller(const Context& context, const ControllerOptions& options) {
  const bool has_copy = !options.copy.empty();
  // Without a copy, the error says where to run this command.
  RETURN_IF_ERROR(has_copy ? read_setup_file(options.copy + "/ca.key").status()
                           : make_token(kAuthority, 0).status());
  ASSIGN_OR_RETURN(const ControllerMachine machine, joining_machine(options.member));
  ASSIGN_OR_RETURN(const MachineFile file,
                   has_copy ? first_controller_file(context, options.copy, machine)
                            : controller_file(kAuthority, machine));
  const std::string path = machine.host + ".xce", text = file.json().dump(1) + "\n";
  if (text.size() > kMaxJoinFileBytes)
    return absl::FailedPreconditionError(
        absl::StrCat("the records in ", options.copy, " exceed the 64 MiB of a join file"));
  RETURN_IF_ERROR(write_new_file(path, text, 0600));
  if (context.json)
    print_json(Json{{"file", path}});
  else
    print(absl::StrCat("Copy ", path, " to ", machine.host, ", and run 'xce join ", path,
                       "' there as root. Then delete it: anyone who has it can control the "
                       "cluster.\n"));
  return kOk;
}

}  // namespace

void register_setup(Registry* registry) {
  auto [setup, options] = registry->add_with<SetupOptions>(
      "setup", "set up a cluster by creating a join file for each machine",
      "  xce setup --controllers ctl1,ctl2,ctl3\n"
      "Then copy each file to its machine and run 'xce join FILE' there. See docs/admin/deploy.md\n"
      "for the full procedure.",
      run_setup);
  add_parsed(setup.app, "--controllers", &options.controllers, parse_names,
             "host names of one or three controllers; all machines must be able to resolve them",
             "HOST,...")
      ->required();
  setup.app
      ->add_option(
          "--login-hosts", options.login_hosts,
          "machines from which users submit jobs, besides the controllers, such as login[1-2]")
      ->type_name("HOSTS");
  setup.app->add_option("--dir", options.dir, "directory for the join files")
      ->type_name("DIR")
      ->capture_default_str();
}

void register_token(Registry* registry, CLI::App* pki) {
  auto [token, options] = registry->add_with<TokenOptions>(
      "token", "create a join file for new workers or login hosts",
      "  xce pki token              on the first controller; then 'xce join worker.xce' on the "
      "worker\n"
      "Anyone who has the file can add workers until it expires, and act as the owners of "
      "their jobs. Treat it like a password.",
      run_token, pki);
  CLI::Option* const file = token.app->add_option(
      "FILE", options.file, "the join file to write (default: worker.xce, or login.xce)");
  CLI::Option* const hours =
      token.app->add_option("--hours", options.hours, "number of hours until the join file expires")
          ->check(in_range(int64_t{1}, int64_t{24 * 365}))
          ->capture_default_str();
  CLI::Option* const login = token.app->add_flag(
      "--login", options.login, "for the controllers' login_hosts, which no other file admits");
  token.app->add_flag("--revoke", options.revoke, "revoke all such files instead")
      ->excludes(file)
      ->excludes(hours)
      ->excludes(login);

  auto [controller, machine] = registry->add_with<ControllerOptions>(
      "controller", "create the join file for a new or rebuilt controller's machine",
      "  xce pki controller 2=ctl2    on the first controller; then 'xce join ctl2.xce' on ctl2\n"
      "The file has the certificates and settings of all services. See docs/admin/controllers.md "
      "for the full procedure.",
      run_controller, pki);
  controller.app
      ->add_option("CONTROLLER", machine.member, "its ID and its machine's host name, as ID=HOST")
      ->required();
  controller.app
      ->add_option("--authority", machine.copy,
                   "to rebuild the first controller from another one: your copy of " + kAuthority)
      ->type_name("DIR");
}

}  // namespace xce::cli
