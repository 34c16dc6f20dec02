#include "model/tls/voucher.h"

#include <dlfcn.h>
#include <munge.h>
#include <sys/socket.h>
#include <unistd.h>

#include <cstdlib>
#include <optional>
#include <thread>
#include <utility>
#include <vector>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "common/net/exchange.h"

namespace xce::net {
namespace {

constexpr int kConnectMs = 250;  // to a controller; then the next one is asked
constexpr int kAnswerMs = 5000;  // the voucher asks the user database
constexpr int kJobPatienceMs = 300'000;
constexpr std::chrono::milliseconds kPause(50);

// A function of libmunge, or null: sites without munge need not install it.
template <typename Function>
Function* of_munge(const char* name) {
  static void* const library = dlopen("libmunge.so.2", RTLD_NOW | RTLD_LOCAL);
  return library == nullptr ? nullptr : reinterpret_cast<Function*>(dlsym(library, name));
}

// "": munge does not run here.
std::string with_munge(const std::string& payload) {
  auto* const encode = of_munge<decltype(munge_encode)>("munge_encode");
  char* credential = nullptr;
  if (encode == nullptr || encode(&credential, nullptr, payload.data(),
                                  static_cast<int>(payload.size())) != EMUNGE_SUCCESS)
    return "";
  std::string line = absl::StrCat("munge ", credential);
  std::free(credential);
  return line;
}

bool unpack(absl::string_view line, const char* word, std::string* out) {
  return absl::ConsumePrefix(&line, word) && absl::Base64Unescape(line, out);
}

// Whether this is a job's process on a host that has its own certificate service. Prologs and
// epilogs have a time limit, after which their host is drained.
bool is_job_on_certified_host() {
  return std::getenv("XCE_JOB_ID") != nullptr && std::getenv("XCE_SITE_RUN") == nullptr &&
         access("/etc/xce/pki/worker.crt", F_OK) == 0;
}

// Aborted: asking again may help. `will_return`: so it may if nothing is at that address.
absl::StatusOr<std::string> ask(const std::string& address, const std::string& line,
                                bool will_return) {
  const absl::StatusOr<int> fd = dial(address, deadline_in(kConnectMs));
  if (!fd.ok())
    return will_return || access(address.c_str(), W_OK) == 0
               ? absl::AbortedError(fd.status().message())
               : fd.status();
  const std::string answer = send_line(*fd, line) ? receive_line(*fd, deadline_in(kAnswerMs)) : "";
  close(*fd);
  if (std::string chain; unpack(answer, "chain ", &chain)) return chain;
  return answer.empty() ? absl::AbortedError("no answer")
                        : absl::UnavailableError(answer.substr(0, 100));
}

}  // namespace

absl::StatusOr<Vouched> ask_vouchers(const std::string& vouchers, const std::string& open_key) {
  const std::string request = "key " + absl::Base64Escape(open_key);
  // Made on demand: it costs a library and a request, and the local service usually answers.
  auto munged = [&request, line = std::optional<std::string>()]() mutable -> const std::string& {
    return line ? *line : line.emplace(with_munge(request));
  };
  const std::vector<std::string> addresses = absl::StrSplit(vouchers, ',', absl::SkipEmpty());
  std::string failures;
  // A voucher that is busy, or is being started again, is waited for.
  // A job must survive its maintenance, so without munge it also waits for one that is stopped.
  const bool waits = is_job_on_certified_host() && munged().empty();
  const Deadline until = deadline_in(waits ? kJobPatienceMs : kAnswerMs);
  for (bool again = true; again && deadline_in(0) < until;) {
    if (!std::exchange(failures, "").empty()) std::this_thread::sleep_for(kPause);
    again = false;
    for (const std::string& address : addresses) {
      const bool local = address[0] == '/';
      if (!local && munged().empty()) continue;
      const absl::StatusOr<std::string> chain = ask(address, local ? request : munged(), waits);
      if (chain.ok()) return Vouched{*chain, local};
      absl::StrAppend(&failures, "; ", address, ": ", chain.status().message());
      again = again || absl::IsAborted(chain.status());
    }
  }
  return absl::UnavailableError(
      "no service on this machine can authenticate you; ask an administrator to start "
      "xce-certificates or munge" +
      failures);
}

absl::StatusOr<Applicant> read_applicant(int fd, const std::string& line) {
  Applicant out;
  std::string request = line;
  if (absl::string_view credential = line; absl::ConsumePrefix(&credential, "munge ")) {
    auto* const decode = of_munge<decltype(munge_decode)>("munge_decode");
    if (decode == nullptr)
      return absl::UnauthenticatedError("munge is not installed on the server");
    void* payload = nullptr;
    int bytes = 0;
    const munge_err_t error =
        decode(credential.data(), nullptr, &payload, &bytes, &out.uid, &out.gid);
    request = payload == nullptr ? "" : std::string(static_cast<char*>(payload), bytes);
    std::free(payload);
    if (error != EMUNGE_SUCCESS)
      return absl::UnauthenticatedError(
          absl::StrCat("munge: ", of_munge<decltype(munge_strerror)>("munge_strerror")(error)));
  } else {
    ucred peer{};
    socklen_t size = sizeof peer;
    // On the network the kernel answers, too: with the uid -1.
    if (getsockopt(fd, SOL_SOCKET, SO_PEERCRED, &peer, &size) != 0 ||
        peer.uid == static_cast<uid_t>(-1))
      return absl::UnauthenticatedError("authenticating a user over the network requires munge");
    out.uid = peer.uid;
    out.gid = peer.gid;
  }
  if (!unpack(request, "key ", &out.open_key))
    return absl::UnauthenticatedError("invalid public key");
  return out;
}

std::string answer_line(const absl::StatusOr<std::string>& chain) {
  return chain.ok() ? "chain " + absl::Base64Escape(*chain) : std::string(chain.status().message());
}

}  // namespace xce::net
