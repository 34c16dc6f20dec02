// Who goes first by fair share. PURE. Made anew for each walk over waiting jobs.
//
// Each account has its shares of what its parent has, each user of what the account has. Level by
// level, from the root down, the one goes first that used less for its shares: so nobody can gain
// by what others in the same account do, and no account by having many users. Without accounts all
// users have equal shares. A user or account with Association::parent_shares is no level of its own.
#ifndef XCE_SCHEDULER_POLICY_SHARES_FAIR_TREE_H_
#define XCE_SCHEDULER_POLICY_SHARES_FAIR_TREE_H_

#include <cstdint>

#include "absl/container/inlined_vector.h"
#include "scheduler/policy/shares/lookup_map.h"
#include "scheduler/policy/shares/accounts.h"
#include "scheduler/policy/shares/fair_share.h"

namespace xce::sched {

class FairTree {
 public:
  // Usage for each share, a level each. The smaller one goes first.
  using Rank = absl::InlinedVector<double, 3>;

  // Both must outlive it.
  FairTree(const FairShare& usage, const Accounts& accounts, int64_t now_ms);
  Rank rank(const Member& who) const;  // without fair share: the same for all
  // Counts more usage, in this tree alone.
  void charge(const Member& who, double unit_s);
  // Decayed usage of an account, or of a user in one.
  double used(const Member& who) const;

 private:
  struct Used {
    double decayed_s = 0;
    double charged_s = 0;  // whole numbers, so that one charge gives the same rank as its parts
  };

  const FairShare& usage_;
  const Accounts& accounts_;
  const int64_t now_ms_;
  LookupMap<Member, Used, MemberHash> used_;  // without accounts: only what was charged, by user
};

}  // namespace xce::sched

#endif  // XCE_SCHEDULER_POLICY_SHARES_FAIR_TREE_H_
