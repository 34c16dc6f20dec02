#include "slurm/commands/scontrol_json.h"

#include <algorithm>

#include "common/base/status_macros.h"
#include "frontend/text/labels.h"
#include "slurm/display/array_ids.h"
#include "slurm/display/job_times.h"
#include "slurm/display/print_json.h"
#include "slurm/display/read_contents.h"
#include "slurm/display/show.h"

namespace xce::slurm {
namespace {

// "17_3.0" becomes "17_*.0".
std::string without_task_index(std::string name) {
  const size_t index = name.find('_');
  if (index != name.npos) name.replace(index, name.find('.', index) - index, "_*");
  return name;
}

// The rows of the jobs that the query names, or of their running steps.
absl::StatusOr<json::Content> read_jobs_or_steps(const ContentQuery& query, bool steps) {
  // With --json, Slurm ignores the index in "17_3", and lists the whole array.
  const auto refs = parse_steps(query.name == "0" ? "" : without_task_index(query.name));
  if (!refs.ok()) return absl::InvalidArgumentError("Invalid job id specified: " + query.name);
  Facts facts;
  facts.now_ms = query.now_ms;
  RETURN_IF_ERROR(read_billing_weights(query.session, &facts));
  JobFilter filter;
  if (steps) filter.states = kAliveStates;
  std::vector<Job> jobs;
  RETURN_IF_ERROR(read_jobs(query.session, filter, *refs, false,
                            [&jobs](const Job& job) { jobs.push_back(job); }));
  RETURN_IF_ERROR(estimate_nodes(query.session, &jobs));
  std::vector<JobRow> rows;
  if (steps) {
    ASSIGN_OR_RETURN(const std::vector<Job> records, read_steps(query.session, jobs, false));
    rows = rows_of(jobs, records, facts);
    clear_inherited_limits(&rows);
  } else {
    facts.array_heirs = find_array_heirs(jobs, *refs);
    order_named_array(*refs, facts, /*last_first=*/true, &jobs);
    ASSIGN_OR_RETURN(rows, read_job_rows(query.session, jobs, facts));
  }
  const auto is_unwanted = [&](const JobRow& row) {
    return !is_meant(row, *refs) || (steps && (row.step.empty() || is_ended(row.job.state)));
  };
  rows.erase(std::remove_if(rows.begin(), rows.end(), is_unwanted), rows.end());
  return steps ? json::steps_content(rows, query.version) : json::jobs_content(rows, query.version);
}

absl::StatusOr<json::Content> read_jobs_content(const ContentQuery& query) {
  return read_jobs_or_steps(query, false);
}

absl::StatusOr<json::Content> read_steps_content(const ContentQuery& query) {
  return read_jobs_or_steps(query, true);
}

struct JsonEntity {
  const char *name, *other_name;
  ReadContent read;
};
constexpr JsonEntity kJsonEntities[] = {
    {"jobs", "jobid", read_jobs_content},
    {"nodes", "nodename", read_nodes_content},
    {"partitions", "partitionname", read_partitions_content},
    {"steps", "stepid", read_steps_content},
    {"licenses", "licenses", read_licenses_content},
    {"reservations", "reservationname", read_reservations_content},
};

int print_content(const Given& given, ReadContent read, const std::string& name) {
  const auto session = connect();
  if (!session.ok()) return complain("slurm_load", session.status());
  return print_json(**session, given, "scontrol",
                    [&](int version) -> absl::StatusOr<json::Content> {
                      ASSIGN_OR_RETURN(const int64_t now_ms, (*session)->now_ms());
                      return read({**session, now_ms, version, name});
                    });
}

}  // namespace

int scontrol_show_json(const Given& given, const std::vector<std::string>& words) {
  std::string what = words.empty() ? "" : words[0];
  std::string name = words.size() > 1 ? words[1] : "";
  if (const size_t equals = what.find('='); equals != std::string::npos) {
    name = what.substr(equals + 1);
    what.resize(equals);
  }
  for (const JsonEntity& entity : kJsonEntities) {
    if (!what.empty() && (begins_with(entity.name, what) || begins_with(entity.other_name, what))) {
      return print_content(given, entity.read, name);
    }
  }
  return complain("--json can show only a job, step, node, partition, reservation or license");
}

int scontrol_ping_json(const Given& given) { return print_content(given, read_pings_content, ""); }

}  // namespace xce::slurm
