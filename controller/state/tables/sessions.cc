#include "controller/state/tables/sessions.h"

#include <algorithm>

#include "controller/state/compat/release_0_1.h"
#include "controller/state/tables/identity.h"
#include "controller/state/tables/refusal.h"
#include "model/codes/site.h"
#include "model/types/size.h"

namespace xce::state {

std::optional<Result> Sessions::admit(const Command& command, Index index, int64_t now_ms) {
  if (command.op_seq == 0) return std::nullopt;
  const auto found = sessions_.find(command.client);
  Entry* entry = found == sessions_.end() ? nullptr : &*found;
  const bool is_new = entry == nullptr;
  if (is_new) {
    const std::string name = is_0_1_ ? kSessionOwner01 : owner_of(command.who);
    const auto owner = owners_.find(name);
    if (command.session_start_index <
        std::max(floor_, owner == owners_.end() ? Index{0} : owner->second.floor)) {
      return refuse(code::kSessionExpired());
    }
    while (is_0_1_ && sessions_.size() >= kMaxSessions01) evict_oldest(owner->second, &floor_);
    Session session;
    session.used_ms = now_ms;
    entry = &add(command.client, name, std::move(session));
  }
  Session& session = entry->second;
  touch(*entry, now_ms);
  // A start index from the future would lift the floor above honest clients.
  if (is_new || !is_0_1_)
    session.session_start_index =
        std::max(session.session_start_index, std::min(command.session_start_index, index));
  forget_below(session, std::min(command.lowest_unanswered, command.op_seq));
  const auto known = session.results.find(command.op_seq);
  if (known != session.results.end()) {
    const uint64_t first = known->second.op_hash;
    if (first == command.op_hash || first == 0 || command.op_hash == 0) return known->second;
    return refuse(code::kOperationIdReused());
  }
  if (command.op_seq < session.lowest) return refuse(code::kResultNoLongerStored());
  return std::nullopt;
}

void Sessions::record(const Command& command, const Result& result, size_t most_of_owner,
                      size_t most) {
  if (command.op_seq == 0) return;
  const auto it = sessions_.find(command.client);
  if (it == sessions_.end()) return;
  Session& session = it->second;
  Result& kept = session.results[command.op_seq] = result;
  kept.op_hash = command.op_hash;
  set_bytes(session, session.bytes + bytes_of(kept));
  while (session.results.size() > kWindow)
    forget_below(session, session.results.begin()->first + 1);
  if (is_0_1_) return;
  Owner& owner = *session.owner;
  if (owner.name == kSessionOwner01) most_of_owner = 0;  // a pool of many users
  while (most_of_owner != 0 && owner.places > most_of_owner && shrink(owner)) {
  }
  while (most != 0 && places_ > most) {
    Owner& largest = owners_.find(std::string(owners_by_size_.rbegin()->second))->second;
    if (!shrink(largest)) evict_oldest(largest, &floor_);  // as many users as places
  }
}

void Sessions::expire(int64_t now_ms) {
  for (auto it = owners_.begin(); it != owners_.end();) {
    Owner& owner = (it++)->second;  // it goes with its last session
    for (size_t n = owner.by_use.size(); n > 0 && owner.by_use.begin()->first <= now_ms - kIdleMs;
         --n)
      evict_oldest(owner, &floor_);
  }
}

// Without the code, which a controller that applied the entry under an earlier release lacks.
size_t Sessions::bytes_of(const Result& result) const {
  constexpr size_t kMessageBytes = 256;  // half of the longest one
  if (result.message.empty()) return encoded_bytes(result);
  const std::string& text = result.message.text();
  const bool is_fixed = has_fixed_message_size_ && !text.empty();
  Result counted = result;
  counted.message = is_fixed ? CodedText() : CodedText(text);
  return encoded_bytes(counted) + (is_fixed ? kMessageBytes : 0);
}

void Sessions::use_fixed_message_size() {
  has_fixed_message_size_ = true;
  for (auto& [client, session] : sessions_) {
    size_t bytes = 0;
    for (const auto& [seq, result] : session.results) bytes += bytes_of(result);
    set_bytes(session, bytes);
  }
}

size_t Sessions::places_of(const std::string& owner) const {
  const auto it = owners_.find(owner);
  return it == owners_.end() ? 0 : it->second.places;
}

void Sessions::restore(const ClientId& client, const std::string& owner, Index owners_floor,
                       Session session) {
  for (const auto& [seq, result] : session.results) session.bytes += bytes_of(result);
  add(client, owner, std::move(session)).second.owner->floor = owners_floor;
}

Sessions::Entry& Sessions::add(const ClientId& client, const std::string& owner, Session session) {
  const auto found = owners_.try_emplace(owner).first;
  found->second.name = found->first;
  session.owner = &found->second;
  session.owner->by_use.insert({session.used_ms, client});
  add_places(*session.owner, session.places());
  return *sessions_.emplace(client, std::move(session)).first;
}

void Sessions::forget_below(Session& session, uint64_t lowest) {
  if (lowest <= session.lowest) return;
  session.lowest = lowest;
  const auto end = session.results.lower_bound(lowest);
  size_t bytes = session.bytes;
  for (auto it = session.results.begin(); it != end; ++it) bytes -= bytes_of(it->second);
  session.results.erase(session.results.begin(), end);
  set_bytes(session, bytes);
}

void Sessions::set_bytes(Session& session, size_t bytes) {
  const size_t before = session.places();
  session.bytes = bytes;
  add_places(*session.owner, session.places() - before);
}

// more: as an unsigned number, so that it may also take some away.
void Sessions::add_places(Owner& owner, size_t more) {
  if (more == 0) return;
  owners_by_size_.erase({owner.places, owner.name});
  owner.places += more;
  places_ += more;
  if (owner.places != 0) owners_by_size_.insert({owner.places, owner.name});
}

void Sessions::touch(Entry& entry, int64_t now_ms) {
  Session& session = entry.second;
  if (session.used_ms == now_ms) return;
  auto& by_use = session.owner->by_use;
  auto place = by_use.extract({session.used_ms, entry.first});
  place.value().first = session.used_ms = now_ms;
  by_use.insert(by_use.end(), std::move(place));
}

// Forgets the session that was idle for longest, or of an only session its first result; false:
// there is no more than one result.
bool Sessions::shrink(Owner& owner) {
  if (owner.by_use.size() > 1) {
    evict_oldest(owner, &owner.floor);
    return true;
  }
  Session& only = sessions_.find(owner.by_use.begin()->second)->second;
  if (only.results.size() < 2) return false;
  forget_below(only, only.results.begin()->first + 1);
  return true;
}

void Sessions::evict_oldest(Owner& owner, Index* floor) {
  const auto it = sessions_.find(owner.by_use.begin()->second);
  *floor = std::max(*floor, it->second.session_start_index + 1);
  add_places(owner, 0 - it->second.places());
  owner.by_use.erase(owner.by_use.begin());
  sessions_.erase(it);
  if (!owner.by_use.empty()) return;
  floor_ = std::max(floor_, owner.floor);
  owners_.erase(std::string(owner.name));
}

}  // namespace xce::state
