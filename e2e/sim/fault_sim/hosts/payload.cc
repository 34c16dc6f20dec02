#include "e2e/sim/fault_sim/hosts/payload.h"

#include <utility>

namespace xce::sim {

Payload::Payload(SharedHost* host, Job job, std::function<void()> on_change)
    : host_(host), job_(std::move(job)), on_change_(std::move(on_change)) {}

void Payload::later(uint64_t delay, std::function<void()> event) {
  host_->world->after(delay, [weak = weak_from_this(), event = std::move(event)] {
    if (const auto self = weak.lock(); self != nullptr && !self->end_) event();
  });
}

void Payload::fork(bool asks) {
  allowed_ = !asks;
  const uint64_t longest = host_->random.one_in(20) ? 200 * kMs : 2 * kMs;
  later(host_->random.between(200 * kUs, longest), [this] {
    can_open_ = true;
    advance();
  });
}

void Payload::allow_exec() {
  later(0, [this] {
    allowed_ = true;
    advance();
  });
}

void Payload::signal(uint32_t number) {
  later(0, [this, number] { deliver(number); });
}

void Payload::deliver(uint32_t number) {
  if (dying_) return;
  if (number == worker::kSigKill) {
    if (program_ != nullptr) program_->killed(/*power_lost=*/false);
    program_.reset();
    const uint64_t now = host_->world->now();
    dying_ = executed_ && now < host_->unkillable_until;
    if (!dying_) return finish(0, worker::kSigKill);
    return later(host_->unkillable_until - now, [this] { finish(0, worker::kSigKill); });
  }
  if (number == worker::kSigStop || number == worker::kSigCont)
    stopped_ = number == worker::kSigStop;
  else
    pending_.push_back(number);
  advance();
}

void Payload::set_frozen(bool frozen) {
  frozen_ = frozen;
  if (!end_ && !dying_) advance();
}

// Does what the processes can do in their current state.
void Payload::advance() {
  const bool stopped = stopped_ || frozen_;
  if (program_ != nullptr && std::exchange(program_stopped_, stopped) != stopped)
    program_->set_stopped(stopped);
  if (stopped) return;
  for (const uint32_t number : std::exchange(pending_, {})) {
    if (program_ == nullptr) return finish(0, static_cast<int>(number));
    program_->signal(static_cast<int>(number));
  }
  if (!can_open_ || executed_) return;
  opened_ = true;
  executed_ = allowed_;
  if (executed_) {
    program_ = host_->workload->execute(
        job_, host_->self, [weak = weak_from_this()](int code, int signal) {
          const auto self = weak.lock();
          if (self == nullptr || self->end_) return;
          self->host_->world->after(0, [self] { self->program_.reset(); });
          self->finish(code, signal);
        });
  }
  on_change_();
}

void Payload::finish(int code, int signal) {
  end_ = {signal != 0 ? 128 + signal : code, static_cast<uint32_t>(signal)};
  on_change_();
}

void Payload::lose_power() {
  if (program_ != nullptr && !end_) program_->killed(/*power_lost=*/true);
  program_.reset();
  end_.emplace();
}

}  // namespace xce::sim
