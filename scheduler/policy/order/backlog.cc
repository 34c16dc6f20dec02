#include "scheduler/policy/order/backlog.h"

#include <algorithm>

namespace xce::sched {
namespace {

struct Load {  // of one resource
  double capacity = 0, work_ms = 0;

  void add(uint64_t amount, double time_ms) { work_ms += static_cast<double>(amount) * time_ms; }
  double time_ms() const { return capacity > 0 ? work_ms / capacity : 0; }
};

int64_t remaining_ms(const View& view, JobId id, const Hold& hold, int64_t now_ms) {
  if (hold.ends_ms != 0) return std::max<int64_t>(hold.ends_ms - now_ms, 0);
  const JobRecord* const job = view.find(id);
  return job == nullptr ? 0 : view.usual_run_ms(job->key.user);
}

}  // namespace

int64_t backlog_ms(const View& view, int64_t now_ms) {
  Load cpus, gpus;
  for (const auto& [name, host] : view.hosts().hosts()) {
    if (!host.usable()) continue;
    cpus.capacity += host.total.cpus;
    gpus.capacity += host.total.gres_count("gpu");
    for (const auto& [id, hold] : host.holds) {
      const auto time_ms = static_cast<double>(remaining_ms(view, id, hold, now_ms));
      cpus.add(hold.alloc.cpus, time_ms);
      gpus.add(gpus_in(hold.alloc.gres), time_ms);
    }
  }
  for (const auto& [line, heads] : view.ready().lines()) {
    for (const auto& [position, head] : heads) {
      const ClassKey& key = *head.cls->key;
      if (key.other_queue) continue;
      const int64_t limit_ms = view.duration_ms(key);
      const auto run_ms =
          static_cast<double>(limit_ms == kNever ? view.usual_run_ms(key.user) : limit_ms);
      double time_ms = 0;
      for (const auto& [id, waiter] : head.cls->waiting) time_ms += waiter.tasks * run_ms;
      cpus.add(key.cpus(), time_ms);
      gpus.add(key.gpus(), time_ms);
    }
  }
  const double most_ms = 1000.0 * static_cast<double>(view.order().overdue_after_s);
  return static_cast<int64_t>(std::min(std::max(cpus.time_ms(), gpus.time_ms()), most_ms));
}

}  // namespace xce::sched
