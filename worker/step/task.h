// One task of a step, with pipes or a terminal to xce_step. For one thread.
#ifndef XCE_WORKER_STEP_TASK_H_
#define XCE_WORKER_STEP_TASK_H_

#include <sys/types.h>

#include <array>
#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "model/stream/mpi_watch.h"
#include "worker/step/plan.h"

namespace xce::worker {

class Task {
 public:
  // Takes what the task wrote to its output (1) or errors (2).
  using Take = std::function<void(uint32_t stream, std::string_view bytes)>;
  using Bytes = std::shared_ptr<const std::string>;

  Task() = default;
  ~Task();
  Task(const Task&) = delete;
  Task& operator=(const Task&) = delete;

  // Starts the n-th task here. piped: its output is read here, and with a command that waits
  // (Plan::meeting) its input comes from here; else it has what xce_step has. more: of its
  // environment, "KEY=VALUE". 0 or errno.
  int start(const Plan& plan, size_t task, bool piped, std::vector<std::string> more);

  pid_t pid() const { return pid_; }
  void signal(int number) const;  // to its group, where it has one
  void resize(uint32_t rows, uint32_t columns) const;

  // Input is kept until the task reads it; none (an empty text) ends it.
  void give(Bytes input);
  bool has_input() const { return !input_.empty(); }
  void write_input();
  int input_fd() const { return in_; }

  int output_fd(uint32_t stream) const { return stream == 1 ? out_ : err_; }
  // Takes a piece of what there is. False: there is no more now.
  bool read_output(uint32_t stream, const Take& take);

  // The task's end of PMI, with Plan::kPmi.
  int pmi_fd() const { return pmi_; }
  // Its next messages: see take_pmi_message(). One that is too long closes the socket.
  std::vector<std::string> read_pmi();
  void write_pmi(const std::string& answer) const;

  // As waitpid(2) gave it; what it had written by then is still to be read.
  void ended(int status);
  bool has_ended() const { return pid_ == 0; }
  int status() const { return status_; }
  bool told = false;  // all of it, to the command
  stream::MpiPhase mpi_phase = stream::MpiPhase::kUnused;
  std::string mark{'\0', '\0'};  // the first bytes of its Message::kEnded

 private:
  // In the new process: files are its input, output and errors; -1: as they are.
  [[noreturn]] void run(const Plan& plan, size_t task, pid_t parent,
                        const std::array<int, 3>& files, int pmi,
                        std::vector<std::string>* more) const;

  pid_t pid_ = 0;
  bool has_group_ = false;                        // of its own
  int in_ = -1, out_ = -1, err_ = -1, pmi_ = -1;  // this side's
  bool terminal_ = false;
  std::deque<Bytes> input_;
  size_t written_ = 0;  // of input_'s first
  std::string pmi_input_;
  int status_ = 0;
};

}  // namespace xce::worker

#endif  // XCE_WORKER_STEP_TASK_H_
