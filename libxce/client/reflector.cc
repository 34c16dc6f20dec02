#include "libxce/client/reflector.h"

#include <cerrno>
#include <chrono>
#include <utility>
#include <variant>

#include "absl/strings/str_cat.h"
#include "common/base/trail.h"
#include "libxce/failover/client_log.h"

namespace xce::client {
namespace {

using Lock = std::unique_lock<std::mutex>;
using Step = ReflectorState::Step;

constexpr int64_t kRefusalAgainMs = 60'000;  // between two log lines of the same refusal

int64_t steady_ms() {
  return std::chrono::duration_cast<std::chrono::milliseconds>(
             std::chrono::steady_clock::now().time_since_epoch())
      .count();
}

}  // namespace

int64_t Link::time_ms() {
  return std::chrono::duration_cast<std::chrono::milliseconds>(
             std::chrono::system_clock::now().time_since_epoch())
      .count();
}

int Reflector::run() {
  for (;;) {
    const int status = sync();
    if (status == -ECANCELED) return status;
    if (status < 0) {
      const std::string why = reached_ ? link_->last_error() : link_->last_trail();
      const bool go_on = member_->failed(status);
      report(status, why, go_on);
      if (!go_on) return status;
    }
    rest();
  }
}

int Reflector::sync() {
  for (;;) {
    uint64_t generation = link_->generation();
    Step step;
    Index from;
    {
      Lock lock(mutex_);
      if (stopped_) return -ECANCELED;
      woken_ = false;
      state_.connected(generation);
      step = state_.next(steady_ms());
      from = state_.revision();
    }
    if (step == Step::kNone) return 0;
    const ReflectorState::Outcome outcome = perform(step, from);
    generation = link_->generation();
    int status;
    bool joined, in_step;
    {
      Lock lock(mutex_);
      state_.connected(generation);
      status = state_.done(outcome, steady_ms());
      joined = step == Step::kJoin && state_.joined() != 0;
      in_step = step == Step::kTakeState && state_.in_step();
      from = state_.revision();
    }
    if (status < 0) return status;
    reached_ = true;
    if (joined)
      log_line(XCE_LOG_INFO, absl::StrCat("joined the cluster through ", link_->current_master(),
                                          " at revision ", outcome.revision));
    if (in_step) member_->in_step(from);
  }
}

ReflectorState::Outcome Reflector::perform(Step step, Index from) {
  ReflectorState::Outcome outcome;
  if (step == Step::kHello) outcome.status = member_->hello(&outcome.joined);
  if (step == Step::kJoin) outcome.status = member_->join(&outcome.revision);
  if (step == Step::kTakeState) outcome.status = member_->take_state(from);
  outcome.later_ms = 2 * link_->more_patience_ms();
  return outcome;
}

void Reflector::report(int status, const std::string& why, bool go_on) {
  int failures;
  bool refused;
  {
    Lock lock(mutex_);
    failures = state_.failures();
    refused = state_.refused();
  }
  if (!reached_) return log_line(XCE_LOG_WARN, unreached_line(failures, why, go_on));
  if (status == -E_XCE_STALE)
    return log_line(XCE_LOG_WARN,
                    "the controllers have dropped this client's session: joining again");
  if (!refused)
    return log_line(XCE_LOG_WARN, absl::StrCat("not in sync with the cluster (attempt ", failures,
                                               "), trying again: ", why));
  if (why == refusal_ && steady_ms() - refusal_ms_ < kRefusalAgainMs) return;
  refusal_ = why;
  refusal_ms_ = steady_ms();
  log_line(XCE_LOG_ERROR, absl::StrCat("the controllers refused the request to join the cluster: ",
                                       why, "; retrying periodically"));
}

void Reflector::rest() {
  Lock lock(mutex_);
  changed_.wait_for(lock, std::chrono::milliseconds(state_.rest_ms(steady_ms())),
                    [this] { return stopped_ || (woken_ && state_.failures() == 0); });
}

void Reflector::stop() {
  Lock lock(mutex_);
  stopped_ = true;
  changed_.notify_all();
}

void Reflector::connected() {
  Lock lock(mutex_);
  woken_ = true;
  changed_.notify_all();
}

void Reflector::disconnected() {
  {
    Lock lock(mutex_);
    state_.disconnected();
    woken_ = true;
    changed_.notify_all();
  }
  member_->lost();
}

void Reflector::rejoin() {
  Lock lock(mutex_);
  state_.rejoin();
  woken_ = true;
  changed_.notify_all();
}

void Reflector::cancel_rejoin() {
  Lock lock(mutex_);
  state_.cancel_rejoin();
}

void Reflector::hurry(int interval_ms) {
  Lock lock(mutex_);
  state_.hurry(interval_ms);
  woken_ = true;
  changed_.notify_all();
}

void Reflector::push(Index revision, Push push) {
  if (!std::holds_alternative<Gap>(push)) {
    {
      Lock lock(mutex_);
      state_.pushed(revision);
    }
    return member_->event(revision, std::move(push));
  }
  // Before the state is taken for it: else the member could take it for one that came later.
  member_->event(revision, std::move(push));
  {
    Lock lock(mutex_);
    state_.gap(revision);
    woken_ = true;
    changed_.notify_all();
  }
  member_->lost();
}

bool Reflector::in_step() {
  const uint64_t generation = link_->generation();
  Lock lock(mutex_);
  state_.connected(generation);
  return state_.in_step();
}

bool Reflector::joined() {
  const uint64_t generation = link_->generation();
  Lock lock(mutex_);
  return state_.joined() != 0 && state_.joined() == generation;
}

uint64_t Reflector::joined_generation() {
  Lock lock(mutex_);
  return state_.joined();
}

}  // namespace xce::client
