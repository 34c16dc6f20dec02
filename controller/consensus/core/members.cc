#include "controller/consensus/core/members.h"

#include <algorithm>
#include <cstring>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "common/base/host_port.h"
#include "model/codes/coded_status.h"
#include "model/codes/service.h"

namespace xce::consensus {
namespace {

constexpr uint8_t kEncoding = 1;
enum : uint8_t { kStandby = 0, kVoter = 1, kSpare = 2 };  // the library's roles

absl::Status malformed() { return absl::InvalidArgumentError("invalid cluster configuration"); }

void append_u64(uint64_t value, std::string* out) {
  out->append(reinterpret_cast<const char*>(&value), sizeof value);  // little endian, as the host
}

std::string address_of(const Member& member) {
  std::string out = address_text(member.host, member.port);
  if (member.tag != 0) absl::StrAppend(&out, "/", absl::Hex(member.tag, absl::kZeroPad16));
  return out;
}

bool parse_address(std::string_view text, Member* to) {
  const size_t slash = text.rfind('/');
  if (slash != std::string_view::npos) {
    const std::string tag(text.substr(slash + 1));
    if (!absl::SimpleHexAtoi(tag, &to->tag)) return false;
    text = text.substr(0, slash);
  }
  return parse_host_port(text, &to->host, &to->port);
}

MemberPlan refuse(absl::StatusCode kind, const CodedText& refusal) {
  MemberPlan plan;
  plan.status = coded_status(kind, refusal);
  return plan;
}
MemberPlan then(MemberPlan::Next next, Member member = {}) {
  MemberPlan plan;
  plan.next = next;
  plan.member = std::move(member);
  return plan;
}

// The request may have been carried out, and undone since: the caller must look.
MemberPlan undone() {
  return refuse(absl::StatusCode::kUnknown, code::kMembershipOutcomeUnknown());
}

MemberPlan busy(const MemberView& view) {
  const Member* const joining = view.members.joining();
  return refuse(absl::StatusCode::kAborted, joining != nullptr
                                                ? code::kControllerStillJoining(joining->id)
                                                : code::kMembershipUncommitted());
}

MemberPlan plan_add(const MemberView& view, const MemberChange& request) {
  const Member* const there = view.members.find(request.node_id);
  if (there != nullptr) {
    if (there->host != request.host || there->port != request.port)
      return refuse(
          absl::StatusCode::kFailedPrecondition,
          code::kControllerExists(request.node_id, address_text(there->host, there->port)));
    return then(there->voter && view.committed ? MemberPlan::kDone : MemberPlan::kWait);
  }
  if (const Member* const other = view.members.at(request.host, request.port); other != nullptr)
    return refuse(
        absl::StatusCode::kFailedPrecondition,
        code::kNewControllerAddressTaken(address_text(request.host, request.port), other->id));
  if (request.resent && view.index > request.session_start_index) return undone();
  if (!view.committed || view.members.joining() != nullptr) return busy(view);
  if (view.members.all.size() >= kMaxMembers)
    return refuse(absl::StatusCode::kFailedPrecondition,
                  code::kTooManyControllers(view.members.all.size()));
  return then(MemberPlan::kAdd, {request.node_id, request.host, request.port, 0, false});
}

MemberPlan plan_remove(const MemberView& view, const MemberChange& request) {
  const Member* const there = view.members.find(request.node_id);
  if (there == nullptr) {
    if (request.resent) return then(view.committed ? MemberPlan::kDone : MemberPlan::kWait);
    return refuse(absl::StatusCode::kNotFound, code::kControllerNotFound(request.node_id));
  }
  if (!view.committed) return busy(view);
  if (there->voter && view.members.voters() == 1)
    return refuse(absl::StatusCode::kFailedPrecondition,
                  code::kCannotRemoveLastController(request.node_id));
  const Member* const joining = view.members.joining();
  if (joining != nullptr && joining->id != request.node_id) return busy(view);
  if (there->voter && !keeps_majority(view, request.node_id))
    return refuse(absl::StatusCode::kFailedPrecondition,
                  code::kRemovalLosesMajority(request.node_id));
  return then(MemberPlan::kRemove);
}

MemberPlan plan_replace(const MemberView& view, const MemberChange& request) {
  const Member* const there = view.members.find(request.node_id);
  if (there == nullptr) {
    // It was taken out, and not taken in again: go on where that ended.
    if (request.resent && !request.host.empty()) {
      MemberChange rest = request;
      rest.resent = false;
      return plan_add(view, rest);
    }
    return refuse(absl::StatusCode::kNotFound, code::kNoControllerToReplace(request.node_id));
  }
  Member to = {request.node_id, request.host.empty() ? there->host : request.host,
               request.host.empty() ? there->port : request.port, 0, false};
  const bool same_place = there->host == to.host && there->port == to.port;
  if (request.resent && same_place && view.connected.count(request.node_id) != 0)
    return then(there->voter && view.committed ? MemberPlan::kDone : MemberPlan::kWait);
  if (request.node_id == view.self || view.connected.count(request.node_id) != 0)
    return refuse(absl::StatusCode::kFailedPrecondition,
                  code::kCannotReplaceHealthyController(request.node_id));
  const Member* const other = view.members.at(to.host, to.port);
  if (other != nullptr && other->id != request.node_id)
    return refuse(absl::StatusCode::kFailedPrecondition,
                  code::kReplacementAddressTaken(address_text(to.host, to.port), other->id));
  const Member* const joining = view.members.joining();
  if (!view.committed || (joining != nullptr && joining->id != request.node_id)) return busy(view);
  if (there->voter && view.members.voters() == 1)
    return refuse(absl::StatusCode::kFailedPrecondition, code::kCannotReplaceLastController());
  if (there->voter && !keeps_majority(view, request.node_id))
    return refuse(absl::StatusCode::kFailedPrecondition,
                  code::kReplacementLosesMajority(request.node_id));
  return then(MemberPlan::kSwap, to);
}

}  // namespace

const Member* Members::find(uint64_t id) const {
  for (const Member& member : all)
    if (member.id == id) return &member;
  return nullptr;
}

const Member* Members::at(const std::string& host, uint16_t port) const {
  for (const Member& member : all)
    if (member.host == host && member.port == port) return &member;
  return nullptr;
}

size_t Members::voters() const {
  return static_cast<size_t>(
      std::count_if(all.begin(), all.end(), [](const Member& m) { return m.voter; }));
}

const Member* Members::joining() const {
  for (const Member& member : all)
    if (!member.voter) return &member;
  return nullptr;
}

std::string encode_members(const Members& members) {
  std::string out(1, static_cast<char>(kEncoding));
  append_u64(members.all.size(), &out);
  for (const Member& member : members.all) {
    append_u64(member.id, &out);
    out += address_of(member);
    out += '\0';
    out += static_cast<char>(member.voter ? kVoter : kStandby);
  }
  out.resize((out.size() + 7) / 8 * 8, '\0');
  return out;
}

absl::StatusOr<Members> decode_members(std::string_view bytes) {
  uint64_t n = 0;
  if (bytes.size() < 9 || bytes[0] != static_cast<char>(kEncoding)) return malformed();
  std::memcpy(&n, bytes.data() + 1, sizeof n);
  bytes.remove_prefix(9);
  if (n > 64) return malformed();
  Members out;
  for (uint64_t i = 0; i < n; ++i) {
    Member member;
    if (bytes.size() < sizeof member.id) return malformed();
    std::memcpy(&member.id, bytes.data(), sizeof member.id);
    bytes.remove_prefix(sizeof member.id);
    const size_t end = bytes.find('\0');
    if (end == std::string_view::npos || bytes.size() < end + 2 ||
        !parse_address(bytes.substr(0, end), &member))
      return malformed();
    const auto role = static_cast<uint8_t>(bytes[end + 1]);
    if (role > kSpare) return malformed();
    member.voter = role == kVoter;
    bytes.remove_prefix(end + 2);
    out.all.push_back(std::move(member));
  }
  return out;
}

bool same_request(const MemberChange& a, const MemberChange& b) {
  return a.action == b.action && a.node_id == b.node_id && a.host == b.host && a.port == b.port;
}

bool keeps_majority(const MemberView& view, uint64_t leaving) {
  size_t voters = 0;
  size_t reached = 0;
  for (const Member& member : view.members.all) {
    if (!member.voter || member.id == leaving) continue;
    ++voters;
    if (view.connected.count(member.id) != 0) ++reached;
  }
  return 2 * reached > voters;
}

MemberPlan plan_change(const MemberView& view, const MemberChange& request) {
  if (request.node_id == 0)
    return refuse(absl::StatusCode::kInvalidArgument, code::kControllerIdInvalid());
  const bool needs_address = request.action == MemberChange::kAdd;
  const bool has_address = !request.host.empty() && request.port != 0;
  if ((needs_address && !has_address) || request.host.empty() != (request.port == 0) ||
      request.host.size() > 255 || request.host.find('/') != std::string::npos)
    return refuse(absl::StatusCode::kInvalidArgument,
                  code::kControllerAddressInvalid(request.node_id));
  switch (request.action) {
    case MemberChange::kAdd: return plan_add(view, request);
    case MemberChange::kRemove: return plan_remove(view, request);
    case MemberChange::kReplace: return plan_replace(view, request);
    case MemberChange::kTransfer: break;
  }
  return refuse(absl::StatusCode::kInvalidArgument, code::kMembershipActionUnknown());
}

}  // namespace xce::consensus
