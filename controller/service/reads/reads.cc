#include "controller/service/reads/reads.h"

#include <algorithm>
#include <iterator>
#include <limits>
#include <map>
#include <utility>

#include "common/base/utf8.h"
#include "controller/push/job_digest.h"
#include "controller/service/access/rights.h"
#include "controller/service/array_ids.h"
#include "model/codes/service.h"
#include "model/types/size.h"
#include "model/wire/redaction.h"

namespace xce::service {
namespace {

constexpr size_t kMaxShownName = 64;       // in a message
constexpr size_t kMaxRows = 1000;          // a page: bounds the time of one turn
constexpr size_t kMaxPageBytes = 3 << 20;  // a page: fits a frame
constexpr size_t kMaxListRows = 10'000;    // a page of anything but jobs
constexpr char kLast[] = "\xff";           // comes behind all names

// Removes what was not asked for, and what the caller may not see.
void redact(Job* job, bool full, const Identity& who) {
  if (!full) job->spec.body = nullptr;
  if (may_see(*job, who)) return;
  const std::string webhook = who.role == Role::kScheduler ? job->spec.options->webhook : "";
  const CodedText reason = job->reason;
  remove_private_fields(job);
  if (who.role == Role::kScheduler) job->reason = reason;  // for the owner's notification
  if (webhook.empty()) return;
  JobOptions options = job->spec.options;  // the scheduler calls the webhook
  options.webhook = webhook;
  job->spec.options = std::move(options);
}

// As many of the jobs as a page may hold.
void answer_page(std::vector<Job> jobs, bool full, JobId next_after_id, uint64_t total,
                 const Identity& who, Answer* answer) {
  JobPageBody page;
  page.full = full;
  page.next_after_id = next_after_id;
  page.total = total;
  size_t bytes = 0;
  for (size_t i = 0; i < jobs.size(); ++i) {
    redact(&jobs[i], full, who);
    bytes += encoded_bytes(jobs[i], full);
    if (i > 0 && bytes > kMaxPageBytes) {
      page.next_after_id = jobs[i - 1].id;
      jobs.resize(i);
    }
  }
  page.jobs = std::move(jobs);
  answer->bytes = static_cast<int64_t>(bytes + page.jobs.size() * sizeof(Job));
  answer->body = std::move(page);
}

std::vector<Job> rows_of(const state::State::JobPage& page) {
  std::vector<Job> rows;
  rows.reserve(page.jobs.size());
  for (size_t i = 0; i < page.jobs.size(); ++i) rows.push_back(page.row(i));
  return rows;
}

// A worker lists its jobs whenever it joins. Of a wide job that another host launches, it gets what
// the job's events give it, or a failover would send each host the list of all hosts.
void shorten_wide_jobs(const VisibleState& state, std::vector<Job>* jobs) {
  constexpr size_t kManyHosts = 16;
  const Identity& worker = state.who();
  const std::optional<Host> host = state.host(worker.name);
  if (!host || host->short_lease_ms == 0) return;  // takes no digests
  for (Job& job : *jobs) {
    if (job.allocs.size() < kManyHosts) continue;
    const auto own = std::find_if(job.allocs.begin(), job.allocs.end(),
                                  [&](const Alloc& alloc) { return alloc.host == worker.name; });
    if (own != job.allocs.begin() && own != job.allocs.end())
      job = push::digest_at(push::digest_of(job), job, own - job.allocs.begin());
  }
}

void answer_jobs(const VisibleState& state, JobFilter filter, Answer* answer) {
  for (JobId& id : filter.ids) id = state.job_meant(id);
  const Identity& who = state.who();
  const auto found = state.jobs(filter, kMaxRows);
  std::vector<Job> rows = rows_of(found);
  if (who.role == Role::kWorker && filter.ids.empty()) shorten_wide_jobs(state, &rows);
  answer_page(std::move(rows), filter.full, found.next_after_id, found.total, who, answer);
}

// What a read asks of jobs that may have departed; nothing: it asks nothing of them.
std::optional<JobFilter> wanted_of(const VisibleState& state, const Request& request) {
  JobFilter filter;
  switch (request.ask) {
    case OpCode::kJobInfo:
      filter.ids = {std::get<uint64_t>(request.what)};
      filter.full = true;
      break;
    case OpCode::kJobHist:
    case OpCode::kJobList: filter = std::get<JobFilter>(request.what); break;
    default: return std::nullopt;
  }
  if (request.ask == OpCode::kJobHist) {
    filter.states = filter.states == 0 ? kEndedStates : filter.states & kEndedStates;
    if (filter.states == 0) filter.states = 1u << kJobStates;  // none, where 0 would mean all
    return filter;
  }
  if (filter.states != 0 && (filter.states & kEndedStates) == 0) return std::nullopt;
  if (!filter.steps_of.empty() || (!filter.tags.empty() && filter.ids.empty())) return filter;
  if (filter.ids.empty())
    return filter.array_id != 0 && filter.array_id < state.next_job() ? std::make_optional(filter)
                                                                      : std::nullopt;
  const bool gone = std::any_of(filter.ids.begin(), filter.ids.end(),
                                [&](JobId id) { return state.has_left(state.job_meant(id)); });
  return gone ? std::make_optional(std::move(filter)) : std::nullopt;
}

void answer_job(const VisibleState& state, JobId id, Answer* answer) {
  const Job* job = state.job(id);
  if (job == nullptr) {
    answer->refuse(code::kJobNotFound(id));
    return;
  }
  JobPageBody page;
  page.full = true;
  page.total = 1;
  redact(&page.jobs.emplace_back(part_of(*job, id, 1)), true, state.who());
  answer->body = std::move(page);
}

std::vector<Gres> resources(const VisibleState& state) {
  std::map<std::string, uint64_t> sums;
  state.visit_hosts("", [&sums](const std::string&, const Host& host) {
    if (host.state != HostState::kUp) return true;
    sums["cpus"] += host.attrs.cpus;
    sums["memory_mb"] += host.attrs.memory_mb;
    for (const Gres& gres : host.attrs.gres) sums[gres.name] += gres.count;
    return true;
  });
  std::vector<Gres> out;
  for (const auto& [name, sum] : sums)
    out.push_back({name, static_cast<uint32_t>(
                             std::min<uint64_t>(sum, std::numeric_limits<uint32_t>::max()))});
  return out;
}

void answer_resource(const VisibleState& state, const std::string& name, Answer* answer) {
  for (Gres& gres : resources(state))
    if (gres.name == name) {
      answer->body = std::vector<Gres>{std::move(gres)};
      return;
    }
  answer->refuse(code::kResourceNotFound(utf8::cut(name, kMaxShownName)));
}

// Answers with a page of the records that `visit_all` passes to its visitor.
template <typename Record, typename VisitAll>
void answer_visited(const VisitAll& visit_all, Answer* answer) {
  std::string last;
  std::vector<Record> page;
  size_t bytes = 0;
  visit_all([&](const std::string& key, const Record& record) {
    bytes += encoded_bytes(record);
    if (page.size() == kMaxListRows || (!page.empty() && bytes > kMaxPageBytes)) {
      answer->next_after = last;
      return false;
    }
    last = key;
    page.push_back(record);
    return true;
  });
  answer->bytes = static_cast<int64_t>(bytes);
  answer->body = std::move(page);
}

// Answers with a page of the records behind the key `after`.
template <typename Record>
void answer_list(const std::map<std::string, Record>& all, const std::string& after,
                 Answer* answer) {
  const auto visit_all = [&](VisibleState::Visitor<Record> visit) {
    auto it = after.empty() ? all.begin() : all.upper_bound(after);
    while (it != all.end() && visit(it->first, it->second)) ++it;
  };
  answer_visited<Record>(visit_all, answer);
}

void answer_limits(const VisibleState& state, const Request& request, Answer* answer) {
  const auto& asked = std::get<std::string>(request.what);
  auto found = state.limit_use(asked.empty() ? state::owner_of(state.who()) : asked);
  if (!found) return answer->refuse(code::kLimitReadNeedsAdmin());
  std::map<std::string, LimitUse> uses;
  for (LimitUse& use : *found) {
    const std::string place = use.user == state::kAllUsers ? kLast : use.user;
    uses.emplace(place, std::move(use));
  }
  answer_list(uses, request.after, answer);
}

void answer_users(const VisibleState& state, const std::string& after, Answer* answer) {
  std::map<std::string, User> users;
  for (User& user : state.users(after, kMaxListRows + 1))
    users.emplace_hint(users.end(), user.name, std::move(user));
  answer_list(users, after, answer);
}

}  // namespace

std::optional<StateRows> rows_of_state(const VisibleState& state, const Request& request) {
  std::optional<JobFilter> filter = wanted_of(state, request);
  if (!filter) return std::nullopt;
  StateRows half;
  half.asked_ids = filter->ids;
  filter->ids = state.with_first_tasks(std::move(filter->ids));
  half.query.filter = state.narrowed(*std::move(filter));
  half.query.max_jobs =
      half.query.filter.limit == 0 ? kMaxRows : std::min<size_t>(half.query.filter.limit, kMaxRows);
  half.query.max_bytes = kMaxPageBytes;
  for (const JobId id : half.query.filter.steps_of) {
    if (const Job* const job = state.job(id)) half.query.owners.emplace(id, job->spec.user);
  }
  const auto found = state.jobs(half.query.filter, kMaxRows);
  half.jobs = rows_of(found);
  half.next_after_id = half.query.stop_at = found.next_after_id;
  half.total = found.total;
  return half;
}

void merge_history(StateRows half, history::Page page, const Request& request, Answer* answer) {
  const JobFilter& filter = half.query.filter;
  const bool down = filter.descending;
  const bool info = request.ask == OpCode::kJobInfo;
  std::vector<Job> jobs = std::move(half.jobs);
  for (Job& job : page.jobs) jobs.push_back(std::move(job));
  std::stable_sort(jobs.begin(), jobs.end(),
                   [down](const Job& a, const Job& b) { return down ? a.id > b.id : a.id < b.id; });
  // What departed in between may have been divided before.
  const auto last = std::unique(jobs.begin(), jobs.end(), [](const Job& a, const Job& b) {
    return a.stands_for(b.id) || b.stands_for(a.id);
  });
  auto surplus = static_cast<uint64_t>(jobs.end() - last);
  jobs.erase(last, jobs.end());
  if (!half.asked_ids.empty()) surplus += drop_unasked(std::move(half.asked_ids), &jobs);
  // The page ends where one of the halves does: of ids beyond it, that half has not told.
  JobId end = half.next_after_id;
  if (page.next_after_id != 0 &&
      (end == 0 || (down ? page.next_after_id > end : page.next_after_id < end)))
    end = page.next_after_id;
  while (end != 0 && !jobs.empty() && (down ? jobs.back().id < end : jobs.back().id > end))
    jobs.pop_back();
  if (jobs.size() > half.query.max_jobs) {
    jobs.resize(half.query.max_jobs);
    end = jobs.back().id;
  }
  if (info && jobs.empty()) {
    answer->refuse(code::kJobNotInHistory(filter.ids[0]));
    return;
  }
  // A list that begins with the newest jobs reaches the deleted ones on its last page.
  const bool lacks_jobs = filter.ids.empty() ? !down || end == 0 : jobs.empty();
  answer_page(std::move(jobs), filter.full || info, end, half.total + page.jobs.size() - surplus,
              *request.who, answer);
  if (lacks_jobs) std::get<JobPageBody>(answer->body).deleted_until_ms = page.deleted_until_ms;
}

void answer_read(const VisibleState& state, const Request& request, Answer* answer) {
  const std::string& after = request.after;
  switch (request.ask) {
    case OpCode::kJobList: answer_jobs(state, std::get<JobFilter>(request.what), answer); break;
    case OpCode::kJobHist: answer_jobs(state, *wanted_of(state, request), answer); break;
    case OpCode::kJobInfo:
      answer_job(state, state.job_meant(std::get<uint64_t>(request.what)), answer);
      break;
    case OpCode::kWorkerList:
      answer_visited<Host>([&](const auto& visit) { state.visit_hosts(after, visit); }, answer);
      break;
    case OpCode::kQueueList: answer_list(state.queues(), after, answer); break;
    case OpCode::kReservationList: answer_list(state.reservations(), request.after, answer); break;
    case OpCode::kPolicyList:
      answer_visited<Policy>([&](const auto& visit) { state.visit_policies(after, visit); },
                             answer);
      break;
    case OpCode::kUserList: answer_users(state, after, answer); break;
    case OpCode::kLimitList: answer_limits(state, request, answer); break;
    case OpCode::kResList: answer->body = resources(state); break;
    case OpCode::kResVal:
      answer_resource(state, std::get<std::string>(request.what), answer);
      break;
    default: answer->refuse(code::kOperationNotARead(name_of(request.ask)));
  }
}

}  // namespace xce::service
