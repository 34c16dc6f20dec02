// xce_hollow: thousands of workers in one process, whose jobs are only timers (host.h). For clusters
// that are measured, never for one with real jobs: they would end at once, as if they had run.
#include <signal.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <unistd.h>
#include <xce/cluster.h>

#include <cstdio>
#include <cstdlib>
#include <fstream>
#include <iostream>
#include <list>
#include <random>

#include "absl/strings/str_cat.h"
#include "bench/hollow/host.h"
#include "common/base/status_macros.h"
#include "common/base/version.h"
#include "model/tls/host_credential.h"
#include "model/tls/pki.h"

namespace {

constexpr char kUsage[] =
    "usage: xce_hollow CONTROLLERS FIRST COUNT CPUS START_MS [PKI]\n"
    "       xce_hollow --pool CPUS DIR\n"
    "Is the hosts hollowFIRST and so on, which start within START_MS. PKI: the folder of 'xce pki "
    "issue'.\n"
    "With --pool, the hosts are those of the credentials on standard input, one per line, and\n"
    "their keys are written to DIR.\n"
    "Prints a line whenever one of these changes: hosts in step, joins, connections,\n"
    "spare connections, first lease renewals after a join, lost leases.\n";

void tell_counts(uv_timer_t* timer) {
  static std::string told;
  const auto& counts = *static_cast<xce::bench::HollowCounts*>(timer->data);
  const std::string line = absl::StrCat(counts.in_step, " ", counts.joins, " ", counts.connections,
                                        " ", counts.spares, " ", counts.renewals, " ",
                                        counts.lost_leases);
  if (std::exchange(told, line) != line) dprintf(1, "%s\n", line.c_str());
}

struct Fleet {
  std::string controllers;
  int cpus = 0;
  int64_t start_ms = 0;
  std::vector<std::pair<std::string, xce::net::TlsFiles>> hosts;  // no files: without TLS
};

absl::StatusOr<Fleet> numbered_hosts(int argc, char** argv) {
  if (argc < 6) return absl::InvalidArgumentError("too few arguments");
  Fleet fleet{argv[1], std::atoi(argv[4]), std::atoll(argv[5])};
  for (int i = 0; i < std::atoi(argv[3]); ++i) {
    auto& [name, files] = fleet.hosts.emplace_back();
    name = absl::StrCat("hollow", std::atoi(argv[2]) + i);
    if (argc == 6) continue;
    const std::string stem = absl::StrCat(argv[6], "/worker-", name);
    files = {absl::StrCat(argv[6], "/ca.crt"), stem + ".crt", stem + ".key"};
  }
  return fleet;
}

// Does what `xce join` does, but without syncing the files.
absl::StatusOr<Fleet> pool_hosts(int cpus, const std::string& dir) {
  umask(077);
  Fleet fleet{"", cpus};
  for (std::string line; std::getline(std::cin, line);) {
    ASSIGN_OR_RETURN(const auto credential, xce::net::parse_host_credential(line));
    fleet.controllers = credential.masters;
    auto& [name, files] = fleet.hosts.emplace_back();
    name = credential.host;
    if (credential.ca.empty()) continue;
    ASSIGN_OR_RETURN(const xce::net::KeyPair key, xce::net::pki_new_key());
    ASSIGN_OR_RETURN(const std::string chain, xce::net::certify_host_key(credential, key.secret));
    const std::string stem = absl::StrCat(dir, "/", name);
    files = {stem + ".ca", stem + ".crt", stem + ".key"};
    std::ofstream(files.ca) << credential.ca;
    std::ofstream(files.cert) << chain;
    std::ofstream(files.key) << key.secret;
  }
  return fleet;
}

}  // namespace

int main(int argc, char** argv) {
  const absl::StatusOr<Fleet> fleet = argc == 4 && std::string(argv[1]) == "--pool"
                                          ? pool_hosts(std::atoi(argv[2]), argv[3])
                                          : numbered_hosts(argc, argv);
  if (!fleet.ok())
    return std::fprintf(stderr, "%s%s\n", kUsage, fleet.status().ToString().c_str()), 2;
  xce_cluster_config_t peers;
  char why[512] = "";
  if (xce_parse_peers(fleet->controllers.c_str(), &peers, why, sizeof why) != 0)
    return std::fprintf(stderr, "%s%s\n", kUsage, why), 2;
  signal(SIGPIPE, SIG_IGN);
  rlimit files{};
  getrlimit(RLIMIT_NOFILE, &files);
  files.rlim_cur = files.rlim_max;
  setrlimit(RLIMIT_NOFILE, &files);

  xce::net::Names names(uv_default_loop());
  xce::bench::HollowHost::Shared shared{uv_default_loop(), &names};
  for (int i = 0; i < peers.candidates_count; ++i)
    shared.engine.candidates.push_back({peers.candidates[i].host, peers.candidates[i].port});
  std::mt19937_64 random(std::random_device{}());
  shared.engine.random = [&random] { return std::uniform_real_distribution<double>()(random); };

  const int count = static_cast<int>(fleet->hosts.size());
  std::vector<std::shared_ptr<xce::net::TlsCredentials>> credentials(count);
  for (int i = 0; i < count; ++i) {
    if (!fleet->hosts[i].second.any()) continue;
    auto loaded = xce::net::TlsCredentials::load(fleet->hosts[i].second, std::chrono::hours(24));
    if (!loaded.ok()) return std::fprintf(stderr, "%s\n", loaded.status().ToString().c_str()), 1;
    credentials[i] = *std::move(loaded);
  }
  uv_update_time(shared.loop);
  std::list<xce::bench::HollowHost> hosts;
  for (int i = 0; i < count; ++i) {
    xce::HostAttrs attrs;
    attrs.name = fleet->hosts[i].first;
    attrs.version = xce::kRelease;
    attrs.boot_id = absl::StrCat(getpid());  // a new process is a reboot
    attrs.cpus = fleet->cpus;
    attrs.memory_mb = uint64_t{4096} * attrs.cpus;
    hosts.emplace_back(&shared, attrs, credentials[i], static_cast<int>(fleet->start_ms * i / count));
  }
  uv_timer_t timer;
  uv_timer_init(shared.loop, &timer);
  timer.data = &shared.counts;
  uv_timer_start(&timer, tell_counts, 0, 50);
  return uv_run(shared.loop, UV_RUN_DEFAULT);
}
