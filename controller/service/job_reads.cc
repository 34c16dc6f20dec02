// Service: reads that more than the state answers: the archive of ended jobs, a worker about a
// job's output, the scheduler about itself.
#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "controller/service/reads.h"
#include "controller/service/rights.h"
#include "controller/service/service.h"
#include "xce/config.h"
#include "xce/errnox.h"

namespace xce::service {
namespace {

constexpr char kManyQuestions[] =
    "too many of this user's questions about the history wait already; try again";
constexpr uint32_t kMaxLogBytes = 1024 * 1024;
constexpr size_t kMaxCommandBytes = 65536;  // for the scheduler

// As questions name it: its role and name.
std::string daemon_name(Role role, const std::string& name) {
  return absl::StrCat(name_of(role), " ", name);
}

}  // namespace

void Service::ask_archive(const Request& request, StateRows half) {
  // The answer is of now: what is applied meanwhile is not in it.
  Answer reply = answer_to(request);
  const auto kept = std::make_shared<StateRows>(std::move(half));
  const bool asked = archive_turns_.find(
      sender_of(*request.who), kept->query,
      [this, request, reply, kept](absl::StatusOr<history::Page> page) mutable {
        if (!page.ok()) {
          answer_status(request, E_XCE_NOT_READY, std::string(page.status().message()));
          return;
        }
        merge_history(std::move(*kept), *std::move(page), request, &reply);
        answer(std::move(reply));
      });
  if (!asked) answer_status(request, E_XCE_BUSY, kManyQuestions);
}

// ---- a job's output -----------------------------------------------------------------------------

void Service::ask_for_log(const Request& request) {
  const JobId id = std::get<OutputRequest>(request.what).job;
  if (const Job* job = state_->job(id)) {
    ask_worker(request, *job);
    return;
  }
  if (archive_ == nullptr || id == 0 || id >= state_->next_job()) {
    answer_status(request, E_XCE_NOENT, absl::StrCat("no job ", id));
    return;
  }
  history::Query query;
  query.filter.ids = {id};
  const auto found = [this, request, id](absl::StatusOr<history::Page> page) {
    if (page.ok() && !page->jobs.empty())
      ask_worker(request, page->jobs[0]);
    else
      answer_status(request, page.ok() ? E_XCE_NOENT : E_XCE_NOT_READY,
                    page.ok() ? absl::StrCat("job ", id, " is no longer in the history")
                              : std::string(page.status().message()));
  };
  if (!archive_turns_.find(sender_of(*request.who), std::move(query), found))
    answer_status(request, E_XCE_BUSY, kManyQuestions);
}

void Service::ask_worker(const Request& request, const Job& job) {
  const auto& what = std::get<OutputRequest>(request.what);
  if (!may_see(job, *request.who)) {
    answer_status(request, E_XCE_PERM, absl::StrCat("job ", what.job, " is ", job.spec.user, "'s"));
    return;
  }
  if (job.allocs.empty()) {
    answer_status(
        request, E_XCE_NOENT,
        absl::StrCat("job ", what.job,
                     is_ended(job.state) ? " never ran (it is " : " has not run yet (it is ",
                     name_of(job.state), "): it has no output"));
    return;
  }
  const std::string& host = job.allocs.front().host;
  const std::string& file = what.stream == Stream::kStderr && !job.stderr_file.empty()
                                ? job.stderr_file
                                : job.stdout_file;
  const std::string where =
      absl::StrCat(file.empty() ? "the file that its -o option names" : file, " on host ", host);
  const ConnId worker = serving() ? hub_.worker_of(host) : 0;
  if (worker == 0) {
    answer_status(request, E_XCE_BUSY,
                  absl::StrCat("the worker of host ", host,
                               " is not connected now; try again, or read ", where));
    return;
  }
  const uint32_t wait_ms = std::min<uint32_t>(what.wait_ms, XCE_MAX_LOG_WAIT_MS);
  Question question{request, worker, daemon_name(Role::kWorker, host),
                    absl::StrCat("; the output is in ", where),
                    clock_.monotonic_us() / 1000 + options_.answer_ms + wait_ms};
  const uint32_t limit = what.limit == 0 || what.limit > kMaxLogBytes ? kMaxLogBytes : what.limit;
  hub_.send(worker, push::OutputQuery{questions_.add(std::move(question)), what.job, what.stream,
                                      what.offset, limit, wait_ms});
}

// ---- the scheduler ------------------------------------------------------------------------------

void Service::ask_scheduler(const Request& request) {
  const auto& command = std::get<std::string>(request.what);
  if (command.size() > kMaxCommandBytes) {
    answer_status(request, E_XCE_INVALID, "this is no command of the scheduler: it is too long");
    return;
  }
  const auto active = std::find_if(conns_.begin(), conns_.end(), [this](const auto& each) {
    return is_active_scheduler(each.second);
  });
  if (active == conns_.end()) {
    answer_status(request, E_XCE_BUSY, "no scheduler is connected now; start one, or try again");
    return;
  }
  Question question{request, active->first, daemon_name(Role::kScheduler, active->second.who->name),
                    "", clock_.monotonic_us() / 1000 + options_.answer_ms};
  hub_.send(active->first, push::SchedAdmin{questions_.add(std::move(question)), command});
}

// ---- answers ------------------------------------------------------------------------------------

// Nobody answers this one any more.
void Service::give_up(const Question& question, const std::string& why) {
  answer_status(question.request, E_XCE_BUSY, why + question.advice);
}

void Service::daemon_answered(const Request& request) {
  const auto& chunk = std::get<OutputChunk>(request.what);
  const auto question =
      questions_.take(chunk.query_id, daemon_name(request.who->role, request.who->name));
  if (!question) return;  // too late, or not asked
  Answer reply = answer_to(question->request);
  reply.status = chunk.status < 0 ? -chunk.status : chunk.status;
  reply.message = chunk.message;
  if (question->request.ask == OpCode::kSchedAdmin)
    reply.body = chunk.data;
  else
    reply.body = chunk;
  answer(std::move(reply));
}

}  // namespace xce::service
