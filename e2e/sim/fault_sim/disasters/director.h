// Carries out the acts of a plan, and causes its faults.
#ifndef XCE_E2E_SIM_FAULT_SIM_DISASTERS_DIRECTOR_H_
#define XCE_E2E_SIM_FAULT_SIM_DISASTERS_DIRECTOR_H_

#include <cstdint>
#include <functional>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "e2e/sim/fault_sim/disasters/controllers.h"
#include "e2e/sim/fault_sim/disasters/scene.h"
#include "e2e/sim/fault_sim/scheduler_host.h"

namespace xce::sim::disasters {

class Director {
 public:
  // Requests are sent by threads of `login`. All must outlive this object.
  Director(Scene* scene, Process* login, Controllers* controllers,
           const std::vector<std::unique_ptr<SchedulerHost>>* schedulers)
      : scene_(*scene), login_(*login), controllers_(*controllers), schedulers_(*schedulers) {}

  void perform(const PlannedAct& act);
  // Restarts the workers whose resources have changed, with those that they had at first.
  void return_resources();

 private:
  struct Backup {
    std::string file;
    uint64_t began = 0, ended = 0;
  };

  void narrate(const std::string& what);
  void back_up();
  void lose_controllers(Random random, bool restores);
  void restore(Random random);
  void rebuild_controllers(Random random);
  void lose_two_disks(Random random);
  void start_beside_survivor(size_t survivor, uint64_t duration);
  void continue_from(size_t survivor, Index had, uint64_t stopped, Random random);
  void rename_host(Random random);
  void cut_off_host(Random& random);
  void step_clock(Random& random);
  void move_data_directory(Random& random);
  void change_resources(Random& random);
  void restart_daemon(Random& random);
  ComputeHost& some_host(Random& random);
  // Kills the worker, calls `change`, and starts the worker a little later.
  void restart_worker(ComputeHost& host, uint64_t delay, const std::function<void()>& change);
  void end_controller_outage();

  Scene& scene_;
  Process& login_;
  Controllers& controllers_;
  const std::vector<std::unique_ptr<SchedulerHost>>& schedulers_;
  std::vector<Backup> backups_;
  std::set<size_t> restored_backups_;
  std::set<std::string> changed_hosts_;
  bool controllers_busy_ = false;  // with one disaster at a time
  size_t controller_outage_ = 0;   // in Scene::outages
  bool clock_is_wrong_ = false;
  bool is_renaming_ = false;
};

// A host's usual `gres` setting.
std::vector<Gres> usual_gres();

}  // namespace xce::sim::disasters

#endif  // XCE_E2E_SIM_FAULT_SIM_DISASTERS_DIRECTOR_H_
