#include "scheduler/trace_sim/simulate.h"

#include <algorithm>
#include <cstdlib>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <utility>

#include "absl/container/btree_set.h"
#include "scheduler/policy/explain/estimate.h"
#include "scheduler/policy/pass/pass.h"
#include "scheduler/policy/view/view.h"
#include "scheduler/trace_sim/machine.h"
#include "scheduler/trace_sim/starvation_check.h"

namespace xce::sched {
namespace {

constexpr int64_t kEpochMs = 1'000'000;  // the view takes time 0 for "not known"

double mean(const std::vector<double>& values) {
  double sum = 0;
  for (const double v : values) sum += v;
  return values.empty() ? 0 : sum / static_cast<double>(values.size());
}

// The smallest value that at least this part of all do not exceed (nearest rank). Sorted values.
double quantile(const std::vector<double>& sorted, double part) {
  if (sorted.empty()) return 0;
  const double rank = part * static_cast<double>(sorted.size());
  size_t place = static_cast<size_t>(rank);
  if (static_cast<double>(place) == rank && place > 0) --place;
  return sorted[std::min(place, sorted.size() - 1)];
}

// The position of each fault's host. Unknown names are spread evenly over the hosts; if there are
// more of them than hosts, the rest get a position beyond the end.
std::map<std::string, size_t> faulty_hosts(const std::vector<TraceFault>& faults,
                                           const Machine& machine) {
  const size_t hosts = machine.hosts().size();
  std::map<std::string, size_t> positions;
  for (const TraceFault& fault : faults) positions[fault.host] = machine.position_of(fault.host);
  const size_t unknown = std::count_if(positions.begin(), positions.end(),
                                       [hosts](const auto& each) { return each.second == hosts; });
  size_t number = 0;
  for (auto& [name, position] : positions)
    if (position == hosts) position = number++ * std::max(hosts, unknown) / unknown;
  return positions;
}

class Simulation {
 public:
  Simulation(const Trace& trace, const SimOptions& options)
      : options_(options),
        units_per_cpu_(trace.units_per_cpu),
        machine_(options.host_list.empty() ? equal_hosts(options.hosts, options.cpus)
                                           : options.host_list,
                 trace.units_per_cpu),
        faulty_hosts_(faulty_hosts(options.faults, machine_)),
        open_faults_(machine_.hosts().size()) {
    limits_.backfill = options.backfill;
    limits_.depth = SIZE_MAX;  // a bound for the sake of reaction time; here only results count
    view_.set_fair_share(options.fair_share_half_life_s * 1000);
    view_.set_order(options.order);
    for (size_t i = 0; i < machine_.hosts().size(); ++i) put_host(i);
    if (options.block_size != 0) put_block_size(options.block_size);
    std::set<std::pair<std::string, std::string>> members;
    for (const TraceJob& job : trace.jobs) {
      if (job.cpus > machine_.cpu_units() || job.gpus > machine_.gpus()) {
        ++result_.impossible;
        continue;
      }
      runs_.push_back({{&job, -1, -1}});
      if (job.group < 0 || options.fair_share_half_life_s == 0) continue;
      const JobSpec spec = machine_.spec_of(job);
      for (const std::string& user : {std::string(), spec.user})
        if (members.emplace(spec.account.get(), user).second) put_member(spec.account, user);
    }
  }

  void run() {
    if (runs_.empty()) return;
    const int64_t first_s = now_s_ = runs_[0].seen.job->submit_s;
    auto fault = options_.faults.begin();
    const auto has_fault = [&] { return fault != options_.faults.end(); };
    size_t next = 0;
    while (next < runs_.size() || !ends_.empty() || (has_fault() && !waiting_.empty())) {
      int64_t now_s = next < runs_.size() ? runs_[next].seen.job->submit_s : INT64_MAX;
      if (!ends_.empty()) now_s = std::min(now_s, ends_.begin()->first);
      if (has_fault()) now_s = std::min(now_s, first_s + fault->time_s);
      advance(now_s);
      // Whatever happens in one second is known before anything is decided, ends first.
      while (!ends_.empty() && ends_.begin()->first == now_s) end(ends_.begin()->second);
      for (; has_fault() && first_s + fault->time_s == now_s; ++fault) apply(*fault);
      const size_t first_new = next;
      for (; next < runs_.size() && runs_[next].seen.job->submit_s == now_s; ++next) submit(next);
      decide();
      if (is_by_age()) starvation_.observe(waiting_, ms(now_s));
      estimate(first_new, next);
    }
  }

  SimResult result(const std::function<void(const SimJob&)>& each) const {
    SimResult result = result_;
    std::vector<double> waits, slowdowns, errors;
    double cpu_s = 0, gpu_s = 0;
    int64_t first_s = INT64_MAX, last_s = 0;
    for (const Run& run : runs_) {
      const SimJob& ran = run.seen;
      if (ran.end_s < 0) {
        ++result.impossible;
        continue;
      }
      if (each) each(ran);
      ++result.jobs;
      result.multi_host += run.multi_host;
      result.scattered += run.scattered;
      const double run_s = static_cast<double>(ran.job->run_s);
      waits.push_back(static_cast<double>(ran.start_s - ran.job->submit_s));
      slowdowns.push_back(
          std::max(1.0, static_cast<double>(ran.end_s - ran.job->submit_s) / std::max(run_s, 10.0)));
      if (run.estimated_s >= 0) errors.push_back(std::abs(run.estimated_s - ran.start_s));
      cpu_s += run_s * run.cpus;
      gpu_s += run_s * run.gpus;
      first_s = std::min(first_s, ran.job->submit_s);
      last_s = std::max(last_s, ran.end_s);
    }
    if (result.jobs == 0) return result;
    describe_waits(std::move(waits), std::move(slowdowns), &result);
    describe_errors(std::move(errors), &result);
    const auto ratio = [](double part, double all) { return all > 0 ? part / all : 0; };
    result.makespan_s = last_s - first_s;
    const double makespan_s = static_cast<double>(result.makespan_s);
    result.utilization = ratio(cpu_s, makespan_s * static_cast<double>(machine_.cpu_units()));
    result.has_gpus = machine_.gpus() > 0;
    result.gpu_utilization = ratio(gpu_s, makespan_s * machine_.gpus());
    result.gpu_utilization_with_backlog = ratio(backlog_gpu_s_, backlog_s_ * machine_.gpus());
    result.racks = machine_.racks();
    if (is_by_age()) result.starved = starvation_.starved();
    return result;
  }

 private:
  struct Run {
    SimJob seen;
    uint32_t attempt = 0;
    int64_t attempt_start_s = 0;
    int64_t saved_s = 0;  // of its run time, by checkpoints
    int64_t estimated_s = -1;
    Allocation allocs;
    double cpus = 0, gpus = 0;  // of its newest attempt
    bool multi_host = false, scattered = false;

    int64_t due_s() const { return attempt_start_s + seen.job->run_s - saved_s; }
  };

  static int64_t ms(int64_t s) { return kEpochMs + s * 1000; }

  bool is_by_age() const {
    return options_.fair_share_half_life_s == 0 && !options_.order.weights.any();
  }

  static void describe_waits(std::vector<double> waits, std::vector<double> slowdowns,
                             SimResult* result) {
    result->mean_wait_s = mean(waits);
    result->mean_bounded_slowdown = mean(slowdowns);
    std::sort(waits.begin(), waits.end());
    std::sort(slowdowns.begin(), slowdowns.end());
    result->median_wait_s = quantile(waits, 0.5);
    result->p95_wait_s = quantile(waits, 0.95);
    result->max_wait_s = waits.back();
    result->median_bounded_slowdown = quantile(slowdowns, 0.5);
    result->p95_bounded_slowdown = quantile(slowdowns, 0.95);
  }

  static void describe_errors(std::vector<double> errors, SimResult* result) {
    if (errors.empty()) return;
    std::sort(errors.begin(), errors.end());
    result->estimates = errors.size();
    result->mean_estimate_error_s = mean(errors);
    result->median_estimate_error_s = quantile(errors, 0.5);
    const auto close = std::upper_bound(errors.begin(), errors.end(), 60.0) - errors.begin();
    result->estimates_within_minute =
        static_cast<double>(close) / static_cast<double>(errors.size());
  }

  void put_host(size_t position) {
    Host host = machine_.record_of(position, !options_.hide_racks);
    if (open_faults_[position] > 0) host.state = HostState::kUnreachable;
    host.modify_index = ++revision_;
    view_.put_host(host);
  }

  void put_block_size(uint32_t hosts) {
    Policy policy;
    policy.kind = PolicyKind::kTopology;
    policy.topology = Topology{{}, {hosts}};
    policy.modify_index = ++revision_;
    view_.put_policy(policy);
  }

  void put_member(const std::string& account, const std::string& user) {
    Policy policy;
    policy.association.account = account;
    policy.association.user = user;
    policy.modify_index = ++revision_;
    view_.put_policy(policy);
  }

  void put_job(size_t place, JobState state) {
    const Run& run = runs_[place];
    Job job;
    job.id = place + 1;
    job.spec = machine_.spec_of(*run.seen.job);
    job.state = state;
    job.attempt = run.attempt;
    job.starts = static_cast<uint16_t>(std::min<uint32_t>(run.attempt, UINT16_MAX));
    job.submit_ms = job.eligible_ms = ms(run.seen.job->submit_s);
    if (!is_waiting(state)) job.start_ms = ms(run.attempt_start_s);
    if (is_ended(state)) job.end_ms = ms(now_s_);
    job.allocs = run.allocs;
    job.modify_index = ++revision_;
    view_.put_job(job);
  }

  void advance(int64_t now_s) {
    const double passed_s = waiting_.empty() ? 0 : static_cast<double>(now_s - now_s_);
    backlog_s_ += passed_s;
    backlog_gpu_s_ += passed_s * allocated_gpus_;
    now_s_ = now_s;
  }

  void submit(size_t place) {
    put_job(place, JobState::kPending);
    waiting_.insert(place + 1);
  }

  void release(size_t place) {
    Run& run = runs_[place];
    ends_.erase({run.due_s(), place});
    allocated_gpus_ -= run.gpus;
    run.allocs.clear();
  }

  void end(size_t place) {
    runs_[place].seen.end_s = now_s_;
    put_job(place, JobState::kCompleted);
    release(place);
  }

  void apply(const TraceFault& fault) {
    const size_t position = faulty_hosts_.at(fault.host);
    if (position >= open_faults_.size()) return;
    int& open = open_faults_[position];
    open = std::max(open + (fault.repaired ? -1 : 1), 0);
    put_host(position);
    starvation_.hosts_changed();
    if (fault.repaired) return;
    ++result_.faults;
    std::vector<size_t> hit;
    for (const auto& [end_s, place] : ends_)
      for (const Alloc& alloc : runs_[place].allocs)
        if (alloc.host == machine_.hosts()[position].name) hit.push_back(place);
    for (const size_t place : hit) interrupt(place);
  }

  void interrupt(size_t place) {
    release(place);
    Run& run = runs_[place];
    const int64_t ran_s = now_s_ - run.attempt_start_s;
    const int64_t lost_s = options_.checkpoint_s == 0 ? ran_s : ran_s % options_.checkpoint_s;
    run.saved_s += ran_s - lost_s;
    ++result_.interruptions;
    const double lost_hours = static_cast<double>(lost_s) / 3600;
    result_.lost_cpu_hours += lost_hours * run.cpus / units_per_cpu_;
    result_.lost_gpu_hours += lost_hours * run.gpus;
    submit(place);
  }

  void decide() {
    while (!waiting_.empty()) {
      const Plan result = run_pass(&view_, ms(now_s_), limits_);
      for (const Dispatch& dispatch : result.dispatches) started(dispatch);
      if (!result.more) return;
    }
  }

  void started(const Dispatch& dispatch) {
    const size_t place = dispatch.job - 1;
    Run& run = runs_[place];
    if (run.attempt == 0) {
      run.seen.start_s = now_s_;
      run.multi_host = dispatch.allocs.size() > 1;
      run.scattered = !machine_.is_on_fewest_racks(dispatch.allocs);
    }
    run.attempt = dispatch.attempt;
    run.attempt_start_s = now_s_;
    run.allocs = dispatch.allocs;
    run.cpus = static_cast<double>(run.allocs.cpus());
    run.gpus = 0;
    for (const Alloc& alloc : run.allocs) run.gpus += gpu_amount(alloc.gres);
    allocated_gpus_ += run.gpus;
    ends_.emplace(run.due_s(), place);
    if (*waiting_.begin() != dispatch.job) ++result_.backfilled;
    waiting_.erase(dispatch.job);
    starvation_.note_start(dispatch, ms(now_s_));
    put_job(place, JobState::kRunning);
  }

  // Notes the estimated start of the sampled jobs among those that were just submitted.
  void estimate(size_t first, size_t end) {
    if (options_.estimate_samples == 0) return;
    const size_t stride = (runs_.size() - 1) / options_.estimate_samples + 1;
    std::set<JobId> sampled;
    for (size_t place = first; place < end; ++place)
      if (place % stride == 0 && waiting_.contains(place + 1)) sampled.insert(place + 1);
    if (sampled.empty()) return;
    const EstimateLimits limits{limits_};
    for (const Estimate& each : estimate_starts(gather_outlook(view_, ms(now_s_), limits), limits))
      if (sampled.count(each.job) != 0)
        runs_[each.job - 1].estimated_s = (each.start_ms - kEpochMs) / 1000;
  }

  const SimOptions& options_;
  const uint32_t units_per_cpu_;
  const Machine machine_;
  const std::map<std::string, size_t> faulty_hosts_;
  std::vector<int> open_faults_;  // by host
  PassOptions limits_;
  View view_;
  StarvationCheck starvation_{&view_};
  Index revision_ = 0;
  int64_t now_s_ = 0;
  std::vector<Run> runs_;
  absl::btree_set<JobId> waiting_;
  absl::btree_set<std::pair<int64_t, size_t>> ends_;
  double allocated_gpus_ = 0, backlog_s_ = 0, backlog_gpu_s_ = 0;
  SimResult result_;  // its counters
};

}  // namespace

SimResult simulate(const Trace& trace, const SimOptions& options,
                   const std::function<void(const SimJob&)>& each) {
  Simulation simulation(trace, options);
  simulation.run();
  return simulation.result(each);
}

}  // namespace xce::sched
