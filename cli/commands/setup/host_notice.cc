#include "cli/commands/setup/host_notice.h"

#include <unistd.h>

#include <cerrno>
#include <cstring>
#include <string>

#include "absl/strings/str_cat.h"
#include "cli/commands/setup/machine_file.h"
#include "cli/commands/setup/private_worker.h"
#include "libxce/client/context_link.h"
#include "model/codes/coded_status.h"
#include "model/text/words.h"

namespace xce::cli {
namespace {

constexpr size_t kMaxNoticeBytes = 1000;

struct NoticeOptions {
  std::string host, reason, dir;
};

PoolControl notice_about(const std::string& host, const std::string& reason) {
  InstanceChange change{InstanceAction::kNotice, host};
  change.reason = CodedText(reason);
  return {0, {change}};
}

// How the worker of this settings file connects.
absl::StatusOr<client::Settings> worker_settings(const std::string& file) {
  if (access(file.c_str(), R_OK) != 0)
    return absl::FailedPreconditionError(
        absl::StrCat("cannot read the worker's settings in ", file, ": ", std::strerror(errno),
                     "; name a host, or give --dir the directory of 'xce join --run'"));
  client::Settings settings;
  settings.role = Role::kWorker;
  ASSIGN_OR_RETURN(settings.peers, find_text("worker.peers", "ctl1:9990", {file}));
  if (settings.peers.empty()) {
    ASSIGN_OR_RETURN(settings.peers, find_text("masters", "ctl1:9990", {file}));
  }
  ASSIGN_OR_RETURN(settings.name, find_text("worker.name", "node1", {file}));
  ASSIGN_OR_RETURN(settings.tls_ca, find_text("worker.tls_ca", "ca.crt", {file}));
  ASSIGN_OR_RETURN(settings.tls_cert, find_text("worker.tls_cert", "worker.crt", {file}));
  ASSIGN_OR_RETURN(settings.tls_key, find_text("worker.tls_key", "worker.key", {file}));
  if (settings.name.empty()) {
    char name[256] = "";
    gethostname(name, sizeof name - 1);
    settings.name = name;
  }
  return settings;
}

// Returns the host's name.
absl::StatusOr<std::string> send_as_worker(const Connection& connection,
                                           const NoticeOptions& options) {
  ASSIGN_OR_RETURN(
      client::Settings settings,
      worker_settings(options.dir.empty() ? kSettings : private_settings_path(options.dir)));
  if (settings.peers.empty() || connection.masters.origin == "--masters")
    settings.peers = connection.masters.text;
  settings.call_deadline_ms = connection.deadline_ms;
  std::string problem;
  const client::ContextPtr context = client::make_context(settings, &problem);
  if (context == nullptr)
    return absl::FailedPreconditionError("cannot act as this host's worker: " + problem);
  int status = xcecli_start(context.get());
  if (status >= 0)
    status = client::write(context.get(), notice_about(settings.name, options.reason));
  if (status >= 0) return settings.name;
  const CodedText why = client::last_failure(status);
  return coded_status(code_of(status),
                      why.with_text("cannot send the notice: " + printable(why.text())));
}

absl::StatusOr<int> run_notice(const Context& context, const NoticeOptions& options) {
  if (options.reason.size() > kMaxNoticeBytes)
    return absl::InvalidArgumentError(
        absl::StrCat("--reason must be at most ", kMaxNoticeBytes, " bytes long"));
  std::string host = options.host;
  if (host.empty()) {
    ASSIGN_OR_RETURN(host, send_as_worker(context.connection, options));
  } else {
    ASSIGN_OR_RETURN(const auto session, Session::open(context.connection));
    RETURN_IF_ERROR(
        session->write("cannot send the notice", notice_about(host, options.reason)).status());
  }
  if (context.json)
    print_json(Json{{"host", host}});
  else
    print(absl::StrCat(printable(host), " is draining, and its jobs have been notified\n"));
  return kOk;
}

}  // namespace

void register_host_notice(Registry* registry, CLI::App* host) {
  auto [command, options] = registry->add_with<NoticeOptions>(
      "notice", "report that a host is about to go away, so that its jobs can move in time",
      "  xce host notice n1 --reason maintenance    as an administrator\n"
      "  xce host notice --reason spot              as root on the host itself",
      run_notice, host);
  CLI::Option* const name =
      add_parsed(command.app, "HOST", &options.host, parse_text,
                 "the host (default: this one, with its worker's certificate)", "");
  command.app->add_option("--reason", options.reason, "reason to show to users")->type_name("TEXT");
  add_parsed(command.app, "--dir", &options.dir, parse_text,
             "the directory that was given to 'xce join --run'", "DIR")
      ->excludes(name);
}

}  // namespace xce::cli
