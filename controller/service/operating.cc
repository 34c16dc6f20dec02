// Service: handing over, by itself or as operators ask; changing the controllers; backups (read
// piece by piece on the connection that asked for one).
#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "controller/service/service.h"
#include "libxce/base/crc32c.h"
#include "spdlog/spdlog.h"
#include "xce/config.h"
#include "xce/errnox.h"

namespace xce::service {
namespace {

constexpr size_t kPieceBytes = 256 * 1024;  // read from a file in one turn of the loop
constexpr size_t kMaxBackups = 4;           // being read at once
constexpr uint64_t kWhyMs = 3600 * 1000;    // that a primary tells why it has the role

void tell_failed_transfer(const absl::Status& status) {
  if (!status.ok()) spdlog::warn("hand-over: {}", std::string(status.message()));
}

}  // namespace

bool Service::may_operate(const Request& request) {
  const uint32_t uid = request.who->uid;
  if (request.who->voucher == Role::kNone &&
      (uid == 0 || (uid == options_.operator_uid && uid != kNobodyId)))
    return true;
  answer_status(request, E_XCE_PERM,
                request.ask == OpCode::kMemberCtrl
                    ? "only root and the user that runs the controller may change the controllers "
                      "or hand over the primary role"
                    : "only root and the user that runs the controller may take a backup: it "
                      "holds everybody's scripts");
  return false;
}

// The log is what remembers a change of the members, and no session: asked for again, it is found
// done, or under way.
void Service::change_members(const Request& request) {
  const consensus::MemberChange change{std::get<MemberControl>(request.what), request.resent,
                                       request.session_start_index};
  const std::vector<consensus::Member>& members = replica_->members().all;
  if (change.action == MemberControl::kAdd && members.size() == 1 && own_port_ != 0 &&
      members.front().host == XCE_DEFAULT_HOST && members.front().port != own_port_) {
    answer_status(request, E_XCE_INVALID,
                  "this controller was founded with --single, and others would look for it "
                  "at " XCE_DEFAULT_HOST
                  ": start it again with --advertise HOST:PORT, then add others");
    return;
  }
  auto waiting = std::make_shared<std::optional<Request>>(request);
  changes_.push_back(waiting);
  replica_->change_members(change, [this, waiting](const absl::Status& status) {
    if (!waiting->has_value()) return;  // answered as late
    const Request request = *std::move(*waiting);
    waiting->reset();
    members_changed(request, status);
  });
}

void Service::members_changed(const Request& request, const absl::Status& status) {
  int32_t refusal = E_XCE_INVALID;
  switch (status.code()) {
    case absl::StatusCode::kOk:
      note(request, "");
      answer(answer_to(request));
      return;
    case absl::StatusCode::kUnavailable: {  // another node leads, or soon will: ask that one
      Answer moved = answer_to(request);
      fill_refusal(&moved);
      answer(std::move(moved));
      return;
    }
    case absl::StatusCode::kCancelled:
      // "May have been done" is what a cut connection says, and the client comes again.
      outgoing_.emplace_back(CloseConn{request.conn, true, ""});
      return;
    case absl::StatusCode::kNotFound: refusal = E_XCE_NOENT; break;
    case absl::StatusCode::kAborted: refusal = E_XCE_BUSY; break;
    case absl::StatusCode::kUnknown: refusal = E_XCE_OUTCOME_UNKNOWN; break;
    default: break;
  }
  answer_status(request, refusal, std::string(status.message()));
}

// Nobody waits beyond the time that they gave: what has begun goes on without them.
void Service::answer_late_changes(uint64_t now_ms) {
  constexpr uint64_t kAheadMs = 600;
  for (const auto& waiting : changes_) {
    if (!waiting->has_value() || (*waiting)->deadline_ms == 0 ||
        now_ms + kAheadMs < (*waiting)->deadline_ms)
      continue;
    const Request request = *std::move(*waiting);
    waiting->reset();
    Answer late = answer_to(request);
    late.status = E_XCE_BUSY;
    late.outcome = kUnknown;
    late.message = absl::StrCat(
        "controller ", std::get<MemberControl>(request.what).node_id,
        ": the change is under way and goes on by itself; 'xce cluster status' shows when it is "
        "done");
    answer(std::move(late));
  }
  changes_.erase(std::remove_if(changes_.begin(), changes_.end(),
                                [](const auto& waiting) { return !waiting->has_value(); }),
                 changes_.end());
}

void Service::transfer(const Request& request) {
  const uint64_t to = std::get<MemberControl>(request.what).node_id;
  if (to != 0 && replica_->members().find(to) == nullptr) {
    answer_status(request, E_XCE_NOENT, absl::StrCat("no node ", to));
    return;
  }
  if (to == options_.node_id) {  // perhaps asked again after the connection was lost
    answer(answer_to(request));
    return;
  }
  spdlog::info("handing the primary role over, as asked by {}", request.who->user);
  replica_->transfer(to, [this, request](const absl::Status& status) {
    tell_failed_transfer(status);
    if (status.ok()) {
      note(request, "");
      answer(answer_to(request));
    } else {
      answer_status(request, E_XCE_BUSY,
                    absl::StrCat(std::string(status.message()), "; see 'xce cluster status'"));
    }
  });
}

// The hosts may be cut off from the primary alone, and reach this standby, or the other way round:
// see reach.h.
void Service::watch_reach(uint64_t now_ms) {
  const Reach::Count here = reach_.count(state_->hosts(), now_ms);
  if (!serving()) {
    if (here.cut_off == 0 || role_.role != NodeRole::kFollower || role_.leader == 0) return;
    cut_off_ = {role_.leader, here.cut_off, now_ms};
    replica_->tell_cut_off(static_cast<uint32_t>(here.cut_off));
    return;
  }
  if (now_ms < stays_until_ms_) return;
  if (now_ms - stays_until_ms_ > kWhyMs) why_leading_.clear();
  NodeStatus best;
  for (const NodeStatus& node : replica_->nodes())
    if (node.voter && node.connected && node.cut_off > best.cut_off) best = node;
  if (!Reach::better_there(here, best.cut_off)) return;
  stays_until_ms_ = now_ms + kStaysMs;
  spdlog::warn(
      "handing the primary role over to node {}: {} hosts reach that one and not this one, which "
      "hears of {} of {}. Look at the network between them",
      best.id, best.cut_off, here.heard, here.hosts);
  replica_->transfer(best.id, tell_failed_transfer);
}

// ---- backups ------------------------------------------------------------------------------------

// After a barrier, so that everything acknowledged before the question is in it.
void Service::begin_backup(const Request& request) {
  backups_.erase(request.conn);
  if (backups_.size() >= kMaxBackups) {
    answer_status(request, E_XCE_BUSY,
                  absl::StrCat(kMaxBackups, " backups are being read already: try again later"));
    return;
  }
  spdlog::info("taking a backup, as asked by {}", request.who->user);
  const auto ready = [this, request](absl::StatusOr<std::unique_ptr<consensus::Backup>> source) {
    if (conns_.count(request.conn) == 0) return;  // it is gone meanwhile
    if (!source.ok()) {
      answer_status(request, E_XCE_BUSY,
                    absl::StrCat("no backup could be taken: ",
                                 std::string(source.status().message()), ". Try again"));
      return;
    }
    note(request, "");
    Backup& backup = backups_[request.conn];
    backup.id = next_backup_++;
    backup.source = *std::move(source);
    BackupPart body;
    body.id = backup.id;
    body.index = backup.source->index();
    body.total = backup.source->total();
    Answer reply = answer_to(request);
    reply.body = std::move(body);
    answer(std::move(reply));
  };
  replica_->barrier([this, request, ready](bool leader) {
    if (leader && serving()) {
      replica_->backup(ready);
      return;
    }
    Answer lost = answer_to(request);
    fill_refusal(&lost);
    answer(std::move(lost));
  });
}

void Service::read_backup(const Request& request) {
  const auto& position = std::get<BackupPosition>(request.what);
  const auto found = backups_.find(request.conn);
  if (found == backups_.end() || found->second.id != position.id ||
      found->second.offset != position.offset) {
    answer_status(request, E_XCE_STALE,
                  "this backup is no longer at hand here (the primary changed?): begin anew");
    return;
  }
  Backup& backup = found->second;
  auto data = backup.source->read(backup.offset, kPieceBytes);
  if (!data.ok()) {
    answer_status(request, E_XCE_BUSY, std::string(data.status().message()));
    backups_.erase(found);
    return;
  }
  backup.crc = crc32c(backup.crc, *data);
  BackupPart body;
  body.id = backup.id;
  body.index = backup.source->index();
  body.total = backup.source->total();
  body.offset = backup.offset;
  body.crc = backup.crc;
  backup.offset += data->size();
  body.data = *std::move(data);
  if (backup.offset >= body.total) backups_.erase(found);
  Answer reply = answer_to(request);
  reply.body = std::move(body);
  answer(std::move(reply));
}

}  // namespace xce::service
