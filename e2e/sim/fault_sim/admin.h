// A person who adds, removes and replaces controllers while everything else goes on: one request
// after the other, each asked again until it is known to be done or refused.
#ifndef XCE_E2E_SIM_FAULT_SIM_ADMIN_H_
#define XCE_E2E_SIM_FAULT_SIM_ADMIN_H_

#include <cstdint>
#include <memory>
#include <set>
#include <vector>

#include "absl/status/status.h"
#include "controller/consensus/core/members.h"
#include "e2e/sim/fault_sim/machine.h"

namespace xce::sim {

// One list of voters.
struct Electorate {
  size_t voters = 0;
  std::set<HostId> able;  // those that have not lost their disks
};

class Admin {
 public:
  // Those of `machines` from `founders` on are spare: they wait to be taken in.
  Admin(World* world, std::vector<std::unique_ptr<Machine>>* machines, size_t founders);

  // Now and then a request, until `until`.
  void start(uint64_t until);
  // One request now, about a random machine. False if none is suitable.
  bool request(consensus::MemberChange::Action action);
  // The lists of voters that some controller may count by: before, during and after the request.
  std::vector<Electorate> electorates() const;
  // The last request has come to its end, and all members are voters.
  bool idle() const;
  // Whether that machine is a member, by what the last request came to.
  bool is_member(const Machine& machine) const { return members_.find(machine.id()) != nullptr; }
  uint64_t changes() const { return changes_; }

 private:
  void next();
  Machine* pick(bool member);
  Machine* serving() const;
  void wipe(Machine* machine);
  void ask();
  void answered(uint64_t asked, const absl::Status& status, const consensus::Members& members);
  void look_again();
  void check(const consensus::Members& members);
  void finished(const consensus::Members& members);

  World* const world_;
  std::vector<std::unique_ptr<Machine>>* const machines_;
  Random random_;
  consensus::Members members_;  // as the last answer had them
  bool requesting_ = false;
  consensus::MemberChange request_;
  uint64_t asked_ = 0;  // counts; answers to older questions do not count
  uint64_t until_ = 0;
  uint64_t changes_ = 0;
};

}  // namespace xce::sim

#endif  // XCE_E2E_SIM_FAULT_SIM_ADMIN_H_
