// sacct: what became of jobs and their steps, however long ago.
#include <grp.h>
#include <unistd.h>

#include <algorithm>
#include <cstdlib>
#include <limits>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "common/base/status_macros.h"
#include "frontend/session/caller.h"
#include "frontend/session/own_script.h"
#include "frontend/session/terminal.h"
#include "frontend/text/labels.h"
#include "libxce/client/access.h"
#include "model/types/attempts.h"
#include "slurm/commands.h"
#include "slurm/display/accounting_rules.h"
#include "slurm/display/array_ids.h"
#include "slurm/display/attempt_rows.h"
#include "slurm/display/completing.h"
#include "slurm/display/print_json.h"
#include "slurm/display/show.h"
#include "slurm/stored_names.h"
#include "submission/slurm/submit.h"
#include "submission/slurm/when.h"
#include "submission/slurm/words.h"

namespace xce::slurm {
namespace {

constexpr char kCall[] = "slurm_load_jobs";
constexpr size_t kJobsAtOnce = 500;

constexpr char kUsual[] = "jobid,jobname,partition,account,alloccpus,state,exitcode";
constexpr char kBrief[] = "jobid,state,exitcode";
constexpr char kLong[] =
    "jobid,jobidraw,jobname,partition,maxvmsize,maxvmsizenode,maxvmsizetask,avevmsize,maxrss,"
    "maxrssnode,maxrsstask,averss,maxpages,maxpagesnode,maxpagestask,avepages,mincpu,mincpunode,"
    "mincputask,avecpu,ntasks,alloccpus,elapsed,state,exitcode,avecpufreq,reqcpufreqmin,"
    "reqcpufreqmax,reqcpufreqgov,reqmem,consumedenergy,maxdiskread,maxdiskreadnode,"
    "maxdiskreadtask,avediskread,maxdiskwrite,maxdiskwritenode,maxdiskwritetask,avediskwrite,"
    "reqtres,alloctres,tresusageinave,tresusageinmax,tresusageinmaxnode,tresusageinmaxtask,"
    "tresusageinmin,tresusageinminnode,tresusageinmintask,tresusageintot,tresusageoutmax,"
    "tresusageoutmaxnode,tresusageoutmaxtask,tresusageoutave,tresusageouttot";

struct Range {
  uint64_t least = 0, most = std::numeric_limits<uint64_t>::max();
  bool has(uint64_t value) const { return least <= value && value <= most; }
};

struct Question : AccountingRules {
  Choice choice;  // but for the states, which a job may have had within the time
  std::vector<std::string> features, reasons, groups;
  Range nodes, cpus, minutes;
  bool attempts = false, each_task = false;
};

// "4", "2-4".
bool read_range(const std::string& text, Range* to) {
  const size_t dash = text.find('-');
  if (text.empty()) return true;
  if (!absl::SimpleAtoi(text.substr(0, dash), &to->least)) return false;
  to->most = to->least;
  return dash == text.npos || absl::SimpleAtoi(text.substr(dash + 1), &to->most);
}

// Minutes, a range of them, or a time as in "sbatch --time".
bool read_minutes(const std::string& text, Range* to) {
  if (text.find(':') == text.npos) return read_range(text, to);
  const auto seconds = parse_limit(text);
  if (seconds.ok()) to->least = to->most = *seconds / 60;
  return seconds.ok();
}

bool takes(const Question& question, const Job& job) {
  const auto has = [](const std::vector<std::string>& list, const std::string& value) {
    return list.empty() || std::find(list.begin(), list.end(), value) != list.end();
  };
  const std::string& features = job.spec.options->features;
  const bool featured =
      std::all_of(question.features.begin(), question.features.end(),
                  [&](const std::string& one) { return features.find(one) != features.npos; });
  // --nnodes and --ncpus count what a job holds, not what it asks for.
  const uint64_t counts = job.allocs.empty() ? 0 : 1;
  return question.is_in_period(job) && featured && question.choice.takes(job) &&
         (has(question.groups, group_text(job)) ||
          has(question.groups, absl::StrCat(job.spec.gid))) &&
         has(question.reasons, reason_word(job)) && question.nodes.has(counts * nodes_of(job)) &&
         question.cpus.has(counts * cpus_of(job)) && question.minutes.has((limit_s(job) + 59) / 60);
}

int read_time(const Given& given, const Facts& facts, Question* question) {
  const int64_t now_ms = facts.now_ms;
  const auto read = [&](const char* option, std::optional<int64_t>* to) {
    if (!given.has(option)) return true;
    const auto when = parse_when(given.text(option), now_ms);
    if (!when.ok()) return cli::write_all(2, std::string(when.status().message()) + "\n"), false;
    *to = *when;
    return true;
  };
  std::optional<int64_t> since_ms, until_ms;
  if (!read("starttime", &since_ms) || !read("endtime", &until_ms)) return 1;
  question->set_period(since_ms, until_ms, now_ms);
  if (question->window.since_ms <= question->window.until_ms) return 0;
  return complain(absl::StrCat("Start time (", time_text(facts, question->window.since_ms, ""),
                               ") requested is after end time (",
                               time_text(facts, question->window.until_ms, ""), ")."));
}

int read_question(const Given& given, Question* question) {
  auto refs = parse_steps(absl::StrJoin(given.texts("jobs"), ","));
  if (!refs.ok())
    return complain("Bad job/step specified: " + std::string(refs.status().message()));
  question->refs = *std::move(refs);
  auto states = parse_states(given.text("state"));
  if (!states.ok())
    return complain(absl::StrCat("unrecognized job state value '",
                                 std::string(states.status().message()), "'"));
  question->window.states = *std::move(states);
  question->steps = !given.has("allocations");
  for (StepRef& ref : question->refs)
    if (!question->steps) ref.step.clear();
  question->attempts = given.has("duplicates");
  question->each_task = given.has("array");
  question->truncates = given.has("truncate");
  question->features = cli::split_commas(given.text("constraints"));
  question->reasons = cli::split_commas(given.text("reason"));
  question->groups = cli::split_commas(given.text("gid") + "," + given.text("group"));
  if (!read_range(given.text("nnodes"), &question->nodes))
    return complain("Bad --nnodes: " + given.text("nnodes"));
  if (!read_range(given.text("ncpus"), &question->cpus))
    return complain("Bad --ncpus: " + given.text("ncpus"));
  if (!read_minutes(given.text("timelimit-min"), &question->minutes))
    return complain("Bad --timelimit-min: " + given.text("timelimit-min"));
  if (Range most; given.has("timelimit-min") && given.has("timelimit-max")) {
    if (!read_minutes(given.text("timelimit-max"), &most))
      return complain("Bad --timelimit-max: " + given.text("timelimit-max"));
    question->minutes.most = most.most;
  }

  Choice& choice = question->choice;
  choice.users = users_of(given);
  for (const UserName& user : choice.users)
    if (!user.is_valid()) return complain("Invalid user id: " + user.text());
  const bool own = UserName::caller().text() != "root" && !given.has("allusers") && question->refs.empty();
  if (choice.users.empty() && own) choice.users = {UserName::caller()};
  choice.names = cli::split_commas(given.text("name"));
  choice.accounts = cli::split_commas(given.text("accounts"));
  choice.queues = cli::split_commas(given.text("partition"));
  choice.qos = cli::split_commas(given.text("qos"));
  if (!given.has("nodelist")) return 0;
  auto hosts = HostNames::parse(given.text("nodelist"));
  if (!hosts.ok()) return complain("Invalid node name " + given.text("nodelist"));
  choice.hosts = *std::move(hosts);
  return 0;
}

// How the rows are shown.
struct Form {
  std::vector<Column<JobRow>> columns;
  Look look;
  bool json = false;
  bool warns_of_parts = false;  // at the first heterogeneous job, that --whole-hetjob is ignored
};

// Slurm has renamed three fields. The old names still work, but ALL omits them.
void omit_old_names(const std::string& format, std::vector<Column<JobRow>>* columns) {
  const std::vector<std::string> names = cli::split_commas(format);
  const auto is_all = [](const std::string& name) { return same_name(name, "all"); };
  if (std::none_of(names.begin(), names.end(), is_all)) return;
  const auto is_old = [](const Column<JobRow>& column) {
    return same_name(column.field->name, "Reserved") || begins_with(column.field->name, "ResvCPU");
  };
  columns->erase(std::remove_if(columns->begin(), columns->end(), is_old), columns->end());
}

int read_form(const Given& given, Form* form) {
  const char* const variable = std::getenv("SACCT_FORMAT");
  const std::string format = given.has("format")   ? absl::StrJoin(given.texts("format"), ",")
                             : given.has("brief")  ? kBrief
                             : given.has("long")   ? kLong
                             : variable != nullptr ? variable
                                                   : kUsual;
  std::vector<std::string> unknown;
  form->columns = columns_of(account_fields(), Spelling::kBeginnings, format, &unknown);
  if (!unknown.empty())
    return complain(absl::StrCat("Invalid field requested: \"", unknown[0], "\""));
  omit_old_names(format, &form->columns);
  for (Column<JobRow>& column : form->columns)
    column.asked.numbers = column.field != nullptr && overflows_column(column.field->name);
  form->json = wants_json(given);
  form->warns_of_parts = given.has("whole-hetjob");
  form->look = parsed_look(given, &form->columns);
  return 0;
}

// Prints jobs as they come: a year of them needs no memory here.
class Printer {
 public:
  Printer(cli::Session& session, const Question& question, Form form, const Facts& facts,
          JsonPrinter* json)
      : session_(session),
        question_(question),
        form_(std::move(form)),
        facts_(facts),
        json_(json) {}

  void add(Job job) {
    const bool is_own = job.desired == Desired::kKill && cli::OwnScript::of(job.id);
    job = as_accounted(with_cause_of_stop(std::move(job), facts_.now_ms, is_own));
    if (question_.is_unrecorded_task(job)) return;
    if (question_.each_task && job.tasks > 1) return add_tasks(job);
    const size_t listed = jobs_.size();
    const JobId id = job.id;
    const uint32_t omitted = question_.attempts ? omitted_attempts(job) : 0;
    for (Job& earlier : question_.attempts ? earlier_attempts(job) : std::vector<Job>())
      if (status_.ok() && takes(question_, earlier))
        jobs_.push_back(as_accounted(std::move(earlier)));
    const auto taken = [this](const Job& run) { return status_.ok() && takes(question_, run); };
    if (taken(job)) {
      jobs_.push_back(std::move(job));
    } else if (!question_.attempts) {
      if (auto run = question_.interrupted_run(job, taken)) jobs_.push_back(*std::move(run));
    }
    if (omitted != 0 && jobs_.size() != listed)
      cli::complain(absl::StrCat("warning: the oldest runs of job ", id, " are no longer stored (",
                                 omitted, " omitted)"));
    if (jobs_.size() >= kJobsAtOnce) print();
  }
  absl::Status finish() {
    print();
    return status_;
  }

 private:
  void add_tasks(const Job& record) {
    if (!status_.ok() || !takes(question_, record)) return;
    const absl::StatusOr<RecordTasks> tasks = read_tasks(session_, record);
    status_ = tasks.status();
    for (size_t i = 0; status_.ok() && i < tasks->size(); ++i) add(tasks->at(i));
  }

  void print() {
    if (!status_.ok()) return;
    std::vector<Job> records;
    const bool derived = std::any_of(
        form_.columns.begin(), form_.columns.end(),
        [](const auto& column) { return same_name(column.field->name, "DerivedExitCode"); });
    if (question_.steps || derived || form_.json) {
      auto steps = read_steps(session_, jobs_, true);
      status_ = steps.status();
      if (!steps.ok()) return;
      records = *std::move(steps);
    }
    std::vector<JobRow> rows = rows_of(jobs_, records, facts_);
    jobs_.clear();
    Choice on_hosts;
    on_hosts.hosts = question_.choice.hosts;
    const auto unwanted = [&](const JobRow& row) {
      if (!row.step.empty()) return !question_.lists_step(row) || !on_hosts.takes(row.job);
      return !form_.json && !question_.lists_job(row);  // in JSON, it holds the named steps
    };
    rows.erase(std::remove_if(rows.begin(), rows.end(), unwanted), rows.end());
    for (JobRow& row : rows) {
      question_.adjust(&row);
      if (row.het_job_id != 0 && std::exchange(form_.warns_of_parts, false))
        cli::complain(
            "warning: --whole-hetjob has no effect; -j ID selects all parts of a heterogeneous "
            "job, and -j ID+N one part");
    }
    if (json_ != nullptr) return json_->add(json::accounted_jobs_content(rows, json_->version()));
    cli::print(render(form_.columns, rows, form_.look));
    form_.look.header = form_.look.rule = false;
  }

  cli::Session& session_;
  const Question& question_;
  Form form_;
  const Facts& facts_;
  JsonPrinter* const json_;  // null: a table
  std::vector<Job> jobs_;
  absl::Status status_;
};

std::map<JobId, JobId> heirs_of_named_arrays(const Question& question,
                                             const std::map<JobId, Job>& jobs) {
  std::vector<Job> listed;
  for (const auto& [id, job] : jobs) {
    if (job.array_id == 0 || (id != job.first_task_id() && is_ended(job.state))) continue;
    Job accounted = as_accounted(job);
    if (takes(question, accounted)) listed.push_back(std::move(accounted));
  }
  return find_array_heirs(listed, question.refs);
}

// `facts` are those of the printer.
absl::Status show(cli::Session& session, const Question& question, Facts* facts, Printer* printer) {
  JobFilter filter = question.choice.filter();
  // Earlier attempts had their own hosts and states.
  if (question.attempts || question.selects_interrupted_runs()) {
    filter.host.clear();
    filter.states = 0;
  }
  std::map<JobId, Job> alive;  // until their turn among those that have ended
  const auto keep = [&](const Job& job) { alive[job.id] = job; };
  if (!question.refs.empty()) {
    RETURN_IF_ERROR(read_jobs(session, filter, question.refs, false, keep));
    facts->array_heirs = heirs_of_named_arrays(question, alive);
  } else {
    filter.submitted_until_ms = question.window.until_ms + 1;
    filter.states = kAliveStates;
    RETURN_IF_ERROR(read_jobs(session, filter, {}, false, keep));
    filter.states = 0;
    filter.since_ms = std::max<int64_t>(question.window.since_ms, 1);
    RETURN_IF_ERROR(read_jobs(session, filter, {}, true, [&](const Job& job) {
      alive.erase(job.id);
      for (; !alive.empty() && alive.begin()->first < job.id; alive.erase(alive.begin()))
        printer->add(std::move(alive.begin()->second));
      printer->add(job);
    }));
  }
  for (auto& [id, job] : alive) printer->add(std::move(job));
  return printer->finish();
}

// The controllers omit the script and the environment without an error.
bool may_read_body(cli::Session& session, const Job& job) {
  const AccessInfo access = cli::read_access(session).value_or(AccessInfo());
  return job.spec.user == client::caller_name(access) ||
         cli::may_do_all(access, authz::Right::kJobContents);
}

// What a job ran, or with which environment.
int show_body(cli::Session& session, const Question& question, bool script) {
  if (question.refs.empty())
    return complain(
        "When requesting job scripts you must also request specific jobs with the '-j' option.");
  std::vector<JobId> ids;
  const auto keep = [&](const Job& job) {
    if (job.spec.options->part_number == 0) ids.push_back(job.id);
  };
  const absl::Status status = read_jobs(session, {}, question.refs, false, keep);
  if (!status.ok()) return complain(kCall, status);
  int code = 0;
  for (const JobId id : ids) {
    const auto page = session.read<client::JobPage>(
        "cannot get the job's details",
        [id](xcecli_ctx_t ctx, client::JobPage* to) { return client::job(ctx, id, to); });
    if (!page.ok()) return complain(kCall, page.status());
    if (const DeletedPart deleted =
            page->jobs.empty() ? DeletedPart::kNothing : page->jobs[0].deleted;
        deleted == DeletedPart::kBody || (deleted == DeletedPart::kEnvironment && !script)) {
      code = complain(absl::StrCat("the history has deleted the ",
                                   script ? "script" : "environment", " of job ", id));
      continue;
    }
    std::string text;
    if (!page->jobs.empty() && page->jobs[0].spec.body != nullptr) {
      const JobBody& body = *page->jobs[0].spec.body;
      text = script ? body.script : absl::StrJoin(body.env.list(), "\n");
    }
    if (text.empty() && !page->jobs.empty() && !may_read_body(session, page->jobs[0])) {
      code = complain(
          absl::StrCat("Access/permission denied: only its owner and administrators may read the ",
                       script ? "script" : "environment", " of job ", id));
      continue;
    }
    cli::print(absl::StrCat(script ? "Batch Script for " : "Environment used for ", id,
                            script ? "\n" : " (must be batch to display)\n", std::string(80, '-'),
                            "\n", text.empty() ? "NONE" : text, "\n\n"));
  }
  return code;
}

int run(const Given& given) {
  if (given.has("helpformat")) return cli::print(names_of(account_fields())), 0;
  if (given.has("helpstate")) return cli::print(all_states() + "\n"), 0;
  Question question;
  if (const int code = read_question(given, &question); code != 0) return code;
  Form form;
  if (const int code = read_form(given, &form); code != 0) return code;
  const auto session = connect();
  if (!session.ok()) return complain(kCall, session.status());
  if (const absl::Status read = use_stored_names(**session, &question.choice); !read.ok())
    return complain(kCall, read);
  auto facts = read_facts(**session);
  if (!facts.ok()) return complain(kCall, facts.status());
  if (const absl::Status status = read_billing_weights(**session, &*facts); !status.ok())
    return complain(kCall, status);
  facts->expands_patterns = given.has("expand-patterns");
  if (const int code = read_time(given, *facts, &question); code != 0) return code;
  if (given.has("noconvert")) facts->unit = '-';
  if (given.has("units")) facts->unit = given.text("units")[0];
  if (given.has("batch-script")) return show_body(**session, question, true);
  if (given.has("env-vars")) return show_body(**session, question, false);
  std::optional<JsonPrinter> json;
  if (form.json) {
    auto opened = JsonPrinter::open(**session, given, "sacct");
    if (!opened.ok()) return complain(kCall, opened.status());
    json = *std::move(opened);
    json->add(json::accounted_jobs_content({}, json->version()));  // sets the subject
  }
  Printer printer(**session, question, std::move(form), *facts, json ? &*json : nullptr);
  const absl::Status status = show(**session, question, &*facts, &printer);
  if (status.ok() && json) json->finish();
  return status.ok() ? 0 : complain(kCall, status);
}

}  // namespace

Command sacct() {
  constexpr Option::Value kNo = Option::kNo, kNeeded = Option::kNeeded, kMay = Option::kMay;
  constexpr Effect kHonoured = Effect::kHonoured, kHarmless = Effect::kHarmless,
                   kRefused = Effect::kRefused;
  Command command{
      "sacct",
      {
          {"accounts", 'A', kNeeded, kHonoured, "", "only jobs of these accounts"},
          {"allclusters", 'L', kNo, kHarmless, "", "XCE has only one cluster"},
          {"allocations", 'X', kNo, kHonoured, "", "show only jobs, not their steps"},
          {"allusers", 'a', kNo, kHonoured, "", "show the jobs of all users"},
          {"array", 0, kNo, kHonoured, "", "print one line per pending array task"},
          {"associations", 'x', kNeeded, kRefused, "", "use --accounts and --user"},
          {"batch-script", 'B', kNo, kHonoured, "", "print the batch scripts"},
          {"brief", 'b', kNo, kHonoured, "", "print fewer columns"},
          {"clusters", 'M', kNeeded, Effect::kHonoured, "",
           "fail unless this is the cluster's name"},
          {"completion", 'c', kNo, kRefused, "",
           "remove the option; XCE has no separate job completion log"},
          {"constraints", 'C', kNeeded, kHonoured, "", "only jobs that requested these features"},
          {"delimiter", 0, kNeeded, kHonoured, "", "column separator for -p and -P"},
          {"duplicates", 'D', kNo, kHonoured, "", "include the earlier attempts of jobs"},
          {"endtime", 'E', kNeeded, kHonoured, "",
           "end of the period to report, e.g. 14:30 or now-1hour"},
          {"env-vars", 0, kNo, kHonoured, "", "print the environment variables of each job"},
          {"expand-patterns", 0, kNo, kHonoured, "", "replace %j and the like in file names"},
          {"federation", 0, kNo, kHarmless, "FEDERATION", "XCE has only one cluster"},
          {"file", 'f', kNeeded, kRefused, "",
           "remove the option; job history is read from the controllers, not from a file"},
          {"flags", 'F', kNeeded, kRefused, "",
           "remove the option; all jobs are scheduled in the same way"},
          {"format", 'o', kNeeded, kHonoured, "", "columns to print, e.g. jobid,jobname%30,state"},
          {"gid", 'g', kNeeded, kHonoured, "", "only jobs of these groups"},
          {"group", 0, kNeeded, kHonoured, "", "same as --gid"},
          {"helpformat", 'e', kNo, kHonoured, "", "list the column names that --format accepts"},
          {"helpreason", 0, kNo, kRefused, "", "see Slurm's manual for the reasons"},
          {"helpstate", 0, kNo, kHonoured, "", "list the states that --state accepts"},
          {"jobs", 'j', kNeeded, kHonoured, "",
           "only these jobs, arrays, tasks and steps, e.g. 17,18_3.0"},
          kJsonOption,
          {"local", 0, kNo, kHarmless, "LOCAL", "XCE has only one cluster"},
          {"long", 'l', kNo, kHonoured, "", "print more columns"},
          {"name", 0, kNeeded, kHonoured, "", "only jobs with these names"},
          {"ncpus", 'I', kNeeded, kHonoured, "",
           "only jobs with this number of CPUs, e.g. 4 or 2-8"},
          {"nnodes", 'i', kNeeded, kHonoured, "",
           "only jobs with this number of hosts, e.g. 4 or 2-8"},
          {"noconvert", 0, kNo, kHonoured, "", "do not convert sizes to larger units"},
          {"nodelist", 'N', kNeeded, kHonoured, "", "only jobs on these hosts, e.g. n[1-3]"},
          {"noheader", 'n', kNo, kHonoured, "", "omit the header"},
          {"parsable", 'p', kNo, kHonoured, "",
           "separate the columns with '|', and end each line with '|'"},
          {"parsable2", 'P', kNo, kHonoured, "", "separate the columns with '|'"},
          {"partition", 'r', kNeeded, kHonoured, "", "only jobs in these queues"},
          {"qos", 'q', kNeeded, kHonoured, "", "only jobs with one of these QOS names"},
          {"reason", 'R', kNeeded, kHonoured, "",
           "only jobs with these values in the Reason column"},
          {"starttime", 'S', kNeeded, kHonoured, "",
           "start of the period to report, e.g. 14:30 or now-1hour"},
          {"state", 's', kNeeded, kHonoured, "", "only jobs that were in these states"},
          {"timelimit-max", 'K', kNeeded, kHonoured, "",
           "only jobs whose time limit is between --timelimit-min and this many minutes"},
          {"timelimit-min", 'k', kNeeded, kHonoured, "",
           "only jobs whose time limit is this many minutes (see also --timelimit-max)"},
          {"truncate", 'T', kNo, kHonoured, "", "clip start and end times to the reported period"},
          {"uid", 0, kNeeded, kHonoured, "", "same as --user"},
          {"units", 0, kNeeded, kHonoured, "", "print sizes in K, M, G, T or P"},
          {"use-local-uid", 0, kNo, kHarmless, "", "XCE stores the user name with each job"},
          {"user", 'u', kNeeded, kHonoured, "", "only jobs of these users"},
          {"verbose", 'v', kNo, kHonoured, "", "print the options in effect"},
          {"wckeys", 'W', kNeeded, kRefused, "", "select the jobs with --name or --accounts"},
          {"whole-hetjob", 0, kMay, kHonoured, "",
           "only warns if a heterogeneous job is listed; select its parts with -j"},
          kYamlOption,
      },
      run};
  command.variables = "SACCT_";
  return command;
}

}  // namespace xce::slurm
