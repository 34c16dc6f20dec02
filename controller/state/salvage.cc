#include "controller/state/salvage.h"

#include <algorithm>
#include <map>
#include <set>
#include <utility>

#include "absl/strings/str_cat.h"
#include "controller/state/compat/release_0_1.h"
#include "controller/state/operations/site/queues.h"
#include "controller/state/snapshot.h"
#include "controller/state/tables/held_devices.h"
#include "model/types/job_queues.h"
#include "model/types/pauses.h"

namespace xce::state {
namespace {

// What is there, and what the jobs that can go on hold.
class Survey final : public StateSink {
 public:
  void totals(const SavedTotals&) override {}
  void queue(const Queue& queue) override {
    queues.insert(queue.name);
    if (queue.is_default) default_queue = queue.name;
  }
  void user(const User&) override {}
  void host(const Host& host, bool, JobId) override {
    Host& counted = hosts[host.attrs.name];
    counted = host;
    counted.used_cpus = 0;
    counted.used_memory_mb = 0;
    counted.running_jobs = 0;
    counted.used_gres.clear();
  }
  void outbox(const std::string&, uint64_t) override {}
  void job(const Job& job, bool) override {
    if (!has_hosts(job.state) || !why_lost(job).empty()) return;
    holding.insert(job.id);
    if (job.spec.step) return;  // what a step has is its job's
    size_t place = 0;
    for (const Alloc& alloc : job.allocs) {
      Host& host = hosts[alloc.host];
      host.used_cpus += alloc.cpus - lent_cpus(job, place++);
      host.used_memory_mb += alloc.memory_mb;
      ++host.running_jobs;
      for (const Gres& gres : alloc.gres) {
        const auto same = std::find_if(host.used_gres.begin(), host.used_gres.end(),
                                       [&](const Gres& used) { return used.name == gres.name; });
        const uint32_t added = devices[alloc.host].take(gres);
        if (same != host.used_gres.end())
          same->count += added;
        else
          host.used_gres.push_back({gres.name, added, {}});
      }
    }
  }
  void session(const SavedSession&) override {}
  void key(const SavedKey& key) override { keys.insert({key.user, key.key}); }
  void orphan(const SubmitKeys::Orphan&) override {}
  void reservation(const Reservation&) override {}
  void policy(const Policy& policy) override {
    if (policy.kind == PolicyKind::kPool) pools.insert(policy.pool->name);
  }
  void ledger_line(const LedgerKey&, const LedgerLine&) override {}
  void meter(JobId, const LedgerMeter&) override {}
  void limit(const LimitControl&) override {}

  // Why a job that has hosts cannot go on; empty: it can.
  std::string why_lost(const Job& job) const {
    for (const Alloc& alloc : job.allocs)
      if (hosts.count(alloc.host) == 0) return absl::StrCat("host ", alloc.host, ", where it ran");
    return "";
  }

  std::set<std::string> queues;
  std::string default_queue;
  std::map<std::string, HeldDevices> devices;
  std::map<std::string, Host> hosts;
  std::set<std::string> pools;
  std::set<JobId> holding;
  std::set<std::pair<std::string, Hash128>> keys;
};

class Mender final : public StateBuilder {
 public:
  Mender(const Survey& there, std::vector<std::string>* lost) : there_(there), lost_(lost) {}

  void totals(const SavedTotals& totals) override {
    StateBuilder::totals(totals);
    if (!there_.default_queue.empty()) return;
    Queue queue = first_queue();
    while (there_.queues.count(queue.name) != 0) queue.name += "-new";
    default_queue_ = queue.name;
    this->queue(queue);
    lost_->push_back(absl::StrCat("the default queue; queue ", queue.name, " is now the default"));
  }
  void host(const Host& host, bool shrunk, JobId holder) override {
    Host counted = there_.hosts.at(host.attrs.name);
    if (!host.instance_of_pool.empty() && there_.pools.count(host.instance_of_pool->pool) == 0) {
      lost_->push_back(absl::StrCat("pool ", host.instance_of_pool->pool, " of host ",
                                    host.attrs.name, "; stop its instance by hand"));
      counted.instance_of_pool.clear();
    }
    counted.completing.clear();
    for (const CompletingJob& each : host.completing)
      if (there_.holding.count(each.job) != 0) counted.completing.push_back(each);
    StateBuilder::host(counted, shrunk, there_.holding.count(holder) != 0 ? holder : 0);
  }
  // The instance of a lost host is found again as a stray.
  void policy(const Policy& from) override {
    if (from.kind != PolicyKind::kPool) return StateBuilder::policy(from);
    Pool pool = from.pool;
    pool.status.hosts = pool.status.billed_hosts = 0;
    for (const auto& [name, host] : there_.hosts) {
      if (host.instance_of_pool->pool != pool.name) continue;
      ++pool.status.hosts;
      if (host.instance_of_pool->started_ms != 0) ++pool.status.billed_hosts;
    }
    Policy counted = from;
    counted.pool = std::move(pool);
    StateBuilder::policy(counted);
  }
  void job(const Job& from, bool requeue_wanted) override {
    if (has_hosts(from.state) && there_.holding.count(from.id) == 0) {
      lost_->push_back(absl::StrCat("job ", from.id, ", with ", there_.why_lost(from)));
      return;
    }
    if (is_waiting(from.state) && from.spec.step &&
        there_.holding.count(from.spec.step->job) == 0) {
      lost_->push_back(absl::StrCat("job ", from.id, ", a step of job ", from.spec.step->job,
                                    ", which was also lost"));
      return;
    }
    Job job = from;
    if (!is_ended(job.state) && there_.queues.count(job.spec.queue) == 0) {
      const std::string& queue =
          there_.default_queue.empty() ? default_queue_ : there_.default_queue;
      lost_->push_back(absl::StrCat("queue ", job.spec.queue.c_str(), " of job ", job.id,
                                    "; the job was moved to queue ", queue));
      job.spec.queue = queue;
    }
    const auto is_there = [this](const std::string& name) { return there_.queues.count(name) != 0; };
    const std::vector<std::string>& queues = from.spec.options->queues;
    if (is_waiting(job.state) && !std::all_of(queues.begin(), queues.end(), is_there)) {
      lost_->push_back(absl::StrCat("a queue of job ", job.id, "; it now waits only in queue ",
                                    job.spec.queue));
      job.spec = only_in_queue(job.spec, job.spec.queue);
    }
    if (!is_ended(job.state)) move_parts_of_lost_queues(job);
    if (!job.spec.submit_key.empty() &&
        there_.keys.count({job.spec.user, hash128(job.spec.submit_key)}) == 0 &&
        there_.keys.count({job.spec.user, key_hash_0_1(job.spec.submit_key)}) == 0)
      job.spec.submit_key.clear();
    take_job(std::move(job), requeue_wanted);
  }

 private:
  void move_parts_of_lost_queues(Job& job) {
    if (job.spec.options->parts.empty()) return;
    JobOptions options = job.spec.options;
    for (JobPart& part : options.parts) {
      if (part.queue.empty() || there_.queues.count(part.queue) != 0) continue;
      lost_->push_back(absl::StrCat("queue ", part.queue, " of a part of job ", job.id,
                                    "; the part was moved to queue ", job.spec.queue));
      part.queue = job.spec.queue;
    }
    job.spec.options = std::move(options);
  }

  const Survey& there_;
  std::vector<std::string>* const lost_;
  std::string default_queue_;  // made here
};

}  // namespace

absl::StatusOr<std::unique_ptr<State>> salvaged(const State& holed,
                                                std::vector<std::string>* lost) {
  Survey there;
  holed.save(there);
  Mender mender(there, lost);
  holed.save(mender);
  mender.repair_ledger();
  return mender.finish();
}

}  // namespace xce::state
