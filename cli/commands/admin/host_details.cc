#include "cli/commands/admin/host_details.h"

#include <algorithm>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_join.h"
#include "cli/commands/admin/device_words.h"
#include "cli/commands/admin/maintenance_windows.h"
#include "cli/commands/jobs/job_table.h"
#include "frontend/session/unstarted_hosts.h"
#include "frontend/text/labels.h"
#include "model/codes/cli.h"
#include "model/codes/coded_status.h"
#include "model/text/words.h"

namespace xce::cli {
namespace {

constexpr uint64_t kHostJobRows = 50;

std::string drain_author(const Host& host) {
  return host.drained_by.empty() ? "automatically" : "by " + printable(host.drained_by);
}

std::string reboot_words(const Host& host) {
  const HostReboot& reboot = host.reboot;
  switch (reboot.phase) {
    case RebootPhase::kNone: return "";
    case RebootPhase::kWaiting:
      if (host.state >= HostState::kUnreachable) return "reboots when it responds again";
      if (host.running_jobs != 0) return "reboots when its jobs have ended";
      return absl::StrCat("reboots after other hosts, ", reboot.at_once, " at a time");
    case RebootPhase::kFailed:
      return (host.drained ? reboot.failure.text() + "; " : "") +
             "holds up other reboots until it is undrained or its reboot is cancelled";
    default:
      return "due back by " + local_time(reboot.issued_ms + int64_t{reboot.timeout_s} * 1000);
  }
}

std::string host_sheet(const Host& host, const std::vector<Reservation>& maintenance,
                       int64_t now_ms) {
  const HostAttrs& attrs = host.attrs;
  const auto at = [now_ms](int64_t ms) {
    return ms == 0 ? std::string()
                   : absl::StrCat(local_time(ms), " (", relative_time(now_ms, ms), ")");
  };
  Sheet sheet(paint("Host " + printable(attrs.name), Colour::kBold, use_colour()));
  sheet.line("State", paint(host_state_word(host), colour_of(host), use_colour()));
  const Instance& instance = host.instance_of_pool;
  if (!host.is_changing_power()) sheet.line("Since", at(host.unreachable_ms));
  sheet.line("Reason",
             printable((instance.stopping() ? instance.reason : host.drain_reason).text()));
  sheet.line("Pool", printable(instance.pool) +
                         (instance.draining() ? ", which stops it once its jobs have ended" : ""));
  sheet.line("Provider ID", printable(instance.provider_id));
  sheet.line("Requested", at(instance.requested_ms));
  if (host.drained_ms != 0) sheet.line("Drained", at(host.drained_ms) + " " + drain_author(host));
  sheet.line("Reserved for", printable(maintenance_words(maintenance, attrs.name)));
  sheet.line("Reboot", printable(reboot_words(host)));
  if (host.drain_reason != attrs.fault) sheet.line("Fault", printable(attrs.fault));
  sheet.line("CPUs", absl::StrCat(host.used_cpus, " of ", attrs.cpus, " allocated"));
  sheet.line("Memory", absl::StrCat(memory_words(host.used_memory_mb), " of ",
                                    memory_words(attrs.memory_mb), " allocated"));
  sheet.line("Gres", printable(gres_use_words(host)));
  sheet.line("Features", printable(absl::StrJoin(attrs.features, ",")));
  sheet.line("Location", printable(host.location));
  if (host.weight != 0) sheet.line("Weight", absl::StrCat(host.weight));
  sheet.line("Address", printable(attrs.address));
  sheet.line("Version", printable(attrs.version));
  sheet.line("Joined", at(host.joined_ms));
  if (const HostLoad& load = host.load; !load.empty()) {
    std::string words = absl::StrCat(load.cpu_percent, "% of the machine's CPUs, and ",
                                     memory_words(load.used_memory_mb), " of its ",
                                     memory_words(load.total_memory_mb), " of memory");
    if (load.boot_ms != 0)  // 0 if the worker cannot read /proc/stat
      absl::StrAppendFormat(&words, "; load average %.2f, up since %s",
                            load.load_average_percent / 100.0, at(load.boot_ms));
    sheet.line("Load", words);
  }
  for (const HostLoss& loss : host.losses)
    sheet.line("Outage", absl::StrCat(at(loss.time_ms), ", which stopped job ", loss.job));
  add_hardware(attrs.hardware, &sheet);
  return sheet.text();
}

}  // namespace

std::string host_reason_words(const Host& host, bool with_author) {
  if (host.instance_of_pool->stopping()) return host.instance_of_pool->reason.text();
  std::string text = host.drain_reason.text();
  if (with_author && host.drained_ms != 0)
    absl::StrAppend(&text, text.empty() ? "(" : " (", drain_author(host), ", ",
                    local_time(host.drained_ms, "%Y-%m-%d %H:%M"), ")");
  if (!host.reboot.empty()) absl::StrAppend(&text, text.empty() ? "" : "; ", reboot_words(host));
  if (const std::string gpus = gpu_fault_words(host.attrs.hardware); !gpus.empty())
    absl::StrAppend(&text, text.empty() ? "" : "; ", gpus);
  return text;
}

absl::StatusOr<int> show_host(const Context& context, const std::string& name) {
  ASSIGN_OR_RETURN(const auto session, Session::open(context.connection));
  ASSIGN_OR_RETURN(const auto hosts, read_possible_hosts(*session));
  const auto host = std::find_if(hosts.begin(), hosts.end(),
                                 [&name](const Host& one) { return one.attrs.name == name; });
  if (host == hosts.end())
    return coded_status(absl::StatusCode::kNotFound, code::kShownHostNotFound(printable(name)));
  if (is_unstarted(*host))
    return absl::NotFoundError(absl::StrCat("host ", name, " is off; pool ",
                                            host->instance_of_pool->pool, " starts it on demand"));
  if (context.json) {
    print_json(json_of(*host));
    return kOk;
  }
  JobFilter filter;
  filter.host = name;
  filter.states = kAliveStates;
  filter.steps = Steps::kNone;
  ASSIGN_OR_RETURN(const JobTable jobs, read_job_table(*session, filter, false, kHostJobRows));
  ASSIGN_OR_RETURN(const int64_t now_ms, session->now_ms());
  print(host_sheet(*host, read_maintenance(*session), now_ms) +
        device_tables(host->attrs.hardware));
  if (jobs.table.rows() != 0) print("\n" + jobs.table.render(terminal_width(), use_colour()));
  if (jobs.more)
    complain(absl::StrCat("only ", kHostJobRows, " jobs are shown; 'xce jobs --host ",
                          printable(name), " --limit 0' shows all jobs"));
  return kOk;
}

}  // namespace xce::cli
