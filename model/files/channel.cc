#include "model/files/channel.h"

#include <poll.h>

#include <array>
#include <cerrno>
#include <chrono>
#include <cstdint>
#include <cstring>

#include "absl/strings/str_cat.h"
#include "common/base/status_macros.h"

namespace xce::files {
namespace {

constexpr size_t kHeaderBytes = 5;
constexpr size_t kMaxUnreadBytes = 8 * kMaxFrameBytes;
constexpr int kFarewellMs = 5000;

absl::Status connection_lost(const std::string& why) {
  return absl::UnavailableError("the connection was lost: " + why);
}

absl::Status out_of_turn() { return absl::DataLossError("the other end sent unexpected data"); }

// The other end's own connection is this one, so Unavailable would be misleading.
absl::Status error_in(std::string_view bytes) {
  const Fields fields = Fields::decode(bytes);
  const bool not_found = fields.number(0) == static_cast<uint64_t>(absl::StatusCode::kNotFound);
  return not_found ? absl::NotFoundError(fields.text(1))
                   : absl::FailedPreconditionError(fields.text(1));
}

}  // namespace

Channel::Channel(UniqueFd connected, const std::string& key, net::TlsSession::Side side)
    : socket_(connected.release(), net::TlsContext::of_key(key), side) {}

absl::Status Channel::move(int patience_ms) {
  RETURN_IF_ERROR(lost_);
  std::array<pollfd, 2> fds{{{socket_.fd(), socket_.events(), 0}, {watched_fd_, 0, 0}}};
  const int ready = poll(fds.data(), fds.size(), patience_ms);
  if (ready == 0) return lost_ = connection_lost("the other end does not answer");
  if (fds[1].revents != 0) return lost_ = connection_lost("the worker has stopped");
  in_.erase(0, taken_);
  taken_ = 0;
  if (in_.size() > kMaxUnreadBytes) return lost_ = out_of_turn();
  // What came before the end of the connection is still to be read.
  if (const int error = socket_.move(&in_); error != 0)
    lost_ = connection_lost(std::strerror(error));
  return absl::OkStatus();
}

absl::Status Channel::greet(int patience_ms) {
  using std::chrono::steady_clock;
  const auto end = steady_clock::now() + std::chrono::milliseconds(patience_ms);
  while (!socket_.established() || socket_.has_output()) {
    if (steady_clock::now() > end) return connection_lost("the other end does not answer");
    RETURN_IF_ERROR(move(patience_ms));
  }
  return absl::OkStatus();
}

void Channel::add_frame(Kind kind, std::string_view bytes) {
  std::array<char, kHeaderBytes> header{static_cast<char>(kind)};
  const auto size = static_cast<uint32_t>(bytes.size());
  std::memcpy(&header[1], &size, sizeof size);
  out_.append(header.data(), header.size()).append(bytes);
}

absl::Status Channel::flush() {
  if (out_.empty()) return absl::OkStatus();
  socket_.write(out_);
  out_.clear();
  while (socket_.has_output()) RETURN_IF_ERROR(move(patience_ms_));
  return absl::OkStatus();
}

absl::Status Channel::send(Kind kind, std::string_view bytes) {
  if (bytes.size() > kMaxFrameBytes) return absl::OutOfRangeError("the request is too long");
  add_frame(kind, bytes);
  return flush();
}

absl::Status Channel::stop_if_refused() {
  if (out_.size() < kPieceBytes) return absl::OkStatus();
  absl::Status sent = flush();
  if (in_.size() == taken_) return sent;
  RETURN_IF_ERROR(receive().status());
  return out_of_turn();
}

absl::Status Channel::send_data(std::string_view bytes) {
  while (!bytes.empty()) {
    const std::string_view piece = bytes.substr(0, kPieceBytes);
    bytes.remove_prefix(piece.size());
    add_frame(Kind::kData, piece);
    RETURN_IF_ERROR(stop_if_refused());
  }
  return absl::OkStatus();
}

absl::Status Channel::end_body() {
  add_frame(Kind::kEnd, {});
  return stop_if_refused();
}

void Channel::fail(const absl::Status& error) {
  patience_ms_ = kFarewellMs;
  if (!send(Kind::kError, Fields::of(static_cast<int>(error.code()), error.message())).ok()) return;
  // Closing a socket with unread bytes could discard the error before the other end has it.
  do taken_ = in_.size();
  while (move(patience_ms_).ok());
}

absl::StatusOr<Channel::Frame> Channel::receive() {
  flush().IgnoreError();  // the other end may have said why it closed
  while (true) {
    const std::string_view unread = std::string_view(in_).substr(taken_);
    if (unread.size() >= kHeaderBytes) {
      uint32_t size = 0;
      std::memcpy(&size, &unread[1], sizeof size);
      if (size > kMaxFrameBytes) return out_of_turn();
      if (unread.size() - kHeaderBytes >= size) {
        taken_ += kHeaderBytes + size;
        const Frame frame{static_cast<Kind>(unread[0]), unread.substr(kHeaderBytes, size)};
        if (frame.kind != Kind::kError) return frame;
        return lost_ = error_in(frame.bytes);
      }
    }
    RETURN_IF_ERROR(move(patience_ms_));
  }
}

absl::StatusOr<std::string_view> Channel::expect(Kind kind) {
  ASSIGN_OR_RETURN(const Frame frame, receive());
  if (frame.kind != kind) return out_of_turn();
  return frame.bytes;
}

absl::StatusOr<Fields> Channel::answer() {
  ASSIGN_OR_RETURN(const std::string_view bytes, expect(Kind::kAnswer));
  return Fields::decode(bytes);
}

absl::StatusOr<Fields> Channel::ask(Kind kind, const Fields& fields) {
  RETURN_IF_ERROR(send(kind, fields));
  return answer();
}

absl::StatusOr<std::string_view> Channel::receive_data() {
  ASSIGN_OR_RETURN(const Frame frame, receive());
  if (frame.kind != (frame.bytes.empty() ? Kind::kEnd : Kind::kData)) return out_of_turn();
  return frame.bytes;
}

absl::Status Channel::receive_body(const Sink& sink) {
  while (true) {
    ASSIGN_OR_RETURN(const std::string_view bytes, receive_data());
    if (bytes.empty()) return absl::OkStatus();
    RETURN_IF_ERROR(sink(bytes));
  }
}

}  // namespace xce::files
