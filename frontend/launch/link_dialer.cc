#include "frontend/launch/link_dialer.h"

#include "model/tunnel/login.h"
#include "model/tunnel/stream.h"

namespace xce::cli {
namespace {

constexpr int64_t kRedialMs = 200, kOutageMs = 5000;

}  // namespace

void LinkDialer::fail(absl::Status why) {
  if (failure_.ok()) failing_since_ms_ = stream::steady_ms();
  failure_ = std::move(why);
}

bool LinkDialer::take_outage() {
  return !failure_.ok() && stream::steady_ms() - failing_since_ms_ >= kOutageMs &&
         !std::exchange(has_reported_, true);
}

void LinkDialer::read_answer() {
  const auto answer = tunnel::read_answer(fd_.get(), &answer_);
  if (!answer) return;
  UniqueFd fd = std::move(fd_);
  answer_.clear();
  if (!answer->ok()) return fail(answer->status());
  failure_ = absl::OkStatus();
  has_reported_ = false;
  take_(std::move(fd));
}

void LinkDialer::join(stream::Turn* turn) {
  if (!failure_.ok() && !absl::IsUnavailable(failure_)) return;
  if (const int64_t now_ms = stream::steady_ms(); !fd_ && now_ms >= dial_at_ms_) {
    dial_at_ms_ = now_ms + kRedialMs;
    absl::StatusOr<UniqueFd> fd = tunnel::open_stream(tunnel::login_folder(), request_);
    if (fd.ok())
      fd_ = *std::move(fd);
    else
      fail(fd.status());
  }
  if (!fd_) turn->until(dial_at_ms_);
  turn->add(fd_.get(), POLLIN, [this] { read_answer(); });
}

}  // namespace xce::cli
