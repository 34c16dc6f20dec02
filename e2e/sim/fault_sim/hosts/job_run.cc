#include "e2e/sim/fault_sim/hosts/job_run.h"

#include <utility>

#include "worker/shepherd/system_clocks.h"

namespace xce::sim {
namespace {

// A wait needs a timeout, or it would not return when the host loses power.
constexpr int64_t kLongestWaitMs = 1'000'000;

void wait_on(const void* address, int64_t timeout_ms) {
  Process::wait(address,
                (timeout_ms < 0 ? kLongestWaitMs : timeout_ms) * static_cast<int64_t>(kMs));
}

}  // namespace

int32_t JobRun::start(SharedHost* host, worker::Key key, std::shared_ptr<JobDirectory> directory) {
  const int32_t pid = ++host->last_pid;
  const auto run = std::make_shared<JobRun>(host, key, pid, std::move(directory));
  host->runs[pid] = run;
  run->directory_->launched = true;
  run->directory_->lock_holders = run->leased_ ? 2 : 1;
  host->jobs->spawn([run] { run->run_shepherd(); });
  if (run->leased_) host->jobs->spawn([run] { run->run_guard(); });
  return pid;
}

JobRun::JobRun(SharedHost* host, worker::Key key, int32_t pid,
               std::shared_ptr<JobDirectory> directory)
    : host_(host),
      key_(key),
      pid_(pid),
      directory_(std::move(directory)),
      spec_(directory_->spec.value_or(worker::ShepherdSpec())),
      leased_(spec_.leased()),
      lease_(host->lease) {}

void JobRun::process_exited(bool leader) {
  if (Process::current()->ending()) return;
  --directory_->lock_holders;
  if (leader && watched_ && host_->notify_worker) host_->notify_worker(worker::WatchedEnded{key_});
  remove_if_over();
}

void JobRun::remove_if_over() {
  if (!has_shepherd() && !has_leader() && !has_processes()) host_->runs.erase(pid_);
}

void JobRun::terminate_leader() {
  if (!leased_) return signal_shepherd(Signal::kTerminate);
  guard_terminated_ = true;
  Process::wake(this, /*all=*/true);
}

stream::StopKind JobRun::ask(const stream::StopRequest& request) {
  signals_.request = request;
  wake_shepherd();
  return answer_;
}

void JobRun::signal_shepherd(Signal signal) {
  if (signal == Signal::kHangup) signals_.hangup = true;
  if (signal == Signal::kTerminate) signals_.terminate = true;
  if (signal == Signal::kKill && !shepherd_exited_) killed_ = true;
  wake_shepherd();
}

// ---- the shepherd. Once it is dead, its decisions run to their end without any effect. ------------

void JobRun::run_shepherd() {
  if (!dead()) {
    directory_->listening = true;
    const worker::SystemClocks clocks;
    worker::Shepherding shepherding(spec_, this, &clocks);
    payload_ = std::make_shared<Payload>(host_, spec_.job, [this] {
      wake_shepherd();
      if (shepherd_exited_) Process::wake(this, /*all=*/true);
      remove_if_over();
    });
    asked_ = !leased_ && !signals_.terminate;
    payload_->fork(/*asks=*/!asked_);
    shepherding.run(/*reusable=*/false);
  }
  directory_->listening = false;
  shepherd_exited_ = true;
  Process::wake(this, /*all=*/true);
  process_exited(/*leader=*/!leased_);
}

void JobRun::wake_shepherd() {
  news_ = true;
  Process::wake(directory_.get(), /*all=*/true);
}

JobRun::Wakeup JobRun::wait(int64_t timeout_ms) {
  if (!news_ && directory_->orders.empty() && !dead()) wait_on(directory_.get(), timeout_ms);
  news_ = false;
  signals_.orders = !directory_->orders.empty();
  return std::exchange(signals_, {});
}

std::string JobRun::read_orders() { return std::exchange(directory_->orders, {}); }

std::optional<worker::Lease> JobRun::read_lease() { return *lease_; }

void JobRun::mark_tasks(stream::StopKind kind) {
  if (!dead()) payload_->stop_begins(kind);
}

JobRun::Start JobRun::look_at_start() {
  if (payload_->executed()) return std::exchange(start_seen_, true) ? Start::kNoNews : Start::kRuns;
  return payload_->opened() && !std::exchange(asked_, true) ? Start::kAsks : Start::kNoNews;
}

void JobRun::allow_start() {
  if (!dead()) payload_->allow_exec();
}

JobRun::Reaped JobRun::reap() {
  if (!dead() && !payload_->end()) return {};
  if (std::exchange(reaped_, true)) return {std::nullopt, true};
  return {payload_->end().value_or(worker::ProcessEnd()), true};
}

void JobRun::signal_all(uint32_t signal, bool /*spare_session*/) {
  if (!dead()) payload_->signal(signal);
}

worker::StatusStarted JobRun::describe_start(bool /*alive*/) {
  worker::StatusStarted started;
  started.shepherd_pid = started.pid = pid_;
  started.boot_id = host_->boot_id;
  return started;
}

void JobRun::describe_exit(const worker::ShepherdSpec& spec, const worker::Course& course,
                           worker::StatusExit* exit) {
  worker::describe_end(spec, course, worker::EndEvidence(), exit);
  if (course.stuck && !dead()) note_survivors();
}

void JobRun::append_status(const worker::Status& records) {
  if (records.exit) directory_->listening = false;
  wait_for_writes(writes_begun_);
  write_status(records);
}

void JobRun::publish_in_background(const worker::Status& records) {
  if (dead()) return;
  for (const worker::StatusStopping& verdict : records.stops)
    verdict.in_notice ? payload_->notice_begins() : payload_->stop_begins(stream::StopKind::kOther);
  host_->jobs->spawn([self = host_->runs.at(pid_), records, earlier = writes_begun_++] {
    self->wait_for_writes(earlier);
    self->write_status(records);
    self->notify_worker();
    ++self->writes_ended_;
    Process::wake(&self->writes_ended_, /*all=*/true);
  });
}

void JobRun::write_status(const worker::Status& records) {
  if (!dead() && host_->disk.write()) directory_->writes.push_back(records);
}

void JobRun::wait_for_writes(size_t count) {
  while (writes_ended_ < count && !Process::current()->ending()) wait_on(&writes_ended_, -1);
}

void JobRun::sync_status() {
  if (!dead() && host_->disk.sync()) directory_->synced_writes = directory_->writes.size();
}

void JobRun::notify_worker() {
  if (!dead() && host_->notify_worker) host_->notify_worker(worker::StatusWritten{key_});
}

// ---- the guard ----------------------------------------------------------------------------------

void JobRun::run_guard() {
  worker::guard_shepherd(spec_, this, worker::SystemClocks());
  guard_exited_ = true;
  process_exited(/*leader=*/true);
}

bool JobRun::wait_for_signal(int64_t timeout_ms) {
  if (!guard_terminated_ && !shepherd_exited_) wait_on(this, timeout_ms);
  return std::exchange(guard_terminated_, false);
}

void JobRun::signal_job(uint32_t signal) {
  if (payload_ != nullptr && !Process::current()->ending()) payload_->signal(signal);
}

std::optional<JobRun::End> JobRun::reap_shepherd() {
  if (Process::current()->ending()) return End{};
  if (!shepherd_exited_) return std::nullopt;
  return End{killed_, 0};
}

void JobRun::kill_inherited() {
  signal_job(worker::kSigKill);
  while (has_processes() && !Process::current()->ending()) wait_on(this, -1);
}

}  // namespace xce::sim
