#include "e2e/sim/fault_sim/os/process.h"

#include <algorithm>
#include <cstdio>
#include <cstdlib>
#include <utility>

#include "absl/container/flat_hash_map.h"
#include "absl/container/inlined_vector.h"
#include "e2e/sim/fault_sim/os/fiber.h"

namespace xce::sim {

struct Process::Thread {
  Thread(Process* owner, uint64_t number, std::function<void()> main)
      : process(owner), id(number), fiber(std::move(main)) {}

  Process* const process;
  const uint64_t id;
  Fiber fiber;
  const void* waits_for = nullptr;
  uint64_t deadline = UINT64_MAX;  // of the wait, in true time
  uint64_t timer_at = UINT64_MAX;  // of the earliest pending event that checks the deadline
  bool woken = false;
};

namespace {

constexpr int kMostExpiredWaitsAtEnd = 100'000;

Process* running_process = nullptr;
Process::Thread* running_thread = nullptr;

using Waiters = absl::InlinedVector<Process::Thread*, 2>;  // in order of arrival

absl::flat_hash_map<const void*, Waiters>& waiters() {
  // Never destroyed, because other objects notify condition variables at exit.
  static auto* const all = new absl::flat_hash_map<const void*, Waiters>;
  return *all;
}

[[noreturn]] void misuse(const char* what) {
  (void)std::fprintf(stderr, "simulated process: %s\n", what);
  std::abort();
}

// Makes a process the current one for the lifetime of this object.
class Inside {
 public:
  Inside(Process* process, Process::Thread* thread)
      : process_(std::exchange(running_process, process)),
        thread_(std::exchange(running_thread, thread)) {}
  Inside(const Inside&) = delete;
  Inside& operator=(const Inside&) = delete;
  ~Inside() {
    running_process = process_;
    running_thread = thread_;
  }

 private:
  Process* const process_;
  Process::Thread* const thread_;
};

}  // namespace

Process::Process(World* world, const Clock* clock, Environment environment)
    : world_(world),
      clock_(clock),
      environment_(std::move(environment)),
      random_(world->random().fork()),
      self_(std::make_shared<Process*>(this)) {}

Process::~Process() { end(); }

Process* Process::current() { return running_process; }

void Process::spawn(std::function<void()> main) { create_thread(std::move(main)); }

uint64_t Process::create_thread(std::function<void()> main) {
  const uint64_t id = ++last_thread_;
  auto& thread = threads_[id] = std::make_unique<Thread>(this, id, std::move(main));
  ready_.push_back(thread.get());
  schedule_run();
  return id;
}

void Process::join_thread(uint64_t id) {
  for (auto it = threads_.find(id); it != threads_.end(); it = threads_.find(id))
    block(it->second.get(), UINT64_MAX);
}

void Process::enter(const std::function<void()>& event) {
  const Inside inside(this, nullptr);
  event();
}

void Process::after(uint64_t delay, std::function<void()> event) {
  if (ending_) return;
  world_->after(delay, [self = self_, event = std::move(event)]() mutable {
    Process* const process = *self;
    if (process == nullptr) return;
    if (process->frozen_) return process->deferred_.push_back(std::move(event));
    process->enter(event);
  });
}

void Process::set_frozen(bool frozen) {
  frozen_ = frozen;
  if (frozen) return;
  for (auto& event : std::exchange(deferred_, {})) after(0, std::move(event));
  if (!ready_.empty()) schedule_run();
}

void Process::schedule_run() {
  if (ending_ || std::exchange(run_scheduled_, true)) return;
  world_->after(random_.between(1, 40) * kUs, [self = self_] {
    if (*self == nullptr) return;
    Process* const process = *self;
    process->run_ready();
    process->run_scheduled_ = false;
  });
}

// Runs the ready threads in a random order, and those that they wake.
void Process::run_ready() {
  while (!ready_.empty() && !frozen_) {
    std::swap(ready_[random_.below(ready_.size())], ready_.back());
    Thread* const thread = ready_.back();
    ready_.pop_back();
    {
      const Inside inside(this, thread);
      thread->fiber.resume();
    }
    if (!thread->fiber.finished()) continue;
    wake(thread, true);
    const uint64_t id = thread->id;
    threads_.erase(id);
  }
}

void Process::make_ready(Thread* thread, bool woken) {
  const auto entry = waiters().find(thread->waits_for);
  entry->second.erase(std::find(entry->second.begin(), entry->second.end(), thread));
  if (entry->second.empty()) waiters().erase(entry);
  thread->waits_for = nullptr;
  thread->deadline = UINT64_MAX;
  thread->woken = woken;
  ready_.push_back(thread);
  schedule_run();
}

// Most waits are woken early, so a timer that is already pending is reused.
void Process::arm_timer(Thread* thread) {
  if (ending_ || thread->deadline >= thread->timer_at) return;
  thread->timer_at = thread->deadline;
  world_->at(thread->deadline, [self = self_, id = thread->id] {
    if (*self == nullptr) return;
    Process* const process = *self;
    const auto found = process->threads_.find(id);
    const uint64_t now = process->world_->now();
    if (found == process->threads_.end() || found->second->timer_at != now) return;
    Thread* const waiter = found->second.get();
    waiter->timer_at = UINT64_MAX;
    if (waiter->deadline <= now) return process->make_ready(waiter, false);
    process->arm_timer(waiter);
  });
}

bool Process::block(const void* address, uint64_t true_timeout) {
  Thread* const thread = running_thread;
  if (thread == nullptr) misuse("an event handler waits");
  thread->waits_for = address;
  thread->deadline = true_timeout == UINT64_MAX
                         ? UINT64_MAX
                         : world_->now() + static_cast<uint64_t>(skipped_ns_) + true_timeout;
  waiters()[address].push_back(thread);
  arm_timer(thread);
  thread->fiber.suspend();
  return thread->woken;
}

void Process::sleep(uint64_t duration) {
  const char nobody = 0;
  running_process->block(&nobody, duration);
}

bool Process::wait(const void* address, int64_t timeout_ns) {
  constexpr int64_t kLongestNs = int64_t{1} << 55;
  Process* const process = running_process;
  return process->block(
      address, timeout_ns > kLongestNs ? UINT64_MAX : process->clock_->true_duration(timeout_ns));
}

bool Process::wake(const void* address, bool all) {
  const auto entry = waiters().find(address);
  if (entry == waiters().end()) return false;
  for (Thread* const thread : Waiters(entry->second)) {
    thread->process->make_ready(thread, true);
    if (!all) break;
  }
  return true;
}

bool Process::expire_earliest_wait() {
  Thread* earliest = nullptr;
  for (const auto& [id, thread] : threads_)
    if (earliest == nullptr || thread->deadline < earliest->deadline) earliest = thread.get();
  if (earliest == nullptr || earliest->deadline == UINT64_MAX) return false;
  skipped_ns_ = std::max(skipped_ns_, static_cast<int64_t>(earliest->deadline - world_->now()));
  make_ready(earliest, false);
  return true;
}

void Process::end(std::function<void()> stop) {
  if (std::exchange(ending_, true)) return;
  if (running_process == this) misuse("it ends itself");
  *self_ = nullptr;
  frozen_ = false;
  deferred_.clear();
  for (const auto& handler : std::exchange(end_handlers_, {})) enter(handler);
  if (stop) spawn(std::move(stop));
  for (int expired = 0;; ++expired) {
    run_ready();
    if (threads_.empty()) return;
    if (expired == kMostExpiredWaitsAtEnd || !expire_earliest_wait())
      misuse("a thread does not return when the process ends");
  }
}

}  // namespace xce::sim
