#include "worker/agent/site.h"

#include <spdlog/spdlog.h>
#include <sys/stat.h>
#include <unistd.h>

#include <atomic>
#include <cstdio>
#include <filesystem>
#include <fstream>
#include <map>
#include <optional>
#include <string_view>
#include <system_error>
#include <utility>

#include "absl/base/thread_annotations.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/synchronization/mutex.h"
#include "common/base/detached.h"
#include "common/base/site_program.h"
#include "model/types/cluster_name.h"
#include "worker/agent/clock.h"
#include "worker/agent/site_runs.h"
#include "worker/agent/site_variables.h"
#include "worker/common/process_tree.h"
#include "worker/common/record.h"
#include "worker/lifecycle/prologs.h"

namespace xce::worker {
namespace {

constexpr char kNotDone[] = ".prolog";
constexpr char kResultSuffix[] = ".result";
constexpr char kBootField[] = "boot_id";
constexpr char kSkippedPrologField[] = "skipped_prolog";
constexpr int kOnlyGpusFailed = 3;  // exit code of a health check

// Passes on the findings about GPUs, and returns why the whole host is unhealthy, or "".
std::string judge_health_check(const Site::Settings& settings, const ProgramEnd& end) {
  std::optional<CardFaults> findings;
  if (end.exit_code == kOnlyGpusFailed) findings = parse_gpu_findings(end.output);
  const bool only_gpus = findings && !findings->empty() && settings.on_gpu_findings;
  if (!end.failure.empty() && !only_gpus) return "health check " + end.failure;
  if (settings.on_gpu_findings) settings.on_gpu_findings(findings.value_or(CardFaults()));
  return "";
}

// A spec with further fields.
std::string encode_site_file(const ShepherdSpec& spec, const std::string& boot,
                             bool skipped_prolog) {
  std::vector<Record> records;
  decode_records(encode_spec(spec), &records);
  if (records.empty()) return "";
  records.front().add(kBootField, boot);
  if (skipped_prolog) records.front().add(kSkippedPrologField, "yes");
  return records.front().encode();
}

bool has_skipped_prolog(const std::string& bytes) {
  std::vector<Record> records;
  decode_records(bytes, &records);
  return !records.empty() && !records.front().text(kSkippedPrologField).empty();
}

// False for the file of an older worker, which names no boot.
bool is_from_other_boot(const std::string& bytes, const std::string& boot) {
  std::vector<Record> records;
  decode_records(bytes, &records);
  const std::string_view written = records.empty() ? "" : records.front().text(kBootField);
  return !written.empty() && written != boot;
}

std::string encode_site_result(const SiteResult& result) {
  Record record;
  record.add("end_ms", result.end_ms);
  record.add("exit_code", result.exit_code);
  record.add("exit_signal", result.exit_signal);
  if (result.first_failure) {
    record.add("task_exit_code", result.first_failure->exit_code);
    record.add("task_exit_signal", result.first_failure->exit_signal);
  }
  return record.encode();
}

std::optional<SiteResult> decode_site_result(const std::string& bytes) {
  std::vector<Record> records;
  decode_records(bytes, &records);
  if (records.empty()) return std::nullopt;
  const Record& record = records.front();
  SiteResult result;
  record.get("end_ms", &result.end_ms);
  record.get("exit_code", &result.exit_code);
  record.get("exit_signal", &result.exit_signal);
  if (!record.text("task_exit_code").empty()) {
    TaskFailure& task = result.first_failure.emplace();
    record.get("task_exit_code", &task.exit_code);
    record.get("task_exit_signal", &task.exit_signal);
  }
  return result;
}

}  // namespace

struct Site::State {
  State(Settings given, std::string directory)
      : settings(std::move(given)), dir(std::move(directory)) {}

  std::string file(Key job) const { return absl::StrCat(dir, "/", dir_name(job.job, job.attempt)); }
  // True: the job's epilog is due.
  bool ended(Key job, bool epilog, const std::string& failure);
  void tell_news();
  void write_file(Key job, bool skipped_prolog = false) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex);
  std::vector<std::string> environment(Key job, bool epilog);

  struct Known {
    ShepherdSpec spec;
    std::optional<SiteResult> result;
    bool skipped_prolog = false;  // the host has a prolog, but only the epilog is due
    bool left = false;            // it is kept only for its epilog
    std::string cluster_name;
  };

  const Settings settings;
  const std::string dir;
  const std::string boot = settings.boot_id.empty() ? boot_id() : settings.boot_id;
  SiteRuns runs{dir + "_runs", boot};
  std::atomic<bool> gone{false};  // the object is
  absl::Mutex news_mutex;         // held while the handler runs
  std::function<void()> on_news ABSL_GUARDED_BY(news_mutex);
  absl::Mutex mutex;
  Prologs prologs ABSL_GUARDED_BY(mutex);
  std::map<Key, Known> jobs ABSL_GUARDED_BY(mutex);
  std::string illness ABSL_GUARDED_BY(mutex);
  int64_t next_check_ms ABSL_GUARDED_BY(mutex) = 0;
  bool checking ABSL_GUARDED_BY(mutex) = false;
};

Site::Site(Settings settings, const std::string& data_dir)
    : state_(std::make_shared<State>(std::move(settings), data_dir + "/site")) {
  absl::MutexLock lock(&state_->mutex);
  if (!state_->settings.health_check.empty())
    state_->illness = "the host's first health check has not finished yet";
}

Site::~Site() {
  set_news_handler(nullptr);
  state_->gone = true;
}

void Site::set_news_handler(std::function<void()> handler) {
  absl::MutexLock lock(&state_->news_mutex);
  state_->on_news = std::move(handler);
}

void Site::State::tell_news() {
  absl::MutexLock lock(&news_mutex);
  if (on_news) on_news();
}

bool Site::State::ended(Key job, bool epilog, const std::string& why) {
  absl::MutexLock lock(&mutex);
  if (gone) return false;
  if (!why.empty() && jobs[job].skipped_prolog) {
    // An epilog that undoes the prolog's work fails here, although the host is healthy.
    spdlog::warn("the epilog of job {} {}; the host is not drained, because no prolog had run",
                 job.job, why);
  } else if (!why.empty()) {
    prologs.add_failure({job, epilog, why});
  } else if (!epilog && std::rename((file(job) + kNotDone).c_str(), file(job).c_str()) != 0) {
    spdlog::warn("cannot write {}; the prolog will run again if the worker restarts", file(job));
  }
  const bool epilog_due = prologs.ended(job, why.empty());
  if (!prologs.knows(job)) {
    if (jobs[job].left) jobs.erase(job);
    unlink((file(job) + kResultSuffix).c_str());
    unlink(file(job).c_str());
    unlink((file(job) + kNotDone).c_str());
  }
  return epilog_due;
}

void Site::State::write_file(Key job, bool skipped_prolog) {
  jobs[job].skipped_prolog = skipped_prolog;
  std::rename(file(job).c_str(), (file(job) + kNotDone).c_str());  // exists after a reboot
  std::ofstream out(file(job) + kNotDone, std::ios::binary);
  out << encode_site_file(jobs[job].spec, boot, skipped_prolog);
  if (!out.flush())
    spdlog::warn("cannot write {}; if the worker crashes now, the job's epilog will not run",
                 file(job));
}

std::vector<std::string> Site::State::environment(Key job, bool epilog) {
  Known known;
  {
    absl::MutexLock lock(&mutex);
    known = jobs[job];
  }
  std::vector<std::string> env =
      epilog ? epilog_environment(known.spec, known.result) : prolog_environment(known.spec);
  env.push_back("SLURM_CLUSTER_NAME=" + cluster_name_of(known.cluster_name));
  return env;
}

// Also the epilog that is due after it.
void Site::run(const std::shared_ptr<State>& state, Key job, bool epilog) {
  const bool runs = run_detached([state, job, epilog] {
    const Settings& settings = state->settings;
    const auto run_one = [&](bool is_epilog) {
      const std::string& program = is_epilog ? settings.epilog : settings.prolog;
      if (program.empty()) return state->ended(job, is_epilog, "");
      const std::chrono::milliseconds limit(settings.limit_ms);
      const std::vector<std::string> env = state->environment(job, is_epilog);
      return state->ended(job, is_epilog,
                          state->runs.run(program, env, limit, &state->gone).failure);
    };
    if (run_one(epilog)) {
      state->tell_news();
      run_one(true);
    }
    state->tell_news();
  });
  if (!runs && state->ended(job, epilog, "cannot create a thread to run the program"))
    state->ended(job, true, "");
  if (!runs) state->tell_news();
}

bool Site::has_programs() const {
  return !state_->settings.prolog.empty() || !state_->settings.epilog.empty();
}

bool Site::runs_prolog_at_placement() const { return state_->settings.prolog_at_placement; }

void Site::describe(Key job, ShepherdSpec spec) {
  remember(job, std::move(spec), /*updates=*/true);
}

void Site::remember(Key job, ShepherdSpec spec, bool updates) {
  spec.env.clear();
  spec.args.clear();
  std::string cluster_name = state_->settings.cluster_name();
  absl::MutexLock lock(&state_->mutex);
  const auto [it, added] = state_->jobs.try_emplace(job);
  State::Known& known = it->second;
  known.cluster_name = std::move(cluster_name);
  known.left = false;
  const bool replaces_step = known.spec.job.spec.step != nullptr && spec.job.spec.step == nullptr;
  if (added || replaces_step || (updates && !state_->prologs.owes_epilog(job)))
    known.spec = std::move(spec);
}

bool Site::begin_prolog(Key job) {
  {
    absl::MutexLock lock(&state_->mutex);
    if (state_->prologs.enter(job) != Prologs::Next::kRunProlog)
      return state_->prologs.has_begun(job);
    state_->write_file(job);
  }
  run(state_, job, false);
  return true;
}

void Site::owe_epilog(Key job) {
  absl::MutexLock lock(&state_->mutex);
  if (state_->prologs.owe_epilog(job))
    state_->write_file(job, /*skipped_prolog=*/!state_->settings.prolog.empty());
}

void Site::note_result(Key job, const SiteResult& result) {
  absl::MutexLock lock(&state_->mutex);
  if (state_->settings.epilog.empty() || !state_->prologs.owes_epilog(job)) return;
  state_->jobs[job].result = result;
  std::ofstream out(state_->file(job) + kResultSuffix, std::ios::binary);
  if (!(out << encode_site_result(result)).flush())
    spdlog::warn("cannot write {}{}; if the worker restarts, the job's epilog gets no exit code",
                 state_->file(job), kResultSuffix);
}

bool Site::prepare(Key job, const ShepherdSpec& given) {
  if (!has_programs()) return true;
  remember(job, given, /*updates=*/false);
  {
    absl::MutexLock lock(&state_->mutex);
    const Prologs::Next next = state_->prologs.enter(job);
    if (next != Prologs::Next::kRunProlog) return next == Prologs::Next::kStart;
    state_->write_file(job);
  }
  run(state_, job, false);
  return false;
}

void Site::leave(Key job) {
  {
    absl::MutexLock lock(&state_->mutex);
    const bool epilog_due = state_->prologs.leave(job);
    if (state_->prologs.knows(job))
      state_->jobs[job].left = true;
    else
      state_->jobs.erase(job);
    if (!epilog_due) return;
  }
  run(state_, job, true);
}

bool Site::owes_epilog(Key job) {
  const absl::MutexLock lock(&state_->mutex);
  return state_->prologs.owes_epilog(job);
}

std::vector<SiteFailure> Site::take_failures() {
  const absl::MutexLock lock(&state_->mutex);
  return state_->prologs.take_failures();
}

std::string Site::fault() {
  if (const pid_t pid = state_->runs.survivor(); pid != 0)
    return absl::StrCat("process ", pid, " of an interrupted prolog or epilog cannot be killed");
  const int64_t now_ms = monotonic_ms();
  absl::MutexLock lock(&state_->mutex);
  const bool due = !state_->settings.health_check.empty() && now_ms >= state_->next_check_ms;
  if (due && !state_->checking) {
    state_->checking = run_detached([state = state_] {
      const std::chrono::milliseconds limit(state->settings.limit_ms);
      const ProgramEnd end = run_site_program(state->settings.health_check,
                                              {"PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:"
                                               "/usr/bin:/sbin:/bin"},
                                              limit, &state->gone);
      const std::string illness = judge_health_check(state->settings, end);
      {
        absl::MutexLock ended(&state->mutex);
        state->illness = illness;
        state->next_check_ms = monotonic_ms() + state->settings.check_every_ms;
        state->checking = false;
      }
      state->tell_news();
    });
  }
  if (state_->illness.empty() && state_->settings.gpu_illness)
    return state_->settings.gpu_illness();
  return state_->illness;
}

std::vector<Site::Left> Site::restore() {
  state_->runs.kill_interrupted();
  std::vector<Left> left;
  mkdir(state_->dir.c_str(), 0700);
  absl::MutexLock lock(&state_->mutex);
  std::error_code error;
  for (const auto& entry : std::filesystem::directory_iterator(state_->dir, error)) {
    std::string name = entry.path().filename().string();
    if (absl::EndsWith(name, kResultSuffix)) continue;
    const size_t mark = name.find(kNotDone);
    const std::string bytes = read_small_file(entry.path().string());
    ShepherdSpec spec;
    Key job;
    if (!parse_dir_name(name.substr(0, mark), &job.job, &job.attempt) ||
        !decode_spec(bytes, &spec)) {
      spdlog::error("{} is damaged and will be removed; the job's epilog will not run",
                    entry.path().string());
      unlink(entry.path().c_str());
      continue;
    }
    const std::vector<std::string> hosts = hosts_of(spec.job);
    left.push_back({job, hosts.empty() ? spec.host : hosts.front()});
    // A reboot undoes what the prolog has mounted or set.
    state_->prologs.restore(job,
                            mark == std::string::npos && !is_from_other_boot(bytes, state_->boot));
    state_->jobs[job] = {std::move(spec),
                         decode_site_result(read_small_file(state_->file(job) + kResultSuffix)),
                         has_skipped_prolog(bytes)};
  }
  return left;
}

}  // namespace xce::worker
