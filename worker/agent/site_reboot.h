// Runs the site's reboot program (--reboot-program) on a thread of its own. The file DATA/reboot
// records its last success, so that a restarted worker does not repeat it. For one thread.
#ifndef XCE_WORKER_AGENT_SITE_REBOOT_H_
#define XCE_WORKER_AGENT_SITE_REBOOT_H_

#include <chrono>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "worker/agent/supervisor_loop.h"
#include "worker/lifecycle/reboot_orders.h"

namespace xce::worker {

class SiteReboot final : public RebootProgram {
 public:
  struct Settings {
    std::vector<std::string> command;  // the path, then its arguments
    std::string host, boot_id, data_dir;
    std::chrono::milliseconds limit{0};
  };
  SiteReboot(Settings settings, const SupervisorLoop* supervisor)
      : settings_(std::move(settings)), supervisor_(supervisor) {}

  bool host_is_idle() override;
  void start(Index order) override;
  std::string failure() override;

 private:
  struct Outcome;  // outlives this object while the program runs

  const Settings settings_;
  const SupervisorLoop* const supervisor_;
  std::shared_ptr<Outcome> outcome_;
};

}  // namespace xce::worker

#endif  // XCE_WORKER_AGENT_SITE_REBOOT_H_
