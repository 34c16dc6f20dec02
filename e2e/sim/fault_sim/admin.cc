#include "e2e/sim/fault_sim/admin.h"

#include "absl/strings/str_cat.h"

namespace xce::sim {
namespace {

using consensus::MemberChange;

constexpr uint64_t kAnswerWithin = 5 * kSecond;  // then it is asked again
constexpr uint64_t kAgain = 100 * kMs;

const char* word(MemberChange::Action action) {
  switch (action) {
    case MemberChange::kAdd: return "add";
    case MemberChange::kRemove: return "remove";
    case MemberChange::kReplace: return "replace";
    case MemberChange::kTransfer: break;
  }
  return "hand over to";
}

}  // namespace

Admin::Admin(World* world, std::vector<std::unique_ptr<Machine>>* machines, size_t founders)
    : world_(world), machines_(machines), random_(world->random().fork()) {
  for (size_t i = 0; i < founders; ++i) {
    consensus::Member member;
    member.id = static_cast<uint64_t>((*machines)[i]->id());
    member.voter = true;
    members_.all.push_back(member);
  }
}

void Admin::start(uint64_t until) {
  until_ = until;
  next();
}

bool Admin::idle() const { return !requesting_ && members_.joining() == nullptr; }

void Admin::next() {
  world_->after(random_.between(100, 2500) * kMs, [this] {
    if (world_->now() >= until_) return;
    if (!request(static_cast<MemberChange::Action>(random_.below(3)))) next();
  });
}

Machine* Admin::pick(bool member) {
  std::vector<Machine*> found;
  for (const auto& machine : *machines_)
    if (is_member(*machine) == member) found.push_back(machine.get());
  return found.empty() ? nullptr : found[random_.below(found.size())];
}

// With two of three gone only a backup would help, so nothing is taken out of two.
bool Admin::request(MemberChange::Action action) {
  if (action != MemberChange::kAdd && members_.all.size() < 3) return false;
  Machine* const machine = pick(action != MemberChange::kAdd);
  if (machine == nullptr) return false;
  request_ = {};
  request_.action = action;
  request_.node_id = static_cast<uint64_t>(machine->id());
  if (action != MemberChange::kRemove) {
    request_.host = absl::StrCat("node-", request_.node_id);
    request_.port = static_cast<uint16_t>(request_.node_id);
    wipe(machine);
  }
  requesting_ = true;
  world_->tell(absl::StrCat("somebody wants to ", word(action), " node ", request_.node_id));
  ask();
  return true;
}

std::vector<Electorate> Admin::electorates() const {
  std::set<HostId> voters, all;
  for (const consensus::Member& member : members_.all) {
    all.insert(static_cast<HostId>(member.id));
    if (member.voter) voters.insert(static_cast<HostId>(member.id));
  }
  const auto subject = static_cast<HostId>(request_.node_id);
  std::vector<Electorate> lists;
  for (std::set<HostId> ids : {voters, all}) {
    lists.push_back({ids.size(), ids});
    if (!requesting_) continue;
    if (request_.action == MemberChange::kReplace) lists.back().able.erase(subject);
    ids.erase(subject);
    lists.push_back({ids.size(), ids});
    if (request_.action == MemberChange::kRemove) continue;
    ids.insert(subject);
    lists.push_back({ids.size(), ids});
  }
  return lists;
}

// Its data directory is lost, or taken away; it is started to be taken in by the others.
void Admin::wipe(Machine* machine) {
  std::vector<consensus::Peer> peers;
  for (const consensus::Member& member : members_.all)
    if (member.id != static_cast<uint64_t>(machine->id()))
      peers.push_back(
          {member.id, absl::StrCat("node-", member.id), static_cast<uint16_t>(member.id)});
  machine->wipe(std::move(peers));
}

Machine* Admin::serving() const {
  for (const auto& machine : *machines_)
    if (machine->serving() && !machine->paused()) return machine.get();
  return nullptr;
}

void Admin::ask() {
  const uint64_t asked = ++asked_;
  world_->after(kAnswerWithin, [this, asked] {
    if (asked == asked_ && requesting_) {
      request_.resent = true;
      ask();
    }
  });
  Machine* const primary = serving();
  if (primary == nullptr) {
    look_again();
    return;
  }
  request_.session_start_index = request_.session_start_index == 0
                                     ? primary->consensus()->log().applied
                                     : request_.session_start_index;
  primary->post([this, asked, primary, request = request_] {
    primary->consensus()->change_members(
        request, [this, asked, primary](const absl::Status& status) {
          if (!primary->dying()) answered(asked, status, primary->consensus()->members());
        });
  });
}

void Admin::look_again() {
  const uint64_t asked = asked_;
  world_->after(kAgain, [this, asked] {
    if (asked == asked_ && requesting_) ask();
  });
}

void Admin::answered(uint64_t asked, const absl::Status& status,
                     const consensus::Members& members) {
  if (asked != asked_ || !requesting_) return;
  world_->tell(absl::StrCat("to ", word(request_.action), " node ", request_.node_id, ": ",
                            status.ok() ? "done" : status.message()));
  if (status.ok()) {
    check(members);
    finished(members);
  } else if (absl::IsCancelled(status)) {
    request_.resent = true;
    look_again();
  } else if (absl::IsFailedPrecondition(status) && request_.action == MemberChange::kRemove) {
    finished(members);
  } else {
    look_again();  // who has lost a disk, or started a new node, asks until it is taken in
  }
}

void Admin::check(const consensus::Members& members) {
  const consensus::Member* const member = members.find(request_.node_id);
  const bool there = member != nullptr && member->voter;
  if (there == (request_.action == MemberChange::kRemove))
    world_->wrong(absl::StrCat("to ", word(request_.action), " node ", request_.node_id,
                               " is said to be done, and is not"));
}

void Admin::finished(const consensus::Members& members) {
  requesting_ = false;
  members_ = members;
  ++changes_;
  next();
}

}  // namespace xce::sim
