// How the commands that show something read it and print it. I/O; main thread.
#ifndef XCE_SLURM_DISPLAY_SHOW_H_
#define XCE_SLURM_DISPLAY_SHOW_H_

#include <algorithm>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "frontend/session/session.h"
#include "frontend/session/terminal.h"
#include "model/json/json.h"
#include "slurm/command.h"
#include "slurm/display/choice.h"
#include "slurm/display/rows.h"
#include "slurm/display/task_rows.h"

namespace xce::slurm {

// What every row needs. The time format is the environment's.
absl::StatusOr<Facts> read_facts(cli::Session& session);
// Adds what the billing of jobs needs.
absl::Status read_billing_weights(cli::Session& session, Facts* facts);

// One part of a heterogeneous job.
struct NamedPart {
  Job job;  // the whole one
  uint32_t number = 0;

  std::string text() const;     // "17+1"
  cli::Resolved whole() const;  // for a control
};
// The part that "17+1" names, or that has the ID 18. Nothing for any other job, and for 17 itself.
absl::StatusOr<std::optional<NamedPart>> find_part(cli::Session& session, const StepRef& ref);

// What cli::resolve() finds, and the parts among the rest.
struct NamedJobs {
  std::vector<cli::Resolved> jobs;
  std::vector<NamedPart> parts;
  std::vector<std::string> missing;
};
// For kChange, it prints the warnings of pending_tasks.h.
enum class IdUse { kChange, kShow };
absl::StatusOr<NamedJobs> resolve_refs(cli::Session& session, const std::vector<StepRef>& refs,
                                       IdUse use);
// Says that a change cannot apply to this part alone. Returns the exit code.
int refuse_for_part(const NamedPart& part);

// Calls `each` for the jobs that the filter selects: for those of `refs`, if there are any. It gets
// each part of a heterogeneous job as a job of its own (part_rows.h). Steps are no jobs. history:
// those that have ended, however long ago; else those that the controllers hold in memory. missing:
// is set to how many references are of no job; may be null.
absl::Status read_jobs(cli::Session& session, const JobFilter& filter,
                       const std::vector<StepRef>& refs, bool history,
                       const std::function<void(const Job&)>& each, size_t* missing = nullptr);

// The records of the steps of these jobs; ended: also of steps that have ended.
absl::StatusOr<std::vector<Job>> read_steps(cli::Session& session, const std::vector<Job>& jobs,
                                            bool ended);

// One row per job, or per part of a heterogeneous job, with the exit code of its worst step and
// what its running steps hold. Steps that have succeeded are not read.
absl::StatusOr<std::vector<JobRow>> read_job_rows(cli::Session& session,
                                                  const std::vector<Job>& jobs, const Facts& facts);

// Whether the row is a job or step that one of `refs` means; without any, all are.
bool is_meant(const JobRow& row, const std::vector<StepRef>& refs);
// The two halves of that, for one reference.
bool names_job_of(const JobRow& row, const StepRef& ref);
bool names_step_of(const JobRow& row, const StepRef& ref);

// Raises JobSpec::nodes of pending jobs to the least number of hosts that can hold their tasks.
absl::Status estimate_nodes(cli::Session& session, std::vector<Job>* jobs);

// The tasks that a listed record stands for.
absl::StatusOr<RecordTasks> read_tasks(cli::Session& session, const Job& record);
absl::StatusOr<std::vector<TaskRows>> read_task_rows(cli::Session& session,
                                                     const std::vector<JobRow>& rows);

// What the active scheduler answers to a question of docs/reference/c-api.md.
// An error begins with `what`, unless that is empty.
absl::StatusOr<Json> ask_scheduler(cli::Session& session, const std::string& question,
                                   const std::string& what = "the request to the scheduler failed");

// The users of --user, --users and --uid, or the caller if --me comes after them.
UserNames users_of(const Given& given);
// Calls `show` once, or after every --iterate seconds. Gives its exit code.
int repeat(const Given& given, const std::function<int()>& show);
// "Mon Dec 21 16:30:53 2026", over lists that are long or repeated.
std::string date_line(int64_t now_ms);

// "Account             AdminComment        ...": four on each line, as --helpformat has them.
template <typename Row>
std::string names_of(Fields<Row> fields) {
  std::string out;
  for (size_t i = 0; i < fields.size(); ++i) {
    std::string name = fields[i].name;
    name.resize(std::max<size_t>(name.size() + 1, 20), ' ');
    out += name + (i % 4 == 3 || i + 1 == fields.size() ? "\n" : "");
  }
  return out;
}

// "%a    %F    ...": the same for the letters, eight on each line.
template <typename Row>
std::string letters_of(Fields<Row> fields) {
  std::string out;
  size_t count = 0;
  for (const Field<Row>& field : fields) {
    if (field.letter == '\0') continue;
    if (count != 0 && count % 8 == 0) out += '\n';
    out += std::string("%") + field.letter + "    ";
    ++count;
  }
  return out + "\n";
}

// --noheader, --parsable, --parsable2 and --delimiter, as sacct, sstat, sshare and sreport have
// them.
template <typename Row>
Look parsed_look(const Given& given, std::vector<Column<Row>>* columns) {
  Look look;
  look.header = !given.has("noheader");
  if (!given.has("parsable") && !given.has("parsable2")) {
    look.rule = look.mark_cuts = true;
    return look;
  }
  for (Column<Row>& column : *columns) {
    column.asked.width = 0;
    column.asked.after = given.has("delimiter") ? given.text("delimiter") : "|";
  }
  if (given.has("parsable2") && !columns->empty()) columns->back().asked.after.clear();
  return look;
}

// Sorts and prints rows; gives the exit code. What the format names and nobody knows is said, and
// printed as it is. `render_table` takes the columns and returns the text of the sorted rows.
template <typename Row, typename Render>
int print_rows_with(Fields<Row> fields, Spelling spelling, const std::string& format,
                    const std::string& sort, Facts* facts, std::vector<Row>* rows,
                    Render render_table) {
  char letter = 0;
  facts->sorting = true;
  const bool sorted = sort_rows(fields, sort, rows, &letter);
  facts->sorting = false;
  if (!sorted) return complain(std::string("Invalid sort specification: ") + letter);
  std::vector<std::string> unknown;
  const auto columns = columns_of(fields, spelling, format, &unknown);
  for (const std::string& name : unknown) complain("Invalid format specification: " + name);
  cli::print(render_table(columns));
  return 0;
}

template <typename Row>
int print_rows(Fields<Row> fields, Spelling spelling, const std::string& format,
               const std::string& sort, bool header, Facts* facts, std::vector<Row>* rows) {
  return print_rows_with(fields, spelling, format, sort, facts, rows,
                         [&](const auto& columns) { return render(columns, *rows, {header}); });
}

}  // namespace xce::slurm

#endif  // XCE_SLURM_DISPLAY_SHOW_H_
