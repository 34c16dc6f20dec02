// The simulated hosts: how the scheduler sees them, and what a trace's job asks of them. PURE.
#ifndef XCE_SCHEDULER_TRACE_SIM_MACHINE_H_
#define XCE_SCHEDULER_TRACE_SIM_MACHINE_H_

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "model/types/host.h"
#include "scheduler/trace_sim/trace.h"

namespace xce::sched {

// Hosts named n1, n2 and so on.
std::vector<TraceHost> equal_hosts(uint32_t count, uint32_t cpus, uint32_t gpus = 0);
// Appends copies of the hosts, taken in turn. Copies of one rack's hosts get a new rack.
void add_copies(size_t count, std::vector<TraceHost>* hosts);
// Replaces the locations, filling one rack after another.
void put_into_racks(uint32_t rack_size, std::vector<TraceHost>* hosts);

// GPUs on one host of a request or an allocation, where a fraction counts as such.
double gpu_amount(const std::vector<Gres>& gres);

class Machine {
 public:
  Machine(std::vector<TraceHost> hosts, uint32_t units_per_cpu);

  const std::vector<TraceHost>& hosts() const { return hosts_; }
  // hosts().size() if there is no such host.
  size_t position_of(const std::string& name) const;
  Host record_of(size_t position, bool with_location) const;
  uint64_t cpu_units() const { return cpu_units_; }
  double gpus() const { return gpus_; }

  JobSpec spec_of(const TraceJob& job) const;
  // Whether no placement of a job on this many hosts could use fewer racks.
  bool is_on_fewest_racks(const std::vector<Alloc>& allocs) const;
  size_t racks() const { return rack_sizes_.size(); }

 private:
  const std::vector<TraceHost> hosts_;
  const uint32_t units_per_cpu_;
  std::map<std::string, size_t> positions_;
  std::vector<size_t> rack_sizes_;  // largest first
  uint64_t cpu_units_ = 0;
  double gpus_ = 0;
  uint32_t most_gpus_per_host_ = 1;
};

}  // namespace xce::sched

#endif  // XCE_SCHEDULER_TRACE_SIM_MACHINE_H_
