// Lists of jobs, as the controller and as accounting have them.
#include <algorithm>
#include <optional>
#include <utility>

#include "absl/strings/str_cat.h"
#include "common/base/status_macros.h"
#include "model/text/parse.h"
#include "slurm/display/accounting_rules.h"
#include "slurm/display/array_ids.h"
#include "slurm/display/attempt_rows.h"
#include "slurm/display/completing.h"
#include "slurm/display/show.h"
#include "slurm/rest/handlers.h"
#include "slurm/rest/job_pages.h"
#include "slurm/stored_names.h"

namespace xce::slurm::rest {
namespace {

constexpr int64_t kListedAfterEndMs = 3'600'000;  // the MinJobAge of scontrol show config

absl::StatusOr<Facts> job_facts(Call& call) {
  Facts facts;
  facts.now_ms = call.cursor.now_ms;
  RETURN_IF_ERROR(read_billing_weights(call.session(), &facts));
  return facts;
}

absl::StatusOr<JobSelection> recent_or_named_jobs(Call& call, const std::string& ids) {
  JobSelection selection;
  selection.ended_since_ms = call.cursor.now_ms - kListedAfterEndMs;
  ASSIGN_OR_RETURN(selection.refs, parse_job_ids(call, ids));
  return selection;
}

// Drops the parts and steps that the request does not name. Clients take the first record for the
// job that they asked for, so that one comes first.
void keep_named_rows(const std::vector<StepRef>& refs, std::vector<JobRow>* rows) {
  const auto is_other = [&refs](const JobRow& row) { return !is_meant(row, refs); };
  rows->erase(std::remove_if(rows->begin(), rows->end(), is_other), rows->end());
  if (refs.size() != 1) return;
  std::stable_partition(rows->begin(), rows->end(),
                        [&refs](const JobRow& row) { return shown_id(row) == refs[0].job.id; });
}

bool found_nothing(const Call& call, const json::Content& content) {
  return content.items.empty() && !call.has_more && !call.cursor.has_items;
}

// ---- accounting ---------------------------------------------------------------------------------

struct AccountingQuery : AccountingRules {
  JobSelection selection;
  Choice choice;
  bool attempts = false;
};

absl::StatusOr<std::optional<int64_t>> given_time(Call& call, const char* name) {
  if (call.parameter(name).empty()) return std::nullopt;
  return call.time_parameter(name, 0);
}

absl::Status read_period(Call& call, AccountingQuery* query) {
  Window& window = query->window;
  auto states = parse_states(call.parameter("state"));
  if (!states.ok()) return call.reject(absl::StrCat("unknown state: ", states.status().message()));
  window.states = *std::move(states);
  ASSIGN_OR_RETURN(const auto since_ms, given_time(call, "start_time"));
  ASSIGN_OR_RETURN(const auto until_ms, given_time(call, "end_time"));
  query->set_period(since_ms, until_ms, call.cursor.now_ms);
  if (window.since_ms > window.until_ms) return call.reject("start_time is after end_time");
  // In Slurm, any other parameter also turns it off, unless this one is false.
  constexpr char kDisable[] = "disable_truncate_usage_time";
  query->truncates =
      call.request.query.empty() || (!call.parameter(kDisable).empty() && !call.is_set(kDisable));
  return absl::OkStatus();
}

absl::StatusOr<AccountingQuery> accounting_query(Call& call) {
  AccountingQuery query;
  const bool names_job = !call.argument.empty();
  ASSIGN_OR_RETURN(query.refs,
                   parse_job_ids(call, names_job ? call.argument : call.parameter("step")));
  query.selection.refs = query.refs;
  if (names_job) return query;
  RETURN_IF_ERROR(read_period(call, &query));
  Choice& choice = query.choice;
  choice.users = typed_users(call.parameter("users"));
  choice.names = cli::split_commas(call.parameter("job_name"));
  choice.accounts = cli::split_commas(call.parameter("account"));
  choice.queues = cli::split_commas(call.parameter("partition"));
  choice.qos = cli::split_commas(call.parameter("qos"));
  RETURN_IF_ERROR(use_stored_names(call.session(), &choice));
  choice.reservations = cli::split_commas(call.parameter("reservation"));
  if (const std::string names = call.parameter("node"); !names.empty()) {
    auto hosts = HostNames::parse(names);
    if (!hosts.ok()) return call.reject(absl::StrCat("node: ", hosts.status().message()));
    choice.hosts = *std::move(hosts);
  }
  query.attempts = call.is_set("show_duplicates");
  query.steps = !call.is_set("skip_steps");
  query.selection.filter = choice.filter();
  if (query.attempts || query.selects_interrupted_runs()) {  // they had their own hosts and states
    query.selection.filter.host.clear();
    query.selection.filter.states = 0;
  }
  query.selection.ended_since_ms = query.window.since_ms;
  return query;
}

std::vector<Job> accounted_attempts(const AccountingQuery& query, const std::vector<Job>& page) {
  std::vector<Job> jobs;
  const auto takes = [&query](const Job& run) {
    return query.choice.takes(run) && query.is_in_period(run);
  };
  for (const Job& job : page) {
    if (query.is_unrecorded_task(job)) continue;
    std::vector<Job> attempts = query.attempts ? earlier_attempts(job) : std::vector<Job>();
    attempts.push_back(job);
    for (Job& attempt : attempts) {
      attempt = as_accounted(std::move(attempt));
      if (takes(attempt)) {
        jobs.push_back(std::move(attempt));
      } else if (!query.attempts) {
        if (auto run = query.interrupted_run(job, takes)) jobs.push_back(*std::move(run));
      }
    }
  }
  return jobs;
}

bool shows_row(const AccountingQuery& query, const JobRow& row) {
  return row.step.empty() ? is_of_named_job(row, query.refs) : query.lists_step(row);
}

// Slurm lists jobs by their IDs there, and the last record of an array has the array's ID.
void move_last_tasks_first(std::vector<Job>* page) {
  for (auto first = page->begin(); first != page->end();) {
    const JobId array = first->array_id;
    const auto is_other = [array](const Job& job) { return job.array_id != array; };
    const auto end = std::find_if(first, page->end(), is_other);
    if (array != 0) std::rotate(first, end - 1, end);
    first = end;
  }
}

}  // namespace

absl::StatusOr<json::Content> get_jobs(Call& call) {
  ASSIGN_OR_RETURN(const JobSelection selection, recent_or_named_jobs(call, call.argument));
  ASSIGN_OR_RETURN(Facts facts, job_facts(call));
  const bool is_first_page = call.cursor.after == 0;  // only one record may get an array's ID
  ASSIGN_OR_RETURN(std::vector<Job> jobs, next_job_page_with_heir(call, selection));
  RETURN_IF_ERROR(estimate_nodes(call.session(), &jobs));
  join_arrays(&jobs);
  if (is_first_page) facts.array_heirs = find_array_heirs(jobs, selection.refs);
  order_named_array(selection.refs, facts, /*last_first=*/false, &jobs);
  ASSIGN_OR_RETURN(std::vector<JobRow> rows, read_job_rows(call.session(), jobs, facts));
  keep_named_rows(selection.refs, &rows);
  json::Content content = json::jobs_content(rows, call.version());
  if (!call.argument.empty() && call.request.cursor.empty() && found_nothing(call, content)) {
    return call.refuse(kNotFound, invalid_job_id(), "Unable to query JobId=" + call.argument);
  }
  return content;
}

absl::StatusOr<json::Content> get_job_states(Call& call) {
  ASSIGN_OR_RETURN(JobSelection selection, recent_or_named_jobs(call, call.parameter("job_id")));
  selection.each_task = true;
  ASSIGN_OR_RETURN(const std::vector<Job> jobs, next_job_page(call, selection));
  const Facts facts;
  std::vector<JobRow> rows = job_rows_of(jobs, {}, facts);
  keep_named_rows(selection.refs, &rows);
  return json::job_states_content(rows, call.version());
}

absl::StatusOr<json::Content> get_accounted_jobs(Call& call) {
  ASSIGN_OR_RETURN(const AccountingQuery query, accounting_query(call));
  ASSIGN_OR_RETURN(Facts facts, job_facts(call));
  const bool is_first_page = call.cursor.after == 0;
  ASSIGN_OR_RETURN(std::vector<Job> page, next_job_page_with_heir(call, query.selection));
  if (call.argument.empty()) move_last_tasks_first(&page);
  const std::vector<Job> jobs = accounted_attempts(query, page);
  if (is_first_page) facts.array_heirs = find_array_heirs(jobs, query.refs);
  std::vector<Job> records;
  if (query.steps) {
    ASSIGN_OR_RETURN(records, read_steps(call.session(), jobs, true));
  }
  std::vector<JobRow> rows;
  for (JobRow& row : rows_of(jobs, records, facts)) {
    if (!shows_row(query, row)) continue;
    query.adjust(&row);
    rows.push_back(std::move(row));
  }
  json::Content content = json::accounted_jobs_content(rows, call.version());
  if (found_nothing(call, content)) call.warn("The query found nothing");
  return content;
}

}  // namespace xce::slurm::rest
