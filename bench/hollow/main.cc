// xce_hollow: thousands of workers in one process, whose jobs are only timers (host.h). For clusters
// that are measured, never for one with real jobs: they would end at once, as if they had run.
#include <signal.h>
#include <sys/resource.h>
#include <unistd.h>
#include <xce/cluster.h>

#include <cstdio>
#include <cstdlib>
#include <list>
#include <random>

#include "absl/strings/str_cat.h"
#include "bench/hollow/host.h"
#include "libxce/base/version.h"

namespace {

constexpr char kUsage[] =
    "usage: xce_hollow CONTROLLERS FIRST COUNT CPUS START_MS [PKI]\n"
    "Is the hosts hollowFIRST and so on, which start within START_MS. PKI: the folder of 'xce pki "
    "issue'.\n"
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

}  // namespace

int main(int argc, char** argv) {
  xce_cluster_config_t peers;
  char why[512] = "";
  if (argc < 6 || xce_parse_peers(argv[1], &peers, why, sizeof why) != 0)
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

  const int first = std::atoi(argv[2]), count = std::max(0, std::atoi(argv[3]));
  std::vector<std::shared_ptr<xce::net::TlsCredentials>> credentials(count);
  for (int i = 0; argc > 6 && i < count; ++i) {
    const std::string stem = absl::StrCat(argv[6], "/worker-hollow", first + i);
    auto loaded = xce::net::TlsCredentials::load(
        {absl::StrCat(argv[6], "/ca.crt"), stem + ".crt", stem + ".key"}, std::chrono::hours(24));
    if (!loaded.ok()) return std::fprintf(stderr, "%s\n", loaded.status().ToString().c_str()), 1;
    credentials[i] = *std::move(loaded);
  }
  uv_update_time(shared.loop);
  std::list<xce::bench::HollowHost> hosts;
  for (int i = 0; i < count; ++i) {
    xce::HostAttrs attrs;
    attrs.name = absl::StrCat("hollow", first + i);
    attrs.version = xce::kRelease;
    attrs.boot_id = absl::StrCat(getpid());  // a new process is a reboot
    attrs.cpus = std::atoi(argv[4]);
    attrs.memory_mb = uint64_t{4096} * attrs.cpus;
    hosts.emplace_back(&shared, attrs, credentials[i],
                       static_cast<int>(std::atoll(argv[5]) * i / count));
  }
  uv_timer_t timer;
  uv_timer_init(shared.loop, &timer);
  timer.data = &shared.counts;
  uv_timer_start(&timer, tell_counts, 0, 50);
  return uv_run(shared.loop, UV_RUN_DEFAULT);
}
