// The cluster's racks, and the groups that they form (model/types/rack_rules.h). PURE.
#ifndef XCE_SCHEDULER_POLICY_HOSTS_RACKS_H_
#define XCE_SCHEDULER_POLICY_HOSTS_RACKS_H_

#include <array>
#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "model/types/rack_rules.h"

namespace xce::sched {

// A snapshot that never changes, so another thread may read it.
struct Network {
  struct Rack {
    std::string location;
    uint32_t usable_hosts = 0;
    bool has_unusable_busy_host = false;
    // Per level, the place of the first rack in the same group.
    std::array<uint32_t, kClusterLevel + 1> groups = {};
  };
  std::vector<Rack> racks;       // in network order
  std::vector<uint32_t> places;  // in `racks`, by the rack's number
  uint32_t top_level = 0;        // the lowest level at which all racks are in one group
  std::vector<uint32_t> block_sizes;
};

// Numbers the racks and counts their hosts.
class Racks {
 public:
  static constexpr uint32_t kUnlocated = 0;  // the number of the rack ""

  // How a host counts in its rack.
  struct Member {
    uint32_t rack = kUnlocated;
    bool usable = false;
    bool idle = true;
  };

  Racks() { number_of(""); }

  uint32_t number_of(const std::string& location);
  const std::string& location_of(uint32_t rack) const { return locations_[rack]; }
  void add(const Member& host) { count(host, 1); }
  void remove(const Member& host) { count(host, -1); }
  void set_block_sizes(std::vector<uint32_t> sizes);

  uint32_t idle_hosts(uint32_t rack) const { return counts_[rack].idle; }  // usable ones
  bool any_host_located() const { return located_hosts_ != 0; }
  std::shared_ptr<const Network> network() const;

 private:
  struct Counts {
    uint32_t hosts = 0, usable = 0, idle = 0, unusable_busy = 0;
  };
  void count(const Member& host, int by);
  bool is_outdated(uint32_t rack) const;

  std::map<std::string, uint32_t, NetworkOrder> numbers_;
  std::vector<Counts> counts_;          // by number
  std::vector<std::string> locations_;  // likewise
  uint32_t located_hosts_ = 0;
  std::vector<uint32_t> block_sizes_;
  // Most changes of a host leave the network as it is, so it is only compared when it is needed.
  mutable std::shared_ptr<const Network> network_;
  mutable std::vector<uint32_t> touched_;  // racks
};

}  // namespace xce::sched

#endif  // XCE_SCHEDULER_POLICY_HOSTS_RACKS_H_
