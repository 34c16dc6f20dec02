// Sessions: each write of a client has its effect once, however often it arrives. PURE.
//
// A session is what is remembered of one client: the results of its recent writes, as a set and not
// as a maximum, since many may be in flight and arrive in any order. A result is forgotten when the
// client says that it has the answer (lowest_unanswered), or when more than kWindow would be kept;
// a write below what was forgotten is not applied again.
//
// A session belongs to a user. Command.client is made of the client's id and of who asks
// (controller/service/connections.cc), so nobody reaches another's session, even with its
// client id. A session takes a place, and one more for each KiB of results. A user who has no place
// left loses the session that was idle for longest; when there is none left at all, the user with
// the most does. So nobody's writes make the cluster forget another's, who has fewer.
//
// Sessions also end after kIdleMs without a write. A client that is unknown and might be one of the
// forgotten (its start index is below the eviction floor) cannot be told from a new one, so its
// write is refused with E_XCE_OUTCOME_UNKNOWN: it may have been applied in the session that is gone.
// A write's session_start_index is a log index that its client knew to be applied before it first
// sent the write; a session keeps the highest of its writes. The floor is the highest start index of
// an evicted session, plus one: a later session has certainly not been forgotten. Each user has a
// floor of his own for what was evicted for want of places. A common one is for what was idle; it
// takes over the floor of a user with no session left, who has not written for as long either.
//
// An operation id that a caller chose (xcecli_set_op_id) is a client with one write. Its result is
// kept with a hash of the request, so that one id never stands for two requests.
#ifndef XCE_CONTROLLER_STATE_TABLES_SESSIONS_H_
#define XCE_CONTROLLER_STATE_TABLES_SESSIONS_H_

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>

#include "model/types/command.h"

namespace xce::state {

inline constexpr size_t kWindow = 1024;
inline constexpr int64_t kIdleMs = 3600 * 1000;
inline constexpr size_t kPlaceBytes = 1024;  // results that a place has room for

class Sessions {
 public:
  struct Owner;
  struct Session {
    Index session_start_index = 0;
    int64_t used_ms = 0;
    uint64_t lowest = 0;  // writes below this one are answered or forgotten
    std::map<uint64_t, Result> results;
    size_t bytes = 0;  // of the results
    Owner* owner = nullptr;

    size_t places() const { return 1 + bytes / kPlaceBytes; }
  };
  struct Owner {
    std::string_view name;
    Index floor = 0;
    size_t places = 0;
    std::set<std::pair<int64_t, ClientId>> by_use;  // longest idle first
  };

  Sessions() = default;
  Sessions(const Sessions&) = delete;  // they point to their owners
  Sessions& operator=(const Sessions&) = delete;

  // The answer to a write that must not be applied (again), or nothing: then apply it and call
  // record().
  std::optional<Result> admit(const Command& command, Index index, int64_t now_ms);
  // Keeps the result of a write that admit() let through, and makes room for it: places for its
  // owner, and for all. 0: no limit.
  void record(const Command& command, const Result& result, size_t most_of_owner, size_t most);
  // Ends the sessions that have been idle for kIdleMs.
  void expire(int64_t now_ms);

  size_t size() const { return sessions_.size(); }
  size_t places() const { return places_; }
  size_t places_of(const std::string& owner) const;
  Index floor() const { return floor_; }
  const std::map<ClientId, Session>& all() const { return sessions_; }
  const std::map<std::string, Owner>& owners() const { return owners_; }

  // From a snapshot.
  void restore(const ClientId& client, const std::string& owner, Index owners_floor,
               Session session);
  void restore_floor(Index floor) { floor_ = floor; }
  // All sessions have one owner and one common limit, as in release 0.1.
  void use_rules_of_0_1() { is_0_1_ = true; }
  // From now on all messages count the same, so that rewording one cannot change which session is
  // evicted. Recounts the stored results.
  void use_fixed_message_size();
  size_t bytes_of(const Result& result) const;  // as it counts toward Session::bytes

 private:
  using Entry = std::map<ClientId, Session>::value_type;

  Entry& add(const ClientId& client, const std::string& owner, Session session);
  void forget_below(Session& session, uint64_t lowest);
  void set_bytes(Session& session, size_t bytes);
  void add_places(Owner& owner, size_t more);
  void touch(Entry& entry, int64_t now_ms);
  bool shrink(Owner& owner);
  void evict_oldest(Owner& owner, Index* floor);

  std::map<ClientId, Session> sessions_;
  std::map<std::string, Owner> owners_;                           // those with sessions
  std::set<std::pair<size_t, std::string_view>> owners_by_size_;  // places, name
  size_t places_ = 0;
  Index floor_ = 0;
  bool is_0_1_ = false;
  bool has_fixed_message_size_ = false;
};

}  // namespace xce::state

#endif  // XCE_CONTROLLER_STATE_TABLES_SESSIONS_H_
