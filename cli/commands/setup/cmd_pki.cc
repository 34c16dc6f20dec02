// xce pki: the cluster's own certificate authority. It works without the controllers, and
// records its certificates in their log when it can.
#include <grp.h>
#include <pwd.h>
#include <unistd.h>

#include <filesystem>
#include <optional>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "cli/commands.h"
#include "cli/commands/admin/cmd_token.h"
#include "cli/commands/setup/cmd_pki_replace.h"
#include "cli/commands/setup/machine_file.h"
#include "cli/commands/setup/record_exchange.h"
#include "common/base/flag_values.h"
#include "common/base/new_file.h"
#include "common/base/user_database.h"
#include "frontend/session/exit_code.h"
#include "model/text/words.h"
#include "model/tls/key_pair.h"

namespace xce::cli {
namespace {

struct PkiOptions {
  std::string dir, role, name;
  int days = net::kCertDays;
  int64_t uid = -1, gid = -1;
  bool install = false;
};

absl::StatusOr<int> run_init(const Context& context, const PkiOptions& options) {
  RETURN_IF_ERROR(net::pki_init(options.dir));
  const std::string certificate = options.dir + "/ca.crt", key = options.dir + "/ca.key";
  if (context.json)
    print_json(Json{{"ca", certificate}, {"key", key}});
  else
    print(absl::StrCat("Created the certificate authority: ", certificate, "\nKeep ", key,
                       " where only administrators can read it; no daemon needs it\n"));
  return kOk;
}

absl::StatusOr<Role> role_of(const std::string& word) {
  for (const Role role :
       {Role::kUser, Role::kWorker, Role::kScheduler, Role::kApiserver, Role::kController})
    if (word == name_of(role)) return role;
  return absl::InvalidArgumentError(
      absl::StrCat("--role '", word, "' must be user, worker, scheduler, apiserver or controller"));
}

// A user's numbers: as given, or as this machine knows them.
absl::Status add_ids(const PkiOptions& options, net::CertIdentity* identity) {
  if (identity->role != Role::kUser) {
    if (options.uid < 0 && options.gid < 0) return absl::OkStatus();
    return absl::InvalidArgumentError("--uid and --gid require --role user");
  }
  int64_t uid = options.uid, gid = options.gid;
  if (uid < 0 || gid < 0) {
    const auto found = unix_user_named(options.name).entry;
    if (!found)
      return absl::InvalidArgumentError(
          absl::StrCat("this machine has no user '", options.name, "'; specify --uid and --gid"));
    if (uid < 0) uid = found->uid;
    if (gid < 0) gid = found->gid;
  }
  identity->has_ids = true;
  identity->uid = static_cast<uint32_t>(uid);
  identity->gid = static_cast<uint32_t>(gid);
  return absl::OkStatus();
}

// Puts a person's certificate into the home directory, where `xce` looks for it. As that person:
// root must not follow somebody's links.
absl::StatusOr<std::string> install(const std::string& name, const net::TlsFiles& files) {
  const passwd* const user = getpwnam(name.c_str());
  if (user == nullptr)
    return absl::NotFoundError(absl::StrCat("this machine has no user '", name, "'"));
  const std::string folder = absl::StrCat(user->pw_dir, "/.config/xce");
  ASSIGN_OR_RETURN(const std::string ca, read_setup_file(files.ca));
  ASSIGN_OR_RETURN(const std::string cert, read_setup_file(files.cert));
  ASSIGN_OR_RETURN(const std::string key, read_setup_file(files.key));
  ASSIGN_OR_RETURN(const Masters masters, find_masters("", {kSettings}));
  if (geteuid() != user->pw_uid && (initgroups(name.c_str(), user->pw_gid) != 0 ||
                                    setgid(user->pw_gid) != 0 || setuid(user->pw_uid) != 0))
    return absl::PermissionDeniedError("only root can install another user's certificate");
  std::error_code error;
  std::filesystem::create_directories(folder, error);  // the next line tells
  RETURN_IF_ERROR(write_new_file(folder + "/ca.crt", ca, 0644));
  const std::string stem = absl::StrCat(folder, "/", name);
  RETURN_IF_ERROR(net::replace_key_pair({stem + ".crt", stem + ".key"}, {cert, key}));
  const std::string settings = folder + "/config.toml";
  const std::string lines =
      absl::StrCat("masters = \"", masters.text, "\"\n", tls_lines(folder, name));
  ASSIGN_OR_RETURN(const std::string old, read_setup_file_if_any(settings));
  if (!old.empty() && old != lines)
    return absl::AlreadyExistsError(absl::StrCat(
        settings,
        " already exists; add these settings to it: ", absl::StrReplaceAll(lines, {{"\n", " "}})));
  RETURN_IF_ERROR(write_new_file(settings, lines, 0600));
  return folder;
}

absl::StatusOr<int> run_issue(const Context& context, const PkiOptions& options) {
  ASSIGN_OR_RETURN(const auto role, role_of(options.role));
  net::CertIdentity identity;
  identity.role = role;
  identity.name = options.name;
  RETURN_IF_ERROR(add_ids(options, &identity));
  if (options.install && role != Role::kUser)
    return absl::InvalidArgumentError("--install requires --role user");
  ASSIGN_OR_RETURN(const auto files, net::pki_issue(options.dir, identity, options.days));
  // The certificate is handed over together with ca.crt.
  const std::string digest = net::pki_digest(net::pki_trust(options.dir).trusted);
  for (const bool by_hand : {false, true})  // earlier certificates of that name count as replaced
    RETURN_IF_ERROR(net::pki_record_follower(options.dir, identity, digest, by_hand));
  if (is_cluster_authority(context.connection, options.dir))
    try_to_record_certificate(context.connection, files.cert);
  if (options.install) {
    ASSIGN_OR_RETURN(const std::string folder, install(options.name, files));
    print(absl::StrCat(options.name, " can use the cluster now; the certificate is installed in ",
                       folder, "\n"));
  } else if (context.json)
    print_json(Json{{"ca", files.ca}, {"cert", files.cert}, {"key", files.key}});
  else
    print(absl::StrCat("--tls-ca ", files.ca, " --tls-cert ", files.cert, " --tls-key ", files.key,
                       "\n"));
  return kOk;
}

// Returns how many listed tokens were revoked. It reports a failure.
absl::StatusOr<int> revoke_user_tokens(const Context& context, const std::string& user) {
  constexpr int kPatienceMs = 2000;
  Connection connection = context.connection;
  if (!connection.deadline_given) connection.deadline_ms = kPatienceMs;
  connection.deadline_given = true;
  connection.notice = false;
  const absl::StatusOr<int> listed = revoke_all_tokens(connection, user);
  if (!listed.ok()) {
    complain(absl::StrCat("the user's tokens may still be valid (", listed.status().message(),
                          "); run: xce token revoke --all --user ", printable(user)));
    return listed;
  }
  if (!context.json) print(all_tokens_revoked_text(user, *listed));
  return *listed;
}

absl::StatusOr<int> run_revoke(const Context& context, const PkiOptions& options) {
  ASSIGN_OR_RETURN(const auto role, role_of(options.role));
  net::CertIdentity identity;
  identity.role = role;
  identity.name = options.name;
  const bool has_cluster = is_cluster_authority(context.connection, options.dir);
  // An old copy of the directory first learns the holder's later certificates.
  absl::Status recorded =
      has_cluster ? exchange_records(context.connection, options.dir) : absl::OkStatus();
  const absl::StatusOr<int> certificates = net::pki_revoke(options.dir, identity);
  // Most users have no certificate of their own, because their host vouches for them.
  const bool has_none = absl::IsNotFound(certificates.status()) && !options.name.empty() &&
                        access((options.dir + "/ca.key").c_str(), R_OK) == 0;
  absl::StatusOr<int> tokens = 0;
  if (role == Role::kUser && (certificates.ok() || has_none))
    tokens = revoke_user_tokens(context, options.name);
  if (has_cluster && recorded.ok() && certificates.ok())
    recorded = exchange_records(context.connection, options.dir);
  if (!recorded.ok())
    complain(absl::StrCat("the controllers have not recorded this revocation (", recorded.message(),
                          "); repeat this command when they are available"));
  if (tokens.ok() && *tokens == 0) RETURN_IF_ERROR(certificates.status());
  const int revoked = certificates.value_or(0);
  const std::string list = options.dir + "/ca.crl";
  Json result = {{"crl", list}, {"revoked", revoked}};
  if (role == Role::kUser) result["revoked_tokens"] = tokens.ok() ? Json(*tokens) : Json();
  if (context.json)
    print_json(result);
  else if (revoked != 0)
    print(absl::StrCat(revoked, revoked == 1 ? " certificate" : " certificates", " of ",
                       net::to_string(identity), " revoked: copy ", list,
                       " to each controller, next to ca.crt; no restart is needed\n"));
  recorded.Update(tokens.status());
  return recorded.ok() ? kOk : exit_code_of(recorded);
}

}  // namespace

void register_pki(Registry* registry) {
  Command& pki = registry->add(
      "pki", "manage the cluster's TLS certificates",
      "  xce pki init /etc/xce/pki\n"
      "  xce pki issue /etc/xce/pki --role controller --name 1    for the controller with ID 1\n"
      "  xce pki issue /etc/xce/pki --role worker --name host1    for the worker on host1\n"
      "  xce pki issue /etc/xce/pki --role user --name ann        for the user ann\n"
      "  xce pki revoke /etc/xce/pki --role user --name ann       for example, after a key is "
      "lost\n"
      "'issue' prints the flags for using the certificate. To renew a certificate, issue it "
      "again;\n"
      "daemons use the new certificate for new connections.");
  pki.app->require_subcommand(1);
  CLI::App* const parent = pki.app;

  auto [init, made] = registry->add_with<PkiOptions>(
      "init", "create a certificate authority: DIR/ca.crt and DIR/ca.key",
      "  xce pki init /etc/xce/pki", run_init, parent);
  init.app->add_option("DIR", made.dir, "directory for the certificate authority")->required();

  auto [issue, issued] = registry->add_with<PkiOptions>(
      "issue", "issue a certificate: DIR/ROLE-NAME.crt and DIR/ROLE-NAME.key",
      "  xce pki issue /etc/xce/pki --role worker --name host1 --days 90", run_issue, parent);
  const CLI::Validator any_id = in_range(int64_t{0}, int64_t{UINT32_MAX});
  issue.app->add_option("DIR", issued.dir, "directory of the certificate authority")->required();
  issue.app->add_option("--role", issued.role, "user, worker, scheduler, apiserver, controller")
      ->required();
  issue.app
      ->add_option("--name", issued.name,
                   "name of the host, user or daemon, or the controller's ID")
      ->required();
  issue.app->add_option("--days", issued.days, "validity in days")
      ->check(in_range(1, net::kCaDays))
      ->capture_default_str();
  issue.app
      ->add_option("--uid", issued.uid,
                   "UID for a user certificate (default: looked up on this machine)")
      ->check(any_id);
  issue.app
      ->add_option("--gid", issued.gid,
                   "GID for a user certificate (default: looked up on this machine)")
      ->check(any_id);

  issue.app->add_flag("--install", issued.install,
                      "install a user certificate in that user's home directory");

  auto [revoke, revoked] = registry->add_with<PkiOptions>(
      "revoke",
      "revoke all certificates of a user, host or daemon (adds them to DIR/ca.crl), and a user's "
      "tokens",
      "  xce pki revoke /etc/xce/pki --role user --name ann", run_revoke, parent);
  revoke.app->add_option("DIR", revoked.dir, "directory of the certificate authority")->required();
  revoke.app
      ->add_option("--role", revoked.role,
                   "role of the certificates' owner, such as user or worker")
      ->required();
  revoke.app
      ->add_option("--name", revoked.name,
                   "name of the user, host or daemon, or the controller's ID")
      ->required();

  register_pki_replace(registry, parent);
  register_token(registry, parent);
  register_join(registry, parent);
}

}  // namespace xce::cli
