// sstat: what running jobs and steps use now.
#include <algorithm>
#include <sstream>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "common/base/status_macros.h"
#include "frontend/session/terminal.h"
#include "frontend/text/labels.h"
#include "slurm/commands.h"
#include "slurm/display/part_rows.h"
#include "slurm/display/show.h"

namespace xce::slurm {
namespace {

constexpr char kUsual[] =
    "jobid,maxvmsize,maxvmsizenode,maxvmsizetask,avevmsize,maxrss,maxrssnode,maxrsstask,averss,"
    "maxpages,maxpagesnode,maxpagestask,avepages,mincpu,mincpunode,mincputask,avecpu,ntasks,"
    "avecpufreq,reqcpufreqmin,reqcpufreqmax,reqcpufreqgov,consumedenergy,maxdiskread,"
    "maxdiskreadnode,maxdiskreadtask,avediskread,maxdiskwrite,maxdiskwritenode,maxdiskwritetask,"
    "avediskwrite,tresusageinave,tresusageinmax,tresusageinmaxnode,tresusageinmaxtask,"
    "tresusageinmin,tresusageinminnode,tresusageinmintask,tresusageintot,tresusageoutave,"
    "tresusageoutmax,tresusageoutmaxnode,tresusageoutmaxtask,tresusageoutmin,tresusageoutminnode,"
    "tresusageoutmintask,tresusageouttot";

// Unlike sacct, sstat names a task of an array or a part of a job by its own ID.
std::string step_id_text(const JobRow& row) {
  return absl::StrCat(place_of(row.job).job, ".", row.step,
                      row.step_part < 0 ? "" : absl::StrCat("+", row.step_part));
}

// sacct's columns about usage, and two more.
Fields<JobRow> fields() {
  static const auto* const all = [] {
    auto* const made = new std::vector<Field<JobRow>>;
    for (const Field<JobRow>& field : account_fields()) {
      const std::string_view name = field.name;
      for (const char* const begin : {"Ave", "Max", "Min", "Consumed", "ReqCPUF", "TRESU"})
        if (begins_with(name, begin)) made->push_back(field);
      if (name == "JobID" || name == "NTasks") made->push_back(field);
      if (name == "JobID") made->back().text = step_id_text;
      if (begins_with(name, "AveDisk")) made->back().width = 12;
    }
    made->push_back(
        {"Nodelist", 0, "Nodelist", 20, [](const JobRow& row) { return hosts_text(row.job); }});
    made->push_back({"Pids", 0, "Pids", 20, [](const JobRow&) { return std::string(); }});
    return made;
  }();
  return *all;
}

absl::Status read_usage(cli::Session& session, Job* job) {
  ASSIGN_OR_RETURN(
      const OutputChunk now,
      session.read<OutputChunk>("cannot get the job's resource usage from its host",
                                [&](xcecli_ctx_t ctx, OutputChunk* to) {
                                  return client::output(ctx, {job->id, Stream::kUsage}, to);
                                }));
  Usage usage;
  std::istringstream in(now.data);  // "cpu_ms 5 memory_kb 4096 peak_memory_kb 4100 processes 2"
  std::string name;
  for (uint64_t value = 0; in >> name >> value;) {
    if (name == "cpu_ms") usage.cpu_ms = value;
    if (name == "peak_memory_kb") usage.peak_memory_kb = value;
    if (name == "peak_task_memory_kb") usage.peak_task_memory_kb = value;
  }
  job->usage = usage;
  return absl::OkStatus();
}

// Sets the usage of a batch script, or of a step from its record on each host.
absl::Status read_row_usage(cli::Session& session, const std::vector<Job>& records, JobRow* row) {
  const Step* const step = row->job.spec.step.get();
  std::vector<Job> parts;
  if (step == nullptr) parts.push_back(row->job);
  for (const Job& record : records) {
    const Step& of = *record.spec.step;
    if (step != nullptr && of.job == step->job && of.attempt == step->attempt &&
        of.number == step->number && step_part_of(record) == row->step_part)
      parts.push_back(record);
  }
  Usage total;
  row->host_usage.clear();
  for (Job& part : parts) {
    const absl::Status read = read_usage(session, &part);
    if (!read.ok() && !absl::IsNotFound(read)) return read;  // NotFound: it has ended meanwhile
    const Usage usage = part.usage;
    if (step != nullptr) row->host_usage.push_back(usage);
    total.cpu_ms += usage.cpu_ms;
    total.peak_memory_kb = std::max(total.peak_memory_kb, usage.peak_memory_kb);
  }
  row->job.usage = total;
  return absl::OkStatus();
}

// Without -a: of each job the step that is named, else its first.
void choose(const std::vector<StepRef>& refs, bool all, std::vector<JobRow>* rows) {
  std::vector<JobRow> chosen;
  for (const StepRef& ref : refs) {
    std::vector<JobRow> own;
    for (const JobRow& row : *rows) {
      if (!row.step.empty() && !is_ended(row.job.state) && is_meant(row, {ref})) own.push_back(row);
    }
    if (own.empty())
      complain(absl::StrCat("No steps running for job ", ref.job.id, ref.step.empty() ? "" : ".",
                            ref.step));
    // The script is the first; what it has started says more.
    if (!all && ref.step.empty() && own.size() > 1) own = {own[1]};
    if (!all && ref.step.empty() && !own.empty() && own[0].step == "batch") own.clear();
    chosen.insert(chosen.end(), own.begin(), own.end());
  }
  *rows = std::move(chosen);
}

int run(const Given& given) {
  if (given.has("helpformat")) return cli::print(names_of(fields())), 0;
  if (given.has("jobs") && !given.words.empty())
    cli::complain("warning: ignoring the arguments beside --jobs; separate jobs with commas");
  const std::string ids = absl::StrJoin(given.has("jobs") ? given.texts("jobs") : given.words, ",");
  auto refs = parse_steps(ids);
  if (!refs.ok())
    return complain("Bad job/step specified: " + std::string(refs.status().message()));
  if (refs->empty()) return complain("You didn't give me any jobs to stat.");
  std::string format = absl::StrJoin(given.texts("format"), ",");
  absl::StrAppend(&format, format.empty() ? "" : ",", absl::StrJoin(given.texts("fields"), ","));
  if (format.empty()) format = given.has("pidformat") ? "jobid,nodelist,pids" : kUsual;
  std::vector<std::string> unknown;
  auto columns = columns_of(fields(), Spelling::kBeginnings, format, &unknown);
  if (!unknown.empty())
    return complain(absl::StrCat("Invalid field requested: \"", unknown[0], "\""));
  Look look = parsed_look(given, &columns);

  const auto session = connect();
  if (!session.ok()) return complain("slurm_job_step_stat", session.status());
  auto facts = read_facts(**session);
  if (!facts.ok()) return complain("slurm_job_step_stat", facts.status());
  if (given.has("noconvert")) facts->unit = '-';
  for (Column<JobRow>& column : columns)
    column.asked.numbers = column.field != nullptr && overflows_column(column.field->name);
  std::vector<Job> jobs;
  JobFilter filter;
  filter.states = kAliveStates;
  const auto keep = [&](const Job& job) {
    if (has_hosts(job.state) && !is_completing(job)) jobs.push_back(job);
  };
  const absl::Status status = read_jobs(**session, filter, *refs, false, keep);
  if (!status.ok()) return complain("slurm_job_step_stat", status);
  auto records = read_steps(**session, jobs, false);
  if (!records.ok()) return complain("slurm_job_step_stat", records.status());
  const auto finished = [](const Job& record) { return is_ended(record.state); };
  records->erase(std::remove_if(records->begin(), records->end(), finished), records->end());
  if (jobs.empty()) complain(absl::StrCat("couldn't get steps for job ", ids));
  std::vector<JobRow> rows = rows_of(jobs, *records, *facts);
  if (!jobs.empty()) choose(*refs, given.has("allsteps"), &rows);
  if (rows.empty()) cli::print(render(columns, rows, look));
  // Each row is printed when its hosts have answered, so a slow host delays only later rows.
  for (JobRow& row : rows) {
    if (const absl::Status read = read_row_usage(**session, *records, &row); !read.ok())
      return complain("slurm_job_step_stat", read);
    cli::print(render(columns, std::vector<JobRow>{row}, look));
    look.header = false;
  }
  return 0;
}

}  // namespace

Command sstat() {
  constexpr Option::Value kNo = Option::kNo, kNeeded = Option::kNeeded;
  constexpr Effect kHonoured = Effect::kHonoured, kHarmless = Effect::kHarmless;
  Command command{
      "sstat",
      {
          {"allsteps", 'a', kNo, kHonoured, "", "show all steps of the jobs"},
          {"fields", 0, kNeeded, kHonoured, "", "same as --format"},
          {"format", 'o', kNeeded, kHonoured, "", "columns to print, e.g. jobid,maxrss%12"},
          {"helpformat", 'e', kNo, kHonoured, "", "list the column names that --format accepts"},
          {"jobs", 'j', kNeeded, kHonoured, "", "jobs and steps to show, e.g. 17,18.0"},
          {"noconvert", 0, kNo, kHonoured, "", "do not convert sizes to larger units"},
          {"noheader", 'n', kNo, kHonoured, "", "omit the header"},
          {"parsable", 'p', kNo, kHonoured, "",
           "separate the columns with '|', and end each line with '|'"},
          {"parsable2", 'P', kNo, kHonoured, "", "separate the columns with '|'"},
          {"pidformat", 'i', kNo, kHonoured, "", "print the hosts that each step runs on"},
          {"verbose", 'v', kNo, kHarmless, "", "sstat has no verbose output"},
      },
      run};
  command.words = "[JOB[.STEP]...]";
  return command;
}

}  // namespace xce::slurm
