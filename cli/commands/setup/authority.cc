#include "cli/commands/setup/authority.h"

#include <netdb.h>
#include <netinet/in.h>
#include <poll.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <ctime>
#include <functional>
#include <memory>
#include <mutex>
#include <set>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "cli/commands/setup/machine_file.h"
#include "common/base/detached.h"
#include "common/base/json_parse.h"
#include "common/base/status_macros.h"
#include "common/base/user_database.h"
#include "common/net/exchange.h"
#include "frontend/session/terminal.h"
#include "model/json/json.h"
#include "model/stream/socket.h"
#include "model/tls/host_credential.h"
#include "model/tls/records.h"
#include "model/tls/voucher.h"

namespace xce::cli {
namespace {

using authority::ask;
using authority::kExchangeMs;
using authority::kLogin;
using authority::receive;
using authority::send;
using authority::text_of;
using net::Deadline;
using net::TlsContext;
using Side = net::TlsSession::Side;

constexpr size_t kMostAtOnce = 256, kMostOfOne = 32;  // connections
constexpr size_t kMaxRequestBytes = 64 * 1024;
constexpr char kRenew[] = "renew", kJoin[] = "join ", kJoinLogin[] = "join login ";

std::string greeting_of(const Token& token) {
  return absl::StrCat(token.for_login ? kJoinLogin : kJoin, token.until_s);
}

// Tokens are revoked in series. Each series has a serial number like a certificate's, so that its
// revocation is recorded in the same places, and outlasts an old copy of the directory.
std::string serial_of_series(int number) {
  const std::string digest = net::pki_digest(absl::StrCat("join tokens ", number));
  return absl::AsciiStrToUpper("4a" + digest.substr(2));
}

absl::StatusOr<int> current_series(const std::string& dir) {
  ASSIGN_OR_RETURN(const std::vector<CertificateRecord> records, net::pki_records(dir));
  std::set<std::string> revoked;
  for (const CertificateRecord& record : records)
    if (record.role == Role::kNone) revoked.insert(record.serial);
  int number = 0;
  while (revoked.count(serial_of_series(number)) != 0) ++number;
  return number;
}

absl::StatusOr<Signed> signed_of(const absl::StatusOr<Json>& answer) {
  if (!answer.ok()) return answer.status();
  return Signed{text_of(*answer, "certificate"), text_of(*answer, "revoked"),
                {text_of(*answer, "trusted"), text_of(*answer, "previous")},
                !answer->contains("unconfirmed"), !answer->contains("revoked")};
}

// ---- the authority's side ----

absl::StatusOr<std::string> chain_for(int fd, const std::string& line, const net::TlsFiles& own) {
  ASSIGN_OR_RETURN(const net::Applicant who, net::read_applicant(fd, line));
  const auto found = unix_user_with_id(who.uid).entry;
  if (!found)
    return absl::NotFoundError(absl::StrCat("no user found with UID ", who.uid));
  return net::pki_vouch(own, {Role::kUser, found->name, true, who.uid, who.gid}, who.open_key,
                        net::kVouchedLifeS);
}

// Who is at the other end of a connection: a local user, or an address.
std::string caller_of(int fd, const sockaddr_storage& from) {
  ucred peer{};
  socklen_t size = sizeof peer;
  if (from.ss_family == AF_UNIX && getsockopt(fd, SOL_SOCKET, SO_PEERCRED, &peer, &size) == 0)
    return absl::StrCat(peer.uid);
  char host[NI_MAXHOST] = "";
  getnameinfo(reinterpret_cast<const sockaddr*>(&from), sizeof from, host, sizeof host, nullptr, 0,
              NI_NUMERICHOST);
  return host;
}

// Gives each connection a thread, which closes it. No caller can take all places.
absl::Status serve_each(int listener, std::function<void(int fd)> serve) {
  const bool runs = run_detached([listener, serve] {
    std::mutex mutex;
    std::multiset<std::string> served;
    while (true) {
      net::wait_ready(listener, POLLIN, net::deadline_in(kExchangeMs));
      sockaddr_storage from{};
      socklen_t size = sizeof from;
      const int fd = accept4(listener, reinterpret_cast<sockaddr*>(&from), &size,
                             SOCK_CLOEXEC | SOCK_NONBLOCK);
      if (fd < 0) {
        if (errno != EAGAIN) sleep_ms(100);  // perhaps there are no descriptors
        continue;
      }
      const std::string caller = caller_of(fd, from);
      std::lock_guard<std::mutex> lock(mutex);
      const bool taken = served.size() < kMostAtOnce && served.count(caller) < kMostOfOne &&
                         run_detached([&, fd, caller] {
                           serve(fd);
                           std::lock_guard<std::mutex> again(mutex);
                           served.erase(served.find(caller));
                         });
      if (taken)
        served.insert(caller);
      else
        close(fd);
    }
  });
  return runs ? absl::OkStatus() : absl::UnavailableError("cannot start a thread");
}

class Authority {
 public:
  Authority(std::string dir, net::TlsFiles files, std::shared_ptr<net::TlsCredentials> own,
            PeopleOptions people, std::function<bool()> is_confirmed)
      : dir_(std::move(dir)),
        files_(std::move(files)),
        own_(std::move(own)),
        people_(std::move(people)),
        is_confirmed_(std::move(is_confirmed)) {}

  void serve(int fd) {
    const Deadline until = net::deadline_in(kExchangeMs);
    const std::string greeting = net::receive_line(fd, until);
    std::shared_ptr<const TlsContext> context;
    const bool for_login = absl::StartsWith(greeting, kJoinLogin);
    if (int64_t until_s = 0; greeting == kRenew || greeting == kLogin) {
      std::string complaint;
      context = own_->current(&complaint);
      if (!complaint.empty()) complain(complaint);
    } else if (absl::StartsWith(greeting, kJoin) &&
               absl::SimpleAtoi(greeting.substr(greeting.rfind(' ')), &until_s) &&
               until_s > std::time(nullptr)) {
      if (const auto token = make_token(dir_, until_s, for_login); token.ok())
        context = TlsContext::of_key(token->secret);
    } else if (absl::StartsWith(greeting, "munge ")) {
      net::send_line(fd, people_.munge ? net::answer_line(chain_for(fd, greeting, files_))
                                       : "munge authentication is disabled");
    }
    if (context == nullptr) {
      close(fd);
      return;
    }
    stream::Socket socket(fd, context, Side::kServer);
    const auto text = receive(&socket, kMaxRequestBytes, until);
    if (!text.ok()) return;
    const Json request = try_parse_json<Json>(*text);
    const Json reply =
        greeting == kLogin ? token_for(request, socket.peer()) : answer(request, socket, for_login);
    send(&socket, reply, until).IgnoreError();
  }

 private:
  Json token_for(const Json& request, const net::CertIdentity& who) const {
    const bool root = who.uid == 0 || who.name == "root";
    // Only the controllers know whether a pool's credential is still good.
    if (!who.instance_key.empty())
      return error_of("the host of a pool cannot get tokens; run this on a login host");
    if (who.role != Role::kUser || !who.has_ids)
      return error_of(
          "cannot issue a token: your certificate is not a user certificate with a UID");
    if (root && who.voucher != Role::kNone)
      return error_of("root cannot authenticate from this host; run this on a controller");
    if (who.voucher == Role::kApiserver)  // or a token could outlive its revocation
      return error_of("a certificate from 'xce login URL' cannot get tokens");
    if (who.voucher == Role::kWorker && !people_.login_hosts.contains(who.voucher_name))
      return error_of(absl::StrCat(
          who.voucher_name, " is not in the cluster's login_hosts; run this on a login host"));
    uint32_t hours = std::min(kLoginHours, people_.max_login_hours);
    if (request.contains("hours") && (!absl::SimpleAtoi(text_of(request, "hours"), &hours) ||
                                      hours == 0 || hours > people_.max_login_hours))
      return error_of(absl::StrCat("a token's lifetime in hours must be between 1 and ",
                                   people_.max_login_hours,
                                   "; an administrator can raise max_login_hours"));
    const std::string secret = read_setup_file(people_.token_key).value_or("");
    if (secret.empty())
      return error_of(absl::StrCat("the controller cannot read ", people_.token_key));
    uint32_t seconds = hours * 3600;
    if (request.contains("seconds") && (!absl::SimpleAtoi(text_of(request, "seconds"), &seconds) ||
                                        seconds == 0 || seconds > hours * 3600))
      return error_of(
          absl::StrCat("the lifetime must be between 1 and ", hours * 3600, " seconds"));
    const bool administrator = who.uid == 0 && who.name == "root";
    return Json{{"token", web_token(secret, who, administrator, seconds)},
                {"hours", absl::StrCat(hours)},
                {"seconds", absl::StrCat(seconds)}};
  }

  Json revocations(const Json& request) const {
    Json out = Json::object();
    if (is_confirmed_ != nullptr && !is_confirmed_()) out["unconfirmed"] = true;
    const std::string list = read_whole_file(dir_ + "/ca.crl", kMaxAnswerBytes).value_or("");
    if (net::pki_digest(list) != text_of(request, "revoked_digest")) out["revoked"] = list;
    return out;
  }

  Json answer(const Json& request, const stream::Socket& socket, bool for_login) {
    const net::CertIdentity& known = socket.peer();
    if (known.voucher != Role::kNone) return error_of("temporary certificates cannot be renewed");
    if (!known.instance_key.empty() && request.contains("revoked_digest"))
      return revocations(request);
    if (!known.instance_key.empty()) {
      const absl::StatusOr<std::string> credential = credential_for(known);
      if (!credential.ok()) return error_of(std::string(credential.status().message()));
      return Json{{"credential", *credential}};
    }
    net::CertIdentity identity = known;
    const bool joins = known.role == Role::kNone;
    if (joins) {
      identity.role = Role::kWorker;
      identity.name = text_of(request, "name");
    }
    const std::string key = text_of(request, "key"), name = net::to_string(identity);
    if (!net::valid_cert_name(identity.name)) return error_of("invalid host name");
    Json out = joins ? Json::object() : revocations(request);
    std::lock_guard<std::mutex> lock(mutex_);  // two hosts may say the same name
    const absl::Status allowed =
        joins ? check_join(identity, key, for_login) : check_renewal(identity, socket.peer_pem());
    if (!allowed.ok()) return error_of(std::string(allowed.message()));
    if (!joins) {
      // Read after the list, so that it includes the list's signer.
      if (const net::Trust trust = net::pki_trust(dir_); !trust.trusted.empty()) {
        out["trusted"] = trust.trusted;
        out["previous"] = trust.previous;
      }
      const auto recorded = net::pki_record_follower(dir_, identity, text_of(request, "follows"));
      if (!recorded.ok()) return error_of(std::string(recorded.message()));
    }
    if (key.empty() && !joins) return out;
    const auto certificate = net::pki_certify(dir_, identity, key);
    if (!certificate.ok()) return error_of(std::string(certificate.status().message()));
    complain(absl::StrCat(joins ? "issued" : "renewed", " a certificate for ", name));
    out["certificate"] = *certificate;
    return out;
  }

  // The signer is a renewal of the certificate of the scheduler that started the host, so revoking
  // that scheduler still covers the host. The signer's key is discarded. The controllers accept the
  // credential only for the instance and the key with which the host has joined.
  absl::StatusOr<std::string> credential_for(const net::CertIdentity& host) {
    std::lock_guard<std::mutex> lock(mutex_);
    ASSIGN_OR_RETURN(const std::vector<CertificateRecord> records, net::pki_records(dir_));
    const auto old = std::find_if(records.begin(), records.end(), [&host](const auto& record) {
      return record.serial == host.serial && record.role == Role::kScheduler;
    });
    if (old == records.end() || old->revoked_s != 0)
      return absl::PermissionDeniedError(
          "this controller has no valid record of the scheduler that started this host");
    net::CertIdentity scheduler{Role::kScheduler, old->name};
    scheduler.serial = old->serial;
    ASSIGN_OR_RETURN(const net::KeyPair key, net::pki_new_key());
    ASSIGN_OR_RETURN(const std::string certificate, net::pki_certify(dir_, scheduler, key.open));
    ASSIGN_OR_RETURN(const std::string ca, read_setup_file(dir_ + "/ca.crt"));
    complain(absl::StrCat("renewed the credential of host ", host.name));
    return net::sign_host_credential({certificate, key.secret},
                                     {host.name, host.instance_key, /*masters=*/"-", ca});
  }

  // A host may repeat its request with the same key.
  absl::Status check_join(const net::CertIdentity& host, const std::string& key,
                          bool for_login) const {
    // A login host can act as any user.
    if (!for_login && people_.login_hosts.contains(host.name))
      return absl::PermissionDeniedError(absl::StrCat(
          host.name, " is a login host, so it needs the join file from 'xce pki token --login'"));
    if (for_login && !people_.login_hosts.contains(host.name))
      return absl::PermissionDeniedError(absl::StrCat(
          "this join file is for login hosts; add ", host.name,
          " to the controllers' login_hosts and restart xce-certificates, or use worker.xce"));
    if (!net::pki_has_issued(dir_, host) || (!key.empty() && net::pki_has_issued(dir_, host, key)))
      return absl::OkStatus();
    return absl::AlreadyExistsError(
        absl::StrCat("a certificate for ", net::to_string(host),
                     " already exists. If this host was reinstalled, revoke the old certificate on "
                     "the first controller with: xce pki revoke ",
                     dir_, " --role worker --name ", host.name));
  }

  // The directory may have learned of a revocation since the handshake.
  absl::Status check_renewal(const net::CertIdentity& holder, const std::string& pem) const {
    if (!net::pki_is_revoked(dir_, pem)) {
      ASSIGN_OR_RETURN(const bool is_on_record, net::pki_adopt(dir_, pem));
      if (is_on_record) return absl::OkStatus();
    }
    return absl::PermissionDeniedError(
        absl::StrCat("the certificates of ", net::to_string(holder), " were revoked"));
  }

  static Json error_of(const std::string& words) { return Json{{"error", words}}; }

  const std::string dir_;
  const net::TlsFiles files_;
  const std::shared_ptr<net::TlsCredentials> own_;
  const PeopleOptions people_;
  const std::function<bool()> is_confirmed_;
  std::mutex mutex_;
};

}  // namespace

absl::StatusOr<Token> make_token(const std::string& dir, int64_t until_s, bool for_login) {
  Token token{until_s, "", for_login};
  const absl::StatusOr<int> series = current_series(dir);
  const std::string suffix = series.value_or(0) == 0 ? "" : absl::StrCat(" series ", *series);
  token.secret = net::pki_secret(dir, greeting_of(token) + suffix);
  if (token.secret.empty())
    return absl::NotFoundError(
        absl::StrCat("cannot read ", dir, "/ca.key: run this as root on the first controller"));
  RETURN_IF_ERROR(series.status());
  return token;
}

absl::Status revoke_join_tokens(const std::string& dir) {
  RETURN_IF_ERROR(make_token(dir, 0).status());
  ASSIGN_OR_RETURN(const int series, current_series(dir));
  CertificateRecord record;
  record.serial = serial_of_series(series);
  record.revoked_s = std::time(nullptr);
  return net::pki_add_records(dir, {record});
}

absl::StatusOr<Signed> join_host(const std::string& address, const Token& token,
                                 const std::string& name, const std::string& open_key) {
  const auto answer = ask(address, greeting_of(token), TlsContext::of_key(token.secret),
                          Json{{"name", name}, {"key", open_key}});
  // An authority that knows no such token says nothing.
  if (!answer.ok() && token.until_s <= std::time(nullptr))
    return absl::UnauthenticatedError(
        "this join file has expired; create a new one with 'xce pki token' on the first "
        "controller");
  if (absl::IsUnauthenticated(answer.status()))
    return absl::UnauthenticatedError(
        "this join file was revoked, or is of another cluster; create a new one with 'xce pki "
        "token' on the first controller");
  return signed_of(answer);
}

absl::StatusOr<Signed> renew(const std::string& address, const net::TlsFiles& files,
                             const std::string& open_key, const std::string& known_list,
                             const std::string& follows) {
  ASSIGN_OR_RETURN(auto context, TlsContext::load(files));
  return signed_of(ask(address, kRenew, std::move(context),
                       Json{{"key", open_key},
                            {"revoked_digest", net::pki_digest(known_list)},
                            {"follows", follows}}));
}

absl::StatusOr<std::string> renew_credential(const std::string& address,
                                             const net::TlsFiles& files) {
  ASSIGN_OR_RETURN(auto context, TlsContext::load(files));
  ASSIGN_OR_RETURN(const Json answer, ask(address, kRenew, std::move(context), Json::object()));
  return text_of(answer, "credential");
}

absl::StatusOr<uint16_t> serve_authority(const std::string& dir, const net::TlsFiles& own,
                                         uint16_t port, const PeopleOptions& people,
                                         std::function<bool()> is_confirmed) {
  // Checks clients against the revocation list beside the authority's own certificate, at every
  // connection. The machine's copy of that list can be an hour old. Only the first controller has
  // the authority's files; the others serve logins alone.
  net::TlsFiles files = own;
  if (access((dir + "/ca.crt").c_str(), F_OK) == 0) files.ca = dir + "/ca.crt";
  ASSIGN_OR_RETURN(auto credentials,
                   net::TlsCredentials::load(files, std::chrono::milliseconds(0)));
  const int listener = stream::open_listener(port);
  sockaddr_in6 bound{};  // the port is where IPv4 has it
  socklen_t size = sizeof bound;
  if (listener < 0 || getsockname(listener, reinterpret_cast<sockaddr*>(&bound), &size) != 0)
    return absl::UnavailableError(
        absl::StrCat("cannot listen on port ", port, ": ", std::strerror(errno)));
  const auto authority = std::make_shared<Authority>(dir, own, std::move(credentials), people,
                                                     std::move(is_confirmed));
  RETURN_IF_ERROR(serve_each(listener, [authority](int fd) { authority->serve(fd); }));
  return ntohs(bound.sin6_port);
}

absl::Status serve_voucher(const std::string& path, const net::TlsFiles& own, mode_t mode) {
  sockaddr_un local{AF_UNIX};
  path.copy(local.sun_path, sizeof local.sun_path - 1);
  mkdir(path.substr(0, path.rfind('/')).c_str(), 0755);
  unlink(path.c_str());
  const int listener = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
  if (listener < 0 || bind(listener, reinterpret_cast<sockaddr*>(&local), sizeof local) != 0 ||
      chmod(path.c_str(), mode) != 0 || listen(listener, SOMAXCONN) != 0)
    return absl::UnavailableError(
        absl::StrCat("cannot listen at ", path, ": ", std::strerror(errno)));
  return serve_each(listener, [own](int fd) {
    const std::string line = net::receive_line(fd, net::deadline_in(kExchangeMs));
    if (absl::StartsWith(line, "key "))
      net::send_line(fd, net::answer_line(chain_for(fd, line, own)));
    close(fd);
  });
}

}  // namespace xce::cli
