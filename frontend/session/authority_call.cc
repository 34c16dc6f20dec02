#include "frontend/session/authority_call.h"

#include <poll.h>

#include <cerrno>
#include <cstring>
#include <utility>

#include "absl/strings/str_cat.h"
#include "common/base/json_parse.h"
#include "common/base/status_macros.h"

namespace xce::cli::authority {
namespace {

constexpr int kConnectMs = 3500;

absl::Status broken(int error) {
  return error == EKEYREJECTED
             ? absl::UnauthenticatedError("the server rejected the certificate or join token")
             : absl::UnavailableError(std::strerror(error));
}

}  // namespace

absl::StatusOr<std::string> receive(stream::Socket* socket, size_t max_bytes, net::Deadline until) {
  std::string line;
  while (true) {
    if (!net::wait_ready(socket->fd(), socket->events(), until)) return broken(ETIMEDOUT);
    const size_t searched = line.size();
    const int error = socket->move(&line);
    if (line.size() > max_bytes)
      return absl::InvalidArgumentError(
          absl::StrCat("the message is longer than the limit of ", max_bytes, " bytes"));
    if (line.find('\n', searched) != std::string::npos) return line;
    if (error != 0) return broken(error);
  }
}

absl::Status send(stream::Socket* socket, const Json& value, net::Deadline until) {
  socket->write(value.dump(-1, ' ', false, Json::error_handler_t::replace) + "\n");
  while (socket->has_output()) {
    std::string ignored;
    if (!net::wait_ready(socket->fd(), POLLOUT, until)) return broken(ETIMEDOUT);
    if (const int error = socket->move(&ignored); error != 0) return broken(error);
  }
  return absl::OkStatus();
}

std::string text_of(const Json& value, const char* key) {
  if (!value.is_object()) return "";
  const auto found = value.find(key);
  return found != value.end() && found->is_string() ? found->get<std::string>() : "";
}

absl::StatusOr<Json> ask(const std::string& address, const std::string& greeting,
                         std::shared_ptr<const net::TlsContext> context, const Json& request) {
  const net::Deadline until = net::deadline_in(kExchangeMs);
  const absl::StatusOr<int> fd = net::dial(address, net::deadline_in(kConnectMs));
  if (!fd.ok())
    return absl::UnavailableError(absl::StrCat(
        "cannot connect to ", address, ": ", fd.status().message(),
        "; check that xce-certificates is running there and that the firewall allows the port"));
  stream::Socket socket(*fd, std::move(context), net::TlsSession::Side::kClient);
  if (!net::send_line(*fd, greeting)) return broken(errno);
  RETURN_IF_ERROR(send(&socket, request, until));
  ASSIGN_OR_RETURN(const std::string text, receive(&socket, kMaxAnswerBytes, until));
  const Json answer = try_parse_json<Json>(text);
  if (const std::string error = text_of(answer, "error"); !error.empty())
    return absl::FailedPreconditionError(error);
  return absl::StatusOr<Json>(absl::in_place, answer);
}

}  // namespace xce::cli::authority
