// Accounts, what is part of them, and whose jobs count against which limit. PURE.
#ifndef XCE_SCHEDULER_POLICY_SHARES_ACCOUNTS_H_
#define XCE_SCHEDULER_POLICY_SHARES_ACCOUNTS_H_

#include <cstdint>
#include <map>
#include <tuple>
#include <utility>

#include "model/accounting/inheritance.h"
#include "model/types/policy.h"
#include "scheduler/policy/shares/lookup_map.h"
#include "scheduler/policy/shares/fair_share.h"

namespace xce::sched {

// The tree of accounts, with users as its leaves. An account is the member {0, account}.
class Accounts {
 public:
  Accounts() = default;
  Accounts(const Accounts&) = delete;
  Accounts& operator=(const Accounts&) = delete;

  bool empty() const { return entries_.empty(); }
  void put(const Member& who, const Association& association, NameId parent) {
    Entry& entry = entries_[who] = {association, parent};
    index_[who] = &entry;
  }
  void remove(const Member& who) {
    index_.erase(who);
    entries_.erase(who);
  }
  // Null: not known.
  const Association* find(const Member& who) const {
    const auto it = index_.find(who);
    return it == index_.end() ? nullptr : &it->second->first;
  }
  // What an account is part of; 0: nothing.
  NameId parent(const Member& who) const {
    const auto it = index_.find(who);
    return it == index_.end() ? 0 : it->second->second;
  }
  // Calls each(member, association or null) for the member, its account, the one that this is part
  // of, and so on.
  template <typename Each>
  void each_up(Member who, Each each) const {
    for (int level = 0; level < kMostLevels && (who.user != 0 || who.account != 0); ++level) {
      const auto it = index_.find(who);
      const bool known = it != index_.end();
      each(who, known ? &it->second->first : nullptr);
      who = {0, who.user != 0 ? who.account : known ? it->second->second : 0};
    }
  }
  AccountChain chain(const Member& who) const {
    AccountChain links;
    each_up(who, [&links](const Member&, const Association* link) {
      if (link != nullptr) links.push_back(link);
    });
    return links;
  }
  template <typename Each>  // each(member, association)
  void each(Each each) const {
    for (const auto& [who, entry] : entries_) each(who, entry.first);
  }

 private:
  static constexpr int kMostLevels = kMaxAccountDepth + 1;  // should they form a ring
  using Entry = std::pair<Association, NameId>;  // with the parent
  std::map<Member, Entry> entries_;
  LookupMap<Member, const Entry*, MemberHash> index_;
};

// Whose running jobs are counted together: those in a queue or an account, with a QOS, of an array;
// or what one user has there.
struct Holder {
  enum Kind : uint8_t { kQueue, kAccount, kQos, kArray } kind = kQueue;
  uint64_t name = 0;  // a NameId; of an array its id
  NameId user = 0;    // 0: all of them
  NameId account = 0;  // of a QOS: only the jobs of this account
  // Of a user with limits per queue: only the jobs in this queue, or in all queues without such.
  NameId queue = 0;
  static constexpr NameId kOtherQueues = ~NameId{0};
  friend bool operator<(const Holder& a, const Holder& b) {
    return std::tie(a.kind, a.name, a.user, a.account, a.queue) <
           std::tie(b.kind, b.name, b.user, b.account, b.queue);
  }
};

}  // namespace xce::sched

#endif  // XCE_SCHEDULER_POLICY_SHARES_ACCOUNTS_H_
