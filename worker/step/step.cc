// `srun` does not mix output lines of up to 64 KiB from different tasks. A slow reader delays input
// or output, but never signals.
//
// When a script exits, its remaining steps are killed. So that a finished step does not count as
// killed, `srun` waits up to 2 s for `xce_step` to exit, and a step is `KILLED` only if SIGKILL
// really ended it.
#include "worker/step/step.h"

#include <signal.h>
#include <sys/signalfd.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <cstdlib>
#include <cstring>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "common/base/new_file.h"
#include "model/stream/lines.h"
#include "model/stream/messages.h"
#include "model/stream/mpi_watch.h"
#include "model/stream/ports.h"
#include "model/stream/stop_kind.h"
#include "model/stream/stop_mark.h"
#include "model/stream/turn.h"
#include "model/types/exit_severity.h"
#include "worker/shepherd/stop_signal.h"
#include "worker/step/pmi.h"
#include "worker/step/pmi2.h"
#include "worker/step/pmix.h"
#include "worker/step/task.h"
#include "worker/step/uplink.h"

extern char** environ;  // POSIX

namespace xce::worker {
namespace {

using stream::Message;
using stream::steady_ms;
using stream::Turn;
using Words = std::vector<std::string>;

constexpr int64_t kNever = INT64_MAX;
constexpr int64_t kKillWaitMs = 5000;  // from TERM to KILL
constexpr int kLastPieces = 17;        // what the largest pipe can hold: 1 MiB

int code_of(int status) {
  return WIFSIGNALED(status) ? 128 + WTERMSIG(status) : WEXITSTATUS(status);
}

// Orders the tasks' statuses. A SIGKILL that the step did not send goes first, because the shepherd
// recognizes a lack of memory by it.
int severity_of(int status, bool slurm, bool sent_sigkill) {
  if (!slurm) return code_of(status);
  const int number = WIFSIGNALED(status) ? WTERMSIG(status) : 0;
  if (number == SIGKILL && !sent_sigkill) return kMaxExitSeverity;
  return exit_severity(code_of(status), number);
}

bool is_pending(int signal) {
  sigset_t pending;
  return sigpending(&pending) == 0 && sigismember(&pending, signal) == 1;
}

// Also removes the variable, which the tasks must not inherit.
pid_t take_shepherd_pid() {
  const char* const text = std::getenv(kShepherdVariable);
  pid_t pid = 0;
  if (text == nullptr || !absl::SimpleAtoi(text, &pid)) pid = getppid();
  unsetenv(kShepherdVariable);
  return pid;
}

class Step {
 public:
  explicit Step(const Plan& plan);
  int run();

 private:
  void start();
  void wait_for(Task* task, uint32_t rank, Turn* turn);
  void take(uint32_t rank, uint32_t stream, std::string_view bytes);
  void take_mark(int value);
  void read_marks();
  void read_signals();
  void reap();
  void tell_ends();
  void obey(const Message& message);
  void signal_all(int number);
  void stop_tasks();
  void listen_to_pmi(Task* task, uint32_t rank);
  void send_replies(const Pmi2::Replies& replies);
  void finish_pmi2_abort();
  void listen_to_pmix();
  void enter(Task* task, stream::MpiPhase phase);
  void end_if_mpi_task_is_lost();
  Task& task_of(uint32_t rank) {
    return tasks_[static_cast<size_t>(std::find(ranks_.begin(), ranks_.end(), rank) -
                                      ranks_.begin())];
  }
  void send_pieces(Message::Kind kind, std::string_view bytes, uint32_t rank = 0);
  void abort(uint32_t rank, int code);
  // All tasks here wait for those of the other hosts.
  void meet(std::string_view part);
  void all_met(std::string_view parts);
  // Whether more output can be taken.
  bool has_room() const { return !uplink_ || left_ || !uplink_->link().full(); }
  bool over() const;

  const Plan& plan_;
  const std::vector<uint32_t>& ranks_;
  std::vector<Task> tasks_;
  std::unique_ptr<Uplink> uplink_;
  stream::ForwardedPorts ports_{
      [this](stream::Link::Message message) { uplink_->link().send(std::move(message)); }};
  bool left_ = false;  // by the command
  int64_t kill_at_ms_ = kNever;
  int signal_fd_ = -1;
  size_t told_ = 0;  // tasks whose end was told
  int worst_ = 0;    // status
  int worst_severity_ = 0;
  bool sent_sigkill_ = false;
  StopClaim stop_claim_;
  const pid_t shepherd_ = take_shepherd_pid();
  stream::StopKind mark_ = stream::StopKind::kNone;  // from the shepherd
  bool got_foreign_sigterm_ = false;                 // not from the shepherd
  stream::Lines lines_;                              // without an uplink, like the next one
  stream::MpiWatch mpi_;
  bool mpi_began_ = false;
  Pmi pmi_;
  Pmi2 pmi2_;
  size_t aborting_task_ = 0;  // see finish_pmi2_abort()
  int64_t abort_at_ms_ = kNever;
  std::optional<int> abort_code_;  // of the first abort on this host
  std::unique_ptr<PmixServer> pmix_;
  bool meeting_ = false;  // this host's part was sent
  std::string parts_;     // of all hosts, as far as they have come
  std::string group_result_;
  std::map<uint32_t, std::string> relayed_;  // incomplete messages, by host
};

Step::Step(const Plan& plan)
    : plan_(plan),
      ranks_(plan.ranks()),
      tasks_(ranks_.size()),
      lines_(plan.layout.tasks(),
             plan.label ? stream::LineMode::kLabeled : stream::LineMode::kWhole),
      pmi_(plan.name, plan.layout.tasks(), plan.layout.process_mapping()),
      pmi2_(plan.name, plan.layout.tasks(), plan.layout.process_mapping()) {
  if (plan.meeting)
    uplink_ =  // if the command's host is lost, the controllers or the allocation end the job
        std::make_unique<Uplink>(*plan.meeting, plan.place, plan.layout.hosts(), Uplink::kForever);
}

void Step::start() {
  sigset_t all, child;
  sigfillset(&all);
  sigemptyset(&child);
  sigaddset(&child, SIGCHLD);
  sigaddset(&child, kMarkSignal);
  sigaddset(&child, SIGTERM);
  // Signals are for the tasks. They come to all processes of the job, this one included.
  sigprocmask(SIG_SETMASK, &all, nullptr);
  signal(SIGCHLD, SIG_DFL);
  signal_fd_ = signalfd(-1, &child, SFD_CLOEXEC | SFD_NONBLOCK);
  std::string wrong;
  if (plan_.mpi == Plan::kPmix) pmix_ = load_pmix(plan_, &wrong);
  for (size_t i = 0; i < tasks_.size(); ++i) {
    if (wrong.empty()) {
      const int error = tasks_[i].start(plan_, i, plan_.meeting || !lines_.passes_all(),
                                        pmix_ ? pmix_->variables(i) : Words());
      if (error != 0) wrong = std::string("cannot start a process: ") + std::strerror(error);
    }
    if (!wrong.empty()) tasks_[i].ended(1 << 8);  // exit code 1
    // The shepherd has signalled the processes that existed then, and srun will not repeat it.
    if (wrong.empty() && is_pending(SIGTERM)) kill(tasks_[i].pid(), SIGTERM);
  }
  if (!wrong.empty())
    take(ranks_[0], 2, "xce_step: host " + plan_.hosts[plan_.place] + ": " + wrong + "\n");
}

void Step::take(uint32_t rank, uint32_t stream, std::string_view bytes) {
  if (left_) return;
  if (uplink_) {
    read_marks();
    uplink_->link().send(stream::encode({Message::kOutput, rank, stream, std::string(bytes)}));
    return;
  }
  write_all(static_cast<int>(stream), lines_.add(rank, stream, bytes));
}

void Step::wait_for(Task* task, uint32_t rank, Turn* turn) {
  if (has_room()) {
    for (const uint32_t stream : {1u, 2u})
      turn->add(task->output_fd(stream), POLLIN, [this, task, rank, stream] {
        task->read_output(stream,
                          [&](uint32_t of, std::string_view bytes) { take(rank, of, bytes); });
      });
  }
  if (task->has_input()) turn->add(task->input_fd(), POLLOUT, [task] { task->write_input(); });
  turn->add(task->pmi_fd(), POLLIN, [this, task, rank] { listen_to_pmi(task, rank); });
}

void Step::take_mark(int value) {
  const stream::StopKind kind = stream::stop_kind_of(static_cast<uint32_t>(value));
  if (kind <= mark_) return;
  mark_ = kind;
  if (uplink_ && !left_ && stream::stops_job(kind))
    uplink_->link().send(stream::encode({Message::kMarked, 0, 0, {static_cast<char>(kind)}}));
}

// It leaves the other signals pending, because they must wake run().
void Step::read_marks() {
  sigset_t mark;
  sigemptyset(&mark);
  sigaddset(&mark, kMarkSignal);
  const timespec no_wait{};
  for (siginfo_t info; sigtimedwait(&mark, &info, &no_wait) == kMarkSignal;)
    if (info.si_code == SI_QUEUE) take_mark(info.si_value.sival_int);
}

void Step::read_signals() {
  signalfd_siginfo info;
  while (read(signal_fd_, &info, sizeof info) == sizeof info) {
    if (info.ssi_signo == kMarkSignal && info.ssi_code == SI_QUEUE) take_mark(info.ssi_int);
    if (info.ssi_signo == SIGTERM && static_cast<pid_t>(info.ssi_pid) != shepherd_)
      got_foreign_sigterm_ = true;
  }
}

// The mark precedes the signal that ends a task, so it is read after the task has been reaped.
void Step::reap() {
  read_signals();
  int status = 0;
  for (pid_t pid; (pid = waitpid(-1, &status, WNOHANG)) > 0;) {
    read_signals();
    for (Task& task : tasks_) {
      if (task.pid() != pid) continue;
      task.ended(status);
      task.mark = {static_cast<char>(mark_), static_cast<char>(got_foreign_sigterm_)};
    }
  }
}

// A task has ended when what it wrote was taken. What it left running may write on.
void Step::tell_ends() {
  for (size_t i = 0; i < tasks_.size(); ++i) {
    Task& task = tasks_[i];
    if (!task.has_ended() || task.told || !has_room()) continue;
    const auto take_it = [&](uint32_t stream, std::string_view bytes) {
      take(ranks_[i], stream, bytes);
    };
    for (const uint32_t stream : {1u, 2u}) {
      for (int n = 0; n < kLastPieces && task.read_output(stream, take_it);) ++n;
      if (!uplink_) write_all(static_cast<int>(stream), lines_.rest(ranks_[i], stream));
    }
    if (task.pmi_fd() >= 0) listen_to_pmi(&task, ranks_[i]);  // it may have aborted
    if (pmix_) listen_to_pmix();
    finish_pmi2_abort();
    task.told = true;
    ++told_;
    const int severity = severity_of(task.status(), plan_.slurm, sent_sigkill_);
    if (severity > worst_severity_) {
      worst_severity_ = severity;
      worst_ = task.status();
    }
    if (uplink_) {
      uplink_->link().send(
          stream::encode({Message::kEnded, ranks_[i], static_cast<uint32_t>(task.status()),
                          task.mark + static_cast<char>(task.mpi_phase)}));
    } else if (task.mark[0] == 0) {
      mpi_.ended(ranks_[i], code_of(task.status()), task.mpi_phase, steady_ms());
    }
  }
}

void Step::signal_all(int number) {
  sent_sigkill_ = sent_sigkill_ || number == SIGKILL;
  if (pmix_) pmix_->release_aborting_tasks();  // the command answers an abort with SIGTERM
  for (const Task& task : tasks_) task.signal(number);
}

// Only with an uplink, because each task then has a process group.
void Step::stop_tasks() {
  if (pmix_) pmix_->release_aborting_tasks();
  if (!stop_claim_.take(getpid())) return;
  std::set<pid_t> running;
  for (const Task& task : tasks_)
    if (!task.has_ended()) running.insert(task.pid());
  stop_task_groups(running);
}

void Step::obey(const Message& message) {
  if (ports_.take(message)) return;
  switch (message.kind) {
    case Message::kInput: {
      const auto input = std::make_shared<const std::string>(message.bytes);
      for (size_t i = 0; i < tasks_.size(); ++i)
        if (message.rank == stream::kAllTasks || message.rank == ranks_[i]) tasks_[i].give(input);
      return;
    }
    case Message::kSignal:
      if (message.rank == stream::kStopRank) return stop_tasks();
      return signal_all(static_cast<int>(message.value));
    case Message::kSize: return tasks_[0].resize(message.value, message.rank);
    case Message::kGathered:
      parts_ += message.bytes;
      if (message.value != 0) all_met(std::exchange(parts_, ""));
      return;
    case Message::kGroupDone:
      group_result_ += message.bytes;
      if (message.value == 0 || !pmix_) return;
      if (const auto result = stream::parse_group_data(std::exchange(group_result_, "")))
        pmix_->group_done(*result);
      return;
    case Message::kRelay:
      relayed_[message.rank] += message.bytes;
      if (message.value == 0 || !pmix_) return;
      if (const auto data = stream::parse_group_data(relayed_.extract(message.rank).mapped()))
        pmix_->receive({message.rank, *data});
      return;
    default: return;  // of a newer version
  }
}

void Step::listen_to_pmi(Task* task, uint32_t rank) {
  for (const std::string& message : task->read_pmi()) {
    if (const auto phase = phase_after(message)) enter(task, *phase);
    if (is_pmi2(message)) {
      send_replies(pmi2_.answer(rank, message));
    } else if (const std::string answer = pmi_.answer(message); !answer.empty()) {
      task->write_pmi(answer);
    }
  }
  if (const auto code = pmi_.take_abort()) abort(rank, *code);
  if (pmi2_.take_abort() && abort_at_ms_ == kNever) {
    aborting_task_ = static_cast<size_t>(task - tasks_.data());
    abort_at_ms_ = steady_ms() + kKillWaitMs;
  }
  if (!meeting_ && pmi_.at_barrier() == tasks_.size()) meet(pmi_.take_part());
  if (!meeting_ && pmi2_.at_barrier() == tasks_.size()) meet(pmi2_.take_part());
}

void Step::send_replies(const Pmi2::Replies& replies) {
  for (const Pmi2::Reply& reply : replies) task_of(reply.rank).write_pmi(reply.bytes);
}

// A PMI-2 client does not send the code of its abort, but exits with it. So the abort takes effect
// when that task has exited, or after a timeout.
void Step::finish_pmi2_abort() {
  const Task& task = tasks_[aborting_task_];
  if (abort_at_ms_ == kNever || (!task.has_ended() && steady_ms() < abort_at_ms_)) return;
  abort_at_ms_ = kNever;
  abort(ranks_[aborting_task_], std::max(code_of(task.status()), 1));
}

void Step::listen_to_pmix() {
  if (const auto part = pmix_->take_part()) meet(*part);
  for (const stream::GroupData& part : pmix_->take_group_parts())
    send_pieces(Message::kGroupPart, to_bytes(part));
  for (const PmixServer::Letter& letter : pmix_->take_letters())
    send_pieces(Message::kRelay, to_bytes(letter.data), letter.host);
  for (const auto& [rank, phase] : pmix_->take_phases()) enter(&task_of(rank), phase);
  const auto request = pmix_->take_abort();  // first, so that its message is among the errors
  const std::string errors = pmix_->take_errors();
  for (size_t at = 0; at < errors.size(); at += stream::kPiece)
    take(ranks_[0], 2, std::string_view(errors).substr(at, stream::kPiece));
  if (request) abort(request->rank, request->code);
}

void Step::enter(Task* task, stream::MpiPhase phase) {
  task->mpi_phase = phase;
  if (std::exchange(mpi_began_, true)) return;
  if (!uplink_) return mpi_.began();
  uplink_->link().send(stream::encode({Message::kMpiBegan, 0, 0, ""}));
}

// With an uplink, the command decides this for all hosts.
void Step::end_if_mpi_task_is_lost() {
  const auto loss = mpi_.take_loss(steady_ms());
  if (!loss || abort_code_) return;
  write_all(2, "xce_step: task " + std::to_string(loss->rank) +
                   " ended without MPI_Finalize; stopping the other tasks\n");
  abort(loss->rank, loss->code);
  kill_at_ms_ = steady_ms() + kKillWaitMs;
}

void Step::send_pieces(Message::Kind kind, std::string_view bytes, uint32_t rank) {
  stream::send_pieces(
      kind, bytes, [this](stream::Link::Message piece) { uplink_->link().send(std::move(piece)); },
      rank);
}

void Step::abort(uint32_t rank, int code) {
  if (!abort_code_) abort_code_ = code & 0xff;
  if (!uplink_) return signal_all(SIGTERM);
  uplink_->link().send(stream::encode({Message::kAbort, rank, static_cast<uint32_t>(code), ""}));
}

void Step::meet(std::string_view part) {
  if (plan_.layout.hosts() == 1) return all_met(part);
  meeting_ = true;
  send_pieces(Message::kGather, part);
}

void Step::all_met(std::string_view parts) {
  meeting_ = false;
  if (pmix_) return pmix_->all_met(parts);
  if (pmi2_.at_barrier() != 0) return send_replies(pmi2_.open_barrier(parts));
  pmi_.open_barrier(parts);
  for (const Task& task : tasks_) task.write_pmi(Pmi::kBarrierOpen);
}

bool Step::over() const {
  return told_ == tasks_.size() &&
         (!uplink_ || left_ || (uplink_->link().all_confirmed() && uplink_->idle()));
}

int Step::run() {
  start();
  std::vector<std::string> messages;
  for (tell_ends(); !over(); tell_ends()) {
    Turn turn;
    if (!left_ && told_ < tasks_.size()) ports_.join(&turn, !has_room());
    if (uplink_ && !left_) uplink_->join(&turn, &messages);
    turn.add(signal_fd_, POLLIN, [this] { reap(); });
    if (pmix_) turn.add(pmix_->fd(), POLLIN, [this] { listen_to_pmix(); });
    for (size_t i = 0; i < tasks_.size(); ++i) wait_for(&tasks_[i], ranks_[i], &turn);
    turn.until(std::min({kill_at_ms_, abort_at_ms_, mpi_.due_ms()}));
    turn.run();
    finish_pmi2_abort();
    end_if_mpi_task_is_lost();
    for (const std::string& bytes : std::exchange(messages, {}))
      if (const auto message = stream::decode(bytes)) obey(*message);
    if (uplink_)
      uplink_->link().hold(std::any_of(tasks_.begin(), tasks_.end(),
                                       [](const Task& task) { return task.has_input(); }));
    if (uplink_ && !left_ && uplink_->gone(steady_ms())) {
      left_ = true;
      kill_at_ms_ = steady_ms() + kKillWaitMs;
      stop_tasks();
      signal_all(SIGCONT);
    }
    if (steady_ms() < kill_at_ms_) continue;
    signal_all(SIGKILL);
    kill_at_ms_ += kKillWaitMs;  // one is stuck in the kernel
  }
  // The command exits when its connections close, and its job may then end and kill this step. By
  // that time, the exit status of this process must be final.
  if (uplink_) uplink_->close_at_exit();
  // A SIGKILL is kept: see severity_of().
  const bool aborted = abort_code_.value_or(0) != 0 && code_of(worst_) != 128 + SIGKILL;
  return aborted ? *abort_code_ << 8 : worst_;
}

// What an allocation has, and not only its first host.
bool is_of_allocation(const char* variable) {
  for (const char* name :
       {"XCE_ALLOCATION_LINK=", "XCE_JOB_MARK=", "XCE_HOST=", "XCE_HOST_INDEX=", "XCE_CORES=",
        "XCE_CPUS=", "SLURM_NODEID=", "SLURM_PROCID=", "SLURM_LOCALID=", "SLURM_TASK_PID=",
        "SLURM_GTIDS=", "SLURM_CPUS_ON_NODE=", "SLURM_GPUS_ON_NODE=", "SLURM_JOB_GPUS=",
        "XCE_LOCATION=", "XCE_WORKER_TAG=", "XCE_CONTAINER_DIR="})
    if (absl::StartsWith(variable, name)) return false;
  return absl::StartsWith(variable, "XCE_") || absl::StartsWith(variable, "SLURM_") ||
         absl::EndsWith(variable, "=--external-launcher");  // for mpirun
}

}  // namespace

int run_step(const Plan& plan) { return Step(plan).run(); }

int hold_allocation(const Plan& plan) {
  constexpr int64_t kPatienceMs = 10 * 60'000;  // no controller watches the command's machine
  Uplink uplink(*plan.meeting, 0, 1, kPatienceMs);
  std::string variables;
  for (char** variable = environ; *variable != nullptr; ++variable)
    if (is_of_allocation(*variable)) variables.append(*variable, std::strlen(*variable) + 1);
  stream::send_pieces(Message::kHello, variables,
                      [&](stream::Link::Message piece) { uplink.link().send(std::move(piece)); });
  // Only TERM and KILL end it: a job's other signals are for its steps.
  for (const int number : {SIGHUP, SIGINT, SIGQUIT, SIGUSR1, SIGUSR2, SIGALRM})
    signal(number, SIG_IGN);
  int code = -1;
  std::vector<std::string> messages;
  while (code < 0 || !uplink.idle()) {
    Turn turn;
    uplink.join(&turn, &messages);
    turn.run();
    for (const std::string& bytes : std::exchange(messages, {}))
      if (const auto message = stream::decode(bytes); message && message->kind == Message::kEnd)
        code = static_cast<int>(message->value & 0xff);
    if (code < 0 && uplink.gone(steady_ms())) return 1;
  }
  return code;
}

}  // namespace xce::worker
