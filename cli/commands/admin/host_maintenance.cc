#include "cli/commands/admin/host_maintenance.h"

#include <algorithm>
#include <map>
#include <utility>

#include "absl/strings/str_cat.h"
#include "model/codes/cli.h"
#include "model/codes/coded_status.h"
#include "model/text/words.h"
#include "model/types/host_names.h"

namespace xce::cli {
namespace {

struct DrainProgress {
  enum Kind { kBusy, kEmpty, kAbandoned };
  Kind kind;
  std::string text;
};

// `host` is null if it no longer exists.
DrainProgress drain_progress(const Host* host) {
  if (host == nullptr) return {DrainProgress::kEmpty, "was removed from the cluster"};
  if (host->instance_of_pool->stopping()) return {DrainProgress::kEmpty, "is stopping"};
  if (!host->drained) return {DrainProgress::kAbandoned, "was returned to service"};
  const bool lost = host->state >= HostState::kUnreachable && !host->is_changing_power();
  if (const uint32_t jobs = host->running_jobs; jobs != 0)
    return {DrainProgress::kBusy, absl::StrCat(lost ? "is not responding and " : "", "has ", jobs,
                                               jobs == 1 ? " job" : " jobs", "; waiting")};
  if (host->unfenced.empty())
    return {DrainProgress::kEmpty, lost ? "is empty, but not responding" : "is empty"};
  if (lost) return {DrainProgress::kAbandoned, "is not responding, and may still run lost jobs"};
  return {DrainProgress::kBusy, "is stopping its lost jobs; waiting"};
}

struct RebootFlags {
  HostControl control;
  std::vector<std::string> lists;
  bool cancel = false;
};

absl::StatusOr<AfterReboot> parse_after_reboot(const std::string& word) {
  if (word == "keep") return AfterReboot::kKeep;
  if (word == "resume") return AfterReboot::kResume;
  if (word == "drain") return AfterReboot::kDrain;
  return absl::InvalidArgumentError("must be keep, resume or drain");
}

absl::StatusOr<uint32_t> parse_reboot_timeout(const std::string& text) {
  ASSIGN_OR_RETURN(const uint32_t seconds, parse_duration_s(text));
  if (seconds == 0 || seconds > kMaxRebootTimeoutS)
    return absl::InvalidArgumentError("must be from 1 second to 24 hours");
  return seconds;
}

// Turns "all hosts" into a list without the hosts of pools that cannot reboot, if there are any.
absl::Status leave_out_pool_hosts(Session& session, HostControl* control) {
  ASSIGN_OR_RETURN(const auto hosts,
                   session.read<std::vector<Host>>("cannot list hosts", client::hosts));
  std::vector<std::string> chosen, left_out;
  for (const Host& host : hosts) {
    if (host.is_changing_power()) continue;
    const bool is_left_out = !host.instance_of_pool.empty() && !host.attrs.can_reboot;
    (is_left_out ? left_out : chosen).push_back(host.attrs.name);
  }
  if (left_out.empty() || chosen.empty() || chosen.size() > kMaxHostsPerRequest)
    return absl::OkStatus();
  complain(absl::StrCat("leaving out the hosts of pools that have no reboot program: ",
                        printable(fold(left_out))));
  control->all = false;
  control->hosts = std::move(chosen);
  return absl::OkStatus();
}

absl::StatusOr<int> run_host_reboot(const Context& context, const RebootFlags& flags) {
  HostControl control = flags.control;
  control.action = flags.cancel ? HostAction::kCancelReboot : HostAction::kReboot;
  ASSIGN_OR_RETURN(control.hosts, expand_host_lists(flags.lists));
  if (control.hosts.empty() != control.all)
    return absl::InvalidArgumentError("specify either hosts or --all");
  ASSIGN_OR_RETURN(const auto session, Session::open(context.connection));
  if (control.all && !flags.cancel) RETURN_IF_ERROR(leave_out_pool_hosts(*session, &control));
  Result result;
  ASSIGN_OR_RETURN(const int changed,
                   session->write(flags.cancel ? "cannot cancel the reboot" : "cannot reboot",
                                  control, &result));
  const std::string hosts = absl::StrCat(changed, changed == 1 ? " host" : " hosts");
  if (context.json)
    print_json(Json{{"changed", changed}});
  else if (flags.cancel)
    print(absl::StrCat("Cancelled the reboot of ", hosts, "\n"));
  else
    print(absl::StrCat(hosts, " will reboot when idle; 'xce hosts' shows the progress\n"));
  return kOk;
}

}  // namespace

absl::StatusOr<std::vector<std::string>> expand_host_lists(const std::vector<std::string>& lists) {
  std::vector<std::string> names;
  for (const std::string& list : lists) {
    if (list.find_first_of("[,") == std::string::npos) {
      names.push_back(list);
    } else {
      ASSIGN_OR_RETURN(const HostNames parsed, HostNames::parse(list));
      for (std::string& name : parsed.expand(kMaxHostsPerRequest + 1))
        names.push_back(std::move(name));
    }
    if (names.size() > kMaxHostsPerRequest)
      return absl::InvalidArgumentError(
          absl::StrCat("too many hosts; the limit is ", kMaxHostsPerRequest));
  }
  return names;
}

absl::StatusOr<int> wait_until_empty(const Context& context, Session& session,
                                     const std::vector<std::string>& names, int64_t timeout_ms) {
  constexpr int kDrainPollMs = 250;  // plus a millisecond per host of the cluster
  const int64_t until_ms = timeout_ms == 0 ? 0 : steady_ms() + timeout_ms;
  std::map<std::string, std::string> printed;
  for (std::vector<std::string> busy = names;;) {
    std::vector<Host> hosts;
    RETURN_IF_ERROR(session
                        .follow("waiting for the jobs on " + printable(fold(busy)), until_ms,
                                [&hosts](xcecli_ctx_t ctx) {
                                  hosts.clear();
                                  return client::hosts(ctx, &hosts);
                                })
                        .status());
    std::map<std::string, const Host*> by_name;
    for (const Host& host : hosts) by_name[host.attrs.name] = &host;
    std::vector<std::string> abandoned;
    busy.clear();
    for (const std::string& name : names) {
      const DrainProgress now = drain_progress(by_name[name]);
      if (now.kind == DrainProgress::kBusy) busy.push_back(name);
      if (now.kind == DrainProgress::kAbandoned) abandoned.push_back(name);
      if (std::exchange(printed[name], now.text) != now.text && !context.json)
        print(absl::StrCat(printable(name), " ", now.text, "\n"));
    }
    if (!abandoned.empty())
      return coded_status(absl::StatusCode::kAborted,
                          code::kDrainWaitAbandoned(printable(fold(abandoned))));
    if (busy.empty()) return kOk;
    int64_t pause_ms = kDrainPollMs + static_cast<int64_t>(hosts.size());
    if (until_ms != 0) pause_ms = std::clamp<int64_t>(until_ms - steady_ms(), 1, pause_ms);
    sleep_ms(static_cast<int>(pause_ms));
  }
}

void register_host_reboot(Registry* registry, CLI::App* host) {
  auto [command, flags] = registry->add_with<RebootFlags>(
      "reboot", "reboot hosts as they become idle, and return them to service",
      "  xce host reboot 'n[1-8]' --reason 'new kernel'\n"
      "  xce host reboot --all --at-once 10\n"
      "  xce host reboot --all --cancel",
      run_host_reboot, host);
  CLI::App* const app = command.app;
  HostControl& control = flags.control;
  app->add_option("HOST", flags.lists, "hosts, or lists such as n[1-8]");
  app->add_flag("--all", control.all, "all hosts");
  CLI::Option* const cancel =
      app->add_flag("--cancel", flags.cancel, "cancel the reboots that have not begun");
  app->add_option("--reason", control.reason, "reason to show to other users")
      ->type_name("TEXT")
      ->excludes(cancel);
  add_parsed(app, "--at-once", &control.at_once, number<uint32_t>(1, kMaxHostsPerRequest),
             "maximum number of hosts that are rebooting or have failed to (default: a third of "
             "the cluster, from 1 to 4)",
             "N")
      ->excludes(cancel);
  add_parsed(app, "--timeout", &control.timeout_s, parse_reboot_timeout,
             "time for a host to reboot and pass its health check (default: 15m)", "TIME")
      ->excludes(cancel);
  app->add_flag("--keep-scheduling", control.keep_scheduling,
                "let jobs start on hosts that wait for their reboot")
      ->excludes(cancel);
  add_parsed(
      app, "--after", &control.after, parse_after_reboot,
      "keep (default): a drained host stays drained; resume: undrain it; drain: drain each host",
      "STATE")
      ->excludes(cancel);
}

}  // namespace xce::cli
