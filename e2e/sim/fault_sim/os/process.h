// A simulated process, in which unchanged multi-threaded code runs deterministically.
//
// Its threads are fibers of the simulation's one real thread. A fiber runs until it waits, and
// takes no simulated time. Inside a process, std::thread, std::condition_variable, sleeps, clocks,
// thread_local variables and getenv() are simulated (libc_calls.cc). Mutexes are real, so a thread
// must not hold one while it waits. Abseil's Await() and CondVar are not simulated.
#ifndef XCE_E2E_SIM_FAULT_SIM_OS_PROCESS_H_
#define XCE_E2E_SIM_FAULT_SIM_OS_PROCESS_H_

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "e2e/sim/fault_sim/os/clock.h"
#include "e2e/sim/fault_sim/world.h"

namespace xce::sim {

class Process {
 public:
  using Environment = std::map<std::string, std::string, std::less<>>;
  struct Thread;

  // The clock must outlive the process.
  Process(World* world, const Clock* clock, Environment environment = {});
  Process(const Process&) = delete;
  Process& operator=(const Process&) = delete;
  ~Process();  // calls end()

  // Starts a thread a moment from now.
  void spawn(std::function<void()> main);
  // Calls `event` now, with this process's clock and environment. It must not wait.
  void enter(const std::function<void()>& event);
  // Does the same after a true duration. The call is deferred while the process is frozen, and
  // dropped once it has ended.
  void after(uint64_t delay, std::function<void()> event);

  // A frozen process runs no code. Its clocks keep running.
  void set_frozen(bool frozen);
  bool frozen() const { return frozen_; }

  // Ends the process within this call, so that its memory is freed. First the handlers of at_end()
  // disconnect it from the world. Then `stop` runs in a new thread, and must make all threads
  // return. Meanwhile timed waits expire at once. Must not be called by one of its own threads.
  void end(std::function<void()> stop = {});
  // True from the start of end(). Simulated I/O must have no effect from then on.
  bool ending() const { return ending_; }
  void at_end(std::function<void()> handler) { end_handlers_.push_back(std::move(handler)); }

  World* world() const { return world_; }
  int64_t monotonic_ns() const { return clock_->monotonic_ns() + skipped_ns_; }
  int64_t wall_ns() const { return clock_->wall_ns() + skipped_ns_; }
  const Clock& clock() const { return *clock_; }
  const Environment& environment() const { return environment_; }

  // The process whose code is running, or null.
  static Process* current();

  // ---- For a thread of the current process.
  // Waits for a true duration, such as that of a disk write.
  static void sleep(uint64_t duration);
  // Waits until wake() is called for `address`, or for `timeout_ns` by the machine's clock (kNever:
  // no limit). Returns false after a timeout.
  static constexpr int64_t kNever = INT64_MAX;
  static bool wait(const void* address, int64_t timeout_ns);
  // From anywhere. Returns whether a thread was waiting.
  static bool wake(const void* address, bool all);
  // The equivalents of pthread_create() and pthread_join().
  uint64_t create_thread(std::function<void()> main);
  void join_thread(uint64_t id);

 private:
  bool block(const void* address, uint64_t true_timeout);
  void make_ready(Thread* thread, bool woken);
  void arm_timer(Thread* thread);
  void schedule_run();
  void run_ready();
  bool expire_earliest_wait();

  World* const world_;
  const Clock* const clock_;
  const Environment environment_;
  Random random_;
  // Pending events hold a copy. It is null once the process has ended.
  const std::shared_ptr<Process*> self_;
  std::map<uint64_t, std::unique_ptr<Thread>> threads_;
  std::vector<Thread*> ready_;
  std::vector<std::function<void()>> deferred_, end_handlers_;
  uint64_t last_thread_ = 0;
  int64_t skipped_ns_ = 0;  // by waits that end() cut short
  bool frozen_ = false, ending_ = false, run_scheduled_ = false;
};

}  // namespace xce::sim

#endif  // XCE_E2E_SIM_FAULT_SIM_OS_PROCESS_H_
