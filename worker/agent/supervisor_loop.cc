#include "worker/agent/supervisor_loop.h"

#include <spdlog/spdlog.h>

namespace xce::worker {

SupervisorLoop::SupervisorLoop(Supervision::Settings settings, std::unique_ptr<JobHost> host,
                               Journal* journal)
    : host_(std::move(host)),
      journal_(journal),
      supervision_(std::move(settings), host_.get(), journal, &clocks_, this) {}

absl::Status SupervisorLoop::start() {
  absl::Status status = host_->open();
  if (status.ok()) supervision_.recover();
  return status;
}

void SupervisorLoop::run() {
  while (!stopping()) {
    if (const int64_t pause_ms = supervision_.gather_ms(); pause_ms > 0) host_->sleep_ms(pause_ms);
    for (const HostEvent& event : host_->wait(supervision_.timeout_ms()))
      supervision_.handle(event);
    for (const Input& input : take_inputs()) supervision_.handle(input);
    supervision_.finish_turn();
  }
  const absl::Status status = journal_->commit();
  if (!status.ok()) spdlog::error("{}", status.ToString());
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
  inputs_.push_back(std::move(input));
  if (inputs_.size() == 1) host_->wake();
}

std::vector<Input> SupervisorLoop::take_inputs() {
  const absl::MutexLock lock(&mutex_);
  return std::exchange(inputs_, {});
}

std::string SupervisorLoop::fault() const {
  const absl::MutexLock lock(&mutex_);
  return fault_;
}

std::vector<Key> SupervisorLoop::alive() const {
  const absl::MutexLock lock(&mutex_);
  return supervision_.alive();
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
  exclusively([&] { fault_ = fault; });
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
