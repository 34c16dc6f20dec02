#include "e2e/sim/fault_sim/disasters/controllers.h"

#include <utility>

#include "absl/strings/str_cat.h"
#include "controller/survivor_log.h"
#include "e2e/sim/fault_sim/disasters/observer.h"

namespace xce::sim::disasters {

consensus::Peer controller_numbered(int id) {
  return {static_cast<uint64_t>(id), absl::StrCat("node-", id), static_cast<uint16_t>(id)};
}

consensus::Options Controllers::options_of(int id, Cluster::Origin origin) const {
  const bool restored = origin == Cluster::Origin::kRestore;
  consensus::Options options;
  for (int founder = 1; founder <= (restored ? 1 : scene_.plan.controllers); ++founder)
    options.peers.push_back(controller_numbered(founder));
  options.join = restored && id != 1;
  const consensus::Peer self = controller_numbered(id);
  options.self = self.id;
  options.advertise_host = self.host;
  options.advertise_port = self.port;
  options.data_dir = "/data";
  options.segment_bytes = 64 << 10;
  options.snapshot_log_bytes = 100 << 10;
  return options;
}

Cluster& Controllers::add_cluster(Cluster::Origin origin) {
  Cluster& cluster = *clusters_.emplace_back(std::make_unique<Cluster>(&scene_.world, origin));
  cluster.oracle.set_observer([this, &cluster](const Entry& entry, const state::Applied& applied) {
    for (const Event& event : applied.events)
      if (const auto* const job = std::get_if<Job>(&event))
        observe_job(scene_, cluster, entry, *job);
  });
  service::ServiceOptions service;
  service.lease_ms = scene_.plan.lease_ms;
  for (int id = 1; id <= scene_.plan.controllers; ++id) {
    Machine& machine = *cluster.machines.emplace_back(std::make_unique<Machine>(
        &scene_.world, &scene_.network, &cluster.oracle, &cluster.acks, options_of(id, origin),
        /*members_change=*/origin == Cluster::Origin::kRestore));
    machine.set_service_options(service);
    machine.jump_wall_clock(offsets_ms_[id - 1]);
  }
  return cluster;
}

void Controllers::found(Cluster::Origin origin) { start(&add_cluster(origin)); }

Cluster& Controllers::found_beside(size_t survivor) {
  Cluster& empty = add_cluster(Cluster::Origin::kEmptyDisks);
  for (size_t i = 0; i < empty.machines.size(); ++i) {
    Machine& machine = *(i == survivor ? *scene_.cluster : empty).machines[i];
    machine.meet_other_cluster();
    machine.start();
  }
  return empty;
}

absl::StatusOr<std::unique_ptr<state::State>> Controllers::restore(const RestoreRequest& request) {
  return start_restored([&] { return read_from_memory(request.file, request.accept_loss); },
                        request.keep_pending);
}

absl::StatusOr<std::unique_ptr<state::State>> Controllers::continue_from(size_t survivor) {
  Machine& machine = *scene_.cluster->machines[survivor];
  consensus::Options options = options_of(static_cast<int>(machine.id()), scene_.cluster->origin);
  options.fs = &machine.disk();
  const auto read = [&]() -> absl::StatusOr<BackupContents> {
    auto log = read_survivor_log(options, [] { return ~Index{0}; });
    machine.disk().process_ended();
    if (!log.ok()) return log.status();
    return std::move(log->contents);
  };
  return start_restored(read, /*keep_pending=*/false);
}

absl::StatusOr<std::unique_ptr<state::State>> Controllers::start_restored(
    const std::function<absl::StatusOr<BackupContents>()>& read, bool keep_pending) {
  Cluster& cluster = add_cluster(Cluster::Origin::kRestore);
  Clock clock(&scene_.world);
  clock.set_wall_offset_ms(offsets_ms_[0]);
  absl::StatusOr<RestoredStates> states;
  Process(&scene_.world, &clock).enter([&] {
    absl::StatusOr<BackupContents> backup = read();
    states = !backup.ok()
                 ? backup.status()
                 : restore_backup(*std::move(backup), keep_pending, options_of(1, cluster.origin),
                                  &cluster.machines[0]->disk());
  });
  cluster.machines[0]->disk().process_ended();
  if (!states.ok()) return states.status();
  cluster.oracle.begin_with(states->restored.get());
  for (const Job* const job : cluster.state().jobs({}, SIZE_MAX).jobs)
    cluster.records[job->id] = *job;
  start(&cluster);
  return std::move(states->saved);
}

void Controllers::start(Cluster* cluster) {
  scene_.cluster = cluster;
  for (const auto& machine : cluster->machines) machine->start();
}

void Controllers::stop(bool power_cut) {
  for (const auto& machine : scene_.cluster->machines)
    power_cut ? machine->lose_power() : machine->kill();
}

void Controllers::set_clock(size_t controller, int64_t offset_ms) {
  const int64_t step_ms = offset_ms - std::exchange(offsets_ms_[controller], offset_ms);
  for (const auto& cluster : clusters_) cluster->machines[controller]->jump_wall_clock(step_ms);
}

}  // namespace xce::sim::disasters
