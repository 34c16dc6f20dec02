#include "controller/options.h"

#include <arpa/inet.h>
#include <netdb.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <cstring>
#include <utility>

#include "absl/status/status.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "common/base/host_port.h"
#include "common/base/loopback.h"
#include "common/base/status_macros.h"
#include "controller/fence_program.h"
#include "xce/cluster.h"
#include "xce/config.h"

namespace xce {
namespace {

using absl::InvalidArgumentError;
using absl::StrCat;

struct Address {
  std::string host;
  uint16_t port = 0;
};

// "host:port" or "[v6]:port"; port 0 is allowed.
absl::StatusOr<Address> parse_address(const std::string& flag, const std::string& text) {
  Address address;
  if (!parse_host_port(text, &address.host, &address.port))
    return InvalidArgumentError(StrCat(flag, " '", text, "' is not of the form host:port"));
  return address;
}

// The first IP address of a host name.
absl::StatusOr<std::string> resolve(const std::string& flag, const std::string& host) {
  addrinfo hints;
  std::memset(&hints, 0, sizeof hints);
  hints.ai_socktype = SOCK_STREAM;
  addrinfo* found = nullptr;
  const int rc = getaddrinfo(host.c_str(), nullptr, &hints, &found);
  if (rc != 0)
    return InvalidArgumentError(
        StrCat(flag, ": cannot resolve host '", host, "': ", gai_strerror(rc)));
  std::string best;
  for (addrinfo* each = found; each != nullptr; each = each->ai_next) {
    char text[INET6_ADDRSTRLEN] = "";
    if (getnameinfo(each->ai_addr, each->ai_addrlen, text, sizeof text, nullptr, 0,
                    NI_NUMERICHOST) != 0)
      continue;
    if (best.empty() || each->ai_family == AF_INET)
      best = text;  // v4 where there is a choice: what others dial by name
    if (each->ai_family == AF_INET) break;
  }
  freeaddrinfo(found);
  return best;
}

absl::Status take_peers(const Flags& flags, consensus::Options* out) {
  xce_cluster_config_t config;
  char why[512] = "";
  if (xce_parse_peers(flags.peers.c_str(), &config, why, sizeof why) != 0)
    return InvalidArgumentError(StrCat("--peers: ", why));
  for (int i = 0; i < config.candidates_count; ++i) {
    const xce_candidate_t& entry = config.candidates[i];
    const std::string shown = StrCat("'", entry.name, entry.name[0] ? "=" : "",
                                     address_text(entry.host, entry.port), "'");
    uint64_t id = 0;
    if (!absl::SimpleAtoi(entry.name, &id) || id == 0)
      return InvalidArgumentError(StrCat(
          "--peers: entry ", shown,
          " does not begin with a valid node ID; expected ID=host:port, such as 1=ctl1:9990"));
    for (const consensus::Peer& other : out->peers)
      if (other.id == id)
        return InvalidArgumentError(
            StrCat("--peers: entry ", shown, " repeats the node id of another entry"));
    out->peers.push_back({id, entry.host, entry.port});
  }
  return absl::OkStatus();
}

absl::Status take_dial(const Flags& flags, consensus::Options* out) {
  for (const std::string& text : flags.dial) {
    const size_t equals = text.find('=');
    uint64_t id = 0;
    if (equals == std::string::npos || !absl::SimpleAtoi(text.substr(0, equals), &id))
      return InvalidArgumentError(StrCat("--dial '", text, "' is not id=host:port"));
    auto address = parse_address("--dial", text.substr(equals + 1));
    if (!address.ok()) return address.status();
    out->dial[id] = {address->host, address->port};
  }
  return absl::OkStatus();
}

const consensus::Peer* own_entry(const consensus::Options& options) {
  for (const consensus::Peer& peer : options.peers)
    if (peer.id == options.self) return &peer;
  return nullptr;
}

absl::Status take_members(const Flags& flags, consensus::Options* out) {
  if (flags.single && !flags.peers.empty())
    return InvalidArgumentError("--single and --peers cannot be combined");
  if (!flags.single && flags.peers.empty())
    return InvalidArgumentError(
        "specify either --single for one controller, or --id N with --peers "
        "'1=host:port,2=host:port,...'");
  if (flags.single && flags.join)
    return InvalidArgumentError("--single and --join cannot be combined");
  out->self = flags.id == 0 && flags.single ? 1 : flags.id;
  out->join = flags.join;
  if (flags.single) {
    // Not the address that it listens on: the cluster's identity must outlive a change of port.
    out->peers = {{out->self, XCE_DEFAULT_HOST, XCE_DEFAULT_PORT}};
    return absl::OkStatus();
  }
  if (flags.id == 0)
    return InvalidArgumentError(flags.join
                                    ? "--id is missing: choose an unused ID for the new controller"
                                    : "--id is missing: specify this controller's ID from --peers");
  absl::Status peers = take_peers(flags, out);
  if (!peers.ok()) return peers;
  if (flags.join && out->peers.size() == (own_entry(*out) != nullptr ? 1u : 0u))
    return InvalidArgumentError(
        "with --join, --peers must list controllers of the cluster to join");
  if (own_entry(*out) == nullptr && !flags.join)
    return InvalidArgumentError(
        StrCat("--peers must include this controller, but has no entry for --id ", flags.id));
  return absl::OkStatus();
}

absl::Status take_tls(const Flags& flags, service::DaemonOptions* out) {
  if (!flags.tls.any()) return absl::OkStatus();
  auto credentials = net::TlsCredentials::load(flags.tls);
  if (!credentials.ok()) return credentials.status();
  const net::CertIdentity& own = (*credentials)->own();
  if (own.role != Role::kController || own.name != StrCat(out->consensus.self))
    return InvalidArgumentError(StrCat("--tls-cert ", flags.tls.cert, " is the certificate of ",
                                       net::to_string(own), ", but this is controller ",
                                       out->consensus.self));
  out->tls = *std::move(credentials);
  out->service.rejoin_us *= 2;  // a handshake costs more than all the rest
  return absl::OkStatus();
}

absl::Status take_listen(const Flags& flags, service::DaemonOptions* out) {
  Address address{"127.0.0.1", XCE_DEFAULT_PORT};
  const consensus::Peer* own = own_entry(out->consensus);
  const char* flag = "--listen";
  if (!flags.listen.empty()) {
    auto parsed = parse_address("--listen", flags.listen);
    if (!parsed.ok()) return parsed.status();
    address = *parsed;
  } else if (own != nullptr && !flags.single) {
    address = {own->host, own->port};
    flag = "--peers";
  } else if (flags.join) {
    return InvalidArgumentError(
        "--join requires --listen, or an entry for this controller in --peers");
  }
  if (flags.join && own == nullptr) {
    out->consensus.advertise_host = address.host;
    out->consensus.advertise_port = address.port;
  }
  auto ip = resolve(flag, address.host);
  if (!ip.ok()) return ip.status();
  if (!is_loopback_address(*ip) && out->tls == nullptr)
    return InvalidArgumentError(StrCat(flag, ": ", address.host,
                                       " is not a loopback address, so TLS is required; use "
                                       "127.0.0.1, or set --tls-ca, --tls-cert and --tls-key"));
  out->listen_host = *ip;
  // Debian's and Ubuntu's installers map the machine's own name to 127.0.1.1. Other machines
  // resolve that name to an address that is not known here.
  if (is_loopback_address(*ip) && out->tls != nullptr && !means_loopback(address.host))
    out->listen_host = *ip == "::1" ? "::" : "0.0.0.0";
  out->listen_port = address.port;
  if (!flags.advertise.empty()) {
    auto advertised = parse_address("--advertise", flags.advertise);
    if (!advertised.ok()) return advertised.status();
    if (own == nullptr || flags.single) {
      out->consensus.advertise_host = advertised->host;
      out->consensus.advertise_port = advertised->port;
    } else if (!flags.single && (advertised->host != own->host || advertised->port != own->port))
      return InvalidArgumentError(StrCat(
          "--advertise ", flags.advertise, " differs from this controller's entry in --peers (",
          address_text(own->host, own->port), "); use the same address in both"));
  }
  if (flags.join && own == nullptr && out->consensus.advertise_port == 0)
    return InvalidArgumentError(
        "with --join, --listen needs a fixed port so that the other controllers can connect");
  return absl::OkStatus();
}

absl::Status take_metrics(const Flags& flags, service::DaemonOptions* out) {
  if (flags.metrics_listen.empty()) return absl::OkStatus();
  const auto address = parse_address("--metrics-listen", flags.metrics_listen);
  if (!address.ok()) return address.status();
  const auto ip = resolve("--metrics-listen", address->host);
  if (!ip.ok()) return ip.status();
  if (!is_loopback_address(*ip))
    return InvalidArgumentError(
        StrCat("--metrics-listen: ", address->host,
               " is not a loopback address. Metrics are served without authentication, so listen "
               "on 127.0.0.1 and use a local agent or proxy for remote access"));
  out->metrics_host = *ip;
  out->metrics_port = address->port;
  return absl::OkStatus();
}

constexpr uint32_t kMinLeaseMs = 2000, kMaxLeaseMs = 86'400'000;

// A lease proves that its jobs have stopped, so it also ends where the host timeout never does.
uint32_t default_lease_ms(uint32_t host_timeout_s) {
  if (host_timeout_s == 0) return service::ServiceOptions().lease_ms;
  return static_cast<uint32_t>(
      std::clamp<uint64_t>(uint64_t{host_timeout_s} * 1000, kMinLeaseMs, kMaxLeaseMs));
}

absl::Status set_recovery(const Flags& flags, service::ServiceOptions* out) {
  out->lease_ms = flags.lease_ms.value_or(default_lease_ms(flags.host_timeout_s));
  if (out->lease_ms != 0 && (out->lease_ms < kMinLeaseMs || out->lease_ms > kMaxLeaseMs))
    return InvalidArgumentError(StrCat("--lease-ms ", out->lease_ms,
                                       " must be 0 (no requeue) or between ", kMinLeaseMs, " and ",
                                       kMaxLeaseMs));
  if (flags.expedite_lease_ms != 0 &&
      (flags.expedite_lease_ms < 1000 || flags.expedite_lease_ms > 60000))
    return InvalidArgumentError(StrCat("--expedite-lease-ms ", flags.expedite_lease_ms,
                                       " must be 0 (off) or between 1000 and 60000"));
  if (flags.drain_after_losses > 20)
    return InvalidArgumentError(
        StrCat("--drain-after-losses ", flags.drain_after_losses, " must be in 0..20"));
  const std::string& program = flags.fence_program;
  if (!program.empty() && (program[0] != '/' || access(program.c_str(), X_OK) != 0))
    return InvalidArgumentError(
        StrCat("--fence-program ", program, " must be the absolute path of an executable file"));
  out->short_lease_ms = flags.expedite_lease_ms;
  out->host_timeout_ms = uint64_t{flags.host_timeout_s} * 1000;
  out->mass_silence_hosts = flags.mass_silence_hosts;
  out->drain_after = flags.drain_after_losses;
  if (!program.empty()) out->fencer = service::make_fence_program(program);
  return absl::OkStatus();
}

}  // namespace

absl::StatusOr<service::DaemonOptions> make_options(const Flags& flags) {
  service::DaemonOptions out;
  absl::Status status = take_members(flags, &out.consensus);
  if (status.ok()) status = take_dial(flags, &out.consensus);
  if (status.ok()) status = take_tls(flags, &out);
  if (status.ok()) status = take_listen(flags, &out);
  if (status.ok()) status = take_metrics(flags, &out);
  if (!status.ok()) return status;
  if (flags.heartbeat_ms < 1 || flags.heartbeat_ms > 10000)
    return InvalidArgumentError(
        StrCat("--heartbeat-ms ", flags.heartbeat_ms, " is not in 1..10000"));
  if (flags.election_timeout_ms < 2 * flags.heartbeat_ms || flags.election_timeout_ms > 60000)
    return InvalidArgumentError(StrCat("--election-timeout-ms ", flags.election_timeout_ms,
                                       " must be at least twice --heartbeat-ms (",
                                       flags.heartbeat_ms, ") and at most 60000"));
  if (flags.host_grace_ms < 1000)
    return InvalidArgumentError(
        StrCat("--host-grace-ms ", flags.host_grace_ms, " is too short; the minimum is 1000"));
  if (flags.snapshot_trailing > 1000000)
    return InvalidArgumentError(StrCat("--snapshot-trailing ", flags.snapshot_trailing,
                                       " is too large; the maximum is 1000000"));
  if (flags.history_max_mb != 0 && (flags.history_max_mb < 64 || flags.history_max_mb > 1 << 30))
    return InvalidArgumentError(StrCat("--history-max-mb ", flags.history_max_mb,
                                       " must be 0 (no limit) or between 64 and ", 1 << 30));
  if (flags.data_dir.empty()) return InvalidArgumentError("--data-dir is empty");
  out.consensus.data_dir = flags.data_dir;
  out.consensus.heartbeat_ms = flags.heartbeat_ms;
  out.consensus.snapshot_log_bytes = flags.snapshot_log_bytes;
  out.consensus.snapshot_trailing = flags.snapshot_trailing;
  out.history.max_jobs = flags.history_max_jobs;
  out.history.max_bytes = flags.history_max_mb << 20;
  if (flags.history_environments == "keep") {
    out.history.environments = history::Environments::kKeep;
  } else if (flags.history_environments == "purge") {
    out.history.environments = history::Environments::kPurge;
  } else if (flags.history_environments != "drop") {
    return InvalidArgumentError("--history-environments must be drop, keep or purge");
  }
  out.consensus.election_timeout_ms = flags.election_timeout_ms;
  out.service.node_id = out.consensus.self;
  out.service.host_grace_ms = flags.host_grace_ms;
  if (absl::Status set = set_recovery(flags, &out.service); !set.ok()) return set;
  const auto login_hosts = HostNames::parse(flags.login_hosts);
  if (!login_hosts.ok())
    return InvalidArgumentError(StrCat("--login-hosts: ", login_hosts.status().message()));
  out.service.login_hosts = *login_hosts;
  if (!flags.submit_filter.empty() && flags.submit_filter[0] != '/')
    return InvalidArgumentError("--submit-filter must be an absolute path");
  out.filter = {flags.submit_filter, std::chrono::seconds(flags.submit_filter_timeout_s),
                flags.submit_filter_failure == "reject"};
  out.port_file = flags.port_file;
  if (flags.audit_log != "none")
    out.audit.path = flags.audit_log.empty() ? flags.data_dir + "/audit.jsonl" : flags.audit_log;
  return out;
}

}  // namespace xce
