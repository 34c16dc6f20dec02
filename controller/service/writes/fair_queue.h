// A queue that is fair to its senders (start-time fair queueing): next comes an item of the sender
// that has used the least lately. Each sender's account rises by what its items cost; a sender that
// comes back after a pause begins where the others are, so that a pause saves up nothing. Among
// equals daemons come before people. PURE.
//
// Each worker is a sender, so a report from each of 10,000 hosts would come before anybody else's
// next item. While many workers wait, the other senders therefore overtake them, as long as they use
// at most an eighth of what the workers use.
#ifndef XCE_CONTROLLER_SERVICE_WRITES_FAIR_QUEUE_H_
#define XCE_CONTROLLER_SERVICE_WRITES_FAIR_QUEUE_H_

#include <algorithm>
#include <cstdint>
#include <iterator>
#include <list>
#include <map>
#include <set>
#include <string>
#include <tuple>
#include <utility>

#include "model/types/command.h"

namespace xce::service {

// Whose share a thing is taken from: a daemon's own, or that of a person, with however many
// connections.
struct Sender {
  bool person = false;
  std::string name;
  uint64_t share = 1;  // of this many ordinary senders
  bool worker = false;
  friend bool operator<(const Sender& a, const Sender& b) {
    return std::tie(a.person, a.name) < std::tie(b.person, b.name);
  }
};

inline Sender sender_of(const Identity& who) {
  const bool daemon = who.role != Role::kUser && who.role != Role::kApiserver;
  const bool for_all = who.role == Role::kScheduler || who.role == Role::kController;
  return {!daemon, std::string(name_of(who.role)) + " " + (daemon ? who.name : who.user),
          for_all ? uint64_t{8} : uint64_t{1}, who.role == Role::kWorker};
}

template <typename T>
class FairQueue {
 public:
  static constexpr size_t kManyWorkers = 64;
  static constexpr uint64_t kWorkersShare = 8;  // for each unit of those that overtake them

  void add(const Sender& sender, T thing, size_t bytes = 0) {
    const auto found = accounts_.try_emplace(sender).first;
    Account& account = found->second;
    if (account.things.empty()) {
      account.used = std::max(account.used, now_);
      turns_of(found).insert({account.used, found});
    }
    account.things.push_back({std::move(thing), bytes});
    account.bytes += bytes;
    ++size_;
  }
  bool empty() const { return size_ == 0; }
  size_t size() const { return size_; }
  size_t senders() const { return workers_.size() + others_.size(); }  // that have items waiting
  // Bytes that wait of one sender.
  size_t bytes(const Sender& sender) const {
    const auto found = accounts_.find(sender);
    return found == accounts_.end() ? 0 : found->second.bytes;
  }

  // What take() would give now. Not of an empty queue.
  const T& next() const { return next_turn().of->second.things.front().thing; }
  // The next thing and its sender, whose account it is charged to. Not of an empty queue.
  std::pair<Sender, T> take(uint64_t cost) {
    const auto found = next_turn().of;
    const Sender& sender = found->first;
    Account& account = found->second;
    now_ = fair_turn().used;
    turns_of(found).erase(turns_of(found).begin());
    std::pair<Sender, T> out{sender, std::move(account.things.front().thing)};
    account.bytes -= account.things.front().bytes;
    account.things.pop_front();
    account.used += cost * kScale / sender.share;
    if (!account.things.empty()) turns_of(found).insert({account.used, found});
    --size_;
    count_debt(sender, cost);
    if (accounts_.size() > kMaxIdle + senders()) forget();
    return out;
  }
  // It cost more than was thought.
  void charge(const Sender& sender, uint64_t more) {
    count_debt(sender, more);
    const auto found = accounts_.find(sender);
    if (found == accounts_.end()) return;
    Account& account = found->second;
    const uint64_t used = account.used + more * kScale / sender.share;
    if (!account.things.empty()) {
      turns_of(found).erase({account.used, found});
      turns_of(found).insert({used, found});
    }
    account.used = used;
  }

 private:
  static constexpr size_t kMaxIdle = 1024;
  static constexpr uint64_t kScale = 8;  // accounts are kept in parts of a microsecond
  struct Waiting {
    T thing;
    size_t bytes;
  };
  struct Account {
    uint64_t used = 0;
    size_t bytes = 0;
    std::list<Waiting> things;
  };
  using Accounts = std::map<Sender, Account>;
  struct Turn {
    uint64_t used;
    typename Accounts::iterator of;
    bool operator<(const Turn& other) const {
      return used != other.used ? used < other.used : of->first < other.of->first;
    }
  };

  std::set<Turn>& turns_of(typename Accounts::iterator account) {
    return account->first.worker ? workers_ : others_;
  }
  // Of the sender that has used the least.
  const Turn& fair_turn() const {
    if (workers_.empty()) return *others_.begin();
    return others_.empty() ? *workers_.begin() : std::min(*workers_.begin(), *others_.begin());
  }
  const Turn& next_turn() const {
    const bool overtakes = workers_.size() >= kManyWorkers && !others_.empty() && debt_ == 0;
    return overtakes ? *others_.begin() : fair_turn();
  }
  void count_debt(const Sender& sender, uint64_t cost) {
    if (workers_.size() < kManyWorkers)
      debt_ = 0;
    else if (sender.worker)
      debt_ -= std::min(debt_, cost);
    else
      debt_ += cost * kWorkersShare;
  }
  void forget() {  // who waits for nothing
    for (auto it = accounts_.begin(); it != accounts_.end();)
      it = it->second.things.empty() ? accounts_.erase(it) : std::next(it);
  }

  Accounts accounts_;
  std::set<Turn> workers_, others_;  // the senders that wait
  uint64_t now_ = 0;                 // the lowest waiting account at the last take()
  uint64_t debt_ = 0;                // what workers may use before they are overtaken again
  size_t size_ = 0;
};

}  // namespace xce::service

#endif  // XCE_CONTROLLER_SERVICE_WRITES_FAIR_QUEUE_H_
