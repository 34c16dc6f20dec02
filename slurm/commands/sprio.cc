// sprio: the order in which waiting jobs would start, and what makes it.
#include <algorithm>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "frontend/session/caller.h"
#include "frontend/session/terminal.h"
#include "model/accounting/inheritance.h"
#include "common/base/status_macros.h"
#include "slurm/commands.h"
#include "slurm/display/print_listing.h"
#include "slurm/display/show.h"

namespace xce::slurm {
namespace {

constexpr char kCall[] = "slurm_load_job_prio";

struct PriorityRow {
  Json job;           // as the scheduler tells it
  size_t place, all;  // in the line, counted from 0; jobs in the line
  Json weights;       // by factor; null: the scheduler has none

  int64_t number(const char* name) const { return job.value(name, int64_t{0}); }
  std::string text(const char* name) const { return job.value(name, std::string()); }
  bool is_job() const { return job.contains("id"); }  // or else the row of --weights
  // From 0 to 1, or `otherwise` without weights.
  double factor(const char* name, double otherwise) const {
    if (weights.is_null()) return otherwise;
    return is_job() ? job.value("factors", Json::object()).value(name, 0.0) : 1;
  }
  // The factor's part of the priority, or `otherwise` without weights.
  std::string points(const char* name, int64_t otherwise) const {
    if (weights.is_null()) return absl::StrCat(otherwise);
    return absl::StrCat(static_cast<int64_t>(weights.value(name, 0.0) * factor(name, 0)));
  }
  // Higher is earlier. Without weights nothing is added up, so it is the job's rank.
  int64_t priority() const {
    return weights.is_null() ? static_cast<int64_t>(all - place) : number("weighted_priority");
  }
  double normalized_priority() const {
    return static_cast<double>(priority()) / static_cast<double>(weights.is_null() ? all : UINT32_MAX);
  }
};

std::string part(double value) { return absl::StrFormat("%.7f", value); }

#define TEXT(...) []([[maybe_unused]] const PriorityRow& row) -> std::string { return __VA_ARGS__; }
constexpr auto kZero = TEXT("0");
constexpr auto kNoPart = TEXT("0.0000000");
constexpr Field<PriorityRow> kFields[] = {
    {"job", 'i', "JOBID", 0, TEXT(row.is_job() ? absl::StrCat(row.number("id")) : "Weights")},
    {"user", 'u', "USER", 0, TEXT(row.text("user"))},
    {"account", 'o', "ACCOUNT", 0, TEXT(row.text("account"))},
    {"qosname", 'n', "QOSNAME", 0,
     TEXT(row.is_job() && row.text("qos").empty() ? kNormalQos : row.text("qos"))},
    {"partition", 'r', "PARTITION", 0, TEXT(row.text("queue"))},
    {"priority", 'Y', "PRIORITY", 0, TEXT(row.is_job() ? absl::StrCat(row.priority()) : "")},
    {"", 'y', "PRIORITY", 0,
     TEXT(row.is_job() ? absl::StrFormat("%.14f", row.normalized_priority()) : "")},
    {"", 'P', "PARTITION", 0, TEXT(row.points("queue", row.number("queue_priority")))},
    {"", 'p', "PARTITION", 0, TEXT(part(row.factor("queue", row.number("queue_priority"))))},
    {"", 'Q', "QOS", 0, TEXT(row.points("qos", row.number("qos_priority")))},
    {"", 'q', "QOS", 0, TEXT(part(row.factor("qos", row.number("qos_priority"))))},
    {"", 'S', "SITE", 0, TEXT(absl::StrCat(std::max<int64_t>(row.number("priority"), 0)))},
    {"", 'N', "NICE", 0, TEXT(absl::StrCat(std::max<int64_t>(-row.number("priority"), 0)))},
    {"", 'F', "FAIRSHARE", 0,
     TEXT(row.points("fair_share", static_cast<int64_t>(row.job.value("fair_share", 1.0) * 10000)))},
    {"", 'f', "FAIRSHARE", 0, TEXT(part(row.job.value("fair_share", 1.0)))},
    {"", 'A', "AGE", 0, TEXT(row.points("age", 0))},
    {"", 'a', "AGE", 0, TEXT(part(row.factor("age", 0)))},
    {"", 'B', "ASSOC", 0, kZero},
    {"", 'b', "ASSOC", 0, kNoPart},
    {"", 'J', "JOBSIZE", 0, TEXT(row.points("size", 0))},
    {"", 'j', "JOBSIZE", 0, TEXT(part(row.factor("size", 0)))},
    {"", 'T', "TRES", 0, TEXT("")},
    {"", 't', "TRES", 0, TEXT("")},
    {"", 'c', "CLUSTER", 0, TEXT("(null)")},
};
#undef TEXT

// With weights, the usual formats have a column for each factor that counts.
std::string format_of(const Given& given, const Json& weights) {
  if (given.has("format")) return given.text("format");
  const bool norm = given.has("norm"), all = !norm && given.has("long");
  const char* const variable = std::getenv("SPRIO_FORMAT");
  if (!norm && !all && variable != nullptr) return variable;
  if (all)
    return "%.15i %9r %.8u %.8o %.10Y %.10S %.10A %.10B %.10F %.10J %.10P %.10n %.10Q %.11N %.20T";
  std::string format = norm ? "%.15i %9r %10y" : "%.15i %9r %.10Y %.10S";
  constexpr struct {
    const char *factor, *points, *fraction;
    bool without_weights;
  } kColumns[] = {{"age", " %.10A", " %10a", false},
                  {"fair_share", " %.10F", " %10f", true},
                  {"size", " %.10J", " %10j", false},
                  {"queue", " %.10P", " %10p", true},
                  {"qos", " %.10Q", " %10q", true}};
  for (const auto& column : kColumns)
    if (weights.is_null() ? column.without_weights : weights.value(column.factor, 0.0) != 0)
      format += norm ? column.fraction : column.points;
  return format;
}

int print_priorities(const Given& given, Facts facts, const Json& weights,
                     std::vector<PriorityRow> rows) {
  return print_listing(Fields<PriorityRow>(kFields), Spelling::kLetters,
                       format_of(given, weights),
                       given.has("sort") ? given.text("sort") : "i", !given.has("noheader"), &facts,
                       &rows);
}

int print_weights(const Given& given, const Facts& facts, const Json& weights) {
  if (weights.is_null()) {
    return complain(
        "the scheduler has no priority weights; it orders jobs by queue priority, then by QOS, job "
        "priority and fair share");
  }
  return print_priorities(given, facts, weights, {{Json{{"priority", 1}}, 0, 1, weights}});
}

// Slurm gives no priority to tasks that wait for their array's limit.
absl::Status drop_throttled_tasks(cli::Session& session, Json* ranked) {
  const Json& jobs = *ranked;
  constexpr size_t kIdsAtOnce = 500;
  std::set<JobId> throttled;
  for (size_t first = 0; first < jobs.size(); first += kIdsAtOnce) {
    JobFilter filter;
    for (size_t i = first; i < std::min(first + kIdsAtOnce, jobs.size()); ++i)
      filter.ids.push_back(jobs[i].value("id", JobId{0}));
    RETURN_IF_ERROR(session.all_jobs(filter, [&throttled](const Job& job) {
      if (job.why == Why::kArrayLimit) throttled.insert(job.id);
      return true;
    }));
  }
  Json kept = Json::array();
  for (const Json& job : jobs)
    if (throttled.count(job.value("id", JobId{0})) == 0) kept.push_back(job);
  *ranked = std::move(kept);
  return absl::OkStatus();
}

int run(const Given& given) {
  if (given.has("helpformat")) return cli::print(letters_of(Fields<PriorityRow>(kFields))), 0;
  std::vector<std::string> words = given.words;
  std::string ids = given.text("jobs");
  if (ids.empty() && given.has("jobs") && !words.empty()) {
    ids = words[0];
    words.erase(words.begin());
  }
  if (!words.empty()) return complain("Unrecognized option: " + words[0]);
  const auto refs = parse_steps(ids);
  if (!refs.ok()) return complain("Invalid job id: " + std::string(refs.status().message()));
  const UserNames users = users_of(given);
  const std::vector<std::string> queues = cli::split_commas(given.text("partition"));

  const auto session = connect();
  if (!session.ok()) return complain(kCall, session.status());
  const auto answer = ask_scheduler(**session, "priorities");
  if (!answer.ok()) return complain(kCall, answer.status());
  const Json weights = answer->value("weights", Json());
  const auto facts = read_facts(**session);
  if (!facts.ok()) return complain(kCall, facts.status());
  if (given.has("weights")) return print_weights(given, *facts, weights);
  Json jobs = answer->value("jobs", Json::array());
  const size_t ranked = jobs.size();
  if (const absl::Status read = drop_throttled_tasks(**session, &jobs); !read.ok())
    return complain(kCall, read);
  std::vector<PriorityRow> rows;
  const auto has = [](const std::vector<std::string>& list, const std::string& value) {
    return list.empty() || std::find(list.begin(), list.end(), value) != list.end();
  };
  for (size_t i = 0; i < jobs.size(); ++i) {
    const PriorityRow row{jobs[i], i, jobs.size(), weights};
    const auto id = static_cast<JobId>(row.number("id"));
    const bool named = std::any_of(refs->begin(), refs->end(), [&](const StepRef& ref) {
      return ref.job.id <= id && id < ref.job.id + static_cast<JobId>(row.number("tasks"));
    });
    if ((refs->empty() || named) && selects_user(users, row.text("user")) &&
        has(queues, row.text("queue")))
      rows.push_back(row);
  }
  if (answer->value("more", false) && (refs->empty() || rows.size() < refs->size())) {
    const bool is_partial = cli::read_access(**session).value_or(AccessInfo()).viewer.hides_jobs;
    cli::complain(absl::StrCat("warning: only the first ",
                               is_partial ? "" : absl::StrCat(ranked, " "),
                               "jobs in line are ranked; 'squeue -t PD' lists all"));
  }
  if (jobs.empty() && !(refs->empty() && users.empty())) {
    cli::print("Unable to find jobs matching user/id(s) specified\n");
    return 0;
  }
  return print_priorities(given, *facts, weights, std::move(rows));
}

}  // namespace

Command sprio() {
  constexpr Option::Value kNo = Option::kNo, kNeeded = Option::kNeeded, kMay = Option::kMay;
  constexpr Effect kHonoured = Effect::kHonoured, kHarmless = Effect::kHarmless;
  Command command{
      "sprio",
      {
          {"clusters", 'M', kNeeded, Effect::kHonoured, "",
           "fail unless this is the cluster's name"},
          {"federation", 0, kNo, kHarmless, "FEDERATION", "XCE has only one cluster"},
          {"format", 'o', kNeeded, kHonoured, "", "columns to print, as % codes, e.g. '%i %Y'"},
          {"helpformat", 0, kNo, kHonoured, "", "list the letters that --format accepts"},
          {"jobs", 'j', kMay, kHonoured, "", "only these jobs"},
          {"local", 0, kNo, kHarmless, "LOCAL", "XCE has only one cluster"},
          {"long", 'l', kNo, kHonoured, "", "print more columns"},
          {"noheader", 'h', kNo, kHonoured, "", "omit the header"},
          {"norm", 'n', kNo, kHonoured, "", "print the priority factors as normalized fractions"},
          {"partition", 'p', kNeeded, kHonoured, "", "only jobs in these queues"},
          {"sibling", 0, kNo, kHarmless, "SIBLING", "XCE has only one cluster"},
          {"sort", 'S', kNeeded, kHonoured, "",
           "columns to sort by, as --format letters, e.g. r,-Y ('-' reverses the order)"},
          {"user", 'u', kNeeded, kHonoured, "", "only jobs of these users"},
          {"users", 0, kNeeded, kHonoured, "", "same as --user"},
          {"verbose", 'v', kNo, kHonoured, "", "print the options in effect"},
          {"weights", 'w', kNo, kHonoured, "", "print the weight of each priority factor"},
      },
      run};
  command.variables = "SPRIO_";
  command.words = "[-j JOBS]";
  return command;
}

}  // namespace xce::slurm
