// xce queues, xce queue add|modify|remove|open|close|start|stop|show: the queues and who may do
// what in them.
#include <algorithm>
#include <limits>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "cli/commands.h"
#include "libxce/base/flag_values.h"
#include "libxce/base/status_macros.h"
#include "libxce/codes/cli.h"
#include "libxce/codes/coded_status.h"
#include "libxce/model/host_names.h"
#include "libxce/text/no_limit.h"
#include "libxce/text/words.h"

namespace xce::cli {
namespace {

struct QueueOptions {
  std::vector<std::string> names;
  QueueControl control{QueueAction::kCreate, {}, 0};  // but for the name
  bool quiet = false;
};

// "none", for 0, or what `parse` makes of a text.
template <typename Parse>
auto or_none(Parse parse) {
  return [parse](const std::string& text) -> decltype(parse(text)) {
    if (text == "none") return 0;
    return parse(text);
  };
}

// The same for a limit, which can also be "unlimited".
template <typename Parse>
auto or_no_limit(Parse parse) {
  return [parse](const std::string& text) -> decltype(parse(text)) {
    if (means_no_limit(text)) return 0;
    return parse(text);
  };
}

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
  return change_each(context, "queues", options.names, options.quiet,
                     [&](const std::string& name) -> Change {
                       control.queue.name = name;
                       return {control, absl::StrCat(verb.name, " queue ", name),
                               absl::StrCat(verb.done, " queue ", name)};
                     });
}

absl::StatusOr<int> run_add(const Context& context, const QueueOptions& options) {
  QueueControl control = options.control;
  control.mask = 0;
  return change_queues(context, options, kAdd, control);
}

absl::StatusOr<int> run_modify(const Context& context, const QueueOptions& options) {
  QueueControl control = options.control;
  control.action = QueueAction::kUpdate;
  if (control.mask == 0)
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
  if (queue.default_memory_per_cpu_mb != 0)
    sheet.line("Memory per CPU",
               exact_memory_words(queue.default_memory_per_cpu_mb) + " by default");
  sheet.line("Preemptible", queue.preemptible ? "yes, by queues of higher priority" : "no");
  if (queue.min_run_s != 0) sheet.line("Minimum run time", time_words(queue.min_run_s));
  if (queue.requeue) sheet.line("Requeue", "by default, when a host is lost");
  if (queue.grace_s != 0) sheet.line("Grace period", time_words(queue.grace_s));
  if (queue.idle_gpu_warn_s != 0)
    sheet.line("Idle GPU warning", "after " + time_words(queue.idle_gpu_warn_s));
  if (queue.idle_gpu_end_s != 0)
    sheet.line("Idle GPUs end a job", "after " + time_words(queue.idle_gpu_end_s));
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
  constexpr int64_t kMax = std::numeric_limits<int32_t>::max();
  Queue& queue = options->control.queue;
  // An option for a field, which has that bit in the mask.
  const auto add = [&](const char* names, uint32_t bit, auto* field, const auto& parse,
                       const char* type, const char* help) {
    const auto read = [=](const std::string& text) {
      options->control.mask |= bit;
      return parse(text);
    };
    return add_parsed(app, names, field, read, help, type);
  };
  const auto time = or_none(parse_duration_s);
  const auto count = or_none(number<uint32_t>(0, UINT32_MAX));
  const auto time_limit = or_no_limit(parse_duration_s);
  const auto limit = or_no_limit(number<uint32_t>(0, UINT32_MAX));
  const auto names = [](const std::string& text) { return parse_names(text == "all" ? "" : text); };
  const auto hosts = [](const std::string& text) -> absl::StatusOr<std::string> {
    RETURN_IF_ERROR(HostNames::parse(text).status());
    return text == "all" ? "" : text;
  };
  const auto memory = [](const std::string& text) -> absl::StatusOr<uint32_t> {
    ASSIGN_OR_RETURN(const uint64_t mb, parse_memory_mb(text));
    return static_cast<uint32_t>(std::min<uint64_t>(mb, UINT32_MAX));
  };
  const auto yes = [](const std::string& text) -> absl::StatusOr<bool> { return text == "yes"; };
  app->add_option("NAME", options->names, "the queue")->required()->expected(1);
  add("-p,--priority", XCE_QUEUE_PRIORITY, &queue.priority, number<int32_t>(-kMax, kMax), "N",
      "jobs with a higher value start first");
  add("--priority-factor", bit_of(QueueChange::priority_factor), &queue.priority_factor, count, "N",
      "the queue's part in weighted priorities, relative to the other queues, or 'none'");
  add("--default-time", XCE_QUEUE_DEFAULT_TIME, &queue.default_time_s, time_limit, "TIME",
      "default time limit for jobs, such as 90 (seconds), 10:00 or 2h, or 'none'");
  add("--max-time", XCE_QUEUE_MAX_TIME, &queue.max_time_s, time_limit, "TIME",
      "longest time limit that a job may ask for");
  add("--max-running", XCE_QUEUE_MAX_RUNNING, &queue.max_running, limit, "N",
      "maximum number of running jobs, or 'none' for no limit");
  add("--max-running-per-user", XCE_QUEUE_MAX_RUNNING_PER_USER, &queue.max_running_per_user, limit,
      "N", "maximum number of running jobs per user");
  add("--max-cpus-per-user", XCE_QUEUE_MAX_CPUS_PER_USER, &queue.max_cpus_per_user, limit, "N",
      "maximum number of CPUs in use per user");
  add("--max-pending-per-user", XCE_QUEUE_MAX_PENDING_PER_USER, &queue.max_pending_per_user, limit,
      "N", "maximum number of pending jobs per user");
  add("--allow-users", XCE_QUEUE_ALLOWED_USERS, &queue.allowed_users, names, "LIST",
      "users who may submit jobs, such as ann,bob, or 'all'");
  add("--allow-groups", XCE_QUEUE_ALLOWED_GROUPS, &queue.allowed_groups, names, "LIST",
      "groups whose members may submit jobs, such as physics,staff, or 'all'");
  add("--allow-accounts", XCE_QUEUE_ALLOWED_ACCOUNTS, &queue.allowed_accounts, names, "LIST",
      "accounts that may use the queue, such as physics,lab, or 'all'");
  add("--allow-qos", XCE_QUEUE_ALLOWED_QOS, &queue.allowed_qos, names, "LIST",
      "QOS names allowed in the queue, or 'all'");
  add("--allow-sub-accounts", bit_of(QueueChange::allow_sub_accounts), &queue.allow_sub_accounts,
      yes, "yes|no", "whether --allow-accounts includes sub-accounts")
      ->check(one_of({"yes", "no"}).description(""));
  const auto denied = [](const std::string& text) {
    return parse_names(text == "none" ? "" : text);
  };
  const auto word = [](const std::string& text) -> absl::StatusOr<std::string> {
    return text == "none" ? "" : text;
  };
  add("--deny-accounts", bit_of(QueueChange::denied_accounts), &queue.denied_accounts, denied,
      "LIST", "accounts that may not use the queue (includes their sub-accounts), or 'none'");
  add("--deny-qos", bit_of(QueueChange::denied_qos), &queue.denied_qos, denied, "LIST",
      "QOS names not allowed in the queue, or 'none'");
  add("--limits-qos", bit_of(QueueChange::limits_qos), &queue.limits_qos, word, "QOS",
      "QOS whose limits and budgets apply to all jobs in the queue, or 'none'");
  add("--billing-weights", bit_of(QueueChange::billing_weights), &queue.billing_weights, word,
      "LIST",
      "cost of each resource for billing budgets, such as cpu=1,mem=0.25G,gres/gpu=8, or 'none'");
  add("--hosts", XCE_QUEUE_HOSTS, &queue.hosts, hosts, "LIST",
      "hosts that run the queue's jobs, such as n[1-64], or 'all'");
  add("--max-nodes", XCE_QUEUE_MAX_NODES, &queue.max_nodes, limit, "N",
      "maximum number of hosts per job");
  add("--memory-per-cpu", XCE_QUEUE_DEFAULT_MEMORY_PER_CPU, &queue.default_memory_per_cpu_mb,
      or_none(memory), "SIZE", "default memory per CPU, such as 2G, or 'none'");
  add("--preemptible", XCE_QUEUE_PREEMPTIBLE, &queue.preemptible, yes, "yes|no",
      "requeue this queue's running jobs when a higher-priority queue needs their hosts")
      ->check(one_of({"yes", "no"}).description(""));
  add("--min-run-time", bit_of(QueueChange::min_run_s), &queue.min_run_s, time, "TIME",
      "do not preempt a job before it has run this long, or 'none'");
  add("--idle-gpu-warn", bit_of(QueueChange::idle_gpu_warn_s), &queue.idle_gpu_warn_s, time, "TIME",
      "warn a job when all its GPUs have been idle this long, or 'none'");
  add("--idle-gpu-end", bit_of(QueueChange::idle_gpu_end_s), &queue.idle_gpu_end_s, time, "TIME",
      "end a job when all its GPUs have been idle this long, or 'none'");
  add("--requeue", bit_of(QueueChange::requeue), &queue.requeue, yes, "yes|no",
      "requeue batch jobs by default when one of their hosts is lost")
      ->check(one_of({"yes", "no"}).description(""));
  add("--grace", bit_of(QueueChange::grace_s), &queue.grace_s, time, "TIME",
      "time between SIGTERM and SIGKILL when a job is stopped; a job may request less, but not "
      "more ('none': use the default of 5 s)");
  app->add_flag_callback(
      "--default",
      [options] {
        options->control.queue.is_default = true;
        options->control.mask |= XCE_QUEUE_DEFAULT;
      },
      "make this the default queue");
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
