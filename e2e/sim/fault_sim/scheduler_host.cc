#include "e2e/sim/fault_sim/scheduler_host.h"

#include <utility>

#include "absl/strings/str_cat.h"
#include "scheduler/pipeline/pipeline.h"
#include "scheduler/policy/order/order.h"

namespace xce::sim {

SchedulerHost::SchedulerHost(World* world, Clients* clients, Options options)
    : world_(world), clients_(clients), options_(std::move(options)), clock_(world) {}

void SchedulerHost::start() {
  if (process_ != nullptr) return;
  process_ = std::make_unique<Process>(world_, &clock_);
  process_->spawn([this] { run_daemon(); });
}

void SchedulerHost::kill() {
  if (process_ == nullptr) return;
  process_->end([this] {
    if (pipeline_ != nullptr) pipeline_->stop();
  });
  process_.reset();
}

void SchedulerHost::set_paused(bool paused) {
  if (process_ != nullptr) process_->set_frozen(paused);
}

uint64_t SchedulerHost::resumes() const {
  return earlier_resumes_ + (pipeline_ == nullptr ? 0 : pipeline_->resumes());
}

// No simulated thread is interrupted while it changes the view, so this needs no lock.
std::vector<std::pair<JobId, std::string>> SchedulerHost::line(int64_t now_ms) const {
  std::vector<std::pair<JobId, std::string>> jobs;
  if (pipeline_ == nullptr) return jobs;
  const sched::View& view = pipeline_->shared_view()->view;
  for (const sched::InLine& job : sched::first_in_line(view, now_ms, SIZE_MAX))
    jobs.emplace_back(job.id, view.name(job.key->queue));
  return jobs;
}

void SchedulerHost::run_daemon() {
  if (process_->ending()) return;
  client::Settings settings;
  settings.role = Role::kScheduler;
  settings.name = options_.name;
  settings.call_deadline_ms = sched::kCallDeadlineMs;
  client::ContextPtr context = clients_->connect(process_.get(), options_.address, settings);
  client::ContextLink link(context.get());
  sched::PipelineOptions options;
  options.round = options_.round;
  options.fair_share_half_life_ms = options_.fair_share_half_life_ms;
  options.pools.provider = options_.provider;
  sched::Pipeline pipeline(
      &link, options, [&link] { return link.time_ms(); },
      [this](int /*level*/, const std::string& line) {
        if (world_->prints()) world_->print(absl::StrCat(options_.name, ": ", line));
      });
  pipeline_ = &pipeline;
  pipeline.run();
  earlier_resumes_ = resumes();
  pipeline_ = nullptr;
  context.reset();  // its pushes go to the pipeline
}

}  // namespace xce::sim
