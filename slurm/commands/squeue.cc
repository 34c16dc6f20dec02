// squeue: jobs that wait, run and have ended within the last hour; their steps.
#include <unistd.h>

#include <algorithm>
#include <cstdlib>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "common/base/status_macros.h"
#include "frontend/session/terminal.h"
#include "frontend/session/unstarted_hosts.h"
#include "frontend/text/labels.h"
#include "slurm/commands.h"
#include "slurm/commands/whole_array.h"
#include "slurm/display/array_ids.h"
#include "slurm/display/completing.h"
#include "slurm/display/job_times.h"
#include "slurm/display/print_json.h"
#include "slurm/display/print_listing.h"
#include "slurm/display/show.h"
#include "slurm/stored_names.h"

namespace xce::slurm {
namespace {

constexpr char kCall[] = "slurm_load_jobs";
constexpr int64_t kRecentMs = 3600 * 1000;  // scontrol show config says so: MinJobAge

struct Question {
  Choice choice;
  std::vector<StepRef> refs;
  bool steps = false, one_a_task = false, header = true, date = false, json = false, exact = false;
  bool only_states = false, of_others = false, expands_patterns = false, names_states = false;
  Spelling spelling = Spelling::kLetters;
  std::string format, sort;
};

// What the options ask for, but for who and which.
void read_look(const Given& given, Question* question) {
  const bool is_long = given.has("long"), start = given.has("start");
  const char* const letters = std::getenv("SQUEUE_FORMAT");
  const char* const names = std::getenv("SQUEUE_FORMAT2");
  question->steps = given.has("steps");
  question->header = !given.has("noheader");
  question->date = question->header && (is_long || given.has("iterate"));
  question->one_a_task = given.has("array");
  question->json = wants_json(given);
  question->exact = given.has("noconvert");
  question->only_states = given.has("only-job-state");
  question->of_others = given.has("notme");
  question->expands_patterns = given.has("expand-patterns");
  question->sort = given.has("sort") ? given.text("sort") : question->steps ? "P,i" : "P,t,-p";
  if (question->only_states && !given.has("sort")) question->sort = question->steps ? "i" : "t";
  if (start && !given.has("sort")) question->sort = "S";
  question->format = question->steps ? "%.15i %.8j %.9P %.8u %.9M %N"
                     : start         ? "%.18i %.9P %.8j %.8u %.2t %.19S %.6D %20Y %R"
                     : is_long       ? "%.18i %.9P %.8j %.8u %.8T %.10M %.9l %.6D %R"
                                     : "%.18i %.9P %.8j %.8u %.2t %.10M %.6D %R";
  const bool usual = !question->steps && !start && !is_long;
  if (usual && question->only_states) question->format = "%.18i %.2t";
  if (given.has("format")) {
    question->format = given.text("format");
  } else if (given.has("Format") || (usual && letters == nullptr && names != nullptr)) {
    question->format = given.has("Format") ? given.text("Format") : names;
    question->spelling = Spelling::kNames;
  } else if (usual && letters != nullptr) {
    question->format = letters;
  }
}

int refuse_state(const std::string& word) {
  complain("Invalid job state specified: " + word);
  return complain("Valid job states include: " + all_states());
}

// 0, or the exit code after what was wrong has been said.
int read_question(const Given& given, Question* question) {
  read_look(given, question);
  Choice& choice = question->choice;
  if (given.has("format") && given.has("Format"))
    return complain("-O (--Format) is incompatible with -o (--format)");

  // The ids may stand apart from -j and -s, which need none.
  std::vector<std::string> words = given.words;
  std::string ids = given.text("jobs") + "," + given.text("steps");
  if (ids == "," && !words.empty() && (given.has("jobs") || question->steps)) {
    ids = words[0];
    words.erase(words.begin());
  }
  if (!words.empty()) return complain("Unrecognized option: " + words[0]);
  auto refs = parse_steps(ids);
  if (!refs.ok()) return complain("Invalid job id: " + std::string(refs.status().message()));
  question->refs = *std::move(refs);

  std::string states = given.text("states");
  question->names_states = !states.empty();
  const bool lists_ended = question->json && question->only_states;
  if (states.empty()) states = given.has("start") ? "PD" : lists_ended ? "all" : "PD,R,S,CF,CG";
  auto words_of_states = parse_states(states);
  if (!words_of_states.ok()) return refuse_state(std::string(words_of_states.status().message()));
  choice.states = *std::move(words_of_states);
  // "all" is valid only on its own.
  if (choice.states.empty() && cli::split_commas(states).size() > 1) return refuse_state("all");
  choice.users = users_of(given);
  choice.names = cli::split_commas(given.text("name"));
  choice.accounts = cli::split_commas(given.text("account"));
  choice.queues = cli::split_commas(given.text("partition"));
  choice.qos = cli::split_commas(given.text("qos"));
  choice.reservations = cli::split_commas(given.text("reservation"));
  choice.licenses = cli::split_commas(given.text("licenses"));
  if (given.has("nodelist")) {
    auto hosts = HostNames::parse(given.text("nodelist"));
    if (!hosts.ok()) return complain("Invalid node name " + given.text("nodelist"));
    choice.hosts = *std::move(hosts);
  }
  // An empty list, as from an unset variable, selects no job. So does an empty set of hosts.
  bool empty = !given.words.empty() && question->refs.empty();
  for (const char* option : {"user", "users", "name", "account", "partition", "qos", "reservation"})
    empty = empty || (given.typed(option) && cli::split_commas(given.text(option)).empty());
  if (empty) {
    cli::complain("warning: an empty filter selects no job");
    choice.hosts.emplace();
  }
  return 0;
}

// Of an array's tasks that were cancelled before they could start, only those stay in the list that
// were cancelled last.
void forget_cancelled_tasks(std::vector<Job>* jobs) {
  const auto never_ran = [](const Job& job) {
    return job.array_id != 0 && job.state == JobState::kKilled && job.start_ms == 0;
  };
  std::map<JobId, int64_t> last_ms;  // by array
  for (const Job& job : *jobs)
    if (never_ran(job)) last_ms[job.array_id] = std::max(last_ms[job.array_id], job.end_ms);
  const auto earlier = [&](const Job& job) {
    return never_ran(job) && job.end_ms < last_ms[job.array_id];
  };
  jobs->erase(std::remove_if(jobs->begin(), jobs->end(), earlier), jobs->end());
}

absl::Status explain_tasks_behind_epilogs(cli::Session& session, const Facts& facts,
                                          std::vector<Job>* jobs) {
  const std::vector<Job*> tasks = tasks_behind_epilogs(jobs);
  if (tasks.empty()) return absl::OkStatus();
  ASSIGN_OR_RETURN(const auto queues,
                   session.read<std::vector<Queue>>("cannot list queues", client::queues));
  ASSIGN_OR_RETURN(const auto hosts, cli::read_possible_hosts(session));
  const std::vector<HostRow> rows = rows_of(queues, hosts, facts);
  for (Job* const task : tasks) explain_by_hosts(rows, task);
  return absl::OkStatus();
}

// Whether the running tasks of an array are listed together with its waiting ones.
bool lists_whole_arrays(const Question& question) {
  const std::vector<std::string>& states = question.choice.states;
  const auto names_tasks = [](const StepRef& ref) { return ref.job.indices.has_value(); };
  return (states.empty() || std::count(states.begin(), states.end(), "RUNNING") != 0) &&
         std::none_of(question.refs.begin(), question.refs.end(), names_tasks);
}

// Whether the question selects every unfinished task of the array. If it does not, cancelling the
// array's ID would stop tasks that are not listed.
absl::StatusOr<bool> selects_all_tasks(cli::Session& session, const Question& question,
                                       JobId array) {
  const std::vector<StepRef>& refs = question.refs;
  const auto names_array = [array](const StepRef& ref) { return ref.job.id == array; };
  if (!refs.empty() && std::none_of(refs.begin(), refs.end(), names_array)) return false;
  if (!question.names_states && !can_split_arrays(question.choice)) return true;
  return takes_all_tasks(session, question.choice, array);
}

// As in Slurm, the row of an array's unstarted tasks gets the array's ID, so that passing the
// listed IDs to scancel cancels all tasks. IDs stay unique: no listed task has the ID.
absl::Status join_under_array_ids(cli::Session& session, const Question& question,
                                  std::vector<Job>* jobs) {
  std::map<JobId, Job*> heirs;  // by array: the largest pending row, or else the largest held one
  for (const Job& job : *jobs)
    if (job.array_id != 0 && is_waiting(job.state) && job.starts == 0) heirs[job.array_id] = {};
  for (const Job& job : *jobs) heirs.erase(job.id);
  join_arrays(jobs);
  const auto rank = [](const Job& job) {
    return std::pair{job.state == JobState::kPending, job.tasks};
  };
  for (Job& job : *jobs) {
    const auto heir = heirs.find(job.array_id);
    if (heir == heirs.end() || !is_waiting(job.state)) continue;
    if (heir->second == nullptr || rank(job) >= rank(*heir->second)) heir->second = &job;
  }
  for (const auto& [array, row] : heirs) {
    if (row->tasks <= 1) continue;
    ASSIGN_OR_RETURN(const bool is_whole, selects_all_tasks(session, question, array));
    if (is_whole) row->id = array;
  }
  return absl::OkStatus();
}

absl::StatusOr<std::vector<Job>> read(cli::Session& session, const Question& question,
                                      const Facts& facts) {
  std::map<JobId, Job> found;  // a job may end between two questions
  const UserNames own = question.of_others ? UserNames{UserName::caller()} : UserNames();
  const auto take = [&](const Job& job) {
    if (!own.empty() && !question.steps && own[0].is(job.spec.user, job.spec.uid)) return;
    if (question.choice.takes(job)) found[job.id] = job;
  };
  JobFilter filter = question.choice.filter();
  size_t missing = 0;
  if (!question.refs.empty()) {
    RETURN_IF_ERROR(read_jobs(session, filter, question.refs, false, take, &missing));
    // Programs that ask only for the state take an empty list to mean that the job is gone.
    if (missing == 1 && question.refs.size() == 1 && !question.refs[0].job.indices.has_value() &&
        !question.only_states && !question.steps)
      return absl::NotFoundError("Invalid job id specified");
  } else {
    const uint32_t states = filter.states == 0 ? ~0u : filter.states;
    filter.states = states & kAliveStates;
    if (filter.states != 0) RETURN_IF_ERROR(read_jobs(session, filter, {}, false, take));
    filter.states = states & kEndedStates;
    filter.since_ms = facts.now_ms - kRecentMs;
    if (filter.states != 0 && !question.steps)
      RETURN_IF_ERROR(read_jobs(session, filter, {}, true, take));
  }
  std::vector<Job> jobs;
  for (auto& [id, job] : found) jobs.push_back(std::move(job));
  forget_cancelled_tasks(&jobs);
  RETURN_IF_ERROR(explain_tasks_behind_epilogs(session, facts, &jobs));
  RETURN_IF_ERROR(estimate_nodes(session, &jobs));
  if (question.one_a_task) return jobs;
  if (lists_whole_arrays(question)) {
    RETURN_IF_ERROR(join_under_array_ids(session, question, &jobs));
  } else {
    join_arrays(&jobs);
  }
  return jobs;
}

// Slurm 24.11 reads the name of a step, such as "batch", as the number 0.
std::vector<StepRef> with_step_numbers(std::vector<StepRef> refs) {
  for (StepRef& ref : refs)
    if (!ref.step.empty() && !absl::ascii_isdigit(ref.step[0])) ref.step = "0";
  return refs;
}

// Prints one line per task, as the lines are made.
int print_tasks(cli::Session& session, const Question& question, Facts* facts,
                const std::vector<JobRow>& rows) {
  const auto records = read_task_rows(session, rows);
  if (!records.ok()) return complain(kCall, records.status());
  const auto print_pages = [&](std::vector<Column<JobRow>> columns) {
    bool header = question.header;
    fit_to_all_tasks(*records, header, &columns);
    each_page_of_tasks(*records, question.sort, facts, [&](const std::vector<JobRow>& page) {
      cli::print(render_listing(columns, page, std::exchange(header, false)));
    });
    return std::string();
  };
  std::vector<JobRow> none;  // so that it only checks the order and the format
  return print_rows_with(queue_fields(), question.spelling, question.format, question.sort, facts,
                         &none, print_pages);
}

int show(cli::Session& session, const Given& given, const Question& question) {
  auto facts = read_facts(session);
  if (!facts.ok()) return complain(kCall, facts.status());
  facts->expands_patterns = question.expands_patterns;
  if (question.exact) facts->unit = '-';
  if (question.json || absl::StrContains(absl::AsciiStrToLower(question.format), "tres"))
    if (const absl::Status status = read_billing_weights(session, &*facts); !status.ok())
      return complain(kCall, status);
  auto jobs = read(session, question, *facts);
  if (!jobs.ok()) {
    if (question.date && !question.json) cli::print(date_line(facts->now_ms));
    return complain(kCall, jobs.status());
  }
  if (question.json && !question.steps) {
    facts->array_heirs = find_array_heirs(*jobs, question.refs);
    order_named_array(question.refs, *facts, /*last_first=*/true, &*jobs);
  }
  std::vector<JobRow> rows;
  if (question.steps) {
    const auto records = read_steps(session, *jobs, false);
    if (!records.ok()) return complain(kCall, records.status());
    Choice on_hosts;
    on_hosts.hosts = question.choice.hosts;
    std::vector<JobRow> all = rows_of(*jobs, *records, *facts);
    clear_inherited_limits(&all);
    const auto refs = with_step_numbers(question.refs);
    for (JobRow& row : all)
      if (!row.step.empty() && !is_ended(row.job.state) && is_meant(row, refs) &&
          on_hosts.takes(row.job))
        rows.push_back(std::move(row));
  } else if (question.json ||
             absl::StrContains(absl::AsciiStrToLower(question.format), "derivedec")) {
    auto with_steps = read_job_rows(session, *jobs, *facts);
    if (!with_steps.ok()) return complain(kCall, with_steps.status());
    rows = *std::move(with_steps);
  } else {
    for (const Job& job : *jobs) rows.push_back({job, "", &*facts});
  }
  if (question.only_states)
    for (JobRow& row : rows) row.job.spec.array_limit = 0;  // "17_[2-9]", without "%2"
  if (question.json) return print_squeue_json(session, given, rows, &*facts);
  if (question.date) cli::print(date_line(facts->now_ms));
  if (question.one_a_task && !question.steps) return print_tasks(session, question, &*facts, rows);
  return print_listing(question.steps ? step_fields() : queue_fields(),
                       question.spelling, question.format, question.sort, question.header, &*facts,
                       &rows);
}

int run(const Given& given) {
  if (given.has("helpstate")) return cli::print(all_states() + "\n"), 0;
  const Fields<JobRow> fields = given.has("steps") ? step_fields() : queue_fields();
  if (given.has("helpFormat")) return cli::print(names_of(fields)), 0;
  if (given.has("helpformat")) return cli::print(letters_of(fields)), 0;
  Question question;
  if (const int code = read_question(given, &question); code != 0) return code;
  // An unknown user has no jobs, which is no failure.
  for (const UserName& user : question.choice.users)
    if (!user.is_valid()) complain("Invalid user: " + user.text());
  const auto session = connect();
  if (!session.ok()) return complain(kCall, session.status());
  if (const absl::Status read = use_stored_names(**session, &question.choice); !read.ok())
    return complain(kCall, read);
  if (question.choice.hosts) {
    const auto hosts = cli::read_possible_hosts(**session);
    if (!hosts.ok()) return complain(kCall, hosts.status());
    std::set<std::string> known;
    for (const Host& host : *hosts) known.insert(host.attrs.name);
    for (const std::string& name : question.choice.hosts->expand(known.size() + 1))
      if (known.count(name) == 0) return complain("Invalid node name " + name);
  }
  return repeat(given, [&] { return show(**session, given, question); });
}

}  // namespace

Command squeue() {
  constexpr Option::Value kNo = Option::kNo, kNeeded = Option::kNeeded, kMay = Option::kMay;
  constexpr Effect kHonoured = Effect::kHonoured, kHarmless = Effect::kHarmless;
  Command command{
      "squeue",
      {
          {"account", 'A', kNeeded, kHonoured, "ACCOUNT", "only jobs of these accounts"},
          {"all", 'a', kNo, kHarmless, "ALL", "XCE has no hidden queues"},
          {"array", 'r', kNo, kHonoured, "ARRAY", "print one line per pending array task"},
          {"array-unique", 0, kNo, kHarmless, "ARRAY_UNIQUE",
           "pending array tasks are already combined on one line"},
          {"clusters", 'M', kNeeded, Effect::kHonoured, "",
           "fail unless this is the cluster's name"},
          {"expand-patterns", 0, kNo, kHonoured, "", "replace %j and the like in file names"},
          {"federation", 0, kNo, kHarmless, "FEDERATION", "XCE has only one cluster"},
          {"format", 'o', kNeeded, kHonoured, "", "columns to print, as % codes, e.g. '%i %t'"},
          {"Format", 'O', kNeeded, kHonoured, "", "columns to print, by name, e.g. jobid:10,state"},
          {"helpFormat", 0, kNo, kHonoured, "", "list the column names that --Format accepts"},
          {"helpformat", 0, kNo, kHonoured, "", "list the letters that --format accepts"},
          {"helpstate", 0, kNo, kHonoured, "", "list the states that --states accepts"},
          {"hide", 0, kNo, kHarmless, "", "XCE has no hidden queues"},
          {"iterate", 'i', kNeeded, kHonoured, "", "repeat at this interval, in seconds"},
          {"jobs", 'j', kMay, kHonoured, "", "only these jobs, arrays and tasks, e.g. 17,18_3"},
          kJsonOption,
          {"licenses", 'L', kNeeded, kHonoured, "LICENSES",
           "only jobs that request these licenses"},
          {"local", 0, kNo, kHarmless, "LOCAL", "XCE has only one cluster"},
          {"long", 'l', kNo, kHonoured, "", "print more columns"},
          {"me", 0, kNo, kHonoured, "", "only your jobs"},
          {"name", 'n', kNeeded, kHonoured, "NAMES", "only jobs with these names"},
          {"noconvert", 0, kNo, kHonoured, "", "print sizes in MiB"},
          {"nodelist", 'w', kNeeded, kHonoured, "", "only jobs on these hosts, e.g. n[1-3]"},
          {"noheader", 'h', kNo, kHonoured, "", "omit the header"},
          {"notme", 0, kNo, kHonoured, "", "only the jobs of other users"},
          {"only-job-state", 0, kNo, kHonoured, "",
           "print only IDs and states; an unknown job is not an error"},
          {"partition", 'p', kNeeded, kHonoured, "PARTITION", "only jobs in these queues"},
          {"priority", 'P', kNo, kHarmless, "PRIORITY",
           "each job is in only one queue, so it is listed once"},
          {"qos", 'q', kNeeded, kHonoured, "QOS", "only jobs with one of these QOS names"},
          {"reservation", 'R', kNeeded, kHonoured, "", "only jobs in this reservation"},
          {"sibling", 0, kNo, kHarmless, "SIBLING", "XCE has only one cluster"},
          {"sort", 'S', kNeeded, kHonoured, "SORT",
           "columns to sort by, as --format letters, e.g. P,-p ('-' reverses the order)"},
          {"start", 0, kNo, kHonoured, "", "print the expected start times of pending jobs"},
          {"states", 't', kNeeded, kHonoured, "STATES",
           "only jobs in these states; 'all' selects every state"},
          {"steps", 's', kMay, kHonoured, "", "list steps instead of jobs"},
          {"user", 'u', kNeeded, kHonoured, "USERS", "only jobs of these users"},
          {"users", 0, kNeeded, kHonoured, "", "same as --user"},
          {"verbose", 'v', kNo, kHonoured, "", "print the options in effect"},
          kYamlOption,
      },
      run};
  command.variables = "SQUEUE_";
  command.words = "[-j JOBS | -s STEPS]";
  return command;
}

}  // namespace xce::slurm
