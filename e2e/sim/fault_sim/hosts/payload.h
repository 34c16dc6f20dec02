// The processes of a simulated job or step, as the kernel sees them: from the fork, through the
// opening of the job's files and the exec, to the exit. Between the last two they are a Program.
#ifndef XCE_E2E_SIM_FAULT_SIM_HOSTS_PAYLOAD_H_
#define XCE_E2E_SIM_FAULT_SIM_HOSTS_PAYLOAD_H_

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <vector>

#include "e2e/sim/fault_sim/hosts/shared_host.h"
#include "worker/lifecycle/job_end.h"

namespace xce::sim {

// Any code may call it. What it does to the Program follows in an event of the World.
class Payload : public std::enable_shared_from_this<Payload> {
 public:
  // `on_change` is called after opened(), executed() or end() has changed.
  Payload(SharedHost* host, Job job, std::function<void()> on_change);

  // With `asks`, the exec waits for allow_exec().
  void fork(bool asks);
  void allow_exec();
  void signal(uint32_t number);
  void stop_begins(stream::StopKind mark) {
    if (program_ != nullptr && !end_) program_->stop_begins(mark);
  }
  void notice_begins() {
    if (program_ != nullptr && !end_) program_->notice_begins();
  }

  // From an event of the World.
  void set_frozen(bool frozen);
  void lose_power();

  bool opened() const { return opened_; }
  bool executed() const { return executed_; }
  const std::optional<worker::ProcessEnd>& end() const { return end_; }

 private:
  void later(uint64_t delay, std::function<void()> event);
  void deliver(uint32_t number);
  void advance();
  void finish(int code, int signal);

  SharedHost* const host_;
  const Job job_;
  const std::function<void()> on_change_;
  std::unique_ptr<Program> program_;
  std::vector<uint32_t> pending_;  // signals that arrived while it was stopped
  bool can_open_ = false, opened_ = false, allowed_ = false, executed_ = false;
  bool stopped_ = false, frozen_ = false;
  bool program_stopped_ = false;
  bool dying_ = false;  // it got SIGKILL, but is stuck in the kernel
  std::optional<worker::ProcessEnd> end_;
};

}  // namespace xce::sim

#endif  // XCE_E2E_SIM_FAULT_SIM_HOSTS_PAYLOAD_H_
