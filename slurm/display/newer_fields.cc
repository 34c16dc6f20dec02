#include "slurm/display/newer_fields.h"

#include <strings.h>

#include <algorithm>
#include <array>
#include <cmath>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "model/accounting/inheritance.h"
#include "slurm/display/job_times.h"
#include "slurm/display/records.h"

namespace xce::slurm {
namespace {

using RowText = std::string (*)(const JobRow&);

// Replaces the text of the field with this name. With a header, it may add the field.
struct FieldChange {
  const char* name;
  RowText text;  // null: removes the field
  const char* header = nullptr;
  int width = 0;
};

std::vector<Field<JobRow>> changed_fields(Fields<JobRow> old,
                                          absl::Span<const FieldChange> changes) {
  std::vector<Field<JobRow>> fields(old.begin(), old.end());
  for (const FieldChange& change : changes) {
    auto field = std::find_if(fields.begin(), fields.end(), [&change](const Field<JobRow>& one) {
      return same_name(one.name, change.name);
    });
    if (field == fields.end()) field = fields.insert(field, {change.name, '\0', "", 0, nullptr});
    field->text = change.text;
    if (change.header != nullptr) field->header = change.header;
    if (change.width != 0) field->width = change.width;
    if (change.text == nullptr) fields.erase(field);
  }
  return fields;
}

std::string older_text(Fields<JobRow> fields, const char* name, const JobRow& row) {
  return find_name(fields, name)->text(row);
}

bool is_script(const JobRow& row) { return row.step == "batch"; }

// The name as it was asked for, with its patterns; "": the errors go to the output file.
std::string file_pattern_text(const JobRow& row, File file) {
  if (file == kStderr && row.job.spec.stderr_path.empty()) return "";
  if (row.facts->expands_patterns) return expanded_file(row.job, file);
  Job unopened;
  unopened.spec = row.job.spec;
  return file_text(unopened, file);
}

// "gres:gpu:2,gres:mps:1" becomes "gres/gpu:2,gres/mps:1".
std::string with_gres_slashes(std::string text) {
  text.insert(0, ",");
  for (size_t at = 0; (at = text.find(",gres:", at)) != std::string::npos;) text[at += 5] = '/';
  return text.substr(1);
}

std::string tres_per_node_text(const JobRow& row) {
  return with_gres_slashes(older_text(queue_fields(), "tres-per-node", row));
}

std::string tres_per_task_text(const JobRow& row, const char* none) {
  const std::string gres = gres_text(row.job.spec.options->task_gres, "gres/");
  if (row.job.spec.cpus <= 1) return gres.empty() ? none : gres;
  return absl::StrCat("cpu=", row.job.spec.cpus, gres.empty() ? "" : ",", gres);
}

std::string min_cpus_text(const JobRow& row) {
  const JobSpec& spec = row.job.spec;
  const uint32_t of_tasks = spec.options->tasks_per_host * std::max(spec.cpus, 1U);
  return of_tasks > spec.options->min_cpus ? absl::StrCat(of_tasks)
                                           : older_text(queue_fields(), "MinCpus", row);
}

// Slurm spreads a step's tasks round-robin if no host gets a second task or CPU.
std::string task_layout_text(const JobRow& row) {
  const Job& job = row.job;
  const bool thin =
      job.spec.step != nullptr && job.spec.cpus <= 1 && tasks_of(job) <= nodes_of(job);
  return thin ? "Cyclic" : older_text(account_fields(), "Layout", row);
}

std::string reservation_name_text(const HostRow& row) {
  if (row.hosts.empty()) return "";
  const auto found = row.facts->reserved.find(row.hosts[0]->attrs.name);
  return found == row.facts->reserved.end() ? "" : found->second.reservation;
}

// Slurm's values for a queue without hosts.
std::string text_without_hosts(const HostRow& row, const char* name, const char* text) {
  return row.hosts.empty() ? text : find_name(host_fields(), name)->text(row);
}

// XCE stores the QOS that applies, so a job that has the default counts as not having asked.
std::string requested_qos_text(const Job& job) {
  const std::string& qos = job.spec.options->qos;
  return qos == kNormalQos ? "" : qos;
}

bool heading_overflows(std::string_view heading) {
  return heading == "NODELIST" || heading == "NODELIST(REASON)" || heading == "SCHEDNODES" ||
         heading == "HOSTNAMES" || heading == "NODE_ADDR";
}

bool job_value_overflows(std::string_view heading, const std::string& text) {
  if (text.empty()) return false;
  if (heading == "TIME" || heading == "TIME_LIMIT" || heading == "TIME_LEFT")
    return absl::ascii_isdigit(text[0]);
  if (heading == "NODELIST(REASON)") return text[0] != '(';
  return heading == "NODELIST" || heading == "REQ_NODES" || heading == "EXC_NODES" ||
         heading == "SCHEDNODES" || heading == "RESIZE_TIME";
}

// Prepares a column with a fixed width for lay_out(). Its first cell is its heading.
void cut_like_slurm(bool of_jobs, Asked* asked, std::vector<std::string>* cells) {
  const std::string heading = cells->front();
  const auto width = static_cast<size_t>(asked->width);
  std::vector<bool> overflows;
  for (std::string& text : *cells) {
    const bool is_long = text.size() > width;
    const bool keeps_all = overflows.empty() ? heading_overflows(heading)
                                             : of_jobs && job_value_overflows(heading, text);
    overflows.push_back(is_long && asked->right && keeps_all);
    if (is_long && heading == "PARTITION" && text.back() == '*') text[width - 1] = '*';
    if (is_long && !asked->right && text == "(null)") text.clear();
  }
  if (std::find(overflows.begin(), overflows.end(), true) == overflows.end()) return;
  for (size_t i = 0; i < cells->size(); ++i) {
    std::string& text = (*cells)[i];
    if (overflows[i]) continue;
    text.resize(std::min(text.size(), width));
    text.insert(0, width - text.size(), ' ');
  }
  asked->width = 0;
}

// Unlike the other sizes, those in squeue's list of resources ignore --noconvert.
std::string converted_tres_text(const JobRow& row) {
  if (row.facts->unit == '\0') return job_tres_text(*row.facts, row.job);
  Facts facts = *row.facts;
  facts.unit = '\0';
  return job_tres_text(facts, row.job);
}

// With --units, Slurm scales the number of hosts like a size in bytes.
std::string requested_nodes_text(const JobRow& row) {
  const uint32_t nodes = row.step.empty() ? std::max(row.job.spec.nodes, 1U) : nodes_of(row.job);
  const char unit = row.facts->unit;
  const size_t place = std::string_view("KMGTP").find(unit);
  if (place == std::string_view::npos) return absl::StrCat(nodes);
  return absl::StrFormat("%.2f%c", std::ldexp(nodes, -10 * static_cast<int>(place + 1)), unit);
}

std::string step_start_text(const JobRow& row) {
  return older_text(step_fields(), "StartTime", row);
}

#define TEXT(...)                                     \
  [](const JobRow& row) -> std::string {              \
    [[maybe_unused]] const Job& job = row.job;        \
    [[maybe_unused]] const Facts& facts = *row.facts; \
    return __VA_ARGS__;                               \
  }
#define JOB_TEXT(...) TEXT(!row.step.empty() ? "" : __VA_ARGS__)

constexpr RowText kNoFederation = TEXT("NA");
constexpr RowText kNoContainer = TEXT("(null)");
constexpr RowText kNotRecorded = TEXT("");
constexpr RowText kHeldCpus = TEXT(absl::StrCat(job.allocs.empty() ? 0 : cpus_of(job)));
constexpr RowText kFrequency = TEXT(is_script(row) ? "0" : "Unknown");

constexpr std::array<FieldChange, 25> kQueueChanges = {{
    {"ContainerID", kNoContainer, "CONTAINERID"},
    {"DerivedEC", TEXT(older_text(account_fields(), "DerivedExitCode", row))},
    {"exit_code", TEXT(exit_text(job))},
    {"EligibleTime", TEXT(time_text(facts, strictly_eligible_time_ms(job), "N/A"))},
    {"LastSchedEval", TEXT(time_text(facts, std::max(job.submit_ms, job.start_ms), "N/A"))},
    {"StartTime", TEXT(time_text(facts, start_or_end_time_ms(job), "N/A"))},
    {"EndTime", TEXT(time_text(facts, planned_end_time_ms(job), facts.sorting ? "0" : "N/A"))},
    {"Priority",
     TEXT(absl::StrFormat("%.14f", static_cast<double>(newer_priority_of(job)) / 4294967296.0))},
    {"PriorityLong", TEXT(absl::StrCat(newer_priority_of(job)))},
    {"MinCpus", min_cpus_text},
    {"STDIN", TEXT(file_pattern_text(row, kStdin))},
    {"STDOUT", TEXT(file_pattern_text(row, kStdout))},
    {"STDERR", TEXT(or_null(file_pattern_text(row, kStderr)))},
    {"tres", converted_tres_text},
    {"tres-alloc", converted_tres_text},
    {"gres", tres_per_node_text},
    {"tres-per-node", tres_per_node_text},
    {"tres-per-task", TEXT(tres_per_task_text(row, "N/A"))},
    {"Origin", kNoFederation},
    {"OriginRaw", kNoFederation},
    {"SiblingsActive", kNoFederation},
    {"SiblingsActiveRaw", kNoFederation},
    {"SiblingsViable", kNoFederation},
    {"SiblingsViableRaw", kNoFederation},
    {"SelectJobInfo", nullptr},
}};

// The script holds nothing of its own here, unlike in sacct.
constexpr std::array<FieldChange, 6> kStepChanges = {{
    {"ContainerID", kNoContainer, "CONTAINERID"},
    {"CPUFreq", TEXT(is_script(row) ? "0-0:0" : "Unknown-Unknown:Unknown")},
    {"StartTime", step_start_text},
    {"NumCPUs", TEXT(absl::StrCat(is_script(row) ? 0 : cpus_of(job)))},
    {"tres-per-node",
     TEXT(or_null(is_script(row) || job.allocs.empty() ? ""
                                                       : gres_text(job.allocs[0].gres, "gres/"))),
     "TRES_PER_JOB"},
    {"tres-per-task", TEXT(is_script(row) ? "(null)" : tres_per_task_text(row, "(null)"))},
}};

constexpr std::array<FieldChange, 22> kAccountChanges = {{
    {"AllocCPUS", kHeldCpus},
    {"NCPUS", kHeldCpus},
    {"DBIndex", TEXT(older_text(account_fields(), "DBIndex", row)), "DBIndex", -21},
    {"Eligible",
     TEXT(time_text(facts, row.step.empty() ? strictly_eligible_time_ms(job) : job.start_ms,
                    "Unknown"))},
    {"Start",
     TEXT(time_text(facts, accounted_start_ms(row), is_ended(job.state) ? "None" : "Unknown"))},
    {"Layout", task_layout_text},
    {"Priority", JOB_TEXT(absl::StrCat(newer_priority_of(job)))},
    {"ReqCPUFreq", kFrequency},
    {"ReqCPUFreqGov", kFrequency},
    {"ReqCPUFreqMax", kFrequency},
    {"ReqCPUFreqMin", kFrequency},
    {"ReqCPUS", TEXT(absl::StrCat(row.step.empty() ? requested_cpus(job) : cpus_of(job)))},
    {"ReqNodes", requested_nodes_text},
    {"WCKeyID", JOB_TEXT("0")},
    {"Extra", kNotRecorded, "Extra", 14},
    {"FailedNode", kNotRecorded, "FailedNode", 8},
    {"SLUID", kNotRecorded, "SLUID", 14},
    {"Licenses", JOB_TEXT(gres_text(job.spec.options->licenses)), "Licenses", 10},
    {"QOSREQ", JOB_TEXT(requested_qos_text(job)), "QOSREQ", 10},
    {"StdErr", JOB_TEXT(file_pattern_text(row, kStderr)), "StdErr", 20},
    {"StdIn", JOB_TEXT(file_pattern_text(row, kStdin)), "StdIn", 20},
    {"StdOut", JOB_TEXT(file_pattern_text(row, kStdout)), "StdOut", 20},
}};
#undef JOB_TEXT
#undef TEXT

}  // namespace

Fields<JobRow> queue_fields(const Facts& facts) {
  static const auto* const newer = new std::vector(changed_fields(queue_fields(), kQueueChanges));
  return facts.is_newer() ? Fields<JobRow>(*newer) : queue_fields();
}

Fields<JobRow> step_fields(const Facts& facts) {
  static const auto* const newer = new std::vector(changed_fields(step_fields(), kStepChanges));
  return facts.is_newer() ? Fields<JobRow>(*newer) : step_fields();
}

Fields<HostRow> host_fields(const Facts& facts) {
  static const auto* const newer = [] {
    auto* const fields = new std::vector(host_fields().begin(), host_fields().end());
    for (Field<HostRow>& field : *fields) {
      if (field.letter == 'w')
        field.text = [](const HostRow& row) { return text_without_hosts(row, "Weight", "0"); };
      if (field.letter == 'u')
        field.text = [](const HostRow& row) { return text_without_hosts(row, "User", "root"); };
      if (field.letter == 'U')
        field.text = [](const HostRow& row) {
          return text_without_hosts(row, "UserLong", "root(0)");
        };
    }
    fields->push_back(
        {"Reservation", 'i', "RESERVATION", 0, reservation_name_text, Apart::kAlways});
    return fields;
  }();
  return facts.is_newer() ? Fields<HostRow>(*newer) : host_fields();
}

Fields<JobRow> newer_account_fields() {
  static const auto* const sorted = [] {
    auto* const fields = new std::vector(changed_fields(account_fields(), kAccountChanges));
    std::sort(fields->begin(), fields->end(), [](const Field<JobRow>& a, const Field<JobRow>& b) {
      return ::strcasecmp(a.name, b.name) < 0;
    });
    return fields;
  }();
  return *sorted;
}

bool overflows_column(std::string_view field_name) {
  for (const char* const name :
       {"AllocCPUS",  "CPUTime",       "CPUTimeRAW", "DBIndex",   "Elapsed",
        "ElapsedRaw", "GID",           "NCPUS",      "NTasks",    "Planned",
        "PlannedCPU", "PlannedCPURAW", "Priority",   "ReqCPUS",   "Reserved",
        "Restarts",   "ResvCPU",       "ResvCPURAW", "Suspended", "UID"}) {
    if (field_name == name) return true;
  }
  return false;
}

int64_t newer_priority_of(const Job& job) {
  const bool was_held = job.state == JobState::kKilled && job.start_ms == 0 &&
                        job.eligible_ms == 0 && job.spec.dependencies.empty();
  return was_held ? 0 : priority_of(job);
}

std::string lay_out_newer(std::vector<TextColumn> columns, size_t rows, bool header, bool of_jobs) {
  std::vector<Asked> all;
  std::vector<std::vector<std::string>> lines(rows + 1);
  for (TextColumn& column : columns) {
    if (column.asked.width > 0) {
      if (column.left_heading) column.cells[0].resize(column.asked.width, ' ');
      cut_like_slurm(of_jobs, &column.asked, &column.cells);
    }
    all.push_back(column.asked);
    for (size_t i = 0; i < lines.size(); ++i) lines[i].push_back(std::move(column.cells[i]));
  }
  if (!header) lines.erase(lines.begin());
  return lay_out(all, lines, {header});
}

std::string render_newer(const std::vector<Column<JobRow>>& columns,
                         const std::vector<JobRow>& rows, bool header) {
  std::vector<TextColumn> texts = text_columns(columns, rows);
  for (size_t i = 0; i < columns.size(); ++i) {
    const Field<JobRow>* const field = columns[i].field;
    texts[i].left_heading = field != nullptr && field->text == step_start_text;
  }
  return lay_out_newer(std::move(texts), rows.size(), header, true);
}

}  // namespace xce::slurm
