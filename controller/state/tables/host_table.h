// The host table. What a host has in use is the sum of the allocations of the jobs that hold it,
// less the CPUs that they have lent. A GPU that several jobs share counts once. PURE.
#ifndef XCE_CONTROLLER_STATE_TABLES_HOST_TABLE_H_
#define XCE_CONTROLLER_STATE_TABLES_HOST_TABLE_H_

#include <cstddef>
#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "controller/state/tables/held_devices.h"
#include "common/base/version.h"
#include "model/types/host.h"
#include "model/types/job.h"

namespace xce::state {

class HostTable {
 public:
  const std::map<std::string, Host>& all() const { return hosts_; }
  Host* find(const std::string& name);
  const Host* find(const std::string& name) const;

  Host& add(const HostAttrs& attrs);
  void remove(const std::string& name);  // its outbox sequence is remembered

  // Whether the host is up and has alloc free. exclusive: for a job that wants the host for itself.
  // From rule::kChosenDevices on, the devices that alloc names must have room.
  bool fits(const Alloc& alloc, bool exclusive, ClusterVersion version) const;
  // Chooses which of the host's generic resources alloc gets: the lowest free ones. From
  // rule::kChosenDevices on, those that it names already stay.
  void choose_indices(Alloc* alloc, ClusterVersion version) const;
  void allocate(const Alloc& alloc, JobId job, bool exclusive);
  void release(const Alloc& alloc, JobId job, uint32_t lent_cpus = 0);

  // See operations/jobs/attempts/lent_cpus.h.
  void lend(Host& host, JobId job, uint32_t cpus);
  // Takes back as many of the job's lent CPUs as are free. Returns how many remain lent.
  uint32_t reclaim(const std::string& name, JobId job, uint32_t lent_cpus);
  std::vector<JobId> lenders(const std::string& name) const;

  uint64_t outbox_applied(const std::string& name) const;
  // The job that has the host for itself, or 0.
  JobId exclusive_holder(const std::string& name) const;
  // Whether the host came back, or told, smaller than what its jobs already held: then it may be
  // over-allocated for a while.
  bool has_shrunk(const std::string& name) const { return shrunk_.count(name) != 0; }
  void note_size(const Host& host);  // to be called when its attributes changed
  const std::map<std::string, JobId>& exclusive_holders() const { return exclusive_; }
  const std::map<std::string, uint64_t>& removed_outboxes() const { return removed_outboxes_; }

  // From a snapshot.
  void restore(const Host& host, bool shrunk, JobId holder);
  void restore_indices(const Alloc& alloc) { take_devices(alloc); }
  void restore_lender(const std::string& name, JobId job) { lenders_.emplace(name, job); }
  void restore_outbox(const std::string& name, uint64_t seq) { removed_outboxes_[name] = seq; }

 private:
  // Returns the resources that were entirely free before.
  std::vector<Gres> take_devices(const Alloc& alloc);
  const HeldDevices& devices_of(const std::string& host) const;

  std::map<std::string, Host> hosts_;
  std::map<std::string, HeldDevices> devices_;  // by host
  std::map<std::string, JobId> exclusive_;
  std::set<std::string> shrunk_;
  std::set<std::pair<std::string, JobId>> lenders_;
  // A host that was removed and comes back goes on counting its reports where it left off.
  std::map<std::string, uint64_t> removed_outboxes_;
};

// A host's resources of one name are told apart up to this many (gpus are, licences need not be).
inline constexpr uint32_t kMaxIndexed = 1024;
// Kinds of resources that a host's jobs hold. A host may rename what it has while they do; the wire
// takes no more than this (model/wire/codec.cc).
inline constexpr size_t kMaxKindsInUse = 1024;

uint32_t count_of(const std::vector<Gres>& gres, const std::string& name);

}  // namespace xce::state

#endif  // XCE_CONTROLLER_STATE_TABLES_HOST_TABLE_H_
