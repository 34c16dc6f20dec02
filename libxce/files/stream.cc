#include "libxce/files/stream.h"

#include <optional>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/time/clock.h"
#include "common/base/status_macros.h"
#include "common/net/exchange.h"
#include "libxce/client/operations.h"
#include "model/codes/coded_status.h"
#include "model/codes/files.h"
#include "model/codes/service.h"
#include "model/stream/messages.h"
#include "model/tunnel/link.h"
#include "model/tunnel/login.h"

namespace xce::files {
namespace {

constexpr int kConnectMs = 5000;
constexpr int kMaxLosses = 5;
constexpr int kPauseAfterLossMs = 200;  // times the number of losses

absl::StatusOr<UniqueFd> dial_host(const std::string& host, const stream::Meeting& meeting,
                                   int patience_ms) {
  const tunnel::LinkName name(meeting.key, 0);
  if (tunnel::is_outside()) return tunnel::dial_link(name, host, meeting.port);
  absl::Status first;
  const net::Deadline until = net::deadline_in(patience_ms);
  for (const std::string& address : meeting.addresses) {
    const std::string where = absl::StrContains(address, ":") ? "[" + address + "]" : address;
    const absl::StatusOr<int> fd = net::dial(absl::StrCat(where, ":", meeting.port), until);
    UniqueFd socket(fd.value_or(-1));
    if (socket && net::receive_line(socket.get(), net::deadline_in(kConnectMs)) == name.greeting())
      return socket;
    first.Update(absl::UnavailableError(
        absl::StrCat(where, ":", meeting.port, ": ",
                     fd.ok() ? "xce_files did not answer" : fd.status().message())));
  }
  return first;
}

}  // namespace

absl::StatusOr<OutputChunk> request_stream(const CallCluster& call, const StreamTarget& target,
                                           const std::vector<std::string>& tried_hosts) {
  OutputRequest request;
  request.job = target.job;
  request.limit = 1;  // a controller of 0.7 answers with output
  request.opens_stream = true;
  request.queue = target.queue;
  request.tried_hosts = tried_hosts;
  OutputChunk answer;
  RETURN_IF_ERROR(call([&](xcecli_ctx_t ctx) { return client::output(ctx, request, &answer); }));
  return answer;
}

absl::StatusOr<Connected> connect(const OutputChunk& answer, int patience_ms) {
  if (answer.status != 0)
    return coded_status(absl::StatusCode::kFailedPrecondition, answer.message);
  const std::optional<stream::Meeting> meeting = stream::parse_meeting(answer.meeting);
  if (!meeting) return absl::FailedPreconditionError("the cluster is older than release 0.8");
  absl::StatusOr<UniqueFd> socket = dial_host(answer.host, *meeting, patience_ms);
  if (socket.ok()) return Connected{answer.host, meeting->key, *std::move(socket)};
  return absl::Status(socket.status().code(), absl::StrCat("cannot connect to host ", answer.host,
                                                           ": ", socket.status().message()));
}

absl::Status with_stream(const CallCluster& call, const StreamTarget& target,
                         const std::function<absl::Status(Connected)>& use) {
  std::vector<std::string> tried;
  absl::Status last;
  for (int losses = 0; losses <= kMaxLosses && tried.size() < kMaxHostsTried;) {
    const absl::StatusOr<OutputChunk> answer = request_stream(call, target, tried);
    if (!answer.ok()) {
      const CodedText why = coded_text_of(answer.status());
      if (!why.is(code::kDaemonDisconnected))
        return why.is(code::kNoHostForStream) && !last.ok() ? last : answer.status();
    }
    absl::StatusOr<Connected> stream = answer.ok()
                                           ? connect(*answer, kConnectMs)
                                           : absl::UnavailableError(answer.status().message());
    const bool was_refused = !stream.ok();
    last = was_refused ? absl::Status(stream.status()) : use(*std::move(stream));
    if (absl::IsUnavailable(last)) {
      absl::SleepFor(absl::Milliseconds(kPauseAfterLossMs * losses++));
    } else if ((was_refused || absl::IsNotFound(last)) && answer->host != target.host) {
      tried.push_back(answer->host);
    } else {
      return last;
    }
  }
  // To callers, Unavailable means that there is no primary.
  return absl::IsUnavailable(last) ? absl::AbortedError(last.message()) : last;
}

}  // namespace xce::files
