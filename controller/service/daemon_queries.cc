#include "controller/service/daemon_queries.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "controller/service/rights.h"
#include "xce/config.h"
#include "xce/errnox.h"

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
    replies_->fail(request, E_XCE_PERM,
                   absl::StrCat("job ", what.job, " is ", job.spec.user, "'s"));
    return;
  }
  if (job.allocs.empty()) {
    replies_->fail(
        request, E_XCE_NOENT,
        absl::StrCat("job ", what.job,
                     is_ended(job.state) ? " never ran (it is " : " has not run yet (it is ",
                     name_of(job.state), "), so it has no output"));
    return;
  }
  const std::string& host = job.allocs.front().host;
  const std::string& file = what.stream == Stream::kStderr && !job.stderr_file.empty()
                                ? job.stderr_file
                                : job.stdout_file;
  const std::string where =
      absl::StrCat(file.empty() ? "the job's output file" : file, " on host ", host);
  const ConnId worker = node_->serving() ? hub_->worker_of(host) : 0;
  if (worker == 0) {
    replies_->fail(request, E_XCE_BUSY,
                   absl::StrCat("the worker of host ", host,
                                " is not connected; try again later, or read ", where));
    return;
  }
  const uint32_t wait_ms = std::min<uint32_t>(what.wait_ms, XCE_MAX_LOG_WAIT_MS);
  Question question{request, worker, daemon_name(Role::kWorker, host),
                    absl::StrCat("; the output is in ", where),
                    time_->now_ms() + answer_ms_ + wait_ms};
  const uint32_t limit =
      what.limit == 0 || what.limit > kMaxOutputBytes ? kMaxOutputBytes : what.limit;
  hub_->send(worker, push::OutputQuery{questions_.add(std::move(question)), what.job, what.stream,
                                       what.offset, limit, wait_ms});
}

void DaemonQueries::ask_scheduler(const Request& request) {
  const auto& command = std::get<std::string>(request.what);
  if (command.size() > kMaxSchedulerCommandBytes) {
    replies_->fail(request, E_XCE_INVALID, "the scheduler command is too long");
    return;
  }
  const ConnId scheduler = connections_->active_scheduler();
  if (scheduler == 0) {
    replies_->fail(request, E_XCE_BUSY, "no scheduler is connected; start one, or try again later");
    return;
  }
  Question question{request, scheduler,
                    daemon_name(Role::kScheduler, connections_->find(scheduler)->who->name), "",
                    time_->now_ms() + answer_ms_};
  hub_->send(scheduler, push::SchedAdmin{questions_.add(std::move(question)), command});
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
  replies_->send(std::move(reply));
}

void DaemonQueries::on_closed(ConnId conn) {
  for (const Question& question : questions_.take_of(conn))
    fail(question, absl::StrCat(question.daemon, " disconnected before it answered; try again"));
}

void DaemonQueries::expire(uint64_t now_ms) {
  for (const Question& question : questions_.take_late(now_ms))
    fail(question, absl::StrCat(question.daemon, " did not answer within ", answer_ms_, " ms"));
}

void DaemonQueries::refuse_all() {
  for (const Question& question : questions_.take_all())
    replies_->send(replies_->refusal_to(question.request));
}

void DaemonQueries::fail(const Question& question, const std::string& why) {
  replies_->fail(question.request, E_XCE_BUSY, why + question.advice);
}

}  // namespace xce::service
