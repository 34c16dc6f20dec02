// The machines of the controllers: their clocks, and the clusters that run on them in turn.
#ifndef XCE_E2E_SIM_FAULT_SIM_DISASTERS_CONTROLLERS_H_
#define XCE_E2E_SIM_FAULT_SIM_DISASTERS_CONTROLLERS_H_

#include <cstdint>
#include <functional>
#include <memory>
#include <vector>

#include "e2e/sim/fault_sim/disasters/backups.h"
#include "e2e/sim/fault_sim/disasters/scene.h"

namespace xce::sim::disasters {

class Controllers {
 public:
  explicit Controllers(Scene* scene) : scene_(*scene), offsets_ms_(scene->plan.controllers) {}

  // These four require that no cluster runs, and set Scene::cluster.
  // Starts all controllers with empty disks and their usual flags.
  void found(Cluster::Origin origin);
  // Starts the first controller on a restored backup, and the others with --join. Returns the state
  // that the backup holds.
  absl::StatusOr<std::unique_ptr<state::State>> restore(const RestoreRequest& request);
  // The same with the log of one controller of the last cluster, counted from 0.
  absl::StatusOr<std::unique_ptr<state::State>> continue_from(size_t survivor);
  // Starts them on the disks of an earlier cluster.
  void start(Cluster* cluster);

  // Starts that controller with its disk, and the others as the founders of a new cluster, which it
  // returns. Scene::cluster stays.
  Cluster& found_beside(size_t survivor);
  void stop(bool power_cut);
  // Sets the clock of a controller, counted from 0, to the true time plus the offset.
  void set_clock(size_t controller, int64_t offset_ms);

 private:
  Cluster& add_cluster(Cluster::Origin origin);
  absl::StatusOr<std::unique_ptr<state::State>> start_restored(
      const std::function<absl::StatusOr<BackupContents>()>& read, bool keep_pending);
  consensus::Options options_of(int id, Cluster::Origin origin) const;

  Scene& scene_;
  std::vector<int64_t> offsets_ms_;
  std::vector<std::unique_ptr<Cluster>> clusters_;
};

consensus::Peer controller_numbered(int id);

}  // namespace xce::sim::disasters

#endif  // XCE_E2E_SIM_FAULT_SIM_DISASTERS_CONTROLLERS_H_
