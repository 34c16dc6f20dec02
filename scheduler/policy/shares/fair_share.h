// How much of the cluster each user has had lately, for fair share; fair_tree.h makes an order of
// it. PURE; the time comes with what is told.
//
// Usage is in billing units multiplied by seconds, and halves with each half-life. Between reads of
// the ledger, a member's usage u follows du/dt = units - u * ln 2 / half_life. That
// has a closed form: it takes constant room and time a member, whatever ran, and the order in which
// starts and ends are told does not matter. (Kay and Lauder, "A fair share scheduler", 1988.)
#ifndef XCE_SCHEDULER_POLICY_SHARES_FAIR_SHARE_H_
#define XCE_SCHEDULER_POLICY_SHARES_FAIR_SHARE_H_

#include <cstdint>
#include <map>
#include <tuple>

#include "scheduler/policy/hosts/host_reservation.h"

namespace xce::sched {

struct Member {  // a user in an account, or in none
  NameId user = 0, account = 0;
  friend bool operator<(const Member& a, const Member& b) {
    return std::tie(a.user, a.account) < std::tie(b.user, b.account);
  }
  friend bool operator==(const Member& a, const Member& b) {
    return a.user == b.user && a.account == b.account;
  }
};

// For maps that are only searched. Their order must not decide anything.
struct MemberHash {
  size_t operator()(const Member& who) const { return size_t{who.user} * 1'000'003 + who.account; }
};

class FairShare {
 public:
  // 0: fair share is off, and everybody's usage is 0.
  explicit FairShare(int64_t half_life_ms = 0) : half_life_ms_(half_life_ms) {}

  bool on() const { return half_life_ms_ > 0; }
  // Replaces all usage up to at_ms with the ledger's. Running jobs keep counting from then on.
  void set_usage(const std::map<Member, double>& usage, int64_t at_ms);
  // A job of this member holds this number of billing units since from_ms.
  void start(const Member& who, double units, int64_t from_ms);
  // A job that was passed to start() releases its units at until_ms; pass the same units
  // as at its start. With until_ms == from_ms it is as if it had never run.
  void end(const Member& who, double units, int64_t until_ms);
  // Decayed usage at that time (never earlier than the last change).
  double usage(const Member& who, int64_t now_ms) const;
  // The same of a user in all accounts together.
  double usage_of_user(NameId user, int64_t now_ms) const;
  // Calls each(member, usage) for everybody who has used anything.
  template <typename Each>
  void each(int64_t now_ms, Each each) const {
    for (const auto& [who, used] : members_) each(who, value(used, now_ms));
  }

 private:
  struct Used {
    double unit_s = 0;  // decayed, at at_ms
    int64_t at_ms = 0;
    int64_t thousandths = 0;  // of the units that are held now; whole, so that they cancel out
  };
  // What is left after so long of one unit-second.
  double decay(int64_t ms) const;
  // What one unit used all that time is worth at its end.
  double accrued(int64_t ms) const;
  double value(const Used& used, int64_t at_ms) const;
  void change(const Member& who, double units, int64_t time_ms);

  int64_t half_life_ms_;
  int64_t ledger_ms_ = INT64_MIN;  // of the last set_usage()
  std::map<Member, Used> members_;
};

}  // namespace xce::sched

#endif  // XCE_SCHEDULER_POLICY_SHARES_FAIR_SHARE_H_
