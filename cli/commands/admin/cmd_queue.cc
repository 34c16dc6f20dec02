// xce queues, xce queue add|modify|remove|open|close|start|stop|show: the queues and who may do
// what in them.
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "cli/commands.h"
#include "cli/commands/settings/add_settings.h"
#include "frontend/review/review.h"
#include "common/base/status_macros.h"
#include "model/codes/cli.h"
#include "model/codes/coded_status.h"
#include "model/text/words.h"

namespace xce::cli {
namespace {

struct QueueOptions {
  std::vector<std::string> names;
  GivenOptions given;
  bool quiet = false;
};

struct Verb {
  const char* name;
  QueueAction action;
  const char* done;
  const char* help;
};
constexpr Verb kAdd = {"add", QueueAction::kCreate, "Added", "create a queue"};
constexpr Verb kModify = {"modify", QueueAction::kUpdate, "Modified",
                          "change only the given settings of a queue"};
constexpr Verb kVerbs[] = {
    {"remove", QueueAction::kRemove, "Removed", "remove queues that have no jobs left"},
    {"open", QueueAction::kOpen, "Opened", "accept submissions again"},
    {"close", QueueAction::kClose, "Closed", "refuse new submissions; existing jobs still run"},
    {"start", QueueAction::kStart, "Started", "resume starting jobs in stopped queues"},
    {"stop", QueueAction::kStop, "Stopped", "stop starting jobs; running jobs continue"},
};

// Makes the same change of each queue that the options name.
absl::StatusOr<int> change_queues(const Context& context, const QueueOptions& options,
                                  const Verb& verb, QueueControl control) {
  ASSIGN_OR_RETURN(const auto session, Session::open(context.connection));
  const auto change = [&](const std::string& name) -> Change {
    control.queue.name = name;
    return {control, absl::StrCat(verb.name, " queue ", name),
            absl::StrCat(verb.done, " queue ", name)};
  };
  const SettingsReview review(*session, options.quiet);
  ASSIGN_OR_RETURN(const int code,
                   change_each(context, *session, "queues", options.names, options.quiet, change));
  review.report();
  return code;
}

absl::StatusOr<int> run_add(const Context& context, const QueueOptions& options) {
  QueueControl control{QueueAction::kCreate, {}, 0};
  RETURN_IF_ERROR(apply_options(options.given, settings_of(&control.queue)).status());
  return change_queues(context, options, kAdd, control);
}

absl::StatusOr<int> run_modify(const Context& context, const QueueOptions& options) {
  QueueControl control{QueueAction::kUpdate, {}, 0};
  ASSIGN_OR_RETURN(const uint64_t mask, apply_options(options.given, settings_of(&control.queue)));
  set_changes(mask, &control);
  if (mask == 0)
    return absl::InvalidArgumentError("nothing to change; see 'xce queue modify --help'");
  return change_queues(context, options, kModify, control);
}

// ---- listing

std::string time_words(uint32_t s) {
  return s == 0 ? std::string("-") : clock_duration(static_cast<int64_t>(s) * 1000);
}
std::string count_or(uint32_t n, const char* none) {
  return n == 0 ? std::string(none) : absl::StrCat(n);
}

Cell yes_no(bool yes) { return {yes ? "yes" : "no", yes ? Colour::kGreen : Colour::kRed}; }

absl::StatusOr<int> run_list(const Context& context) {
  return show_list<Queue>(context, "queues", client::queues,
                          {{"QUEUE", Align::kLeft, 30},
                           {"PRIORITY", Align::kRight, 0, 1},
                           {"OPEN"},
                           {"STARTS JOBS"},
                           {"PENDING", Align::kRight},
                           {"RUNNING", Align::kRight},
                           {"MAX TIME", Align::kRight},
                           {"DEFAULT TIME", Align::kRight, 0, 2}},
                          [](const Queue& queue) -> std::vector<Cell> {
                            return {absl::StrCat(queue.name, queue.is_default ? " (default)" : ""),
                                    absl::StrCat(queue.priority),
                                    yes_no(queue.open),
                                    yes_no(queue.active),
                                    absl::StrCat(queue.pending),
                                    absl::StrCat(queue.running),
                                    time_words(queue.max_time_s),
                                    time_words(queue.default_time_s)};
                          });
}

std::string sheet_of(const Queue& queue) {
  Sheet sheet(
      absl::StrCat("Queue ", printable(queue.name), queue.is_default ? " (the default)" : ""), 21);
  sheet.line("Open", queue.open ? "yes" : "no: submissions are refused");
  sheet.line("Starts jobs", queue.active ? "yes" : "no: stopped");
  sheet.line("Jobs", absl::StrCat(queue.pending, " pending, ", queue.running, " running"));
  sheet.line("Priority", absl::StrCat(queue.priority));
  sheet.line("Priority factor", count_or(queue.priority_factor, ""));
  sheet.line("Default time", queue.default_time_s == 0 ? "none" : time_words(queue.default_time_s));
  sheet.line("Maximum time", queue.max_time_s == 0 ? "any" : time_words(queue.max_time_s));
  sheet.line("Running jobs", count_or(queue.max_running, "any number"));
  sheet.line("Running jobs per user", count_or(queue.max_running_per_user, "any number"));
  sheet.line("CPUs per user", count_or(queue.max_cpus_per_user, "any number"));
  sheet.line("Pending jobs per user", count_or(queue.max_pending_per_user, "any number"));
  if (queue.allowed_users.empty() && queue.allowed_groups.empty()) sheet.line("For", "everybody");
  if (!queue.allowed_users.empty())
    sheet.line("For users", printable(absl::StrJoin(queue.allowed_users, ", ")));
  if (!queue.allowed_groups.empty())
    sheet.line("For groups", printable(absl::StrJoin(queue.allowed_groups, ", ")));
  sheet.line("Accounts", printable(absl::StrJoin(queue.allowed_accounts, ", ")));
  sheet.line("Qualities of service", printable(absl::StrJoin(queue.allowed_qos, ", ")));
  sheet.line("Sub-accounts", queue.allow_sub_accounts ? "allowed" : "");
  sheet.line("Denied accounts", printable(absl::StrJoin(queue.denied_accounts, ", ")));
  sheet.line("Denied QOS", printable(absl::StrJoin(queue.denied_qos, ", ")));
  sheet.line("Limits of QOS", printable(queue.limits_qos));
  sheet.line("Billing weights", printable(queue.billing_weights));
  sheet.line("Hosts", queue.hosts.empty() ? "all" : printable(queue.hosts));
  sheet.line("Hosts per job", count_or(queue.max_nodes, "any number"));
  std::string per_cpu;
  if (queue.default_memory_per_cpu_mb != 0)
    per_cpu = exact_memory_words(queue.default_memory_per_cpu_mb) + " by default";
  if (queue.max_memory_per_cpu_mb != 0)
    per_cpu += (per_cpu.empty() ? "" : ", ") + exact_memory_words(queue.max_memory_per_cpu_mb) +
               " at most";
  if (!per_cpu.empty()) sheet.line("Memory per CPU", per_cpu);
  if (queue.default_memory_per_cpu_mb == 0 && (queue.default_memory_mb != 0 || queue.all_memory))
    sheet.line(
        "Memory per host",
        (queue.default_memory_mb != 0 ? exact_memory_words(queue.default_memory_mb) : "all") +
            " by default");
  if (queue.ignore_memory || queue.soft_memory)
    sheet.line("Memory", queue.ignore_memory ? "neither reserved nor limited" : "not limited");
  sheet.line("Preemptible", queue.preemptible ? "yes, by queues of higher priority" : "no");
  if (queue.min_run_s != 0) sheet.line("Minimum run time", time_words(queue.min_run_s));
  if (queue.exclusive) sheet.line("Exclusive", "each job gets whole hosts");
  if (queue.requeue) sheet.line("Requeue", "by default, when a host is lost");
  if (queue.no_requeue) sheet.line("Requeue", "only with --requeue, also for sbatch");
  if (queue.grace_s != 0) sheet.line("Grace period", time_words(queue.grace_s));
  if (queue.preempt_notice_s != 0)
    sheet.line("Notice of preemption", time_words(queue.preempt_notice_s));
  if (queue.idle_gpu_warn_s != 0)
    sheet.line("Idle GPU warning", "after " + time_words(queue.idle_gpu_warn_s));
  if (queue.idle_gpu_end_s != 0)
    sheet.line("Idle GPUs end a job", "after " + time_words(queue.idle_gpu_end_s));
  if (queue.kill_on_bad_exit) sheet.line("When a task fails", "srun stops the others by default");
  if (queue.wait_time_s != 0) sheet.line("Default of srun --wait", time_words(queue.wait_time_s));
  return sheet.text();
}

absl::StatusOr<int> run_show(const Context& context, const std::string& name) {
  if (name.empty()) return run_list(context);
  ASSIGN_OR_RETURN(auto session, Session::open(context.connection));
  ASSIGN_OR_RETURN(const auto queues,
                   session->read<std::vector<Queue>>("cannot list queues", client::queues));
  for (const Queue& queue : queues) {
    if (queue.name != name) continue;
    if (context.json)
      print_json(json_of(queue));
    else
      print(sheet_of(queue));
    return kOk;
  }
  return coded_status(absl::StatusCode::kNotFound, code::kShownQueueNotFound(name));
}

void add_fields(CLI::App* app, QueueOptions* options) {
  app->add_option("NAME", options->names, "the queue")->required()->expected(1);
  add_settings<Queue>(app, &options->given);
  app->add_flag("--quiet", options->quiet, "print nothing");
}

}  // namespace

void register_queues(Registry* registry) {
  registry->add("queues", "list the queues; the same as 'xce queue show'", "  xce queues").run = run_list;
  Command& queue =
      registry->add("queue", "manage queues: show, add, modify, remove, open, close, start, stop",
                    "  xce queue add night --priority -10 --max-time 8h\n"
                    "  xce queue modify lab --allow-groups physics --hosts n[1-64]\n"
                    "  xce queue show night");
  queue.app->require_subcommand(1);
  auto [add, added] = registry->add_with<QueueOptions>(
      kAdd.name, kAdd.help, "  xce queue add night --priority -10 --preemptible yes", run_add,
      queue.app);
  add_fields(add.app, &added);
  auto [modify, modified] = registry->add_with<QueueOptions>(
      kModify.name, kModify.help, "  xce queue modify night --max-running 20", run_modify,
      queue.app);
  add_fields(modify.app, &modified);
  auto [show, shown] = registry->add_with<std::string>(
      "show", "show a queue's settings", "  xce queue show night", run_show, queue.app);
  show.app->add_option("NAME", shown, "the queue (default: list all queues)");
  for (const Verb& verb : kVerbs) {
    const auto run = [&verb](const Context& context, const QueueOptions& options) {
      return change_queues(context, options, verb, {verb.action, {}, 0});
    };
    auto [command, options] = registry->add_with<QueueOptions>(
        verb.name, verb.help, absl::StrCat("  xce queue ", verb.name, " night"), run, queue.app);
    command.app->add_option("NAME", options.names, "queues")->required();
    command.app->add_flag("--quiet", options.quiet, "print nothing");
  }
}

}  // namespace xce::cli
