// Launching jobs, and what must be so for that: a host that can start something, and a lease for
// the jobs that need one. Part of supervisor.h.
//
// A launch that cannot be made now is put off. At the next join it is dropped and, if the job is
// still this host's, observed again: so nothing starts that was given to another host meanwhile.
// While the controllers know that this host can start nothing, it is given back.
#include <spdlog/spdlog.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <random>

#include "absl/strings/str_cat.h"
#include "worker/agent/clock.h"
#include "worker/agent/supervisor.h"

namespace xce::worker {

void Supervisor::renew_now(const RenewLease& renewal) {
  const int64_t until_ms = renewal.until_ms;
  const int64_t now_ms = boot_ms();
  if (until_ms <= now_ms) return;  // the answer took too long
  Lease lease = lease_;
  lease.until_ms = until_ms;
  if (renewal.confirmed_ms != 0 && can_confirm_leases()) lease.confirmed_ms = renewal.confirmed_ms;
  if (now_ms >= lease_.until_ms) {  // a new one: jobs of the last one, if any, are over
    std::random_device random;
    lease.epoch = (uint64_t{random()} << 32) | random() | 1;
  }
  if (!write_lease(options_.data_dir, lease)) {
    spdlog::error("cannot write the lease file in {}: {}; jobs with --requeue will be stopped",
                  options_.data_dir, std::strerror(errno));
    return;
  }
  lease_ = lease;
  launch_put_off();
}

// Launches what can be launched now.
void Supervisor::launch_put_off() {
  std::vector<Launch> put_off;
  put_off.swap(put_off_);
  for (const Launch& each : put_off) {
    bool wanted = false;
    {
      absl::MutexLock lock(&lifecycle_mutex_);
      const LocalJob* job = lifecycle_.find(each.key);
      wanted = job != nullptr && job->phase == Phase::kLaunching;
    }
    if (wanted) launch(each);
  }
}

// A job that was put off and is killed meanwhile ends without having started. False: it is none.
bool Supervisor::end_put_off(Key key) {
  const auto found = std::find_if(put_off_.begin(), put_off_.end(),
                                  [&](const Launch& launch) { return launch.key == key; });
  if (found == put_off_.end()) return false;
  put_off_.erase(found);
  step(Vanished{key, wall_ms(), JobState::kKilled, "killed before it started"});
  return true;
}

void Supervisor::put_off(const Launch& launch) {
  // Given back only once nobody sends jobs here any more: it would just come back.
  if (!health_.fault().empty() && !told_fault_.empty()) {
    step(GivenBack{
        launch.key, wall_ms(),
        absl::StrCat("host ", options_.host, " could not start the job: ", health_.fault())});
    return;
  }
  put_off_.push_back(launch);
}

void Supervisor::look_at_health() {
  health_.look(monotonic_ms(), site_.fault());
  const std::string& now = health_.fault();
  {
    absl::MutexLock lock(&mutex_);
    if (now == fault_) return;
    fault_ = now;
  }
  if (now.empty())
    spdlog::info("this host can start jobs again");
  else
    spdlog::error("this host cannot start jobs and is draining itself: {}", now);
  if (on_fault_) on_fault_();
  if (now.empty()) launch_put_off();
}

void Supervisor::host_failed(const std::string& why) {
  health_.failed(why, monotonic_ms());
  look_at_health();
}

void Supervisor::launch_failed(const Job& job) {
  if (job.spec.step != nullptr) return;  // no queued job is lost
  health_.launch_failed(job.spec.user, job.id, monotonic_ms());
  look_at_health();
}

JobStore::Held Supervisor::held_by(Key job) const {
  absl::MutexLock lock(&lifecycle_mutex_);
  const LocalJob* const local = lifecycle_.find(job);
  return local == nullptr ? JobStore::Held() : JobStore::Held{local->cpus, local->memory_mb};
}

// A step runs where its job does, or on a share of that for itself.
void Supervisor::bind(Key key, Key job, ShepherdSpec* spec) {
  if (options_.processors == nullptr) return;
  spec->job_processors = options_.processors->take(job, {}, spec->job_cpus);
  const Step* const step = spec->job.spec.step.get();
  if (step != nullptr && step->share == StepShare::kExact)
    spec->processors = options_.processors->take(key, job, spec->job.spec.cpus);
  if (spec->processors.empty()) spec->processors = spec->job_processors;
}

// Nothing of it runs here any more.
void Supervisor::release(Key key) {
  if (options_.processors != nullptr) options_.processors->give_back(key);
  private_tmp_.remove(key);
  site_.leave(key);
}

void Supervisor::launch(const Launch& launch) {
  look_at_health();
  if (!health_.fault().empty() || (launch.job.spec.requeue && boot_ms() >= lease_.until_ms)) {
    put_off(launch);
    return;
  }
  // The resources of an abandoned attempt may have been given to this job.
  if (launch.job.spec.step == nullptr && may_have_remains()) {
    waits_for_remains_ = true;
    put_off_.push_back(launch);
    return;
  }
  std::optional<UserOnHost> user = options_.jobs.all_as;
  if (options_.jobs.submitters != nullptr) {
    const JobSpec& spec = launch.job.spec;
    const auto found = options_.jobs.submitters->find(spec.uid, spec.gid);
    if (!found) {
      put_off_.push_back(launch);  // until the name services answer
      return;
    }
    if (!found->ok()) {
      host_failed(std::string(found->status().message()));
      put_off(launch);
      return;
    }
    const std::string refused = refusal(options_.jobs, options_.host, spec, **found);
    if (!refused.empty()) {
      if ((*found)->name.empty()) launch_failed(launch.job);  // user lookup may be broken here
      step(Exited{launch.key, wall_ms(), JobState::kFailed, 1, 0, {}, refused, Why::kLaunch});
      return;
    }
    user = **found;
  }
  const Key of_step = job_of_step(launch.job), job = of_step.job != 0 ? of_step : launch.key;
  const JobStore::Held held = held_by(job);
  ShepherdSpec spec = store_.spec_of(launch.job, user, held);
  if (!site_.prepare(job, spec)) {
    put_off_.push_back(launch);  // until the site's prolog has ended
    return;
  }
  if (held.cpus != 0) bind(launch.key, job, &spec);
  spec.lease_epoch = lease_.epoch;
  spec.must_isolate_gpus = options_.jobs.isolates_gpus;
  spec.private_tmp = private_tmp_.dir(job);
  const std::vector<std::string> hosts = hosts_of(launch.job);
  absl::Status status = private_tmp_.create(job, !hosts.empty() && hosts.front() != options_.host);
  const auto& body = launch.job.spec.body;
  if (status.ok()) status = store_.create(launch.key, spec, body ? body->script : "");
  if (!status.ok()) {
    host_failed(std::string(status.message()));
    put_off(launch);
    return;
  }
  tracks_[launch.key] = Track{};
  outbox_->add_launch(launch.key, boot_id_);
  to_ask_.push_back(launch.key);
}

}  // namespace xce::worker
