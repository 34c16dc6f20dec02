// Allocations: jobs of which the one process, `xce_step --hold`, waits for this one.
#include <signal.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <set>
#include <utility>

#include "absl/strings/str_cat.h"
#include "frontend/launch/task_hub.h"
#include "frontend/launch/task_records.h"
#include "frontend/launch/task_terminal.h"
#include "frontend/launch/tasks.h"
#include "frontend/session/terminal.h"
#include "common/base/argv.h"
#include "common/base/status_macros.h"
#include "model/codes/restores.h"

extern char** environ;  // POSIX

namespace xce::cli {
namespace {

constexpr int64_t kGoodbyeMs = 3000;  // for the job to take its exit code

}  // namespace

struct Allocation::Holder {
  explicit Holder(Session& in) : session(in) {}
  void hear(const stream::Message& message);
  // This process's, with the allocation's variables instead of its own of these names.
  std::vector<std::string> environment() const;

  Session& session;
  Job job;
  std::unique_ptr<TaskHub> hub;
  std::string said;   // of the variables
  bool told = false;  // all of them
  std::vector<std::string> variables;
  bool ended = false;
  const TaskHub::Hear hear_it = [this](uint32_t, const stream::Message& message) { hear(message); };
};

void Allocation::Holder::hear(const stream::Message& message) {
  if (message.kind != stream::Message::kHello || told) return;
  said += message.bytes;
  if (message.value == 0) return;
  told = true;
  for (size_t at = 0, end; (end = said.find('\0', at)) != std::string::npos; at = end + 1)
    variables.push_back(said.substr(at, end - at));
}

std::vector<std::string> Allocation::Holder::environment() const {
  const auto name_of = [](const std::string& text) { return text.substr(0, text.find('=') + 1); };
  std::set<std::string> names;
  for (const std::string& variable : variables) names.insert(name_of(variable));
  std::vector<std::string> out = variables;
  for (char** own = environ; *own != nullptr; ++own)
    if (names.count(name_of(*own)) == 0) out.emplace_back(*own);
  return out;
}

Allocation::Allocation(std::unique_ptr<Holder> holder) : holder_(std::move(holder)) {}
const Job& Allocation::job() const { return holder_->job; }
const std::vector<std::string>& Allocation::variables() const { return holder_->variables; }
void Allocation::join(stream::Turn* turn) { holder_->hub->join(turn, holder_->hear_it); }

absl::StatusOr<std::unique_ptr<Allocation>> Allocation::get(
    Session& session, JobSpec spec, const std::function<void(const Job&)>& waits) {
  auto holder = std::make_unique<Holder>(session);
  ASSIGN_OR_RETURN(holder->hub, open_hub(session, 1));
  JobBody body = spec.body != nullptr ? *spec.body : JobBody();
  std::vector<std::string> env = body.env;
  env.push_back(absl::StrCat(stream::kHoldLink, "=", to_text(holder->hub->meeting())));
  spec.body = std::make_shared<const JobBody>(JobBody{"", {"--hold"}, std::move(env)});
  spec.stdin_path = spec.stdout_path = std::string("/dev/null");
  spec.stderr_path.clear();
  spec.requeue = false;
  JobOptions options = spec.options;
  options.launch = Launch::kHold;
  options.never_again = true;
  spec.options = std::move(options);
  Result result;
  RETURN_IF_ERROR(session.write("cannot submit", spec, &result).status());
  ASSIGN_OR_RETURN(const auto records, TaskRecords::watch(session, result.job, 1));
  TaskSignals signals({SIGINT, SIGTERM, SIGHUP, SIGQUIT});
  Job& job = holder->job;
  while (job.state != JobState::kRunning || !holder->told) {
    stream::Turn turn;
    int signal = 0;
    std::vector<Job> news;
    holder->hub->join(&turn, holder->hear_it);
    records->note_links(holder->hub->connected(0) ? 1 : 0, /*awaits_records=*/true);
    turn.add(records->fd(), POLLIN, [&] { news = records->take(); });
    turn.add(signals.fd(), POLLIN, [&] {
      for (const int number : signals.take()) signal = number;
    });
    turn.run();
    if (signal != 0) {
      records->kill();
      return absl::CancelledError(absl::StrCat("interrupted: job ", result.job, " was killed"));
    }
    RETURN_IF_ERROR(holder->hub->refusal());
    for (Job& now : news) {
      const bool changed = job.id == 0 || now.state != job.state || now.why != job.why;
      job = std::move(now);
      if (!job.allocs.empty()) holder->hub->reach(0, job.allocs[0].host);
      if (job.state == JobState::kFailed && job.why == Why::kExitCode &&
          !holder->hub->ever_connected(0))
        return absl::AbortedError(
            absl::StrCat("job ", job.id, " has ended: its host ", holder->hub->unreached_text()));
      if (is_ended(job.state))
        return absl::AbortedError(
            absl::StrCat("job ", job.id, " ended before its allocation could be used: ",
                         job.reason.empty() ? std::string(name_of(job.state)) : job.reason.text()));
      if (changed && is_waiting(job.state) && waits) waits(job);
    }
  }
  return std::unique_ptr<Allocation>(new Allocation(std::move(holder)));
}

Allocation::~Allocation() {
  if (holder_->ended) return;
  JobControl kill;
  kill.ids = {holder_->job.id};
  (void)holder_->session.write("cannot cancel the job", kill);
}

// While the connection is away the holder waits, so the end can reach it on the next one.
void Allocation::end(int exit_code) {
  if (holder_->ended) return;
  const int64_t until_ms = stream::steady_ms() + kGoodbyeMs;
  holder_->hub->send(
      0, stream::encode({stream::Message::kEnd, 0, static_cast<uint32_t>(exit_code) & 0xff, ""}));
  while (!holder_->hub->has_all(0) && stream::steady_ms() < until_ms) {
    stream::Turn turn;
    join(&turn);
    turn.until(until_ms);
    turn.run();
  }
  holder_->ended = holder_->hub->has_all(0);
}

absl::StatusOr<int> Allocation::run(const std::vector<std::string>& command, bool* revoked,
                                    int end_signal) {
  *revoked = false;
  // Before the command begins: its end must not be missed.
  TaskSignals signals({SIGCHLD, SIGINT, SIGQUIT, SIGTERM, SIGHUP, SIGUSR1, SIGUSR2});
  ASSIGN_OR_RETURN(const auto records, TaskRecords::watch(holder_->session, holder_->job.id, 1));
  std::vector<std::string> words = command, env = holder_->environment();
  const std::vector<char*> argv = argv_of(&words), envp = argv_of(&env);
  const pid_t pid = fork();
  if (pid < 0)
    return absl::ResourceExhaustedError(
        absl::StrCat("cannot start a process: ", std::strerror(errno)));
  if (pid == 0) {
    signal(SIGPIPE, SIG_DFL);
    execvpe(argv[0], argv.data(), envp.data());
    const int error = errno;
    complain(absl::StrCat("cannot run ", command[0], ": ", std::strerror(error)));
    _exit(error == ENOENT ? 127 : 126);
  }
  int status = 0;
  bool has_ended = false, lacks_record = false;
  while (waitpid(pid, &status, WNOHANG) == 0) {
    stream::Turn turn;
    join(&turn);
    const bool linked = holder_->hub->connected(0);
    records->note_links(linked ? 1 : 0, /*awaits_records=*/!linked && !has_ended);
    turn.add(records->fd(), POLLIN, [&] {
      for (const Job& job : records->take()) {
        lacks_record = is_missing(job);
        has_ended = has_ended || (!lacks_record && (is_ended(job.state) || is_completing(job)));
      }
    });
    turn.add(signals.fd(), POLLIN, [&] {
      // The terminal sends Ctrl-C and Ctrl-\ to the command by itself.
      for (const int number : signals.take())
        if (number != SIGCHLD && number != SIGINT && number != SIGQUIT) kill(pid, number);
    });
    turn.run();
    if ((has_ended || (lacks_record && !holder_->hub->connected(0))) &&
        !std::exchange(*revoked, true)) {
      if (!has_ended)
        complain(absl::StrCat("job ", holder_->job.id, ": ", code::kRecordIsMissing().text()));
      kill(pid, end_signal != 0 ? end_signal : SIGHUP);
    }
    holder_->ended = *revoked;
  }
  // An interactive shell has had the terminal.
  signal(SIGTTOU, SIG_IGN);
  if (isatty(0) != 0) tcsetpgrp(0, getpgrp());
  signal(SIGTTOU, SIG_DFL);
  return WIFSIGNALED(status) ? 128 + WTERMSIG(status) : WEXITSTATUS(status);
}

}  // namespace xce::cli
