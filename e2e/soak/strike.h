// Does to a cluster what the plan says, and mends it again. I/O, one thread.
#ifndef XCE_E2E_SOAK_STRIKE_H_
#define XCE_E2E_SOAK_STRIKE_H_

#include <functional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "e2e/framework/cluster.h"
#include "e2e/soak/plan.h"

namespace xce::e2e {

struct Daemon {
  std::string name;
  Process* process;
  std::function<absl::Status()> start;
  int node;  // as Cluster::set_node() knows it
};

class Striker {
 public:
  using Pause = std::function<void(int ms)>;  // may return early
  using Wrong = std::function<void(const std::string& what)>;

  Striker(Cluster* cluster, Pause pause, Wrong wrong)
      : cluster_(*cluster), pause_(std::move(pause)), wrong_(std::move(wrong)) {}

  std::vector<Daemon> all();
  // The daemons that a fault is for, now that this controller leads.
  std::vector<Daemon> victims(const Fault& fault, int primary);
  // From the begin of a fault to its end.
  void strike(const Fault& fault, const std::vector<Daemon>& who, int primary);

 private:
  Daemon controller(int i);
  Daemon worker(int i);
  Daemon scheduler(int i);
  void stop_and_start(const std::vector<Daemon>& who, const Fault& fault);
  void begin(const Fault& fault, const Daemon& daemon, int primary);
  void end(const Fault& fault, const Daemon& daemon);

  Cluster& cluster_;
  const Pause pause_;
  const Wrong wrong_;
};

}  // namespace xce::e2e

#endif  // XCE_E2E_SOAK_STRIKE_H_
