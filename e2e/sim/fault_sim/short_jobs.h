// A workload of jobs that only wait for a moment, for runs that test the controllers.
#ifndef XCE_E2E_SIM_FAULT_SIM_SHORT_JOBS_H_
#define XCE_E2E_SIM_FAULT_SIM_SHORT_JOBS_H_

#include <memory>
#include <utility>

#include "e2e/sim/fault_sim/hosts/compute_host.h"

namespace xce::sim {

class ShortJobs final : public Workload {
 public:
  explicit ShortJobs(World* world) : world_(world), random_(world->random().fork()) {}

  std::unique_ptr<Program> execute(const Job& /*job*/, ComputeHost* /*host*/, Exit exit) override {
    auto program = std::make_unique<Waiting>();
    world_->after(random_.between(10, 800) * kMs,
                  [alive = std::weak_ptr<bool>(program->alive), exit = std::move(exit)] {
                    if (!alive.expired()) exit(0, 0);
                  });
    return program;
  }
  uint64_t prolog(const Job& /*job*/, ComputeHost* /*host*/) override { return 0; }

 private:
  struct Waiting final : Program {  // it ignores signals
    void signal(int /*number*/) override {}
    void set_stopped(bool /*stopped*/) override {}
    void killed(bool /*power_lost*/) override { alive.reset(); }

    std::shared_ptr<bool> alive = std::make_shared<bool>(true);
  };

  World* const world_;
  Random random_;
};

}  // namespace xce::sim

#endif  // XCE_E2E_SIM_FAULT_SIM_SHORT_JOBS_H_
