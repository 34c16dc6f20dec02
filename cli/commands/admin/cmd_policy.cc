// xce account, qos and license: what jobs are charged to, and what these may have.
#include <cmath>
#include <cstdint>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_join.h"
#include "cli/commands.h"
#include "cli/commands/settings/add_settings.h"
#include "frontend/review/kept_grants.h"
#include "frontend/review/review.h"
#include "frontend/session/terminal.h"
#include "model/accounting/budget.h"
#include "model/accounting/inheritance.h"
#include "model/accounting/quota.h"
#include "common/base/status_macros.h"
#include "model/codes/cli.h"
#include "model/codes/coded_status.h"
#include "model/types/policy.h"
#include "model/text/words.h"

namespace xce::cli {
namespace {

struct PolicyOptions {
  std::string name;
  std::vector<std::string> users;  // of an account: they are meant, not it
  GivenOptions given;
  bool quiet = false, reset_usage = false;
};

struct Kind {
  PolicyKind kind;
  const char* name;
  const char* list;  // in JSON
  const char* help;
  const char* examples;
  std::vector<Column> (*columns)();
  std::vector<Cell> (*row)(const Policy& policy);
  void (*add_options)(CLI::App* app, GivenOptions* given);
};

enum Verb { kAdd, kModify, kRemove };
constexpr const char* kVerbs[][3] = {
    {"add", "Added", "add an entry"},
    {"modify", "Modified", "change only the given settings"},
    {"remove", "Removed", "remove an entry; existing jobs are not changed"},
};

CodedText unknown_policy(const Policy& policy) {
  if (policy.kind == PolicyKind::kQos) return code::kShownQosNotFound(policy.qos.name);
  if (policy.kind == PolicyKind::kLicense) return code::kShownLicenseNotFound(policy.license.name);
  const Association& of = policy.association;
  return of.user.empty() ? code::kShownAccountNotFound(of.account)
                         : code::kShownAssociationNotFound(of.account, of.user);
}

// ---- quotas

struct Limit {
  uint32_t Quota::*value;
  const char* words;  // after the number, in lists
};
constexpr Limit kLimits[] = {
    {&Quota::max_running, "running"},       {&Quota::max_pending, "pending"},
    {&Quota::max_cpus, "cpus"},             {&Quota::max_gpus, "gpus"},
    {&Quota::max_nodes, "hosts per job"},   {&Quota::max_time_s, "per job"},
    {&Quota::max_submitted, "submitted"},   {&Quota::max_hosts, "hosts"},
    {&Quota::max_memory_mb, "MiB"},         {&Quota::max_job_cpus, "cpus per job"},
    {&Quota::max_job_gpus, "gpus per job"}, {&Quota::max_job_memory_mb, "MiB per job"},
};
bool is_time(const Limit& limit) { return limit.value == &Quota::max_time_s; }

std::string quota_words(const Quota& quota) {
  std::vector<std::string> parts;
  for (const Limit& limit : kLimits) {
    const uint32_t value = quota.*limit.value;
    if (quota_limit(quota, limit.value))
      parts.push_back(
          absl::StrCat(is_time(limit) ? clock_duration(int64_t{value} * 1000) : absl::StrCat(value),
                       " ", limit.words));
  }
  return parts.empty() ? "-" : absl::StrJoin(parts, ", ");
}

std::string gres_words(const std::vector<Gres>& amounts) {
  return absl::StrJoin(amounts, ", ", [](std::string* out, const Gres& one) {
    absl::StrAppend(out, one.count, " ", one.name);
  });
}

// ---- budgets

double budget_hours(const TimeBudget& budget) {
  return std::round(static_cast<double>(budget.minutes) / 0.6) / 100;
}

// Appends budgets and further limits to the words for a quota.
std::string with_budgets(const std::string& quota, const Policy& policy) {
  std::vector<std::string> parts;
  if (quota != "-") parts.push_back(quota);
  for (const TimeBudget& budget : budgets_of(policy))
    parts.push_back(absl::StrFormat(
        "%.10g %s hours (%.2f used)", budget_hours(budget), budget.resource,
        static_cast<double>(used_seconds(used_of(policy), budget.resource)) / 3600));
  for (const auto* const budgets : {&policy.association.job_budgets, &policy.qos.job_budgets})
    for (const TimeBudget& budget : *budgets)
      parts.push_back(absl::StrFormat("%.10g %s hours per job", budget_hours(budget), budget.resource));
  for (const QueueQuota& entry : policy.association.queue_limits)
    parts.push_back(absl::StrCat("in ", entry.queue, ": ",
                                 has_limits(entry.quota) ? quota_words(entry.quota) : "defaults"));
  if (policy.qos.deny_on_limit) parts.emplace_back("denies jobs over a limit");
  if (has_limits(policy.association.user_defaults))
    parts.push_back("per user: " + quota_words(policy.association.user_defaults));
  if (!policy.association.queues.empty())
    parts.push_back("only in " + absl::StrJoin(policy.association.queues, ","));
  if (policy.association.guaranteed_cpus != 0)
    parts.push_back(absl::StrCat(policy.association.guaranteed_cpus, " cpus guaranteed"));
  if (policy.association.guaranteed_gpus != 0)
    parts.push_back(absl::StrCat(policy.association.guaranteed_gpus, " gpus guaranteed"));
  const auto add_gres = [&parts](const std::vector<Gres>& amounts, const char* words) {
    if (!amounts.empty()) parts.push_back(gres_words(amounts) + words);
  };
  add_gres(policy.association.guaranteed_gres, " guaranteed");
  add_gres(policy.association.max_gres, "");
  add_gres(policy.qos.max_gres, "");
  add_gres(policy.qos.max_gres_per_user, " per user");
  add_gres(policy.qos.max_gres_per_account, " per account");
  if (has_limits(policy.qos.each_account))
    parts.push_back("per account: " + quota_words(policy.qos.each_account));
  for (const auto& [least, unit] : {std::pair(policy.qos.min_nodes, " hosts"),
                                    {policy.qos.min_job_cpus, " cpus"},
                                    {policy.qos.min_job_gpus, " gpus"}})
    if (least != 0) parts.push_back(absl::StrCat("at least ", least, unit, " per job"));
  if (!policy.qos.preempts.empty())
    parts.push_back("preempts " + absl::StrJoin(policy.qos.preempts, ","));
  if (policy.qos.min_run_s != 0)
    parts.push_back("preemptible after " + clock_duration(int64_t{policy.qos.min_run_s} * 1000));
  return parts.empty() ? "-" : absl::StrJoin(parts, ", ");
}

// ---- the three kinds

absl::Status apply_policy_options(const GivenOptions& given, Policy* policy) {
  if (policy->kind == PolicyKind::kQos)
    return apply_options(given, settings_of(&policy->qos)).status();
  if (policy->kind == PolicyKind::kLicense)
    return apply_options(given, settings_of(&policy->license)).status();
  // The first name takes its place.
  if (has_option(given, "--qos")) policy->association.default_qos.clear();
  return apply_options(given, settings_of(&policy->association)).status();
}

constexpr char kCoordinatorsTitle[] = "COORDINATORS";

constexpr Kind kKinds[] = {
    {PolicyKind::kAssociation, "account", "accounts",
     "manage accounts and their users: show, add, modify, remove",
     "  xce account add physics --shares 30 --max-cpus 2000\n"
     "  xce account add lab --parent physics\n"
     "  xce account add lab --user ann,bob --max-running 50\n"
     "  xce account show\n"
     "Once an account exists, users other than root must belong to an account to submit jobs.\n"
     "A limit of 'zero' allows nothing. 'unlimited' removes a limit, and 0 is refused.",
     []() -> std::vector<Column> {
       return {{"ACCOUNT", Align::kLeft, 30}, {"USER", Align::kLeft, 20},
               {"PARENT", Align::kLeft, 30},  {"SHARES", Align::kRight},
               {"QOS", Align::kLeft, 30},     {kCoordinatorsTitle, Align::kLeft, 30},
               {"LIMITS"}};
     },
     [](const Policy& policy) -> std::vector<Cell> {
       const Association& of = policy.association;
       return {of.account,
               absl::StrCat(of.user, of.is_default ? " (default)" : ""),
               of.parent,
               of.parent_shares ? "parent" : absl::StrCat(of.shares == 0 ? 1 : of.shares),
               of.qos.empty() ? "-" : absl::StrJoin(of.qos, ","),
               absl::StrJoin(of.coordinators, ","),
               with_budgets(quota_words(of.quota), policy)};
     },
     add_settings<Association>},
    {PolicyKind::kQos, "qos", "qos", "manage qualities of service: show, add, modify, remove",
     "  xce qos add urgent --priority 100 --max-running-per-user 2 --max-time 1h\n"
     "  xce account modify physics --qos normal,urgent\n"
     "A limit of 'zero' allows nothing. 'unlimited' removes a limit, and 0 is refused.",
     []() -> std::vector<Column> {
       return {
           {"QOS", Align::kLeft, 30}, {"PRIORITY", Align::kRight}, {"LIMITS"}, {"LIMITS PER USER"}};
     },
     [](const Policy& policy) -> std::vector<Cell> {
       const Qos& qos = policy.qos;
       return {qos.name, absl::StrCat(qos.priority), with_budgets(quota_words(qos.all), policy),
               quota_words(qos.each_user)};
     },
     add_settings<Qos>},
    {PolicyKind::kLicense, "license", "licenses", "manage licenses: show, add, modify, remove",
     "  xce license add matlab --total 10\n"
     "  xce submit --license matlab:2 job.sh",
     []() -> std::vector<Column> {
       return {{"LICENSE", Align::kLeft, 30},
               {"TOTAL", Align::kRight},
               {"USED", Align::kRight},
               {"USED ELSEWHERE", Align::kRight}};
     },
     [](const Policy& policy) -> std::vector<Cell> {
       const License& license = policy.license;
       return {license.name, absl::StrCat(license.total), absl::StrCat(license.used),
               absl::StrCat(license.elsewhere)};
     },
     add_settings<License>},
};

// ---- commands

Policy named(const Kind& kind, const std::string& name, const std::string& user = "") {
  Policy policy;
  policy.kind = kind.kind;
  if (kind.kind == PolicyKind::kAssociation) policy.association.account = name;
  policy.association.user = user;
  if (kind.kind == PolicyKind::kQos) policy.qos.name = name;
  if (kind.kind == PolicyKind::kLicense) policy.license.name = name;
  return policy;
}

const std::string& name_of(const Policy& policy) {
  return policy.kind == PolicyKind::kQos       ? policy.qos.name
         : policy.kind == PolicyKind::kLicense ? policy.license.name
                                               : policy.association.account;
}

absl::StatusOr<int> run_change(const Context& context, const Kind& kind, Verb verb,
                               const PolicyOptions& options) {
  if (verb == kModify && options.given.empty() && !options.reset_usage)
    return absl::InvalidArgumentError(
        absl::StrCat("nothing to change; see 'xce ", kind.name, " modify --help'"));
  if (options.users.empty() && has_option(options.given, "--default"))
    complain("--default has no effect without --user");
  ASSIGN_OR_RETURN(const auto session, Session::open(context.connection));
  ASSIGN_OR_RETURN(const auto all, session->read<std::vector<Policy>>(
                                       absl::StrCat("cannot list ", kind.list), client::policies));
  std::map<std::string, Policy> there;
  for (const Policy& policy : all) there[key_of(policy)] = policy;
  const std::map<std::string, Policy> before = there;

  const bool users = !options.users.empty();
  std::vector<std::string> names = users ? options.users : std::vector{options.name};
  // The other verbs take names as they are, because older releases have stored spaces.
  if (verb == kAdd && users) {
    ASSIGN_OR_RETURN(names, trimmed_names(names));
  }
  const auto record = [&](const std::string& name) {
    return users ? named(kind, options.name, name) : named(kind, name);
  };
  for (const std::string& name : names) {
    const std::string key = key_of(record(name));
    if (verb == kAdd && there.count(key) != 0)
      return absl::AlreadyExistsError(
          absl::StrCat(key, " already exists; use 'modify' to change it"));
    if (verb == kModify && there.count(key) == 0)
      return coded_status(absl::StatusCode::kNotFound, unknown_policy(record(name)));
  }
  for (const std::string& name : names) {
    Policy& policy = there[key_of(record(name))];  // for kModify with its modify_index
    if (verb != kModify) policy = record(name);
    RETURN_IF_ERROR(apply_policy_options(options.given, &policy));
    const Association& of = policy.association;
    if (has_option(options.given, "--default-qos") && !of.default_qos.empty() &&
        default_qos(account_chain(there, of.account, of.user)) != of.default_qos)
      return absl::InvalidArgumentError(
          absl::StrCat(key_of(policy), " may not use QOS ", printable(of.default_qos),
                       ", so it cannot be the default; add it with --qos"));
  }
  const auto change = [&](const std::string& name) -> Change {
    const std::string key = key_of(record(name));
    return {PolicyControl{verb == kRemove, there[key], /*complete=*/true, options.reset_usage,
                          /*with_preemption=*/true, /*with_resource_limits=*/true,
                          /*with_job_limits=*/true},
            absl::StrCat(kVerbs[verb][0], " ", key), absl::StrCat(kVerbs[verb][1], " ", key)};
  };
  const SettingsReview review(*session, options.quiet);
  ASSIGN_OR_RETURN(const int code, change_each(context, *session, users ? "users" : kind.list,
                                               names, options.quiet, change));
  review.report();
  // The change may not have done all that it seems to.
  if (verb != kModify || code != kOk || options.quiet) return code;
  if (const auto now = session->read<std::vector<Policy>>("", client::policies); now.ok()) {
    for (const Policy& policy : *now) there[key_of(policy)] = policy;
    for (const std::string& line : kept_grants(before, there))
      complain("warning: " + printable(line));
  }
  return code;
}

// Gives each user and account the QOS that its jobs may use.
void show_inherited_qos(std::vector<Policy>* all) {
  std::map<std::string, Policy> by_key;
  for (const Policy& policy : *all) by_key[key_of(policy)] = policy;
  for (Policy& policy : *all) {
    Association& of = policy.association;
    if (policy.kind == PolicyKind::kAssociation)
      of.qos = allowed_qos(account_chain(by_key, of.account, of.user));
  }
}

absl::StatusOr<int> run_show(const Context& context, const Kind& kind, const std::string& name) {
  ASSIGN_OR_RETURN(const auto session, Session::open(context.connection));
  ASSIGN_OR_RETURN(auto all, session->read<std::vector<Policy>>(
                                 absl::StrCat("cannot list ", kind.list), client::policies));
  if (!context.json && kind.kind == PolicyKind::kAssociation) show_inherited_qos(&all);
  Json list = Json::array();
  Table table(kind.columns());
  for (const Policy& policy : all) {
    if (policy.kind != kind.kind || (!name.empty() && name_of(policy) != name)) continue;
    if (context.json)
      list.push_back(json_of(policy));
    else
      table.add_row(kind.row(policy));
  }
  if (context.json) {
    print_json(Json{{kind.list, std::move(list)}});
    return kOk;
  }
  table.remove_if_empty(kCoordinatorsTitle);
  print(table.render(terminal_width(), use_colour()));
  if (table.rows() == 0) complain("no entries found");
  return kOk;
}

}  // namespace

void register_policies(Registry* registry) {
  for (const Kind& kind : kKinds) {
    Command& group = registry->add(kind.name, kind.help, kind.examples);
    group.app->require_subcommand(1);
    const auto show = [&kind](const Context& context, const std::string& name) {
      return run_show(context, kind, name);
    };
    auto [list, name] = registry->add_with<std::string>(
        "show", "list all entries, or show one by name", absl::StrCat("  xce ", kind.name, " show"),
        show, group.app);
    list.app->add_option("NAME", name, "show only the entry with this name");
    for (const Verb verb : {kAdd, kModify, kRemove}) {
      const auto run = [&kind, verb](const Context& context, const PolicyOptions& options) {
        return run_change(context, kind, verb, options);
      };
      const char* const who = kind.kind == PolicyKind::kAssociation
                                  ? " (administrators and coordinators)"
                                  : " (administrators only)";
      auto [command, options] = registry->add_with<PolicyOptions>(
          kVerbs[verb][0], absl::StrCat(kVerbs[verb][2], who), kind.examples, run, group.app);
      command.app->add_option("NAME", options.name, "name of the entry")->required();
      if (kind.kind == PolicyKind::kAssociation)
        add_parsed(command.app, "--user", &options.users, parse_names,
                   "apply the command to these users in the account, not to the account itself",
                   "LIST");
      if (verb != kRemove) kind.add_options(command.app, &options.given);
      if (verb != kRemove && kind.kind != PolicyKind::kLicense)
        command.app->add_flag("--reset-usage", options.reset_usage,
                              "reset the used hours of each budget to zero");
      command.app->add_flag("--quiet", options.quiet, "print nothing");
    }
  }
}

}  // namespace xce::cli
