#include "worker/agent/former_jobs.h"

#include <sys/stat.h>
#include <unistd.h>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "common/base/hash.h"
#include "worker/common/process_tree.h"

namespace xce::worker {
namespace {

// The environment of a process of a former job, or "" for any other process.
std::string former_environment(const FormerJobs& jobs, pid_t pid) {
  if (pid == getpid()) return "";
  const std::string jobs_dir = jobs.data_dir + "/jobs/";
  std::string environment = environment_of_process(pid);
  const std::string mark = variable_in(environment, kMarkVariable);
  if (mark.empty() || mark.rfind(jobs_dir, 0) == 0 ||
      variable_in(environment, "XCE_HOST") != jobs.host) {
    return "";
  }
  // A data directory that was moved, or is named by another path, still has its jobs.
  if (access((jobs_dir + mark.substr(mark.rfind('/') + 1)).c_str(), F_OK) == 0) return "";
  return environment;
}

}  // namespace

std::string worker_tag(const std::string& controllers, const std::string& given_worker_id) {
  struct stat network = {};  // an address means something else in another namespace
  stat("/proc/self/ns/net", &network);
  return absl::StrCat(
      absl::Hex(fnv1a(absl::StrCat(network.st_ino, " ", controllers, " ", given_worker_id))));
}

bool FormerJobs::signal(uint64_t cluster_id, int signal) const {
  const auto is_former = [&](pid_t pid) {
    const std::string environment = former_environment(*this, pid);
    return variable_in(environment, kWorkerTagVariable) == tag ||
           variable_in(environment, "XCE_CLUSTER_ID") == std::to_string(cluster_id);
  };
  bool any = false;
  for (const pid_t pid : all_pids()) {
    if (!is_former(pid)) continue;
    any = true;
    signal_process(pid, signal, [&] { return is_former(pid); });
  }
  return any;
}

uint64_t FormerJobs::cluster_id() const {
  for (const pid_t pid : all_pids()) {
    const std::string environment = former_environment(*this, pid);
    uint64_t id = 0;
    if (variable_in(environment, kWorkerTagVariable) == tag &&
        absl::SimpleAtoi(variable_in(environment, "XCE_CLUSTER_ID"), &id)) {
      return id;
    }
  }
  return 0;
}

}  // namespace xce::worker
