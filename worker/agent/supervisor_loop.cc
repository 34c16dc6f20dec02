#include "worker/agent/supervisor_loop.h"

#include <spdlog/spdlog.h>

#include <algorithm>

#include "absl/strings/str_cat.h"

namespace xce::worker {
namespace {

std::optional<Key> placed_job(const Input& input) {
  const auto* const observed = std::get_if<Observed>(&input);
  if (observed == nullptr || !has_hosts(observed->job.state)) return std::nullopt;
  return Key{observed->job.id, observed->job.attempt};
}

}  // namespace

SupervisorLoop::SupervisorLoop(Supervision::Settings settings, std::unique_ptr<JobHost> host,
                               Journal* journal, StallWatch::Limits stall_limits)
    : data_dir_(settings.data_dir),
      host_(std::move(host)),
      journal_(journal),
      supervision_(std::move(settings), host_.get(), journal, &clocks_, this),
      stall_watch_(stall_limits) {}

absl::Status SupervisorLoop::start() {
  absl::Status status = host_->open();
  if (status.ok()) supervision_.recover();
  return status;
}

void SupervisorLoop::run() {
  while (!stopping()) {
    if (const int64_t pause_ms = supervision_.gather_ms(); pause_ms > 0) host_->sleep_ms(pause_ms);
    for (const HostEvent& event : host_->wait(supervision_.timeout_ms())) {
      supervision_.handle(event);
      ++progress_;
    }
    handle_inputs();
    supervision_.finish_turn();
    gpu_sample_period_ms_ = supervision_.gpu_sample_period_ms();
    ++progress_;
  }
  const absl::Status status = journal_->commit();
  if (!status.ok()) spdlog::error("{}", status.ToString());
}

std::vector<Report> SupervisorLoop::results() const {
  constexpr size_t kMaxBytes = 256 << 10, kFixedBytes = 512;
  std::vector<Report> results;
  size_t bytes = 0;
  for (Report& report : journal_->unconfirmed_finals()) {
    if (report.kind != NotifyKind::kFinish) continue;
    // The arguments of a message repeat its text.
    bytes += kFixedBytes + 2 * report.message.text().size() + report.stdout_file.size() +
             report.stderr_file.size();
    if (bytes > kMaxBytes) break;
    results.push_back(std::move(report));
  }
  return results;
}

bool SupervisorLoop::stopping() const {
  const absl::MutexLock lock(&mutex_);
  return stopping_;
}

void SupervisorLoop::stop() {
  const absl::MutexLock lock(&mutex_);
  stopping_ = true;
  host_->wake();
}

void SupervisorLoop::post(Input input) {
  const absl::MutexLock lock(&mutex_);
  if (stall_ == Stall::kSilent) return;
  supervision_.preview(input);
  inputs_.push_back(std::move(input));
  if (inputs_.size() == 1) host_->wake();
}

// Takes one input at a time, so that the rest can be dropped if that one gets stuck. Inputs that
// arrive meanwhile belong to the next turn.
void SupervisorLoop::handle_inputs() {
  absl::MutexLock lock(&mutex_);
  for (size_t left = inputs_.size(); left > 0 && !inputs_.empty(); --left) {
    const Input input = std::move(inputs_.front());
    inputs_.pop_front();
    handling_ = placed_job(input);
    mutex_.Unlock();
    supervision_.handle(input);
    ++progress_;
    mutex_.Lock();
  }
  handling_.reset();
  if (!inputs_.empty()) host_->wake();
}

Stall SupervisorLoop::check_stall() {
  Stall stall = Stall::kNone;
  {
    const absl::MutexLock lock(&mutex_);
    stall = stall_watch_.look(progress_, clocks_.monotonic_ms());
    if (std::exchange(stall_, stall) == stall) return stall;
    if (stall == Stall::kSilent) {
      inputs_.clear();
      inputs_.emplace_back(ContactLost{});
      host_->wake();
    }
  }
  if (stall == Stall::kNone)
    spdlog::info("the worker's job supervisor is responding again");
  else if (stall == Stall::kFault)
    spdlog::error("this host cannot start jobs and is draining itself: {}", fault());
  else
    spdlog::error(
        "the worker's job supervisor is still stuck; the worker sends no heartbeats until it "
        "responds, so the controllers will treat this host as lost");
  return stall;
}

bool SupervisorLoop::silent() const {
  const absl::MutexLock lock(&mutex_);
  return stall_ == Stall::kSilent;
}

bool SupervisorLoop::has_lost_contact() const {
  const absl::MutexLock lock(&mutex_);
  return !inputs_.empty() && std::holds_alternative<ContactLost>(inputs_.front());
}

bool SupervisorLoop::has_lease_expired() const {
  const absl::MutexLock lock(&mutex_);
  return supervision_.has_lease_expired();
}

std::string SupervisorLoop::fault() const {
  const absl::MutexLock lock(&mutex_);
  if (stall_ == Stall::kNone) return fault_;
  return absl::StrCat("the worker's job supervisor is stuck; check whether the disk of ", data_dir_,
                      " responds");
}

std::vector<Key> SupervisorLoop::alive() const {
  const absl::MutexLock lock(&mutex_);
  std::vector<Key> keys = supervision_.alive();
  if (handling_) keys.push_back(*handling_);
  for (const Input& input : inputs_)
    if (const std::optional<Key> key = placed_job(input)) keys.push_back(*key);
  std::sort(keys.begin(), keys.end());
  keys.erase(std::unique(keys.begin(), keys.end()), keys.end());
  return keys;
}

bool SupervisorLoop::has_processes() const {
  const std::vector<Key> keys = alive();
  const absl::MutexLock lock(&mutex_);
  return std::any_of(keys.begin(), keys.end(), [this](Key key) {
    const LocalJob* const local = supervision_.lifecycle().find(key);
    return local == nullptr || (local->phase != Phase::kElsewhere &&
                                !supervision_.is_deferred(key) && !supervision_.is_paused(*local));
  });
}

std::optional<SupervisorLoop::OutputFiles> SupervisorLoop::output_files(JobId job) const {
  const absl::MutexLock lock(&mutex_);
  const auto& jobs = supervision_.lifecycle().jobs();
  auto newest = jobs.upper_bound(Key{job, UINT32_MAX});
  if (newest == jobs.begin() || (--newest)->first.job != job) return std::nullopt;
  const LocalJob& local = newest->second;
  return OutputFiles{newest->first, local.stdout_file, local.stderr_file,
                     local.phase == Phase::kEnded};
}

void SupervisorLoop::exclusively(absl::FunctionRef<void()> change) {
  const absl::MutexLock lock(&mutex_);
  change();
}

void SupervisorLoop::reports_committed() {
  if (on_reports_) on_reports_();
}

void SupervisorLoop::fault_changed(const std::string& fault) {
  exclusively([&]() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_) { fault_ = fault; });
  if (on_fault_) on_fault_();
}

void SupervisorLoop::fast_hellos_changed(bool fast) {
  if (on_fast_hellos_) on_fast_hellos_(fast);
}

void SupervisorLoop::log(Supervision::Severity severity, const std::string& text) {
  switch (severity) {
    case Supervision::Severity::kDebug: return spdlog::debug("{}", text);
    case Supervision::Severity::kInfo: return spdlog::info("{}", text);
    case Supervision::Severity::kWarning: return spdlog::warn("{}", text);
    case Supervision::Severity::kError: return spdlog::error("{}", text);
  }
}

}  // namespace xce::worker
