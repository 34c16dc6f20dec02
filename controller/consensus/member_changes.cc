// Rules for changes of the members:
// - The primary refuses to replace a healthy controller, which might have the longest log.
// - A controller refuses connections from a controller that is not a member, unless that
//   controller's log has a newer list of members. The newer list need not be committed, because a
//   restarted controller cannot know whether it is.
// - Changes of membership have no session, so the primary recognizes a resent change by comparing
//   it with the current list. If the list has changed since, a resent `add` returns "outcome
//   unknown", because the member may have been added and removed again.
#include "controller/consensus/member_changes.h"

#include <spdlog/spdlog.h>

#include <string>
#include <utility>

#include "common/base/host_port.h"
#include "model/codes/coded_status.h"
#include "model/codes/service.h"

namespace xce::consensus {
namespace {

constexpr uint64_t kProbeMs = 3000;  // for the new one to answer at its address
constexpr int kHandOvers = 5;        // tries, before a primary that is to be removed gives up

}  // namespace

// ---- requests -----------------------------------------------------------------------------------

MemberView MemberChanges::view() const {
  MemberView view;
  view.members = raft_->configurations().members();
  view.index = raft_->configurations().newest_index();
  view.committed = raft_->configurations().all_applied();
  view.self = raft_->options().self;
  view.connected.insert(view.self);
  for (const Member& member : view.members.all)
    if (member.id != view.self && raft_->outbox().can_send(member.id))
      view.connected.insert(member.id);
  return view;
}

void MemberChanges::request(const MemberChange& request, Done done) {
  if (!raft_->running() || !raft_->role().ready) {
    done(absl::UnavailableError("this controller is not the primary"));
    return;
  }
  if (change_ &&
      same_request(change_->request, request)) {  // asked again, over another connection say
    change_->done.push_back(std::move(done));
    if (change_->step == Change::kProbing) {
      // The operator may just have started or repaired the node, so the probe starts again. Earlier
      // callers keep waiting: a refusal would be untrue while the change can still succeed.
      registry_->candidate()->until_ms = raft_->now_ms() + kProbeMs;
      registry_->candidate()->problem.clear();
    }
    return;
  }
  if (change_ && change_->step != Change::kCatchingUp) {
    done(coded_status(absl::StatusCode::kAborted,
                      code::kMembershipChangeRunning(change_->request.node_id)));
    return;
  }
  const MemberPlan plan = plan_change(view(), request);
  switch (plan.next) {
    case MemberPlan::kDone: done(absl::OkStatus()); return;
    case MemberPlan::kRefuse: done(plan.status); return;
    default: break;
  }
  if (plan.next == MemberPlan::kRemove && request.node_id == raft_->options().self) {
    spdlog::info("consensus: transferring the primary role before this controller is removed");
    hand_over_to_leave(kHandOvers, done);
    return;
  }
  give_up(coded_status(absl::StatusCode::kAborted, code::kMembershipChangeSuperseded()));
  if (raft_->running()) begin(request, plan, std::move(done));
}

// A standby that was just writing may not take over in time; then this node still leads.
void MemberChanges::hand_over_to_leave(int tries, const Done& done) {
  hand_over_->begin(0, [this, tries, done](const absl::Status& status) {
    if (absl::IsDeadlineExceeded(status) && tries > 1 && raft_->running()) {
      hand_over_to_leave(tries - 1, done);
    } else if (status.ok() || absl::IsUnavailable(status)) {
      done(absl::UnavailableError("the primary role was handed over to another controller"));
    } else {
      done(coded_status(absl::StatusCode::kAborted, code::kCannotRemovePrimary(status.message())));
    }
  });
}

void MemberChanges::begin(const MemberChange& request, const MemberPlan& plan, Done done) {
  change_.emplace();
  change_->request = request;
  change_->done.push_back(std::move(done));
  PeerRegistry::Candidate candidate;
  candidate.joins = request.action != MemberChange::kRemove;
  candidate.until_ms = raft_->now_ms() + kProbeMs;
  const Member* const there = raft_->configurations().members().find(request.node_id);
  switch (plan.next) {
    case MemberPlan::kWait:
    case MemberPlan::kRemove:
      change_->step = plan.next == MemberPlan::kWait ? Change::kCatchingUp : Change::kTakingOut;
      candidate.member.id = request.node_id;
      if (there != nullptr) candidate.member = *there;
      break;
    default:
      candidate.member = plan.member;
      candidate.probing = true;
      spdlog::info("consensus: contacting {} to add it as controller {}",
                   address_text(plan.member.host, plan.member.port), plan.member.id);
      // Even at the same address a connection to the new one begins with its hello.
      registry_->drop(plan.member.id);
  }
  registry_->candidate() = std::move(candidate);
  registry_->connect();
}

void MemberChanges::give_up(const absl::Status& status) {
  if (!change_) return;
  const Change change = *std::exchange(change_, std::nullopt);
  if (status.ok())
    spdlog::info("consensus: the membership change for controller {} is complete",
                 change.request.node_id);
  else
    spdlog::warn("consensus: the membership change for controller {} was stopped: {}",
                 change.request.node_id, std::string(status.message()));
  registry_->candidate().reset();
  // One that was looked at and not taken in; or the old one must be dialled again.
  if (change.step == Change::kProbing && raft_->running()) registry_->drop(change.request.node_id);
  registry_->connect();
  for (const Done& done : change.done) done(status);
}

// ---- steps --------------------------------------------------------------------------------------

bool MemberChanges::step() {
  if (raft_->role().role != NodeRole::kLeader || !raft_->role().ready) {
    round_ = Round();
    if (change_)
      give_up(change_->index != 0
                  ? absl::CancelledError("this controller lost the primary role during the change")
                  : absl::UnavailableError("this controller is no longer the primary"));
    return false;
  }
  bool more = change_ && step_change();
  if (raft_->running()) more = promote() || more;
  if (raft_->running()) more = correct_own_address() || more;
  return more;
}

bool MemberChanges::step_change() {
  if (change_->step == Change::kProbing) return check_candidate();
  if (!raft_->configurations().all_applied()) return false;
  Members next = raft_->configurations().members();
  const NodeId id = change_->request.node_id;
  const Member* const there = next.find(id);
  const bool removes = change_->request.action == MemberChange::kRemove;
  switch (change_->step) {
    case Change::kProbing: break;
    case Change::kTakingOut:
      if (there != nullptr && change_->index == 0) {
        next.all.erase(next.all.begin() + (there - next.all.data()));
        return submit(next);
      }
      if (removes) {
        give_up(absl::OkStatus());
        return false;
      }
      change_->step = Change::kTakingIn;
      return true;
    case Change::kTakingIn:
      if (there == nullptr) {
        next.all.push_back(registry_->candidate()->member);
        return submit(registry_->with_founder_tags(std::move(next)));
      }
      change_->step = Change::kCatchingUp;
      return true;
    case Change::kCatchingUp:
      if (there == nullptr)
        give_up(removes ? absl::OkStatus()
                        : coded_status(absl::StatusCode::kAborted,
                                       code::kControllerRemovedWhileJoining(id)));
      else if (there->voter && !removes)
        give_up(absl::OkStatus());
      break;
  }
  return false;
}

// Whether who answers at the new one's address is it, and will do.
bool MemberChanges::check_candidate() {
  const PeerRegistry::Candidate& candidate = *registry_->candidate();
  const Member& member = candidate.member;
  if (raft_->outbox().can_send(member.id) && member.tag != 0) {
    const bool there = raft_->configurations().members().find(member.id) != nullptr;
    change_->step = there ? Change::kTakingOut : Change::kTakingIn;
    registry_->candidate()->probing = false;
    return true;
  }
  if (raft_->now_ms() < candidate.until_ms) return false;
  const std::string where = address_text(member.host, member.port);
  give_up(coded_status(absl::StatusCode::kFailedPrecondition,
                       !candidate.problem.empty()
                           ? code::kNewControllerUnusable(where, candidate.problem)
                           : code::kNewControllerUnreachable(where, member.id)));
  return false;
}

// Makes the one that has caught up a voter: a round in which it got everything that was there at
// the round's beginning took no longer than an election.
bool MemberChanges::promote() {
  const Members& members = raft_->configurations().members();
  const Member* const joining = members.joining();
  if (joining == nullptr || !raft_->configurations().all_applied() ||
      !raft_->outbox().can_send(joining->id)) {
    round_ = Round();
    return false;
  }
  if (change_ && change_->step != Change::kCatchingUp) return false;
  const uint64_t now = raft_->now_ms();
  const uint64_t last = raft_->log().memory().last_index();
  if (round_.id != joining->id || round_.tag != joining->tag)
    round_ = {joining->id, joining->tag, last, now};
  if (xce_core_match(raft_->core(), joining->id) < round_.target) return false;
  if (now - round_.begun_ms > static_cast<uint64_t>(raft_->options().election_timeout_ms)) {
    round_ = {joining->id, joining->tag, last, now};
    return false;
  }
  const NodeId id = joining->id;
  Members next = members;
  for (Member& member : next.all)
    if (member.id == id) member.voter = true;
  if (!submit(next)) return false;
  spdlog::info("consensus: controller {} has caught up and is becoming a voting member", id);
  return true;
}

// The only member may say where it is to be found: a start with --single did not.
bool MemberChanges::correct_own_address() {
  const Options& options = raft_->options();
  if (options.advertise_port == 0 || change_ || !raft_->configurations().all_applied() ||
      raft_->configurations().members().all.size() != 1)
    return false;
  Members next = raft_->configurations().members();
  Member& self = next.all.front();
  if (self.id != options.self ||
      (self.host == options.advertise_host && self.port == options.advertise_port))
    return false;
  self.host = options.advertise_host;
  self.port = options.advertise_port;
  return submit(next);
}

// Whether it is in the log.
bool MemberChanges::submit(const Members& members) {
  const uint64_t before = raft_->log().memory().last_index();
  raft_->submit({{xce_core_term(raft_->core()), XCE_ENTRY_CHANGE, encode_members(members)}});
  const uint64_t last = raft_->log().memory().last_index();
  if (!raft_->running() || last == before) return false;
  if (change_) change_->index = last;
  return true;
}

}  // namespace xce::consensus
