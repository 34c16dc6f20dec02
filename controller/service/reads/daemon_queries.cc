#include "controller/service/reads/daemon_queries.h"

#include <xce/errnox.h>

#include <algorithm>
#include <optional>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "controller/service/access/rights.h"
#include "controller/service/reads/dry_runs.h"
#include "controller/service/reads/stream_hosts.h"
#include "controller/service/time/state_time.h"
#include "model/codes/access.h"
#include "model/codes/files.h"
#include "model/codes/service.h"
#include "model/types/job_output.h"
#include "xce/config.h"

namespace xce::service {
namespace {

constexpr uint32_t kMaxOutputBytes = 1024 * 1024;
constexpr size_t kMaxSchedulerCommandBytes = 65536;
constexpr size_t kMaxTriedHosts = 32;

// The value of Question::daemon.
std::string daemon_name(Role role, const std::string& name) {
  return absl::StrCat(name_of(role), " ", name);
}

bool lacks_groups_for_queues(const Request& request, const state::State& state) {
  const auto has_groups = [](const auto& named) { return !named.second.allowed_groups.empty(); };
  return !request.groups_known && absl::c_any_of(state.queues(), has_groups);
}

}  // namespace

void DaemonQueries::ask_worker(const Request& request, const Job& job) {
  const auto& what = std::get<OutputRequest>(request.what);
  if (!may_see(job, *request.who)) {
    replies_->fail(request, code::kOutputOfOtherUser(what.job, job.spec.user));
    return;
  }
  const OutputPlace place = output_place(job);
  const bool wants_output = what.stream == Stream::kStdout || what.stream == Stream::kStderr;
  if (place.host == nullptr || (job.allocs.empty() && !wants_output)) {
    const auto refusal = job.starts != 0 && wants_output ? code::kOutputOfEarlierAttemptUnknown
                         : is_ended(job.state)           ? code::kOutputJobNeverRan
                                                         : code::kOutputJobNotStarted;
    replies_->fail(request, refusal(what.job, name_of(job.state)));
    return;
  }
  const std::string& host = wants_output ? *place.host : job.allocs.front().host;
  const std::string& file = place.file(what.stream);
  const std::string where =
      absl::StrCat(file.empty() ? "the job's output file" : file, " on host ", host);
  const ConnId worker = node_->serving() ? hub_->worker_of(host) : 0;
  if (worker == 0) {
    if (gate_->hold(request, host, time_->now_ms())) return;
    replies_->fail(request, file.empty() ? code::kOutputWorkerOfflineFileUnknown(host)
                                         : code::kOutputWorkerOffline(host, file));
    return;
  }
  if (wants_output) replies_->audit_output_read(request, job.spec.user);
  const uint32_t wait_ms = std::min<uint32_t>(what.wait_ms, XCE_MAX_LOG_WAIT_MS);
  Question question{request, worker, daemon_name(Role::kWorker, host),
                    absl::StrCat("; the output is in ", where),
                    time_->now_ms() + answer_ms_ + wait_ms};
  const uint32_t limit =
      what.limit == 0 || what.limit > kMaxOutputBytes ? kMaxOutputBytes : what.limit;
  hub_->send(worker, push::OutputQuery{questions_.add(std::move(question)), what.job, what.stream,
                                       what.offset, limit, wait_ms});
}

void DaemonQueries::open_stream(const Request& request, const state::State& state, const Job* job) {
  const Identity& who = *request.who;
  const JobId id = std::get<OutputRequest>(request.what).job;
  if (job != nullptr && !may_see(*job, who))
    return replies_->fail(request, code::kOutputOfOtherUser(id, job->spec.user));
  if (job != nullptr && (who.role != Role::kUser || who.user != job->spec.user)) {
    // The audit log records no denial, because the caller then asks for the output instead.
    OutputChunk chunk;
    chunk.status = E_XCE_PERM;
    chunk.message = code::kFilesOfOtherUser(id, job->spec.user);
    Answer reply = replies_->answer_to(request);
    reply.body = std::move(chunk);
    return replies_->send(request, std::move(reply));
  }
  if (who.role != Role::kUser) return replies_->fail(request, code::kStreamForUsers());
  const Host* const host = host_for_stream(request, state, job);
  if (host == nullptr) return;
  const HostAttrs& attrs = host->attrs;
  const ConnId worker = hub_->worker_of(attrs.name);
  Question question{request, worker, daemon_name(Role::kWorker, attrs.name), "",
                    time_->now_ms() + answer_ms_};
  question.host = attrs.name;
  question.addresses = absl::StrCat(attrs.ip_address, attrs.ip_address.empty() ? "" : ",",
                                    attrs.address.empty() ? attrs.name : attrs.address);
  push::OutputQuery query{questions_.add(std::move(question)), id};
  query.opens_stream = true;
  query.user = who.user;
  query.uid = who.uid;
  query.gid = who.gid;
  hub_->send(worker, std::move(query));
}

const Host* DaemonQueries::host_for_stream(const Request& request, const state::State& state,
                                           const Job* job) {
  const auto& what = std::get<OutputRequest>(request.what);
  const auto refuse = [&](CodedText why) -> const Host* {
    replies_->fail(request, std::move(why));
    return nullptr;
  };
  if (what.tried_hosts.size() > kMaxTriedHosts) return refuse(code::kNoHostForStream());
  const auto is_new = [&what](const Host& host) {
    return !absl::c_linear_search(what.tried_hosts, host.attrs.name);
  };
  const auto is_usable = [&](const Host& host) {
    return node_->serving() && hub_->worker_of(host.attrs.name) != 0 && is_new(host);
  };
  const bool runs = job != nullptr && has_hosts(job->state);
  if (!runs && lacks_groups_for_queues(request, state)) {
    replies_->post(LookUpGroups{request.who->user, request});
    return nullptr;
  }
  StreamSearch search{*request.who, job == nullptr ? what.queue : job->spec.queue,
                      job == nullptr ? nullptr : &job->spec, last_stream_host_,
                      time_of_state(*time_, state)};
  search.who.groups = request.groups;
  if (const std::string* const name = job == nullptr ? nullptr : output_place(*job).host) {
    const auto own = state.hosts().find(*name);
    const auto is_own = [&own](const Host& host) { return &host == &own->second; };
    if (own != state.hosts().end() && is_new(own->second)) {
      if (!is_usable(own->second)) {
        if (gate_->hold(request, *name, time_->now_ms())) return nullptr;
      } else if (!offers_streams(own->second, request.who->user)) {
        return refuse(code::kWorkerLacksStreams(*name));
      } else if (runs || find_stream_host(state, search, is_own) != nullptr) {
        return &own->second;
      }
    }
    if (runs) return refuse(code::kStreamWorkerOffline(*name));
  }
  if (const Host* const host = find_stream_host(state, search, is_usable)) {
    last_stream_host_ = host->attrs.name;
    return host;
  }
  const auto may_join = [&](const Host& host) {
    return host.state <= HostState::kDrained && is_new(host);
  };
  const Host* const expected = find_stream_host(state, search, may_join);
  if (expected != nullptr && gate_->hold(request, expected->attrs.name, time_->now_ms()))
    return nullptr;
  return refuse(code::kNoHostForStream());
}

void DaemonQueries::ask_scheduler(const Request& request, const state::State& state,
                                  const Viewer& viewer) {
  std::string command = std::get<std::string>(request.what);
  if (command.size() > kMaxSchedulerCommandBytes) {
    replies_->fail(request, code::kSchedulerCommandTooLong());
    return;
  }
  const ConnId scheduler = connections_->active_scheduler();
  if (scheduler == 0) {
    if (gate_->hold(request, std::nullopt, time_->now_ms())) return;
    replies_->fail(request, code::kNoSchedulerConnected());
    return;
  }
  if (is_dry_run(command) && lacks_groups_for_queues(request, state))
    return replies_->post(LookUpGroups{request.who->user, request});
  const DryRunContext context{
      state,         *request.who, viewer, time_of_state(*time_, state), has_submit_filter_,
      request.groups};
  if (Result refused = admit_dry_run(context, &command); refused.status != 0) {
    Answer reply = replies_->answer_to(request);
    reply.status = refused.status;
    reply.message = std::move(refused.message);
    replies_->send(request, std::move(reply));
    return;
  }
  Question question{request, scheduler,
                    daemon_name(Role::kScheduler, connections_->find(scheduler)->who->name), "",
                    time_->now_ms() + answer_ms_};
  hub_->send(scheduler, push::SchedAdmin{questions_.add(std::move(question)), command, viewer});
}

void DaemonQueries::on_answer(const Request& request) {
  const auto& chunk = std::get<OutputChunk>(request.what);
  const auto question =
      questions_.take(chunk.query_id, daemon_name(request.who->role, request.who->name));
  if (!question) return;
  Answer reply = replies_->answer_to(question->request);
  if (!question->host.empty()) {  // a refusal names the host too, so that another can be tried
    OutputChunk granted = chunk;
    granted.host = question->host;
    if (!granted.meeting.empty()) granted.meeting += question->addresses;
    reply.body = std::move(granted);
    return replies_->send(question->request, std::move(reply));
  }
  reply.status = chunk.status < 0 ? -chunk.status : chunk.status;
  reply.message = chunk.message;
  if (question->request.ask == OpCode::kSchedAdmin)
    reply.body = chunk.data;
  else
    reply.body = chunk;
  replies_->send(question->request, std::move(reply));
}

void DaemonQueries::on_closed(ConnId conn) {
  for (const Question& question : questions_.take_of(conn))
    replies_->fail(question.request, code::kDaemonDisconnected(question.daemon, question.advice));
}

void DaemonQueries::expire(uint64_t now_ms) {
  for (const Question& question : questions_.take_late(now_ms))
    replies_->fail(question.request,
                   code::kDaemonTimedOut(question.daemon, answer_ms_, question.advice));
}

void DaemonQueries::refuse_all() {
  for (const Question& question : questions_.take_all())
    replies_->send(question.request, replies_->refusal_to(question.request));
}

}  // namespace xce::service
