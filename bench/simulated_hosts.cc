#include "bench/simulated_hosts.h"

#include <algorithm>
#include <cstdlib>
#include <filesystem>
#include <future>
#include <sstream>
#include <thread>
#include <vector>

#include "absl/cleanup/cleanup.h"
#include "absl/strings/str_cat.h"
#include "common/base/status_macros.h"
#include "model/tls/pki.h"

namespace xce::bench {
namespace {

constexpr int kHostsPerProcess = 5000;  // each may need three descriptors
constexpr e2e::milliseconds kJoinLimit{180'000};

}  // namespace

std::string SimulatedHosts::name(int number) { return absl::StrCat("hollow", number); }

SimulatedHosts::Counts SimulatedHosts::counts() const {
  Counts sum;
  for (size_t i = 0; i < processes_.size(); ++i) {
    const std::string lines = cluster_->log(absl::StrCat("hollow", i));
    std::istringstream last(lines.substr(lines.rfind('\n', lines.size() - 2) + 1));
    for (int* const total :
         {&sum.in_step, &sum.joins, &sum.connections, &sum.spares, &sum.renewals, &sum.lost_leases})
      if (int one = 0; last >> one) *total += one;
  }
  return sum;
}

// Makes one directory under `root` for each process, named after its first host.
absl::Status SimulatedHosts::issue_certificates(const std::string& root, int count) const {
  std::vector<std::future<absl::Status>> parts;
  for (int first = 0; first < count; first += kHostsPerProcess) {
    const std::string dir = absl::StrCat(root, "/", first);
    std::filesystem::copy(cluster_->dir() + "/pki", dir);
    parts.push_back(std::async(std::launch::async, [dir, first, count]() -> absl::Status {
      for (int i = first; i < std::min(count, first + kHostsPerProcess); ++i)
        RETURN_IF_ERROR(net::pki_issue(dir, {Role::kWorker, name(i)}).status());
      return absl::OkStatus();
    }));
  }
  absl::Status status;
  for (std::future<absl::Status>& part : parts) status.Update(part.get());
  return status;
}

absl::Status SimulatedHosts::start(int count, int cpus) {
  // Issuing a certificate takes several syncs, so these are kept in memory until they are loaded.
  std::string pki = "/dev/shm/xce-bench.XXXXXX";
  if (tls_ && mkdtemp(pki.data()) == nullptr)
    return absl::UnavailableError("cannot create a directory in /dev/shm");
  const absl::Cleanup remove_pki = [&] { e2e::remove_tree(pki); };
  if (tls_) RETURN_IF_ERROR(issue_certificates(pki, count));
  for (int first = 0; first < count; first += kHostsPerProcess) {
    std::vector<std::string> argv = {e2e::find_program("bench/hollow/xce_hollow"),
                                     cluster_->masters(),
                                     absl::StrCat(first),
                                     absl::StrCat(std::min(kHostsPerProcess, count - first)),
                                     absl::StrCat(cpus),
                                     absl::StrCat(1000 + count * (tls_ ? 5 : 1))};
    if (tls_) argv.push_back(absl::StrCat(pki, "/", first));
    const std::string log =
        absl::StrCat(cluster_->dir(), "/logs/hollow", processes_.size(), ".log");
    // One thread does the handshakes of thousands of machines. They offer OpenSSL's default key
    // exchange, also where this machine prefers a costlier one.
    RETURN_IF_ERROR(processes_.emplace_back().start(argv, log, {"OPENSSL_CONF=/dev/null"}));
  }
  const auto all_joined = [&] {
    std::this_thread::sleep_for(e2e::milliseconds(40));
    return counts().in_step == count;
  };
  if (e2e::wait_until(all_joined, kJoinLimit)) return absl::OkStatus();
  return absl::DeadlineExceededError(absl::StrCat("only ", counts().in_step, " of ", count,
                                                  " hosts joined\n", cluster_->log_tails()));
}

}  // namespace xce::bench
