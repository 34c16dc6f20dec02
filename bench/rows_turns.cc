// How long the largest requests occupy the consensus thread, on clusters of three controllers.
#include <cstdint>
#include <numeric>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "bench/growth_site.h"
#include "bench/rows_growth.h"
#include "bench/turn_watch.h"
#include "common/base/status_macros.h"

namespace xce::bench::growth {
namespace {

constexpr size_t kIdsPerControl = 2000;  // the most that a request may name

JobControl control_of(JobAction action, std::vector<JobId> ids, bool whole_array = false) {
  JobControl control;
  control.action = action;
  control.ids = std::move(ids);
  control.whole_array = whole_array;
  return control;
}

// Measures requests on one site. After a failure, it runs no further ones.
class Requests {
 public:
  Requests(Run* run, Site* site) : run_(run), site_(*site) {}

  void watch(const std::string& what, const std::function<absl::Status()>& request) {
    if (status_.ok()) status_ = watch_turns(run_, site_, what, request);
  }
  void write(const std::string& what, const Op& op) {
    watch(what, [&] { return site_.write(op).status(); });
  }
  // Ends when this number of records is in one of the states. Returns the first new job.
  JobId write_until(const std::string& what, const Op& op, uint32_t states, uint64_t records) {
    JobId id = 0;
    watch(what, [&]() -> absl::Status {
      ASSIGN_OR_RETURN(id, site_.write(op));
      return site_.wait_for_records(states, records);
    });
    return id;
  }
  void read(const std::string& what, const std::function<int(xcecli_ctx_t)>& call) {
    watch(what, [&] { return status_of_call(call(site_.admin().ctx())); });
  }
  const absl::Status& status() const { return status_; }

 private:
  Run* const run_;
  Site& site_;
  absl::Status status_;
};

ConfigChange racks_of_twenty(int hosts) {
  Topology topology;
  for (int host = 0; host < hosts; ++host) {
    if (host % 20 == 0) topology.racks.push_back({absl::StrCat("r", host / 20), ""});
    absl::StrAppend(&topology.racks.back().hosts, host % 20 == 0 ? "" : ",",
                    SimulatedHosts::name(host));
  }
  ConfigChange change;
  change.put.topology = std::move(topology);
  return change;
}

absl::Status on_many_hosts(Run* run) {
  const int hosts = run->settings.pick(50, 10'000, 10'000);
  ASSIGN_OR_RETURN(const auto site, Site::start(run, {3, hosts, 1, false, /*is_watched=*/true}));
  Requests requests(run, site.get());
  const std::string on = absl::StrCat(" on ", hosts, " hosts");
  requests.watch("no request" + on, [] { return absl::OkStatus(); });
  const JobId id = requests.write_until("start a job" + on, job_on_hosts(hosts), kRunning, 1);
  RETURN_IF_ERROR(requests.status());
  ASSIGN_OR_RETURN(const Job job, site->job(id));
  const JobSpec step = srun_step(id, job.allocs.hosts(), StepShare::kWhole, kDayS);
  const JobId first = requests.write_until("start a step" + on, step, kRunning, 1 + hosts);
  requests.write_until("kill that step", control_of(JobAction::kKill, {first}, true), kRunning, 1);
  requests.write_until("kill that job", control_of(JobAction::kKill, {id}), kUnfinished, 0);
  requests.write("put the hosts into racks", racks_of_twenty(hosts));
  requests.read("list the hosts", [](xcecli_ctx_t ctx) {
    std::vector<Host> all;
    return client::hosts(ctx, &all);
  });
  return requests.status();
}

// Holding every second task gives each task a record of its own.
absl::StatusOr<JobId> submit_divided_array(Site& site, uint32_t tasks) {
  JobSpec spec = sleep_job(1, 1);
  std::vector<uint32_t> indices(tasks);
  std::iota(indices.begin(), indices.end(), 0);
  spec.array = std::move(indices);
  ASSIGN_OR_RETURN(const JobId array, site.write(spec));
  std::vector<JobId> ids;
  for (JobId id = array + 1; id <= array + tasks; id += 2) {
    ids.push_back(id);
    if (ids.size() < kIdsPerControl && id + 2 <= array + tasks) continue;
    RETURN_IF_ERROR(site.write(control_of(JobAction::kHold, std::exchange(ids, {}))).status());
  }
  return array;
}

absl::Status on_large_array(Run* run, Site& site) {
  const int tasks = run->settings.pick(1000, 100'000, 100'000);
  ASSIGN_OR_RETURN(const JobId array, submit_divided_array(site, tasks));
  Requests requests(run, &site);
  const std::string of = absl::StrCat(" an array of ", tasks, " records");
  const auto whole = [array](JobAction action) { return control_of(action, {array}, true); };
  requests.write_until("hold" + of, whole(JobAction::kHold), 1 << XCE_JOB_HELD, tasks);
  requests.write_until("release" + of, whole(JobAction::kRelease), 1 << XCE_JOB_HELD, 0);
  JobControl change = whole(JobAction::kModify);
  change.modify.time_limit_s = 30;
  change.modify_mask = bit_of(JobChange::time_limit_s);
  requests.write("change" + of, change);
  requests.write_until("kill" + of, whole(JobAction::kKill), kUnfinished, 0);
  return requests.status();
}

ConfigChange account_with_users(int number, int users) {
  ConfigChange change;
  for (int i = 0; i <= users; ++i) {
    Association& member = change.put.associations.emplace_back();
    member.account = absl::StrCat("a", number);
    member.is_default = i != 0;  // the first is the account itself
    if (i != 0) member.user = absl::StrCat("u", number, "-", i);
  }
  return change;
}

absl::Status on_large_configuration(Run* run, Site& site) {
  const int count = run->settings.pick(100, 9000, 9000);
  ConfigChange put, remove;
  for (int i = 0; i < count; ++i) {
    Qos& qos = put.put.qos.emplace_back();
    qos.name = absl::StrCat("q", i);
    if (i + 1 < count) qos.preempts = {absl::StrCat("q", i + 1)};
  }
  remove.remove = put.put;
  Requests requests(run, &site);
  requests.write(absl::StrCat("configure ", count, " QOS"), put);
  requests.write("remove those QOS", remove);
  constexpr int kAccounts = 6;
  for (int i = 0; i + 1 < kAccounts; ++i)
    RETURN_IF_ERROR(site.write(account_with_users(i, count)).status());
  requests.write(absl::StrCat("add ", count, " users to ", (kAccounts - 1) * count),
                 account_with_users(kAccounts - 1, count));
  requests.read("read that configuration", [](xcecli_ctx_t ctx) {
    ConfigPage page;
    return client::configuration(ctx, &page);
  });
  return requests.status();
}

absl::Status step_clocks(Site& site, JobId waiting) {
  ASSIGN_OR_RETURN(const Job before, site.job(waiting));
  for (int node = 0; node < site.cluster().controllers(); ++node)
    site.cluster().faults(node).set_clock_ms(3'600'000);
  const auto has_moved = [&] {
    const absl::StatusOr<Job> now = site.job(waiting);
    return now.ok() && now->submit_ms != before.submit_ms;
  };
  if (wait_until(has_moved, kPatience)) return absl::OkStatus();
  return absl::DeadlineExceededError("the job's times did not move with the clocks");
}

absl::Status on_many_jobs(Run* run, Site& site) {
  const int jobs = run->settings.pick(3000, 200'000, 1'000'000);
  QueueControl queue;
  queue.queue.name = "long";
  RETURN_IF_ERROR(site.write(queue).status());
  JobSpec spec = sleep_job(1, 1);
  spec.queue = queue.queue.name;
  ASSIGN_OR_RETURN(const JobId first, site.write(spec));
  RETURN_IF_ERROR(site.submit_many(jobs - 1, [&spec](int) { return spec; }));
  wait_idle(&site.cluster());

  Requests requests(run, &site);
  const std::string with = absl::StrCat(" with ", jobs, " jobs");
  requests.read("search for a name" + with, [](xcecli_ctx_t ctx) {
    JobFilter filter;
    filter.name = "none";
    client::JobPage page;
    return client::jobs(ctx, filter, &page);
  });
  requests.read("sum the workload" + with, [](xcecli_ctx_t ctx) {
    WorkloadPage page;
    return client::workload(ctx, &page);
  });
  queue.action = QueueAction::kRemove;
  requests.watch("refuse to remove a queue" + with, [&] {
    return site.write(queue).ok() ? absl::InternalError("it was removed") : absl::OkStatus();
  });
  if (site.cluster().faults(0).works())
    requests.watch("step the clocks" + with, [&] { return step_clocks(site, first); });
  std::vector<JobId> ids(kIdsPerControl);
  std::iota(ids.begin(), ids.end(), first);
  requests.write_until(absl::StrCat("kill ", ids.size(), " of those jobs"),
                       control_of(JobAction::kKill, ids), kUnfinished, jobs - ids.size());
  return requests.status();
}

}  // namespace

absl::Status turns(Run* run) {
  if (run->settings.wants({"turns", "host-turns"})) RETURN_IF_ERROR(on_many_hosts(run));
  if (!run->settings.wants({"turns", "job-turns"})) return absl::OkStatus();
  ASSIGN_OR_RETURN(const auto site, Site::start(run, {3, 0, 1, false, /*is_watched=*/true}));
  for (auto* part : {on_large_array, on_many_jobs, on_large_configuration})
    RETURN_IF_ERROR(part(run, *site));
  return absl::OkStatus();
}

}  // namespace xce::bench::growth
