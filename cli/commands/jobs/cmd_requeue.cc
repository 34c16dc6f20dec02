// xce requeue: runs jobs again, with everything that depends on them.
#include <unistd.h>

#include <algorithm>
#include <cstdlib>
#include <filesystem>
#include <iostream>
#include <string>
#include <system_error>
#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "cli/commands/jobs/changed_scripts.h"
#include "cli/commands/jobs/job_changes.h"
#include "cli/commands/jobs/job_list.h"
#include "cli/commands/jobs/tagged_jobs.h"
#include "cli/suggestions.h"
#include "common/base/status_macros.h"
#include "frontend/review/review.h"
#include "frontend/session/caller.h"
#include "frontend/session/job_control.h"
#include "libxce/client/job_changes.h"
#include "libxce/client/job_changes_json.h"
#include "model/codes/client.h"
#include "model/codes/coded_status.h"
#include "model/codes/requeues.h"
#include "model/codes/service.h"
#include "model/text/words.h"
#include "submission/inheritance/inheritance.h"

namespace xce::cli {
namespace {

constexpr size_t kMaxPlanRows = 20;
constexpr uint32_t kRequeueChanges =
    bit_of(JobChange::memory_mb) | bit_of(JobChange::memory_per_cpu_mb) |
    bit_of(JobChange::time_limit_s) | bit_of(JobChange::cpus) | bit_of(JobChange::gres) |
    bit_of(JobChange::nodes) | bit_of(JobChange::tasks) | bit_of(JobChange::features) |
    bit_of(JobChange::wanted_hosts) | bit_of(JobChange::refused_hosts);

struct RequeueOptions {
  std::vector<JobRef> refs;
  JobFilter filter;
  Causes causes;
  SubmitOptions changes;
  std::vector<std::string> variables;
  std::string script;  // the path of a new one
  std::string op_key;
  bool failed = false, hold = false, alone = false, dry_run = false, yes = false;
  bool quiet = false, all_users = false;

  bool selects() const { return failed || !causes.empty() || has_criteria(filter); }
};

// What is asked for, with the jobs that are named.
struct Requeue {
  client::JobsChange change;
  std::vector<Resolved> named;
  std::vector<std::string> missing;
};

absl::Status read_new_body(const Context& context, const RequeueOptions& options,
                           JobControl* control) {
  control->replaces_args = context.tail.after_dashes;
  control->args = context.tail.words;
  for (const std::string& text : options.variables) {
    const bool has_value = absl::StrContains(text, '=');
    const char* const value = has_value ? nullptr : std::getenv(text.c_str());
    if (!has_value && value == nullptr) {
      return absl::InvalidArgumentError(
          absl::StrCat("--env ", text, ": the variable is not set; use ", text, "=VALUE"));
    }
    control->variables.push_back(has_value ? text : absl::StrCat(text, "=", value));
  }
  if (options.script.empty()) return absl::OkStatus();
  ASSIGN_OR_RETURN(control->script, read_new_script(options.script));
  return absl::OkStatus();
}

absl::StatusOr<std::vector<Job>> read_selected(Session& session, const client::JobsChange& change) {
  return session.read<std::vector<Job>>(
      "cannot requeue",
      [&](xcecli_ctx_t ctx, std::vector<Job>* to) { return selected_jobs(ctx, change, to); });
}

absl::StatusOr<Requeue> read_requeue(const Context& context, Session& session,
                                     const RequeueOptions& options) {
  Requeue asked;
  client::JobsChange& change = asked.change;
  JobControl& control = change.control;
  control.action = options.hold ? JobAction::kRequeueHold : JobAction::kRequeue;
  RETURN_IF_ERROR(read_new_body(context, options, &control));
  std::error_code no_directory;
  change.script_path = std::filesystem::absolute(options.script, no_directory).string();
  control.environment = own_inheritance().value_or(Inheritance()).environment;
  ASSIGN_OR_RETURN(asked.named, resolve(session, options.refs, &asked.missing));
  for (const Resolved& one : asked.named)
    (one.array ? change.arrays : change.ids).push_back(one.id);
  if (asked.named.empty() && !asked.missing.empty()) {
    return no_visible_job(session, absl::StrJoin(asked.missing, ", "));
  }
  JobFilter filter = options.filter;
  if (options.failed) filter.states = kUnsuccessfulStates;
  if (filter.user.empty() && options.refs.empty() && !options.all_users) filter.user = kCaller;
  change.filter = for_caller(filter, context.connection);
  change.causes = options.causes;
  change.with_downstream = !options.alone;
  if (changes_of(options.changes) != 0) {
    RETURN_IF_ERROR(read_changes(session, options.changes, &control));
  }
  if (!options.changes.has("--gpus") || options.changes.has("--gres")) return asked;
  ASSIGN_OR_RETURN(const std::vector<Job> selected, read_selected(session, change));
  RETURN_IF_ERROR(keep_other_resources(selected, &control.modify));
  return asked;
}

absl::Status refusal_of(const std::string& what, const CodedText& why) {
  return coded_status(absl::StatusCode::kFailedPrecondition,
                      why.with_text(absl::StrCat(what, ": ", printable(why.text()))));
}

bool is_done(const JobEffect& one) { return one.effect > Effect::kUnchanged; }

uint64_t count_jobs(const ChangePreview& preview, bool (*counts)(const JobEffect&)) {
  uint64_t jobs = 0;
  for (const JobEffect& one : preview.effects) jobs += counts(one) ? one.tasks : 0;
  return jobs;
}

std::string plan_table(const ChangePreview& preview, size_t most_rows) {
  Table table({{"ID"}, {"NAME", Align::kLeft, 24}, {"JOBS", Align::kRight}, {"STATE"}, {"WHY"}});
  uint64_t more = preview.omitted;
  for (const JobEffect& one : preview.effects) {
    if (!is_done(one)) continue;
    if (table.rows() == most_rows) {
      more += one.tasks;
      continue;
    }
    table.add_row({one.label, one.name, absl::StrCat(one.tasks),
                   Cell(name_of(one.state), colour_of(one.state)),
                   one.downstream ? "downstream" : "selected"});
  }
  if (table.rows() == 0) return "";
  return absl::StrCat(table.render(terminal_width(), use_colour()),
                      more == 0 ? "" : absl::StrCat("and ", more, " more\n"));
}

// Prints why jobs are left out. Returns the error for the first one that was selected, if any.
absl::Status report_left_out(const client::ChangePlan& plan, bool quiet) {
  absl::Status first;
  uint64_t shown = 0, more = 0;
  const bool does_nothing = count_jobs(plan.preview, is_done) == 0;
  for (const JobEffect& one : plan.preview.effects) {
    if (is_done(one) || one.message.empty()) continue;
    const std::string text = printable(one.message.text());
    const bool is_needless = one.effect != Effect::kRefused &&
                             (!does_nothing || one.message.is(code::kRequeueJobReplaced));
    if (first.ok() && !one.downstream && !is_needless) {
      first = refusal_of("cannot requeue job " + one.label, one.message);
    } else if (shown++ >= client::kMaxRefusalsShown) {
      more += one.tasks;
    } else if (!quiet) {
      complain("not requeued: " + text);
    }
  }
  if (more != 0 && !quiet) complain(absl::StrCat("not requeued: ", more, " more"));
  for (const CodedText& notice : quiet ? std::vector<CodedText>() : plan.notices) {
    complain(notice.text());
  }
  return first;
}

// Jobs that the user has not named, and whose results or progress would be replaced.
bool needs_consent(const JobEffect& one) {
  return one.downstream && is_done(one) &&
         (one.state == JobState::kCompleted || !is_ended(one.state));
}

absl::Status ask_for_consent(const ChangePreview& preview) {
  const uint64_t jobs = count_jobs(preview, needs_consent);
  write_all(STDERR_FILENO,
            absl::StrCat(plan_table(preview, kMaxPlanRows), "This also repeats ",
                         count_words(jobs, "downstream job that has", "downstream jobs that have"),
                         " completed or started. Continue? [y/N] "));
  std::string answer;
  std::getline(std::cin, answer);
  absl::AsciiStrToLower(&answer);
  if (answer == "y" || answer == "yes") return absl::OkStatus();
  return absl::FailedPreconditionError("nothing was requeued; --alone leaves downstream jobs out");
}

void print_outcome(const Context& context, const RequeueOptions& options, const Requeue& asked,
                   const client::ChangePlan& plan, uint32_t changed) {
  const std::vector<JobId>& ids = plan.control.ids;
  std::vector<const Resolved*> accepted;
  for (const Resolved& one : asked.named) {
    const auto is_of_it = [&one](const JobEffect& of) {
      return is_done(of) && of.array_id == one.id;
    };
    const auto& effects = plan.preview.effects;
    if (one.array ? std::any_of(effects.begin(), effects.end(), is_of_it)
                  : std::binary_search(ids.begin(), ids.end(), one.id)) {
      accepted.push_back(&one);
    }
  }
  if (context.json) {
    Json json = client::preview_json(plan.preview);
    json["jobs"] = Json::array();
    for (const Resolved* const one : options.selects() ? decltype(accepted)() : accepted) {
      json["jobs"].push_back({{"id", one->id}, {"job", one->text}});
    }
    for (const JobId id : options.selects() ? ids : std::vector<JobId>()) {
      json["jobs"].push_back({{"id", id}, {"job", absl::StrCat(id)}});
    }
    json["changed"] = changed;
    json["missing"] = asked.missing;
    return print_json(json);
  }
  if (options.quiet) return;
  if (options.dry_run) {
    const uint64_t jobs = count_jobs(plan.preview, is_done) + plan.preview.omitted;
    return print(absl::StrCat(plan_table(plan.preview, SIZE_MAX), "Would requeue ",
                              count_words(jobs, "job", "jobs"), "\n"));
  }
  const bool has_downstream = count_jobs(plan.preview, [](const JobEffect& of) {
                                return of.downstream && is_done(of);
                              }) != 0;
  if (has_downstream || !options.filter.tags.empty()) {
    print(plan_table(plan.preview, kMaxPlanRows));
  }
  if (has_downstream || options.selects() || (accepted.empty() && changed != 0)) {
    return print(absl::StrCat("Requeued ", count_words(changed, "job", "jobs"), "\n"));
  }
  for (const Resolved* const one : accepted) {
    print(absl::StrCat("Requeued job ", one->array ? "array " : "", one->text, "\n"));
  }
}

// During an upgrade, the controllers may not know dry runs yet. They requeue only the selected jobs.
absl::StatusOr<int> requeue_on_older_cluster(Session& session, const RequeueOptions& options,
                                             const client::JobsChange& change) {
  ASSIGN_OR_RETURN(const std::vector<Job> selected, read_selected(session, change));
  std::vector<Resolved> jobs;
  for (const Job& record : selected) {
    for (JobId id = record.id; record.stands_for(id); ++id) {
      jobs.push_back({absl::StrCat(id), id, false, record.state});
    }
  }
  JobControl control = change.control;
  control.environment.clear();
  absl::Status status;
  const auto on_error = [&](const Resolved&, const absl::Status& error) {
    keep_failure(error, &status);
  };
  const int changed =
      control_jobs(session, {control, "requeue", options.op_key, on_error}, jobs).changed;
  if (!options.quiet) print(absl::StrCat("Requeued ", count_words(changed, "job", "jobs"), "\n"));
  RETURN_IF_ERROR(status);
  return kOk;
}

absl::Status plan_or_apply(Session& session, const RequeueOptions& options,
                           client::JobsChange change, client::ChangePlan* plan, Result* result) {
  const bool asks = !options.yes && isatty(STDIN_FILENO) == 1 && isatty(STDERR_FILENO) == 1 &&
                    getpgrp() == getpid() && options.op_key.empty();
  if (options.dry_run || asks || !change.control.script.empty()) {
    const auto dry_run = [&](xcecli_ctx_t ctx) { return plan_change(ctx, change, plan); };
    RETURN_IF_ERROR(session.call("cannot requeue", dry_run).status());
    if (!change.control.script.empty() && !plan->control.ids.empty()) {
      warn_of_changed_options(session, plan->control.ids.front(), change.control.script);
    }
    if (options.dry_run) return absl::OkStatus();
    if (asks && count_jobs(plan->preview, needs_consent) != 0) {
      RETURN_IF_ERROR(ask_for_consent(plan->preview));
      change.control.precondition = plan->preview.digest;
    }
  }
  const auto apply = [&](xcecli_ctx_t ctx) {
    xce_op_id_t id;
    if (xce_op_id_of_key(options.op_key.c_str(), &id) == 0) xcecli_set_op_id(ctx, &id);
    return change_jobs(ctx, change, plan, result);
  };
  return session.call("cannot requeue", apply).status();
}

absl::StatusOr<int> run_requeue(const Context& context, const RequeueOptions& options) {
  if (options.refs.empty() && !options.selects()) {
    return absl::InvalidArgumentError(
        "specify job IDs, or select jobs as in 'xce requeue --tag run=7 --failed'");
  }
  ASSIGN_OR_RETURN(const auto session, Session::open(context.connection));
  ASSIGN_OR_RETURN(const Requeue asked, read_requeue(context, *session, options));
  const JobControl& control = asked.change.control;
  const JobReview review(*session, asked.named,
                         options.quiet || options.selects() || control.modify_mask == 0);
  client::ChangePlan plan;
  Result result;
  const absl::Status status = plan_or_apply(*session, options, asked.change, &plan, &result);
  if (coded_text_of(status).is(code::kPrimaryTooOld, code::kFeatureNeedsRelease) &&
      !options.dry_run && !context.json) {
    return requeue_on_older_cluster(*session, options, asked.change);
  }
  RETURN_IF_ERROR(status);
  if (plan.preview.effects.empty())
    RETURN_IF_ERROR(check_tags_in_use(*session, options.filter.tags));
  print_outcome(context, options, asked, plan, result.count);
  if (plan.preview.effects.empty()) warn_of_unknown_names(*session, options.filter);
  // With a key, this may be a repetition, whose plan is not the one that was applied.
  const bool is_repeat = !options.op_key.empty() && plan.control.ids.empty() && result.count != 0;
  absl::Status refusal = is_repeat ? absl::OkStatus() : report_left_out(plan, options.quiet);
  if (result.count != 0) review.report();
  if (result.count != 0 && !options.quiet && control.script.empty()) {
    warn_of_changed_scripts(*session, plan.control.ids);
  }
  if (options.op_key.empty() && !options.dry_run &&
      result.count < count_jobs(plan.preview, is_done)) {
    keep_failure(refusal_of("could requeue only some jobs", result.message), &refusal);
  }
  if (!asked.missing.empty()) {
    keep_failure(no_visible_job(*session, absl::StrJoin(asked.missing, ", ")), &refusal);
  }
  RETURN_IF_ERROR(refusal);
  return kOk;
}

void add_requeue_changes(CLI::App* app, RequeueOptions* options) {
  app->add_flag("--hold", options->hold, "hold the jobs after requeueing them");
  add_submit_options(app, &options->changes, kRequeueChanges);
  add_parsed(app, "--script", &options->script, parse_text,
             "run this script instead, with the same options, arguments and environment", "FILE");
  app->add_option("--env", options->variables,
                  "set an environment variable; KEY alone copies its current value")
      ->type_name("KEY=VALUE")
      ->allow_extra_args(false);
}

}  // namespace

void register_requeue(Registry* registry) {
  auto [command, options] = registry->add_with<RequeueOptions>(
      "requeue", "run jobs again, and then the jobs that depend on them",
      "  xce requeue 17\n"
      "  xce requeue --tag run=rna7 --failed        a pipeline's failures, and all downstream\n"
      "  xce requeue 20 --cause memory --memory 8G  tasks that ran out of memory, with more\n"
      "  xce requeue 17 --gpus 2 -- --lr 0.1        with other resources and arguments\n"
      "Changes apply only to the selected jobs, which must have finished.",
      run_requeue);
  CLI::App* const app = command.app;
  add_job_refs(app, &options.refs, "jobs, arrays, or tasks (17[3])");
  add_filter(app, &options.filter);
  app->add_flag("--failed", options.failed, "only jobs that ended without success")
      ->excludes("--state");
  add_cause_option(app, &options.causes);
  app->add_flag("--all-users", options.all_users, "apply the filters to all users' jobs");
  app->add_flag("--alone", options.alone, "do not repeat the jobs that depend on these");
  app->add_flag("--dry-run", options.dry_run, "only show what would run again");
  app->add_flag("-y,--yes", options.yes, "do not ask before repeating completed downstream jobs");
  add_requeue_changes(app, &options);
  add_write_options(app, &options.quiet, &options.op_key);
}

}  // namespace xce::cli
