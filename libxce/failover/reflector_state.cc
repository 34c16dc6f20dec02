#include "libxce/failover/reflector_state.h"

#include <algorithm>

#include "common/base/check.h"
#include "libxce/failover/worker_search.h"
#include "xce/errnox.h"

namespace xce::client {
namespace {

constexpr int kFirstRetryMs = 20;     // doubles, up to the interval of hellos
constexpr int kRefusedIntervals = 5;  // so many of these after a refusal
constexpr int kDefaultIntervalMs = 1000;

}  // namespace

void ReflectorState::connected(uint64_t generation) {
  if (generation <= generation_) return;
  generation_ = generation;
  hello_due_ = true;
}

void ReflectorState::disconnected() {
  joined_ = joining_ = 0;
  hello_due_ = true;
}

void ReflectorState::hurry(int interval_ms) {
  hurried_ms_ = interval_ms;
  if (interval_ms != 0) hello_due_ = true;
}

// What comes before the state is taken may hide that older pushes are missing.
void ReflectorState::pushed(uint64_t revision) {
  if (in_step()) revision_ = revision;
}

void ReflectorState::gap(uint64_t revision) {
  revision_ = revision;
  behind_ = true;
}

bool ReflectorState::in_step() const {
  return !needs_join() && !behind_ && step_ != Step::kJoin && step_ != Step::kTakeState;
}

ReflectorState::Step ReflectorState::next(int64_t now_ms) {
  if (hello_ms_ > 0 && (hello_due_ || now_ms >= next_hello_ms_)) {
    hello_due_ = false;
    return step_ = Step::kHello;
  }
  if (needs_join()) {
    rejoin_ = false;
    joining_ = generation_;
    return step_ = Step::kJoin;
  }
  if (behind_) {
    behind_ = false;
    return step_ = Step::kTakeState;
  }
  return step_ = Step::kNone;
}

int ReflectorState::done(const Outcome& outcome, int64_t now_ms) {
  // The outcome would be lost, and with it the need to repeat a step that failed.
  XCE_CHECK(step_ != Step::kNone);
  const Step step = step_;
  step_ = Step::kNone;
  if (outcome.status < 0) return fail(step, outcome.status);
  if (step == Step::kHello) {
    next_hello_ms_ = now_ms + hello_ms_ + outcome.later_ms;
    if (hurried_ms_ != 0) next_hello_ms_ = std::min(next_hello_ms_, now_ms + hurried_ms_);
    // A hello that connected counts for its connection. But "joined" came from an earlier one, and
    // the new controllers must be seen before they are joined.
    hello_due_ = hello_due_ && outcome.joined;
    if (!outcome.joined && !needs_join()) {  // the controllers have given this follower up
      joined_ = 0;
      return fail(step, -E_XCE_STALE);
    }
  } else if (step == Step::kJoin) {
    // On which connection the join was answered is known only when there was no other meanwhile.
    joined_ = joining_ == generation_ ? joining_ : 0;
    join_revision_ = outcome.revision;
    behind_ = true;
  } else if (step == Step::kTakeState) {
    hello_due_ = true;  // do the controllers see it the same way?
    if (revision_ == 0) revision_ = join_revision_;
  }
  if (in_step() && (step == Step::kHello || hello_ms_ == 0)) failures_ = 0;
  refused_ = false;
  return 0;
}

int ReflectorState::fail(Step step, int status) {
  if (step == Step::kJoin) rejoin_ = true;
  if (step == Step::kTakeState) behind_ = true;
  hello_due_ = true;
  ++failures_;
  no_primary_ = step == Step::kHello && status == -E_XCE_NOT_READY;
  refused_ = step == Step::kJoin && (status == -E_XCE_PERM || status == -E_XCE_INVALID);
  return status;
}

int ReflectorState::rest_ms(int64_t now_ms) const {
  int interval_ms = hello_ms_ > 0 ? hello_ms_ : kDefaultIntervalMs;
  if (refused_) return kRefusedIntervals * interval_ms;
  if (hurried_ms_ != 0) interval_ms = std::min(interval_ms, hurried_ms_);
  // The engine backs off automatically while it finds no primary.
  if (failures_ > 0 && no_primary_) interval_ms = std::min(interval_ms, worker_backoff_cap_ms(0));
  if (failures_ > 0) return std::min(kFirstRetryMs << std::min(failures_ - 1, 16), interval_ms);
  return static_cast<int>(std::clamp<int64_t>(next_hello_ms_ - now_ms, 0, interval_ms));
}

}  // namespace xce::client
