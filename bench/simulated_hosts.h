// The simulated workers of one cluster: processes of hollow/main.cc. I/O; one thread.
#ifndef XCE_BENCH_SIMULATED_HOSTS_H_
#define XCE_BENCH_SIMULATED_HOSTS_H_

#include <list>
#include <string>

#include "absl/status/status.h"
#include "e2e/framework/cluster.h"

namespace xce::bench {

class SimulatedHosts {
 public:
  struct Counts {  // as xce_hollow prints them
    int in_step = 0, joins = 0, connections = 0, spares = 0, renewals = 0, lost_leases = 0;
  };

  // The cluster must outlive this object.
  SimulatedHosts(e2e::Cluster* cluster, bool tls) : cluster_(cluster), tls_(tls) {}

  static std::string name(int number);
  // Starts the hosts 0 to count - 1, and waits until all have joined. Call it once.
  absl::Status start(int count, int cpus);
  // The sums over all hosts.
  Counts counts() const;

 private:
  absl::Status issue_certificates(const std::string& root, int count) const;

  e2e::Cluster* const cluster_;
  const bool tls_;
  std::list<e2e::Process> processes_;
};

}  // namespace xce::bench

#endif  // XCE_BENCH_SIMULATED_HOSTS_H_
