#include "frontend/launch/tasks.h"

#include <fcntl.h>
#include <signal.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstdio>
#include <cstdlib>
#include <cstring>
#include <filesystem>
#include <optional>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "common/base/status_macros.h"
#include "frontend/launch/step_limits.h"
#include "frontend/launch/task_hub.h"
#include "frontend/launch/task_layout.h"
#include "frontend/launch/task_output.h"
#include "frontend/launch/task_records.h"
#include "frontend/launch/task_stops.h"
#include "frontend/launch/task_terminal.h"
#include "frontend/session/exit_code.h"
#include "frontend/session/settings.h"
#include "frontend/session/terminal.h"
#include "model/codes/client.h"
#include "model/codes/coded_status.h"
#include "model/codes/service.h"
#include "model/codes/steps.h"
#include "model/stream/groups.h"
#include "model/stream/layout.h"
#include "model/stream/lines.h"
#include "model/stream/mpi_watch.h"
#include "model/stream/ports.h"
#include "model/stream/stop_mark.h"
#include "model/tunnel/login.h"

namespace xce::cli {
namespace {

using absl::InvalidArgumentError;
using absl::StrCat;
using stream::Message;

constexpr int64_t kKillWaitMs = 5000;  // from TERM to KILL
// That a connection may still bring news of a host whose record has ended.
constexpr int64_t kLastWordsMs = 5000;
constexpr int64_t kGoodbyeMs = 2000;  // for the hosts' processes, after their last task
constexpr int64_t kLookMs = 1000;     // whether this process is in the foreground again
constexpr size_t kMostGathered = size_t{64} << 20;

absl::StatusOr<Ports> step_ports() {
  constexpr char kExample[] = "60001-63000";
  ASSIGN_OR_RETURN(const auto text, find_text("step_ports", kExample, config_files()));
  unsigned first = 0, last = 0;
  if (text.empty()) return Ports{};
  if (std::sscanf(text.c_str(), "%u-%u", &first, &last) != 2 || first == 0 || first > last ||
      last > 65535)
    return InvalidArgumentError(
        StrCat("invalid step_ports '", text, "'; use a range such as ", kExample));
  return Ports{static_cast<uint16_t>(first), static_cast<uint16_t>(last)};
}

// "%s" or "%J" is in it: what only the controllers know.
bool needs_number(const std::string& pattern) {
  return file_name(pattern, {{'s', "\1"}, {'J', "\1"}}).find('\1') != std::string::npos;
}

const PartFiles& files_of_rank(const std::vector<PartFiles>& parts, uint32_t rank) {
  size_t part = parts.size() - 1;
  while (part != 0 && parts[part].first_rank > rank) --part;
  return parts[part];
}

stream::LineMode line_mode_of(const TaskRun& run) {
  if (run.label) return stream::LineMode::kLabeled;
  return run.unbuffered || run.pty ? stream::LineMode::kUnbuffered : stream::LineMode::kWhole;
}

// "3", or "[0-2,5]".
std::string ranks_text(const std::vector<uint32_t>& ranks) {
  std::vector<std::string> ranges;
  for (size_t first = 0, last = 0; first < ranks.size(); first = ++last) {
    while (last + 1 < ranks.size() && ranks[last + 1] == ranks[last] + 1) ++last;
    ranges.push_back(first == last ? StrCat(ranks[first]) : StrCat(ranks[first], "-", ranks[last]));
  }
  return ranks.size() == 1 ? ranges[0] : StrCat("[", absl::StrJoin(ranges, ","), "]");
}

// The variables by which Slurm's tasks learn where srun runs.
void add_launch_variables(const stream::Meeting& meeting, std::vector<std::string>* env) {
  const auto inherited = [](const std::string& entry) {
    return entry.rfind("SLURM_LAUNCH_NODE_IPADDR=", 0) == 0 ||
           entry.rfind("SLURM_SRUN_COMM_", 0) == 0;
  };
  env->erase(std::remove_if(env->begin(), env->end(), inherited), env->end());
  if (meeting.addresses.empty()) return;
  env->push_back("SLURM_LAUNCH_NODE_IPADDR=" + meeting.addresses[0]);
  env->push_back("SLURM_SRUN_COMM_HOST=" + meeting.addresses[0]);
  env->push_back(StrCat("SLURM_SRUN_COMM_PORT=", meeting.port));
}

// One run, from the submission of the step to its end.
class TaskRunner {
 public:
  using Tell = std::function<void(const TaskEnd&)>;
  TaskRunner(Session& session, const TaskRun& run, const Tell& tell)
      : session_(session), run_(run), tell_(tell) {}

  absl::StatusOr<int> run();

 private:
  struct Host {
    std::string name;
    uint32_t left = 0;          // tasks that have not ended
    std::optional<Job> record;  // when that has ended
    int64_t record_ms = 0;
    bool placed = false;   // the controllers have started it there
    bool stopped = false;  // it has stopped its tasks for a cause that stops the job
    // Only its record says whether it has stopped its tasks, so that is awaited without a timeout.
    bool may_shut_down = false;
  };
  struct Input {
    int fd = -1;
    uint32_t rank = stream::kAllTasks;
    bool over = false;
  };

  absl::StatusOr<Job> find_job();
  absl::Status submit(const Job& job);
  absl::StatusOr<JobId> request_step(JobSpec spec);
  absl::StatusOr<JobSpec> spec_of(const TaskPlaces& places) const;
  absl::Status open_files(const Job& job);
  absl::Status open_input(const NameParts& parts);
  void join_input(stream::Turn* turn);
  void read_input(Input* input);
  void give(uint32_t rank, const std::string& bytes);

  void hear(uint32_t host, const stream::Message& message);
  void take_mark(uint32_t place, const std::string& bytes);
  void take_end(const stream::Message& message);
  void look_at_mpi();
  void gather(uint32_t host, const stream::Message& message);
  void gather_group(uint32_t host, const stream::Message& message);
  bool end_if_too_much_gathered();
  void take_records();
  void look_at_hosts(stream::Turn* turn);
  void note_links();
  void look_at_output();
  void ended(uint32_t rank, int code, uint32_t signal, const std::string& words);
  void note_failure(uint32_t rank, int code, uint32_t signal);
  void take_signal(int taken);
  bool only_reports_interrupt();
  void report_tasks() const;
  void look_at_clock();
  void signal_all(int number);
  void stop_all();
  void end_all();
  bool over() const;

  Session& session_;
  const TaskRun& run_;
  const Tell& tell_;
  std::unique_ptr<TaskHub> hub_;
  std::unique_ptr<TaskRecords> records_;
  std::unique_ptr<TaskOutput> output_;
  stream::ForwardedPorts ports_{
      [this](stream::Link::Message message) { hub_->send(0, std::move(message)); }};
  std::optional<TaskStops> stops_;
  std::optional<stream::Layout> layout_;
  std::vector<Host> hosts_;
  std::vector<Input> inputs_;
  std::vector<bool> ended_;      // by rank
  std::vector<TaskEnd> untold_;  // while the terminal is raw
  JobId first_ = 0;              // record
  uint32_t left_ = 0;            // tasks that have not ended
  int64_t ended_ms_ = 0, kill_at_ms_ = INT64_MAX;
  int64_t give_up_ms_ = INT64_MAX;       // of a step that waits: see TaskRun::start_within_s
  int64_t interrupted_ms_ = INT64_MIN;   // of the last Ctrl-C that was only reported
  std::string step_name_;                // "StepId=17.2"
  bool awaits_others_ = false;           // kill_at_ms_ comes from TaskRun::wait_s
  int code_ = 0, interrupts_ = 0;
  int abort_code_ = 0;  // of the first MPI_Abort; it overrides the codes of the tasks that it kills
  int lost_code_ = 0;   // likewise of the first MPI task that has died, if none has aborted
  bool ending_ = false, output_failed_ = false, failure_noted_ = false;
  uint32_t attempt_ = 0;  // of the job
  absl::Status status_;
  std::vector<std::string> parts_;  // for the next meeting of all tasks, by host
  size_t gathered_ = 0, whole_parts_ = 0;
  stream::GroupCollector groups_;
  stream::MpiWatch mpi_;
  bool stopping_ = false;   // stop_all() was called
  bool is_marked_ = false;  // a shepherd is stopping its tasks, and so are the others
};

absl::StatusOr<Job> TaskRunner::find_job() {
  if (run_.job) return *run_.job;
  if (run_.allocation != nullptr) return run_.allocation->job();
  return read_job(session_, run_.step.step->job);
}

absl::StatusOr<JobSpec> TaskRunner::spec_of(const TaskPlaces& places) const {
  JobSpec spec = run_.step;
  Step step = *spec.step;
  step.hosts = places.hosts;
  step.tasks = places.tasks;
  step.cyclic = run_.cyclic;
  spec.step = std::make_shared<const Step>(std::move(step));

  std::string mpi = run_.mpi;
  if (mpi.empty()) {
    ASSIGN_OR_RETURN(mpi, find_text("mpi", "pmix", config_files()));
  }
  if (mpi.empty()) mpi = "pmi";
  if (mpi != "none" && mpi != "pmi" && mpi != "pmix")
    return InvalidArgumentError(StrCat("unknown MPI type ", mpi, "; use none, pmi or pmix"));
  std::vector<std::string> args = {"--mpi=" + mpi};
  if (run_.pty)
    args.push_back(StrCat("--pty=", terminal_size().rows, "x", terminal_size().columns));
  if (!run_.order.empty()) args.push_back("--order=" + run_.order);
  for (std::string& option : options_of_tasks(run_)) args.push_back(std::move(option));
  args.push_back("--");
  JobBody body = *spec.body;
  args.insert(args.end(), body.args.begin(), body.args.end());
  body.args = std::move(args);
  std::vector<std::string> env = body.env;
  env.push_back(StrCat(stream::kStepLink, "=", to_text(hub_->meeting())));
  // Not an option, which an older xce_step would refuse.
  if (run_.mpi == "pmi") env.emplace_back("XCE_PMI_REQUESTED=1");
  if (mpi == "pmix") env.push_back(StrCat(stream::kServesGroups, "=1"));
  if (spec.options->slurm) add_launch_variables(hub_->meeting(), &env);
  if (const char* term = std::getenv("TERM"); run_.pty && term != nullptr)
    env.push_back(StrCat("TERM=", term));  // which colours and keys it has
  body.env = std::move(env);
  spec.body = std::make_shared<const JobBody>(std::move(body));

  JobOptions options = spec.options;
  options.launch = Launch::kTasks;
  options.tasks = layout_->tasks();
  spec.options = std::move(options);
  spec.stdin_path = spec.stdout_path = std::string("/dev/null");
  spec.stderr_path.clear();
  return spec;
}

// Waits while a host of the step is unreachable. If the host returns, the outage must not have
// failed the script. If it does not, the controllers end the attempt as lost. Also waits while the
// job is STARTING, because its script runs before the controllers have the report of its start.
absl::StatusOr<JobId> TaskRunner::request_step(JobSpec spec) {
  constexpr int kFirstRetryMs = 10, kLastRetryMs = 500;
  const int64_t until_ms = run_.start_within_s != 0
                               ? stream::steady_ms() + int64_t{run_.start_within_s} * 1000
                               : INT64_MAX;
  bool noticed = false;
  for (int retry_ms = kFirstRetryMs;; retry_ms = std::min(2 * retry_ms, kLastRetryMs)) {
    Result result;
    const absl::Status status = session_.write("cannot start the tasks", spec, &result).status();
    if (status.ok()) return result.job;
    const CodedText refusal = coded_text_of(status);
    if (spec.step->never_waits && refusal.is(code::kPrimaryTooOld, code::kFeatureNeedsRelease)) {
      Step waiting = *spec.step;  // during an upgrade
      waiting.never_waits = false;
      spec.step = std::make_shared<const Step>(std::move(waiting));
      continue;
    }
    const bool unreachable = refusal.is(code::kStepHostUnreachable);
    const bool temporary = unreachable || refusal.is(code::kStepJobStarting);
    if (!temporary || stream::steady_ms() >= until_ms) return status;
    if (unreachable && !std::exchange(noticed, true))
      run_.notice("a host of this step is unreachable, retrying");
    session_.pause(retry_ms);
  }
}

absl::Status TaskRunner::submit(const Job& job) {
  TaskNeed need{run_.tasks, run_.hosts, run_.tasks_per_host, run_.step.cpus};
  need.overlap = run_.step.step->share == StepShare::kNone;
  need.wanted_hosts = run_.wanted_hosts;
  need.refused_hosts = run_.refused_hosts;
  need.gpus = run_.gpus_per_task;
  ASSIGN_OR_RETURN(const TaskPlaces places,
                   run_.places ? *run_.places : place_tasks(job.allocs, need));
  layout_ = stream::Layout::ordered(places.tasks, run_.cyclic, run_.order);
  if (!layout_)
    return InvalidArgumentError(
        "the requested rank order does not match the number of tasks on each host");
  left_ = layout_->tasks();
  ended_.resize(left_);
  for (size_t i = 0; i < places.hosts.size(); ++i)
    hosts_.push_back({places.hosts[i], places.tasks[i], std::nullopt, 0});
  parts_.resize(hosts_.size());
  ASSIGN_OR_RETURN(hub_, open_hub(session_, hosts_.size()));
  ASSIGN_OR_RETURN(JobSpec spec, spec_of(places));
  move_tight_limits_to_tasks(&spec);
  ASSIGN_OR_RETURN(first_, request_step(spec));
  if (absl::Status opened = open_files(job); !opened.ok()) {
    JobControl kill;
    kill.ids = {first_};
    kill.whole_array = hosts_.size() > 1;
    (void)session_.write("cannot kill the tasks", kill);
    return opened;
  }
  ASSIGN_OR_RETURN(records_,
                   TaskRecords::watch(session_, first_, static_cast<uint32_t>(hosts_.size())));
  return absl::OkStatus();
}

absl::Status TaskRunner::open_files(const Job& job) {
  NameParts parts = {{'j', StrCat(job.id)},
                     {'A', StrCat(job.array_id != 0 ? job.array_id : job.id)},
                     {'a', StrCat(job.array_index)},
                     {'x', absl::StrReplaceAll(run_.step.name, {{"/", "_"}})},
                     {'u', job.spec.user}};
  if (job.spec.options->slurm) {
    parts['b'] = StrCat(job.array_index % 10);
    parts['r'] = StrCat(job.starts - (job.start_ms != 0 && job.starts != 0 ? 1 : 0));
  }
  std::vector<PartFiles> files = run_.part_files;
  if (files.empty())
    files.push_back({0, job.id, run_.step.name, run_.out, run_.err, run_.out_rank, run_.err_rank});
  bool has_files = false, has_number = needs_number(run_.in);
  for (const PartFiles& part : files) {
    has_files = has_files || !part.out.empty() || !part.err.empty();
    has_number = has_number || needs_number(part.out) || needs_number(part.err);
  }
  if (has_number) {
    ASSIGN_OR_RETURN(const auto page,
                     session_.read<client::JobPage>("cannot get the step's details",
                                                    [this](xcecli_ctx_t ctx, client::JobPage* out) {
                                                      return client::job(ctx, first_, out);
                                                    }));
    const uint32_t number =
        page.jobs.empty() || !page.jobs[0].spec.step ? 0 : page.jobs[0].spec.step->number;
    parts['s'] = StrCat(number);
    parts['J'] = StrCat(job.id, ".", number);
  }
  const auto path_of = [this, parts, files](uint32_t rank, uint32_t stream) {
    const PartFiles& own = files_of_rank(files, rank);
    const std::string& pattern = stream == 1 ? own.out : own.err;
    const std::optional<uint32_t>& only = stream == 1 ? own.out_rank : own.err_rank;
    if (only && *only != rank) return std::string("/dev/null");
    if (pattern.empty()) return pattern;
    NameParts all = parts;
    const uint32_t host = layout_->host_of(rank);
    all['j'] = StrCat(own.job);
    all['J'] = StrCat(own.job, ".", all['s']);
    all['x'] = absl::StrReplaceAll(own.name, {{"/", "_"}});
    all['t'] = StrCat(rank);
    all['n'] = StrCat(host);
    all['N'] = hosts_[host].name;
    return file_name(pattern, all);
  };
  output_ =
      std::make_unique<TaskOutput>(layout_->tasks(), line_mode_of(run_), run_.append, path_of);
  for (uint32_t rank = 0; has_files && rank < layout_->tasks(); ++rank) {
    for (const uint32_t stream : {1u, 2u}) {
      const auto dir = std::filesystem::path(path_of(rank, stream)).parent_path();
      std::error_code reported_by_open;
      if (run_.create_dirs) std::filesystem::create_directories(dir, reported_by_open);
    }
    output_->open(rank);
  }
  RETURN_IF_ERROR(output_->status());
  return open_input(parts);
}

absl::Status TaskRunner::open_input(const NameParts& parts) {
  const uint32_t reader = run_.input == TaskRun::kOne ? run_.input_rank : stream::kAllTasks;
  if (reader != stream::kAllTasks && reader >= layout_->tasks())
    return InvalidArgumentError(StrCat("cannot send the input to task ", reader, ": no such task"));
  if (run_.input != TaskRun::kAll)
    for (uint32_t rank = 0; rank < layout_->tasks(); ++rank)
      if (run_.input == TaskRun::kNone || rank != reader) give(rank, "");
  if (run_.input == TaskRun::kNone) return absl::OkStatus();
  if (run_.in.empty()) {
    inputs_.push_back({0, reader});
    return absl::OkStatus();
  }
  // One file for all, unless its name depends on the task.
  const bool each = file_name(run_.in, {{'t', "\1"}}).find('\1') != std::string::npos;
  for (uint32_t rank = 0; rank < (each ? layout_->tasks() : 1); ++rank) {
    NameParts all = parts;
    all['t'] = StrCat(rank);
    const std::string path = file_name(run_.in, all);
    const int fd = open(path.c_str(), O_RDONLY | O_CLOEXEC | O_NOCTTY);
    if (fd < 0)
      return InvalidArgumentError(StrCat("cannot read ", path, ": ", std::strerror(errno)));
    inputs_.push_back({fd, each ? rank : reader});
  }
  return absl::OkStatus();
}

void TaskRunner::give(uint32_t rank, const std::string& bytes) {
  const auto message = stream::encode({Message::kInput, rank, 0, bytes});
  if (rank == stream::kAllTasks)
    hub_->send_all(message);
  else
    hub_->send(layout_->host_of(rank), message);
}

void TaskRunner::join_input(stream::Turn* turn) {
  for (Input& input : inputs_) {
    const bool all = input.rank == stream::kAllTasks;
    if (input.over || left_ == 0) continue;
    if (all ? hub_->full() : hub_->full(layout_->host_of(input.rank))) continue;
    if (input.fd == 0 && !may_read_input())
      turn->until(stream::steady_ms() + kLookMs);
    else
      turn->add(input.fd, POLLIN, [this, &input] { read_input(&input); });
  }
}

void TaskRunner::read_input(Input* input) {
  std::string bytes(stream::kPiece, '\0');
  const ssize_t n = read(input->fd, bytes.data(), bytes.size());
  if (n < 0 && (errno == EINTR || errno == EAGAIN)) return;
  input->over = n <= 0;
  bytes.resize(static_cast<size_t>(std::max<ssize_t>(n, 0)));
  give(input->rank, bytes);
  if (input->over && input->fd > 0) close(input->fd);
}

void TaskRunner::hear(uint32_t host, const Message& message) {
  if (ports_.take(message) || message.rank >= ended_.size()) return;
  const int status = static_cast<int>(message.value);
  switch (message.kind) {
    case Message::kOutput:
      return output_->take(message.rank, message.value == 2 ? 2 : 1, message.bytes);
    case Message::kEnded: return take_end(message);
    case Message::kMarked:  // the script may be reading the output that follows
      take_mark(host, message.bytes);
      return stops_->await_script(session_);
    case Message::kAbort:
      note_failure(message.rank, status & 0xff, 0);
      if (abort_code_ == 0) abort_code_ = status & 0xff;
      return end_all();
    case Message::kGather: return gather(host, message);
    case Message::kGroupPart: return gather_group(host, message);
    case Message::kMpiBegan: return mpi_.began();
    case Message::kRelay:
      if (message.rank >= hosts_.size()) return;
      return hub_->send(message.rank,
                        stream::encode({Message::kRelay, host, message.value, message.bytes}));
    default: return;  // of a newer version
  }
}

void TaskRunner::take_end(const Message& message) {
  const int status = static_cast<int>(message.value);
  const int signal = WIFSIGNALED(status) ? WTERMSIG(status) : 0;
  const int code = signal != 0 ? 128 + signal : WEXITSTATUS(status);
  const std::string& mark = message.bytes;
  take_mark(layout_->host_of(message.rank), mark);
  // Tasks that are being stopped keep their grace period.
  is_marked_ = is_marked_ || (!mark.empty() && mark[0] != 0);
  if (mark.size() > 2 && mark[0] == 0 && !stopping_)
    mpi_.ended(message.rank, code, static_cast<stream::MpiPhase>(mark[2]), stream::steady_ms());
  ended(message.rank, code, static_cast<uint32_t>(signal), "");
}

void TaskRunner::look_at_mpi() {
  const auto loss = mpi_.take_loss(stream::steady_ms());
  if (!loss || ending_ || stopping_ || interrupts_ != 0 || run_.keep_on_host_loss) return;
  run_.notice(StrCat("task ", loss->rank, " ended without MPI_Finalize; stopping the other tasks"));
  note_failure(loss->rank, loss->code, 0);
  lost_code_ = loss->code;
  end_all();
}

// A shutdown that signals all processes at once can end a task before its shepherd has marked it.
// A returning host stops a step that was cancelled meanwhile as if it had lost that step.
void TaskRunner::take_mark(uint32_t place, const std::string& bytes) {
  Host& host = hosts_[place];
  auto kind = stream::stop_kind_of(bytes.empty() ? 0 : static_cast<uint8_t>(bytes.front()));
  if (kind == stream::StopKind::kNone && bytes.size() > 1 && bytes[1] != 0)
    host.may_shut_down = true;
  if (host.may_shut_down) kind = std::max(kind, mark_from_record(host.record));
  if (host.record && host.record->state == JobState::kKilled) {
    kind = std::min(kind, stream::StopKind::kOther);
    stops_->note_missing_ends(*host.record, /*was_linked=*/true, host.name);
  }
  host.stopped = host.stopped || stream::stops_job(kind);
  stops_->note_mark(kind, host.name);
}

// What the tasks of one host tell the others. When all hosts have spoken, all hear it.
void TaskRunner::gather(uint32_t host, const Message& message) {
  parts_[host] += message.bytes;
  gathered_ += message.bytes.size();
  whole_parts_ += message.value;
  if (end_if_too_much_gathered() || whole_parts_ < hosts_.size()) return;
  std::string all;
  for (std::string& part : parts_) all += std::exchange(part, "");
  gathered_ = whole_parts_ = 0;
  stream::send_pieces(Message::kGathered, all,
                      [this](const stream::Link::Message& piece) { hub_->send_all(piece); });
}

void TaskRunner::gather_group(uint32_t host, const Message& message) {
  const auto result = groups_.add(host, message);
  if (end_if_too_much_gathered() || !result) return;
  stream::send_pieces(Message::kGroupDone, to_bytes(result->data),
                      [&](const stream::Link::Message& piece) {
                        for (const uint32_t member : result->hosts) hub_->send(member, piece);
                      });
}

bool TaskRunner::end_if_too_much_gathered() {
  if (gathered_ + groups_.held_bytes() <= kMostGathered) return false;
  status_ =
      absl::ResourceExhaustedError("the tasks exchanged more than 64 MiB of MPI startup data");
  end_all();
  return true;
}

void TaskRunner::ended(uint32_t rank, int code, uint32_t signal, const std::string& words) {
  if (ended_[rank]) return;
  ended_[rank] = true;
  const std::optional<Job>& record = hosts_[layout_->host_of(rank)].record;
  Host& host = hosts_[layout_->host_of(rank)];
  if (words.empty() ? !host.stopped : record->state == JobState::kFailed)
    note_failure(rank, code, signal);
  --host.left;
  if (--left_ == 0) {
    ended_ms_ = stream::steady_ms();
    ending_ = true;
    kill_at_ms_ = INT64_MAX;
  } else if (run_.wait_s != 0) {
    awaits_others_ = awaits_others_ || !ending_;
    kill_at_ms_ = std::min(kill_at_ms_, stream::steady_ms() + int64_t{run_.wait_s} * 1000);
  }
  output_->ended(rank);
  code_ = std::max(code_, code);
  if (!absl::IsUnavailable(status_)) untold_.push_back({rank, host.name, code, signal, words});
  if ((code != 0 && run_.end_all_on_failure && !is_marked_) ||
      (!words.empty() && !run_.keep_on_host_loss))
    end_all();
}

// Reports the first task that fails, unless it was stopped.
void TaskRunner::note_failure(uint32_t rank, int code, uint32_t signal) {
  const bool stopped = ending_ || interrupts_ != 0 || signal == SIGTERM || signal == SIGPIPE;
  if (code == 0 || stopped || std::exchange(failure_noted_, true)) return;
  JobControl control;
  control.action = JobAction::kTaskFailed;
  control.ids = {first_ + layout_->host_of(rank)};  // the record gives the host and the step
  control.attempt = attempt_;
  control.failure = TaskFailure{"", rank, 0, code, signal};
  records_->report(std::move(control));
}

void TaskRunner::take_records() {
  for (Job& job : records_->take()) {
    if (job.id < first_ || job.id - first_ >= hosts_.size()) continue;
    Host& host = hosts_[job.id - first_];
    if (host.record && is_missing(job)) continue;
    if (host.record && is_missing(*host.record) && host.left != 0) host.record.reset();
    if (job.spec.step)
      step_name_ = StrCat("StepId=", job.spec.step->job, ".", job.spec.step->number);
    if (!job.allocs.empty() && !std::exchange(host.placed, true)) {
      host.name = job.allocs[0].host;  // a movable step may start elsewhere
      if (!is_ended(job.state)) hub_->reach(job.id - first_, host.name);
      const std::vector<uint32_t>& ranks = layout_->ranks(job.id - first_);
      if (run_.verbose)
        run_.notice(StrCat("launching ", step_name_, " on host ", host.name, ", ", ranks.size(),
                           " tasks: ", ranks_text(ranks)));
    }
    if (is_waiting(job.state) && run_.start_within_s != 0 && give_up_ms_ == INT64_MAX)
      give_up_ms_ = stream::steady_ms() + int64_t{run_.start_within_s} * 1000;
    if (!is_waiting(job.state)) give_up_ms_ = INT64_MAX;
    if (!is_ended(job.state)) continue;
    if (!host.record) host.record_ms = stream::steady_ms();
    host.record = std::move(job);
    if (host.may_shut_down) take_mark(host.record->id - first_, "");
  }
}

// A host whose record has ended before its tasks have: it is lost, or could not start them.
void TaskRunner::look_at_hosts(stream::Turn* turn) {
  for (uint32_t place = 0; place < hosts_.size(); ++place) {
    Host& host = hosts_[place];
    if (!host.record || host.left == 0) continue;
    if (is_missing(*host.record) && hub_->connected(place)) continue;
    const int64_t give_up_ms = host.record_ms + kLastWordsMs;
    if (hub_->connected(place) && stream::steady_ms() < give_up_ms) {
      turn->until(give_up_ms);
      continue;
    }
    const Job& job = *host.record;
    stops_->note_missing_ends(job, hub_->ever_connected(place), host.name);
    const int code = exit_code_of_job(job.state, job.exit_code, job.exit_signal);
    const bool unreached = !hub_->ever_connected(place) && has_lost_link(job) &&
                           job.end_ms - job.start_ms >= stream::kRefusedMs;
    const std::string words = unreached            ? "its host " + hub_->unreached_text()
                              : job.reason.empty() ? std::string(name_of(job.state))
                                                   : job.reason.text();
    for (const uint32_t rank : layout_->ranks(place))
      ended(rank, std::max(code, 1), job.exit_signal, words);
  }
}

void TaskRunner::note_links() {
  size_t links = 0;
  bool awaits_records = ending_;
  for (uint32_t place = 0; place < hosts_.size(); ++place) {
    const Host& host = hosts_[place];
    if (host.record && !is_missing(*host.record)) hub_->leave(place);
    links += hub_->connected(place) ? 1 : 0;
    awaits_records = awaits_records || !host.placed || (host.left != 0 && !hub_->connected(place));
  }
  records_->note_links(links, awaits_records);
}

void TaskRunner::look_at_output() {
  if (output_->status().ok() || std::exchange(output_failed_, true)) return;
  if (absl::IsCancelled(output_->status())) return signal_all(SIGPIPE);  // as if they wrote there
  status_ = output_->status();
  end_all();
}

void TaskRunner::signal_all(int number) {
  hub_->send_all(stream::encode({Message::kSignal, 0, static_cast<uint32_t>(number), ""}));
}

void TaskRunner::stop_all() {
  stopping_ = true;
  hub_->send_all(stream::encode({Message::kSignal, stream::kStopRank, SIGTERM, ""}));
}

void TaskRunner::end_all() {
  if (std::exchange(ending_, true)) return;
  kill_at_ms_ = stream::steady_ms() + kKillWaitMs;
  stop_all();
  signal_all(SIGCONT);
}

void TaskRunner::report_tasks() const {
  for (const bool over : {false, true}) {
    std::vector<uint32_t> ranks;
    for (uint32_t rank = 0; rank < ended_.size(); ++rank)
      if (ended_[rank] == over) ranks.push_back(rank);
    if (ranks.empty()) continue;
    const std::string list = absl::StrReplaceAll(ranks_text(ranks), {{"[", ""}, {"]", ""}});
    run_.notice(StrCat(step_name_, ranks.size() == 1 ? " task " : " tasks ", list,
                       over ? ": exited" : ": running"));
  }
}

bool TaskRunner::only_reports_interrupt() {
  if (run_.interrupt == TaskRun::kForward || interrupts_ != 0 || !hosts_.front().placed)
    return false;
  const int64_t now_ms = stream::steady_ms();
  if (run_.interrupt == TaskRun::kReport &&
      now_ms - 1000 > std::exchange(interrupted_ms_, now_ms)) {
    run_.notice("interrupt (one more within 1 sec to abort)");
    report_tasks();
    return true;
  }
  run_.notice(StrCat("sending Ctrl-C to ", step_name_));
  kill_at_ms_ = std::min(kill_at_ms_, now_ms + kKillWaitMs);  // for tasks that ignore it
  return false;
}

void TaskRunner::look_at_clock() {
  const int64_t now_ms = stream::steady_ms();
  if (now_ms >= give_up_ms_) {
    give_up_ms_ = INT64_MAX;
    status_ = absl::UnavailableError("Requested nodes are busy");
    records_->kill();
  }
  if (now_ms < kill_at_ms_) return;
  if (std::exchange(awaits_others_, false) && !ending_) {
    run_.notice(StrCat("First task exited ", run_.wait_s, "s ago"));
    report_tasks();
  }
  kill_at_ms_ = INT64_MAX;
  signal_all(SIGKILL);
  records_->kill();
}

void TaskRunner::take_signal(int taken) {
  const int number = TaskSignals::without_marks(taken);
  stops_->note_signal(taken);
  if (number == SIGINT && only_reports_interrupt()) return;
  if (number == SIGWINCH) {
    const TerminalSize size = terminal_size();
    if (run_.pty)
      hub_->send(layout_->host_of(0),
                 stream::encode({Message::kSize, size.columns, size.rows, ""}));
    return;
  }
  if (number == SIGINT && ++interrupts_ > 2) _exit(128 + SIGINT);
  const bool again = number == SIGINT && interrupts_ == 2;
  bool any_runs = false;
  for (uint32_t place = 0; place < hosts_.size(); ++place)
    any_runs = any_runs || hub_->ever_connected(place);
  if (again) run_.notice("forcing job termination");
  if (taken == (SIGTERM | TaskSignals::kStops)) stop_all();
  if (again || number == taken) signal_all(again ? SIGKILL : number);
  if (!again && any_runs) return;
  if (number != SIGUSR1 && number != SIGUSR2) {  // also of a step that still waits
    code_ = std::max(code_, 128 + number);
    records_->kill();
  }
}

bool TaskRunner::over() const {
  if (left_ != 0 || !output_->empty()) return false;
  // Until the controllers have recorded the end, the job's next step would avoid these hosts.
  const bool awaits_records = run_.allocation == nullptr && run_.job && run_.job->allocs.size() > 1;
  bool busy = false;
  for (uint32_t place = 0; place < hosts_.size(); ++place) {
    const Host& host = hosts_[place];
    if (!host.record && !stops_->got_sigterm() &&
        (host.may_shut_down || (host.stopped && stops_->relies_on_controllers())))
      return false;
    busy = busy || hub_->connected(place) || (awaits_records && !host.record);
  }
  return !busy || stream::steady_ms() >= ended_ms_ + kGoodbyeMs;
}

absl::StatusOr<int> TaskRunner::run() {
  ASSIGN_OR_RETURN(const Job job, find_job());
  attempt_ = job.attempt;
  stops_.emplace(job, /*owns_job=*/run_.allocation != nullptr);
  if (absl::Status submitted = submit(job); !submitted.ok()) {
    stops_->note_refusal(session_);
    return submitted;
  }
  TaskSignals signals({SIGINT, SIGTERM, SIGHUP, SIGQUIT, SIGUSR1, SIGUSR2, SIGWINCH}, job.id);
  std::optional<RawTerminal> terminal;
  if (run_.pty) terminal.emplace();
  const TaskHub::Hear hear_it = [this](uint32_t host, const Message& message) {
    hear(host, message);
  };
  ports_.accept_from(run_.forward_from, run_.forward_to);
  while (!over()) {
    RETURN_IF_ERROR(hub_->refusal());
    stream::Turn turn;
    look_at_hosts(&turn);
    note_links();
    if (hosts_[0].left != 0) ports_.join(&turn, hub_->full(0));
    hub_->join(&turn, hear_it);
    if (run_.allocation != nullptr) run_.allocation->join(&turn);
    output_->join(&turn);
    join_input(&turn);
    turn.add(records_->fd(), POLLIN, [this] { take_records(); });
    turn.add(signals.fd(), POLLIN, [&] {
      for (const int number : signals.take()) take_signal(number);
    });
    turn.until(std::min({kill_at_ms_, give_up_ms_, mpi_.due_ms()}));
    if (const int64_t now_ms = stream::steady_ms(); left_ == 0 && output_->empty())
      turn.until(now_ms < ended_ms_ + kGoodbyeMs ? ended_ms_ + kGoodbyeMs : now_ms + kLookMs);
    turn.run();
    look_at_output();
    hub_->hold(output_->full());
    look_at_clock();
    if (!run_.pty)
      for (const TaskEnd& end : std::exchange(untold_, {})) tell_(end);
    look_at_mpi();
  }
  terminal.reset();
  for (const TaskEnd& end : untold_) tell_(end);
  if (lost_code_ != 0) code_ = lost_code_;
  const int code = stops_->finish(session_, &signals, abort_code_ != 0 ? abort_code_ : code_);
  if (!status_.ok()) return status_;
  return code;
}

}  // namespace

absl::StatusOr<std::unique_ptr<TaskHub>> open_hub(Session& session, size_t hosts) {
  if (tunnel::is_outside()) return TaskHub::open_outside(hosts);
  ASSIGN_OR_RETURN(const Ports ports, step_ports());
  char master[300] = "";
  xcecli_current_master(session.ctx(), master, sizeof master);
  return TaskHub::open(hosts, ports, master);
}

std::vector<std::string> options_of_tasks(const TaskRun& run) {
  std::vector<std::string> options;
  if (!run.bind) options.emplace_back("--no-bind");
  if (run.gpus_per_task != 0) options.push_back(StrCat("--gpus=", run.gpus_per_task));
  options.insert(options.end(), run.step_options.begin(), run.step_options.end());
  return options;
}

absl::StatusOr<Job> read_job(Session& session, JobId id) {
  ASSIGN_OR_RETURN(auto page,
                   session.read<client::JobPage>(StrCat("cannot read job ", id),
                                                 [id](xcecli_ctx_t ctx, client::JobPage* out) {
                                                   return client::job(ctx, id, out);
                                                 }));
  if (page.jobs.empty()) return no_such_job(StrCat(id));
  return std::move(page.jobs[0]);
}

absl::StatusOr<int> run_tasks(Session& session, const TaskRun& run,
                              const std::function<void(const TaskEnd&)>& each) {
  return TaskRunner(session, run, each).run();
}

}  // namespace xce::cli
