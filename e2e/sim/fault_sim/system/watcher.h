// A user who follows all events, as the dashboard does, and fetches the jobs again after a gap.
#ifndef XCE_E2E_SIM_FAULT_SIM_SYSTEM_WATCHER_H_
#define XCE_E2E_SIM_FAULT_SIM_SYSTEM_WATCHER_H_

#include <map>
#include <optional>
#include <string>

#include "e2e/sim/fault_sim/system/scene.h"
#include "libxce/client/reflector.h"

namespace xce::sim {

class Watcher final : public client::Reflector::Member {
 public:
  Watcher(Scene* scene, const std::string& user);
  ~Watcher() override;

  // A visible job whose state in this user's copy is not the current one, or 0.
  JobId outdated_job() const;

 private:
  struct Copy {
    Index modify_index = 0;
    JobState state = JobState::kPending;
  };

  int hello(bool* joined) override;
  int join(Index* revision) override;
  int take_state(Index from) override;
  void event(Index revision, Push push) override;
  void take(const Job& record);

  Scene& scene_;
  const Subject user_;
  const Clock clock_;
  Process process_;
  client::Link* link_ = nullptr;
  client::Reflector* reflector_ = nullptr;
  std::map<JobId, Copy> jobs_;
};

}  // namespace xce::sim

#endif  // XCE_E2E_SIM_FAULT_SIM_SYSTEM_WATCHER_H_
