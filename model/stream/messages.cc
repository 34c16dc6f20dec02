#include "model/stream/messages.h"

#include <cstring>
#include <memory>

#include "absl/strings/escaping.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"

namespace xce::stream {
namespace {

constexpr size_t kHead = 9;  // kind, rank, value
constexpr size_t kKeyBytes = 32;
constexpr char kListen[] = "listen";

}  // namespace

Link::Message encode(const Message& message) {
  std::string out(kHead, '\0');
  out[0] = static_cast<char>(message.kind);
  std::memcpy(&out[1], &message.rank, 4);
  std::memcpy(&out[5], &message.value, 4);
  return std::make_shared<const std::string>(out + message.bytes);
}

std::optional<Message> decode(std::string_view bytes) {
  if (bytes.size() < kHead) return std::nullopt;
  Message out;
  out.kind = static_cast<Message::Kind>(bytes[0]);
  std::memcpy(&out.rank, &bytes[1], 4);
  std::memcpy(&out.value, &bytes[5], 4);
  out.bytes = std::string(bytes.substr(kHead));
  return out;
}

void send_pieces(Message::Kind kind, std::string_view bytes,
                 const std::function<void(Link::Message)>& send, uint32_t rank) {
  do {
    const std::string_view piece = bytes.substr(0, kPiece);
    bytes.remove_prefix(piece.size());
    send(encode({kind, rank, bytes.empty() ? 1u : 0u, std::string(piece)}));
  } while (!bytes.empty());
}

std::string to_text(const Meeting& meeting) {
  if (meeting.hosts_listen) return absl::StrCat(absl::BytesToHexString(meeting.key), "/", kListen);
  return absl::StrCat(absl::BytesToHexString(meeting.key), "/", meeting.port, "/",
                      absl::StrJoin(meeting.addresses, ","));
}

std::optional<Meeting> parse_meeting(const std::string& text) {
  const std::vector<std::string> parts = absl::StrSplit(text, '/');
  if (parts.size() == 2 && parts[0].size() == 2 * kKeyBytes && parts[1] == kListen)
    return Meeting{absl::HexStringToBytes(parts[0]), 0, {}, /*hosts_listen=*/true};
  uint32_t port = 0;
  if (parts.size() != 3 || parts[0].size() != 2 * kKeyBytes || !absl::SimpleAtoi(parts[1], &port) ||
      port == 0 || port > 65535 || parts[2].empty())
    return std::nullopt;
  return Meeting{absl::HexStringToBytes(parts[0]), static_cast<uint16_t>(port),
                 absl::StrSplit(parts[2], ',')};
}

}  // namespace xce::stream
