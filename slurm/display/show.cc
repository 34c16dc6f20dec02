#include "slurm/display/show.h"

#include <time.h>
#include <unistd.h>

#include <algorithm>
#include <cstdlib>
#include <map>
#include <numeric>
#include <set>
#include <utility>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "common/base/json_parse.h"
#include "common/base/status_macros.h"
#include "frontend/session/unstarted_hosts.h"
#include "frontend/text/labels.h"
#include "model/fit/parts.h"
#include "model/types/packed_step.h"
#include "slurm/display/host_rows.h"
#include "slurm/display/part_rows.h"
#include "slurm/display/pending_tasks.h"

namespace xce::slurm {
namespace {

constexpr size_t kIdsPerQuestion = 500;

// Calls ask(ids) for all of them, some at a time.
template <typename Ask>
absl::Status for_ids(const std::vector<JobId>& ids, const Ask& ask) {
  for (size_t at = 0; at < ids.size(); at += kIdsPerQuestion) {
    const auto from = ids.begin() + static_cast<std::ptrdiff_t>(at);
    const size_t count = std::min(kIdsPerQuestion, ids.size() - at);
    RETURN_IF_ERROR(ask(std::vector<JobId>(from, from + static_cast<std::ptrdiff_t>(count))));
  }
  return absl::OkStatus();
}

// `states` are those of JobFilter.
absl::StatusOr<std::vector<Job>> read_step_records(cli::Session& session,
                                                   const std::vector<Job>& jobs, uint32_t states) {
  std::vector<Job> records;
  std::vector<JobId> ids;
  for (const Job& job : jobs)
    if (job.start_ms != 0) ids.push_back(fit::whole_job_id(job));
  std::sort(ids.begin(), ids.end());
  ids.erase(std::unique(ids.begin(), ids.end()), ids.end());
  RETURN_IF_ERROR(for_ids(ids, [&](std::vector<JobId> some) {
    JobFilter filter;
    filter.steps = Steps::kOnly;
    filter.steps_of = std::move(some);
    filter.states = states;
    return session.all_jobs(filter, [&](const Job& step) {
      if (step.spec.step != nullptr) records.push_back(step);
      return true;
    });
  }));
  return records;
}

// Adds to the records of running steps those of the hosts on which they have finished. Asks step by
// step, because a job may have any number of finished steps.
absl::Status add_finished_hosts(cli::Session& session, std::vector<Job>* records) {
  std::map<JobId, std::set<JobId>> partial;  // the known records of steps that may have more
  std::map<JobId, size_t> hosts;             // of each step, at most
  for (const Job& record : *records) {
    if (record.array_id == 0) continue;
    std::set<JobId>& known = partial[record.array_id];
    if (known.empty()) {
      const Step& step = *record.spec.step;
      hosts[record.array_id] =
          job_hosts_of(step) - std::count(step.tasks.begin(), step.tasks.end(), 0u);
    }
    known.insert(record.id);
    if (known.size() == hosts[record.array_id]) partial.erase(record.array_id);
  }
  for (const auto& step : partial) {
    JobFilter filter;
    filter.array_id = step.first;
    filter.states = kEndedStates;
    RETURN_IF_ERROR(session.all_jobs(filter, [&](const Job& record) {
      if (record.spec.step != nullptr && step.second.count(record.id) == 0)
        records->push_back(record);
      return true;
    }));
  }
  return absl::OkStatus();
}

// The cluster selects a heterogeneous job if any of its parts matches.
void each_selected_part(const Job& job, const JobFilter& filter, const std::vector<StepRef>& refs,
                        const std::function<void(const Job&)>& each) {
  JobFilter own;
  own.name = filter.name;
  own.queue = filter.queue;
  own.host = filter.host;
  for (Job& part : shown_parts_of(job)) {
    const JobRow row{std::move(part), "", nullptr};
    const auto names_it = [&row](const StepRef& ref) { return names_job_of(row, ref); };
    if (matches(row.job, own) && (refs.empty() || std::any_of(refs.begin(), refs.end(), names_it)))
      each(row.job);
  }
}

}  // namespace

std::string NamedPart::text() const { return absl::StrCat(job.id, "+", number); }

cli::Resolved NamedPart::whole() const { return {absl::StrCat(job.id), job.id, false, job.state}; }

absl::StatusOr<std::optional<NamedPart>> find_part(cli::Session& session, const StepRef& ref) {
  const JobId id = ref.job.id;
  JobFilter filter;  // only the nearest job before an ID can have reserved it
  filter.steps = Steps::kNone;
  filter.descending = true;
  filter.limit = 1;
  if (ref.part) filter.ids = {id};
  for (JobId back = 1; !ref.part && back < std::min<JobId>(id, fit::kMaxParts); ++back)
    filter.ids.push_back(id - back);
  std::optional<NamedPart> found;
  if (ref.job.indices || filter.ids.empty()) return found;
  RETURN_IF_ERROR(session.all_jobs(filter, [&](const Job& job) {
    const JobId number = id - job.id + ref.part.value_or(0);
    if (fit::is_heterogeneous(job.spec) && number < job.spec.options->parts.size())
      found = NamedPart{job, static_cast<uint32_t>(number)};
    return false;
  }));
  return found;
}

absl::StatusOr<NamedJobs> resolve_refs(cli::Session& session, const std::vector<StepRef>& refs,
                                       IdUse use) {
  std::vector<cli::JobRef> jobs;
  std::vector<StepRef> parts;
  for (const StepRef& ref : refs) {
    if (ref.part) {
      parts.push_back(ref);
      continue;
    }
    jobs.push_back(ref.job);
  }
  NamedJobs named;
  std::vector<std::string> unknown;
  ASSIGN_OR_RETURN(named.jobs, cli::resolve(session, jobs, &unknown));
  if (use != IdUse::kShow) {
    ASSIGN_OR_RETURN(const auto warnings, warnings_about_omitted_tasks(session, refs, named.jobs));
    for (const std::string& warning : warnings) cli::complain("warning: " + warning);
  }
  for (const std::string& text : unknown) {
    if (StepRef ref; absl::SimpleAtoi(text, &ref.job.id))
      parts.push_back(std::move(ref));
    else
      named.missing.push_back(text);
  }
  for (const StepRef& ref : parts) {
    ASSIGN_OR_RETURN(std::optional<NamedPart> part, find_part(session, ref));
    if (part)
      named.parts.push_back(*std::move(part));
    else
      named.missing.push_back(
          absl::StrCat(ref.job.id, ref.part ? absl::StrCat("+", *ref.part) : ""));
  }
  return named;
}

int refuse_for_part(const NamedPart& part) {
  return complain(absl::StrCat(
      "job ", part.text(), ": Operation not permitted on individual component of heterogeneous job",
      "; all parts start, stop and change together, so specify job ", part.job.id));
}

absl::StatusOr<Facts> read_facts(cli::Session& session) {
  Facts facts;
  ASSIGN_OR_RETURN(facts.now_ms, session.now_ms());
  if (const char* const format = std::getenv("SLURM_TIME_FORMAT")) facts.time_format = format;
  if (const char* const most = std::getenv("SLURM_BITSTR_LEN"))
    facts.most_indices = std::strtoul(most, nullptr, 10);
  return facts;
}

absl::Status read_billing_weights(cli::Session& session, Facts* facts) {
  ASSIGN_OR_RETURN(const auto queues,
                   session.read<std::vector<Queue>>("cannot list queues", client::queues));
  for (const Queue& queue : queues)
    if (!queue.billing_weights.empty()) facts->billing_weights[queue.name] = queue.billing_weights;
  return absl::OkStatus();
}

absl::Status read_jobs(cli::Session& session, const JobFilter& filter,
                       const std::vector<StepRef>& refs, bool history,
                       const std::function<void(const Job&)>& each, size_t* missing) {
  JobFilter base = filter;
  base.steps = Steps::kNone;
  std::set<JobId> arrays;  // that have been listed as a whole
  const auto ask = [&](const JobFilter& one) {
    const auto take = [&](const Job& job) {
      if (arrays.count(job.array_id) != 0) return true;
      if (fit::is_heterogeneous(job.spec))
        each_selected_part(job, filter, refs, each);
      else if (job.spec.step == nullptr)
        each(job);
      return true;
    };
    return history ? session.ended_jobs(one, take) : session.all_jobs(one, take);
  };
  if (refs.empty()) return ask(base);

  ASSIGN_OR_RETURN(const NamedJobs found, resolve_refs(session, refs, IdUse::kShow));
  if (missing != nullptr) *missing = found.missing.size();
  std::vector<JobId> ids;
  for (const NamedPart& part : found.parts) ids.push_back(part.job.id);
  for (const cli::Resolved& one : found.jobs) {
    if (!one.array) {
      ids.push_back(one.id);
      continue;
    }
    JobFilter array = base;
    array.array_id = one.id;
    RETURN_IF_ERROR(ask(array));
    arrays.insert(one.id);
  }
  return for_ids(ids, [&](std::vector<JobId> some) {
    JobFilter one = base;
    one.ids = std::move(some);
    return ask(one);
  });
}

absl::StatusOr<std::vector<Job>> read_steps(cli::Session& session, const std::vector<Job>& jobs,
                                            bool ended) {
  ASSIGN_OR_RETURN(std::vector<Job> records,
                   read_step_records(session, jobs, ended ? 0 : kAliveStates));
  if (!ended) RETURN_IF_ERROR(add_finished_hosts(session, &records));
  assign_steps_to_parts(jobs, &records);
  return records;
}

absl::StatusOr<std::vector<JobRow>> read_job_rows(cli::Session& session,
                                                  const std::vector<Job>& jobs,
                                                  const Facts& facts) {
  const uint32_t states = (kAliveStates | kEndedStates) & ~bit_of(JobState::kCompleted);
  ASSIGN_OR_RETURN(std::vector<Job> records, read_step_records(session, jobs, states));
  assign_steps_to_parts(jobs, &records);
  return job_rows_of(jobs, records, facts);
}

bool names_job_of(const JobRow& row, const StepRef& ref) {
  if (ref.part) return ref.job.id == row.het_job_id && *ref.part == row.het_offset;
  const Place place = place_of(row.job);
  if (const auto& indices = ref.job.indices)
    return ref.job.id == place.array &&
           std::binary_search(indices->begin(), indices->end(), place.index);
  return ref.job.id == place.job || ref.job.id == place.array || ref.job.id == row.het_job_id;
}

bool names_step_of(const JobRow& row, const StepRef& ref) {
  return ref.step == row.step || ref.step == absl::StrCat(row.step, "+", row.step_part);
}

bool is_meant(const JobRow& row, const std::vector<StepRef>& refs) {
  return refs.empty() || std::any_of(refs.begin(), refs.end(), [&](const StepRef& ref) {
           return names_job_of(row, ref) && (ref.step.empty() || names_step_of(row, ref));
         });
}

absl::Status estimate_nodes(cli::Session& session, std::vector<Job>* jobs) {
  const auto may_need_more = [](const Job& job) {
    return is_waiting(job.state) && job.spec.options->tasks > job.spec.nodes &&
           job.spec.options->max_nodes != job.spec.nodes;
  };
  if (std::none_of(jobs->begin(), jobs->end(), may_need_more)) return absl::OkStatus();
  ASSIGN_OR_RETURN(const auto queues,
                   session.read<std::vector<Queue>>("cannot list queues", client::queues));
  ASSIGN_OR_RETURN(const auto hosts, cli::read_possible_hosts(session));
  const Facts facts;
  std::map<std::string, uint32_t> most_cpus;  // of one host, by queue
  for (const HostRow& row : rows_of(queues, hosts, facts))
    for (const Host* host : row.hosts)
      most_cpus[row.queue->name] = std::max(most_cpus[row.queue->name], host->attrs.cpus);
  for (Job& job : *jobs) {
    const JobOptions& options = job.spec.options;
    uint32_t per_host = most_cpus[job.spec.queue] / std::max(job.spec.cpus, 1U);
    if (options.tasks_per_host != 0) per_host = std::min(per_host, options.tasks_per_host);
    if (may_need_more(job) && per_host != 0)
      job.spec.nodes = std::max(job.spec.nodes, (options.tasks + per_host - 1) / per_host);
  }
  return absl::OkStatus();
}

absl::StatusOr<RecordTasks> read_tasks(cli::Session& session, const Job& record) {
  RecordTasks tasks(record);
  std::vector<JobId> unnamed(record.tasks - tasks.size());
  std::iota(unnamed.begin(), unnamed.end(), record.id + tasks.size());
  RETURN_IF_ERROR(for_ids(unnamed, [&](std::vector<JobId> some) {
    JobFilter filter;
    filter.ids = std::move(some);
    return session.all_jobs(filter, [&](const Job& task) { return tasks.add(task), true; });
  }));
  return tasks;
}

absl::StatusOr<std::vector<TaskRows>> read_task_rows(cli::Session& session,
                                                     const std::vector<JobRow>& rows) {
  std::vector<TaskRows> all;
  for (const JobRow& row : rows) {
    ASSIGN_OR_RETURN(RecordTasks tasks, read_tasks(session, row.job));
    all.push_back({row, std::move(tasks)});
  }
  return all;
}

absl::StatusOr<Json> ask_scheduler(cli::Session& session, const std::string& question,
                                   const std::string& what) {
  constexpr size_t kLongest = (size_t{1} << 20) + 1;
  std::string answer(kLongest, '\0');
  const auto asked = session.call(what, [&](xcecli_ctx_t ctx) {
    return xcecli_schedadmin(ctx, question.c_str(), answer.data(), answer.size());
  });
  if (!asked.ok()) return asked.status();
  Json json = try_parse_json<Json>(answer.c_str());
  if (json.is_discarded()) return absl::InternalError("the scheduler's reply is not valid JSON");
  return json;
}

UserNames users_of(const Given& given) {
  bool means_caller = false;
  for (const auto& [option, text] : given.options())
    if (option == "me" || option == "user" || option == "users") means_caller = option == "me";
  if (means_caller) return {UserName::caller()};
  return typed_users(
      absl::StrCat(given.text("user"), ",", given.text("users"), ",", given.text("uid")));
}

int repeat(const Given& given, const std::function<int()>& show) {
  if (!given.has("iterate")) return show();
  int every_s = 0;
  if (!absl::SimpleAtoi(given.text("iterate"), &every_s) || every_s < 1)
    return complain("--iterate=" + given.text("iterate") +
                    ": expected a positive number of seconds");
  for (;; cli::sleep_ms(std::min(every_s, 86400) * 1000))
    if (const int code = show(); code != 0) return code;
}

std::string date_line(int64_t now_ms) {
  const time_t now = now_ms / 1000;
  char text[64];
  return ::ctime_r(&now, text);
}

}  // namespace xce::slurm
