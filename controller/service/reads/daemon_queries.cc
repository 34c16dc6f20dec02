#include "controller/service/reads/daemon_queries.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "absl/strings/str_cat.h"
#include "controller/service/access/rights.h"
#include "controller/service/reads/dry_runs.h"
#include "controller/service/time/state_time.h"
#include "model/codes/access.h"
#include "model/codes/service.h"
#include "model/types/job_output.h"
#include "xce/config.h"

namespace xce::service {
namespace {

constexpr uint32_t kMaxOutputBytes = 1024 * 1024;
constexpr size_t kMaxSchedulerCommandBytes = 65536;

// The value of Question::daemon.
std::string daemon_name(Role role, const std::string& name) {
  return absl::StrCat(name_of(role), " ", name);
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
  const DryRunContext context{state, *request.who, viewer, time_of_state(*time_, state),
                              has_submit_filter_};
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
