// The site's own programs that the controllers run.
#ifndef XCE_E2E_SIM_FAULT_SIM_SYSTEM_SITE_PROGRAMS_H_
#define XCE_E2E_SIM_FAULT_SIM_SYSTEM_SITE_PROGRAMS_H_

#include <algorithm>
#include <utility>
#include <variant>
#include <vector>

#include "controller/filter/judge.h"
#include "controller/service/monitors/fencer.h"
#include "controller/service/request.h"
#include "e2e/sim/fault_sim/system/host_faults.h"
#include "e2e/sim/fault_sim/system/scene.h"
#include "model/fit/parts.h"

namespace xce::sim {

// Powers a host off after a moment, or fails.
class FencingProgram final : public service::Fencer {
 public:
  FencingProgram(Scene* scene, HostFaults* faults)
      : scene_(*scene), faults_(*faults), random_(scene->world.random().fork()) {}

  void start(const service::FenceRequest& request) override {
    if (random_.one_in(4) || scene_.peace) return;
    scene_.world.after(random_.between(10, 1000) * kMs, [this, request] {
      scene_.world.tell("the fencing program powers off " + request.host);
      faults_.power_cycle(request.host, random_.between(200, 5000) * kMs);
      scene_.world.after(random_.below(3 * kSecond),
                         [this, request] { confirmed_.push_back(request); });
    });
  }
  std::vector<service::FenceRequest> take_confirmed() override {
    return std::exchange(confirmed_, {});
  }

 private:
  Scene& scene_;
  HostFaults& faults_;
  Random random_;
  std::vector<service::FenceRequest> confirmed_;
};

// The submit filter rejects banned users, and jobs that ask for too much memory.
inline service::FilterVerdict run_submit_filter(const Scene& scene, service::Request* request) {
  const std::string user = request->who->user;
  return service::judge_request(request, [&](const std::string& /*input*/, Op* op) {
    const auto* const control = std::get_if<JobControl>(op);
    const JobSpec& spec = control != nullptr ? control->modify : std::get<JobSpec>(*op);
    service::FilterVerdict verdict;
    verdict.rejected =
        user != kAdministrator && (scene.banned_since.count(user) != 0 ||
                                   fit::with_largest_part(spec).memory_mb > kFilterMemoryMb);
    if (verdict.rejected) verdict.message = "rejected by the submit filter";
    return verdict;
  });
}

}  // namespace xce::sim

#endif  // XCE_E2E_SIM_FAULT_SIM_SYSTEM_SITE_PROGRAMS_H_
