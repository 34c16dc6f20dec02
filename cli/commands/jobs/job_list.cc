#include "cli/commands/jobs/job_list.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "absl/time/clock.h"
#include "cli/commands/jobs/tagged_jobs.h"
#include "frontend/session/caller.h"
#include "frontend/text/labels.h"
#include "common/base/status_macros.h"
#include "model/tls/tls.h"
#include "model/text/when.h"

namespace xce::cli {
namespace {

constexpr size_t kFlushBytes = 1 << 16;
constexpr uint64_t kPageRows = 500;

absl::StatusOr<int64_t> parse_past_time(const std::string& text) {
  ASSIGN_OR_RETURN(const int64_t when_ms, parse_when(text, absl::ToUnixMillis(absl::Now())));
  return std::max<int64_t>(when_ms, 1);  // 0 would be no bound
}

}  // namespace

void add_filter(CLI::App* command, JobFilter* filter, const SelectionHelp& help) {
  filter->descending = true;
  add_parsed(command, command->get_option_no_throw("-s") ? "--state" : "-s,--state",
             &filter->states, parse_states, help.state, "STATE,...");
  // An empty text, as of a variable that is not set, must not select all jobs.
  add_parsed(command, "-u,--user", &filter->user, parse_text, "only this user's jobs", "USER");
  command->add_flag_callback(
      "--mine", [filter] { filter->user = kCaller; }, "only your jobs");
  add_parsed(command, "-q,--queue", &filter->queue, parse_text, help.queue, "QUEUE");
  add_parsed(command, "-w,--host", &filter->host, parse_text, help.host, "HOST");
  add_parsed(command, "-n,--name", &filter->name, parse_text, "only jobs with this name", "NAME");
  add_parsed(command, "--name-contains", &filter->name_contains, parse_text,
             "only jobs whose name contains this text, in any case", "TEXT");
  add_parsed(command, "-A,--account", &filter->account, parse_text,
             "only jobs charged to this account", "NAME");
  add_tag_option(command, &filter->tags, "only jobs with this tag, also archived ones");
  add_parsed(command, "--submitted-since", &filter->submitted_since_ms, parse_past_time,
             "only jobs submitted since this time, such as 2h (ago), today or 2026-11-30", "WHEN");
  add_parsed(command, "--submitted-until", &filter->submitted_until_ms, parse_past_time,
             "only jobs submitted before this time", "WHEN");
}

JobFilter for_caller(JobFilter filter, const Connection& connection) {
  if (filter.user != kCaller) return filter;
  filter.user = user_name();
  if (const Tls& tls = connection.tls; !tls.cert.empty())
    if (const auto own = net::TlsContext::load({tls.ca, tls.cert, tls.key, ""}); own.ok())
      filter.user = (*own)->own().name;
  return filter;
}

void add_selection(CLI::App* command, JobSelection* selection, const SelectionHelp& help) {
  add_job_refs(command, &selection->refs, "only these jobs, arrays or tasks");
  add_filter(command, &selection->filter, help);
  add_cause_option(command, &selection->causes);
  add_parsed(command, "-l,--limit", &selection->limit, number<uint64_t>(0, 1000000000),
             "maximum number of rows, or 0 for no limit", "N");
}

absl::Status JobList::add(Session& session, const JobFilter& filter,
                          const JobSelection& selection, bool history) {
  const std::vector<JobRef>& refs = selection.refs;
  std::vector<JobFilter> filters;
  if (refs.empty()) {
    filters.push_back(filter);
  } else {
    std::vector<std::string> missing;
    ASSIGN_OR_RETURN(const auto found, resolve(session, refs, &missing));
    if (!missing.empty()) missing_.Update(no_visible_job(session, missing[0]));
    JobFilter jobs = filter;
    for (const Resolved& one : found) {
      if (!one.array) {
        jobs.ids.push_back(one.id);
        continue;
      }
      filters.push_back(filter);
      filters.back().array_id = one.id;
    }
    if (!jobs.ids.empty()) filters.insert(filters.begin(), jobs);
  }
  for (JobFilter& one : filters) {
    if (more_) break;
    if (!selection.causes.empty() && one.states == 0) one.states = kUnsuccessfulStates;
    if (limit_ != 0 && !selection.recurring)
      one.limit = static_cast<uint32_t>(std::min(limit_ + 1, kPageRows));
    const auto each = [&](const Job& job) {
      if (!has_cause(job, selection.causes)) return true;
      if (selection.recurring && job.spec.options->calendar.empty()) return true;
      const bool shown = history ? shown_.count(job.id) != 0 : !shown_.insert(job.id).second;
      return shown || add(session, job);
    };
    RETURN_IF_ERROR(history ? session.ended_jobs(one, each) : session.all_jobs(one, each));
  }
  return absl::OkStatus();
}

bool JobList::add(Session& session, const Job& job) {
  if (limit_ != 0 && rows_ == limit_) {
    more_ = true;
    return false;
  }
  const bool first = rows_++ == 0;
  if (!json_) {
    Job shown = job;
    if (const std::string sample = samples_.of(session, job); !sample.empty())
      shown.spec.name = absl::StrCat(sample, " (", job.spec.name, ")");
    table_.add_row(row_(shown));
    return true;
  }
  buffer_ += first ? "{\"jobs\":[" : ",";
  append_json_text(job, false, &buffer_);
  if (buffer_.size() >= kFlushBytes) {
    print(buffer_);
    buffer_.clear();
  }
  return true;
}

absl::StatusOr<int> JobList::finish() {
  if (json_) {
    print(absl::StrCat(buffer_, rows_ == 0 ? "{\"jobs\":[" : "",
                       "],\"truncated\":", more_ ? "true" : "false", "}\n"));
  } else {
    print(table_.render(terminal_width(), use_colour()));
    if (more_)
      complain(absl::StrCat("only the newest ",
                            limit_ == 1 ? "job is" : absl::StrCat(limit_, " jobs are"),
                            " shown; use --limit 0 to show all"));
  }
  RETURN_IF_ERROR(missing_);
  return kOk;
}

}  // namespace xce::cli
