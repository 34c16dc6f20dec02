// Gateway: what is looked at a few times a second: deadlines, certificates, memory and
// descriptors.
#include <algorithm>
#include <tuple>

#include "absl/strings/str_cat.h"
#include "controller/client_port/descriptors.h"
#include "controller/client_port/gateway.h"
#include "model/codes/service.h"
#include "spdlog/spdlog.h"

namespace xce::service {
namespace {

constexpr uint64_t kCertificatesMs = 1000;

}  // namespace

void Gateway::sweep() {
  const uint64_t now = uv_now(&loop_);
  if (const uint64_t more = warnings_.take_left_out(now); more > 0)
    spdlog::warn("{} more warnings about connections were suppressed; {} connections are open",
                 more, connections_.size());
  for (auto& [id, connection] : connections_) {
    if (connection->closing()) continue;
    const char* why = connection->check_deadlines(now);
    if (why != nullptr)
      on_complaint(absl::StrCat("connection ", id, " from ", connection->address(),
                                " closed: the client ", why, " in time"));
  }
  if (tls_ != nullptr && now - certificates_checked_ms_ >= kCertificatesMs) {
    certificates_checked_ms_ = now;
    check_certificates();
  }
  close_greedy();
  keep_room_for_files();
  // This looks at every connection, so the more there are, the more seldom.
  uv_timer_set_repeat(&sweeper_,
                      std::clamp<uint64_t>(connections_.size() / 10, kSweepMs, kCertificatesMs));
  hand_back_with_groups();
}

// A connection ends with the certificate that opened it.
void Gateway::check_certificates() {
  std::string complaint;
  const auto context = tls_->current(&complaint);
  if (!complaint.empty()) spdlog::warn("{}", complaint);
  for (auto& [id, connection] : connections_) {
    const char* why = connection->reading() ? connection->outdated(*context) : nullptr;
    if (why == nullptr) continue;
    spdlog::warn("connection {} ({}) from {} closed: {}", id,
                 net::to_string(*connection->certificate()), connection->address(), why);
    refuse(connection.get(), 0, code::kCertificateOutdated(why));
    connection->close_after_flush();
  }
}

// Closes connections until the log, the history and the other controllers have descriptors again:
// first those of users, then those of daemons, the newest first.
void Gateway::keep_room_for_files() {
  if (descriptor_room() != Room::kFilesOnly) return;
  const std::string why = report_shortage().text();
  std::vector<std::tuple<bool, ConnId, Connection*>> clients;
  for (const auto& [id, connection] : connections_)
    if (!connection->closing() && connection->who() != nullptr)
      clients.emplace_back(connection->who()->role == Role::kUser, id, connection.get());
  std::sort(clients.rbegin(), clients.rend());
  for (const auto& [is_user, id, connection] : clients) {
    on_complaint(
        absl::StrCat("connection ", id, " from ", connection->address(), " closed: ", why));
    ++refused_connections_;
    connection->close();
    if (descriptor_room() != Room::kFilesOnly) return;
  }
}

// People's connections that hold too much memory together, by what they have not read or not
// finished sending: the largest go first.
void Gateway::close_greedy() {
  unchecked_ = 0;
  std::vector<std::pair<int64_t, Connection*>> held;
  std::unordered_map<std::string, int64_t> of_user;
  int64_t in_all = 0;
  for (auto& [id, connection] : connections_) {
    if (connection->closing() || connection->who() == nullptr ||
        connection->who()->role != Role::kUser)
      continue;
    const int64_t bytes = connection->memory();
    if (bytes < limits_.low_water_bytes) continue;
    held.emplace_back(bytes, connection.get());
    of_user[connection->who()->user] += bytes;
    in_all += bytes;
  }
  std::sort(held.rbegin(), held.rend());
  for (const auto& [bytes, connection] : held) {
    int64_t& own = of_user[connection->who()->user];
    if (own <= limits_.user_bytes && in_all <= limits_.all_bytes) continue;
    on_complaint(absl::StrCat("connection ", connection->id(), " of user ", connection->who()->user,
                              " from ", connection->address(), " closed to free memory: ", own,
                              " bytes are buffered for this user's connections"));
    own -= bytes;
    in_all -= bytes;
    connection->close();
  }
}

}  // namespace xce::service
