#include "frontend/session/own_script.h"

#include <poll.h>
#include <xce/config.h>

#include <algorithm>
#include <cerrno>
#include <cstdlib>
#include <utility>

#include "absl/strings/numbers.h"
#include "frontend/session/terminal.h"
#include "model/codes/reasons.h"
#include "model/types/attempt_numbers.h"
#include "model/types/verdicts.h"

namespace xce::cli {
namespace {

using stream::StopKind;

template <typename Number>
Number number_in(const char* variable) {
  const char* const text = std::getenv(variable);
  Number number = 0;
  return text != nullptr && absl::SimpleAtoi(text, &number) ? number : 0;
}

}  // namespace

std::optional<OwnScript> OwnScript::of(JobId job) {
  if (number_in<JobId>("XCE_JOB_ID") != job) return std::nullopt;
  return OwnScript(
      {number_in<uint64_t>("XCE_CLUSTER_ID"), job, number_in<uint32_t>("XCE_ATTEMPT")});
}

bool OwnScript::request_stop(const stream::StopRequest& request) {
  request_ = request;
  is_reachable_ = socket_.send(request_);
  return is_reachable_;
}

// The request is repeated, because a full socket drops it.
StopKind OwnScript::ask(int wait_ms) {
  StopKind answer = StopKind::kNone;
  const auto take_answers = [&] {
    while (const auto each = socket_.receive()) answer = std::max(answer, each->kind);
  };
  take_answers();
  if (answer != StopKind::kNone || !request_stop(request_)) return answer;
  pollfd arrival{socket_.fd(), POLLIN, 0};
  poll(&arrival, 1, wait_ms);
  take_answers();
  return answer;
}

void OwnScript::await_verdict(Session& session) {
  constexpr int kLookMs = 100;
  for (; ask(kLookMs) == StopKind::kNone && interrupted() == 0; sleep_ms(kLookMs)) {
    client::JobPage page;
    xcecli_set_deadline(session.ctx(), kAnswerWaitMs);
    const int rc = client::job(session.ctx(), name_.job, &page);
    xcecli_set_deadline(session.ctx(), 0);
    if (rc < 0 && rc != -E_XCE_NOENT) continue;
    if (page.jobs.empty()) return;
    const Job& job = page.jobs.front();
    const bool is_requested = is_reachable_ && stream::stops_job(request_.kind);
    if (attempt_number(job) != name_.attempt ||
        !(is_requested ? lacks_verdict(job) : awaits_verdict(job)))
      return;
  }
}

void await_verdict_after(Session& session, const Job& record) {
  if (record.spec.step == nullptr || record.state == JobState::kCompleted) return;
  if (auto script = OwnScript::of(record.spec.step->job)) script->await_verdict(session);
}

void stop_job_of_missing_step(Session& session, const Job& last_seen) {
  const JobSpec& spec = last_seen.spec;
  if (spec.step == nullptr || !has_hosts(last_seen.state) || spec.recovery->no_kill) return;
  auto script = OwnScript::of(spec.step->job);
  if (script && script->request_stop({StopKind::kHostLost, last_seen.allocs.front().host}))
    script->await_verdict(session);
}

void add_own_stop(Job* job) {
  if (!lacks_verdict(*job) || job->desired == Desired::kKill) return;
  auto script = OwnScript::of(job->id);
  const StopKind kind = script ? script->verdict() : StopKind::kNone;
  if (!stream::stops_job(kind)) return;
  AttemptLog log = job->attempts;
  log.stop = kind == StopKind::kTimeLimit ? StopCause::kTimeLimit : StopCause::kHostLost;
  job->attempts = std::move(log);
  job->desired = Desired::kKill;
  if (kind == StopKind::kTimeLimit) job->reason = code::kBeingKilledTimeLimit();
}

}  // namespace xce::cli
