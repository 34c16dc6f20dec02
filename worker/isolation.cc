#include "worker/isolation.h"

#include <sched.h>
#include <spdlog/spdlog.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <filesystem>
#include <optional>
#include <system_error>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "common/base/data_dir.h"
#include "common/base/status_macros.h"
#include "worker/shepherd/job_cgroup.h"
#include "worker/shepherd/jobs_unit.h"

namespace xce::worker {
namespace {

// The limits that the kernel can enforce below a set of cgroups.
struct KernelLimits {
  bool memory = false, processes = false, cpu_time = false, cpuset = false, devices = false;
};

absl::StatusOr<KernelLimits> probe(const std::vector<std::string>& parents) {
  if (parents.empty()) return KernelLimits();
  const CgroupLimits limits{1024, 1, 64, {"c 195:0 rwm"}, std::to_string(sched_getcpu())};
  const JobCgroup cgroup(parents, absl::StrCat("probe.", getpid()), "", limits);
  if (!cgroup.error().empty()) return absl::FailedPreconditionError(cgroup.error());
  const pid_t child = fork();
  if (child == 0) _exit(enter_cgroups(cgroup.procs_files()) ? 0 : errno);
  int status = 0;
  if (child > 0 && waitpid(child, &status, 0) == child && WEXITSTATUS(status) != 0) {
    return absl::FailedPreconditionError(absl::StrCat("cannot move a process into a cgroup below ",
                                                      parents.front(), ": ",
                                                      std::strerror(WEXITSTATUS(status))));
  }
  return KernelLimits{cgroup.limits_memory(), cgroup.limits_processes(), cgroup.limits_cpu_time(),
                      cgroup.has_cpuset(), cgroup.rules_devices()};
}

absl::Status use_jobs_unit(const Options& options, JobSettings* settings) {
  const std::optional<JobsUnit> unit = read_jobs_unit(options.jobs_unit);
  if (!unit) {
    return absl::FailedPreconditionError(
        absl::StrCat("--jobs-unit ", options.jobs_unit,
                     ": xce-jobs.service is not running; see systemctl status xce-jobs"));
  }
  settings->launcher_cgroups = unit->launcher_cgroups;
  if (!options.cgroup.empty()) return absl::OkStatus();
  settings->cgroups = unit->job_parents;
  // The limits of single jobs can add up to more than the host offers, because the scheduler does
  // not count the default limit of a job that requested no memory.
  const uint64_t total_mb =
      std::max(options.memory_mb, own_memory_mb() - options.reserved_memory_mb);
  for (const std::string& parent : settings->cgroups)
    limit_total_memory(parent, options.limit_memory ? total_mb : 0);
  return absl::OkStatus();
}

absl::StatusOr<KernelLimits> choose_cgroups(const Options& options, JobSettings* settings) {
  if (!options.jobs_unit.empty()) RETURN_IF_ERROR(use_jobs_unit(options, settings));
  if (options.cgroup == "none") return KernelLimits();
  const bool given = !options.cgroup.empty();
  if (given || options.jobs_unit.empty()) settings->cgroups = find_job_cgroups(options.cgroup);
  if (given && settings->cgroups.empty()) {
    return absl::FailedPreconditionError(
        absl::StrCat("--cgroup ", options.cgroup,
                     ": cannot create job cgroups in this directory; specify a delegated cgroup "
                     "that has no processes, or use --cgroup none"));
  }
  absl::StatusOr<KernelLimits> limits = probe(settings->cgroups);
  if (limits.ok() || given) return limits;
  spdlog::warn("not using cgroups: {}", std::string(limits.status().message()));
  settings->cgroups.clear();
  return KernelLimits();
}

// Root in a container usually may not.
bool may_mount() {
  const pid_t child = fork();
  if (child == 0) _exit(unshare(CLONE_NEWNS) == 0 ? 0 : 1);
  int status = 0;
  return child < 0 || waitpid(child, &status, 0) != child || status == 0;
}

absl::Status choose_private_tmp(const Options& options, JobSettings* settings) {
  if (options.private_tmp.empty()) return absl::OkStatus();
  const auto refuse = [](const std::string& why) {
    return absl::FailedPreconditionError("--private-tmp: " + why);
  };
  if (geteuid() != 0) return refuse("this option requires running xcecd as root");
  if (!may_mount()) return refuse("this option requires the capability CAP_SYS_ADMIN");
  std::error_code error;
  const std::string data_dir = std::filesystem::canonical(options.data_dir, error).string() + "/";
  if (absl::StartsWith(data_dir, "/tmp/") || absl::StartsWith(data_dir, "/dev/shm/"))
    return refuse("a private /tmp would hide the job scripts in " + options.data_dir +
                  "; use a --data-dir outside /tmp and /dev/shm");
  // The given directory may be a scratch file system that users write to, so it is left as it is.
  settings->private_tmp = absl::StrCat(options.private_tmp, "/xce-private.", options.name);
  const std::string unsafe =
      make_data_dir(settings->private_tmp, fixed_data_dir(0700, "--private-tmp"));
  return unsafe.empty() ? absl::OkStatus() : refuse(unsafe);
}

const char* limit_method(bool wanted, bool by_kernel) {
  if (!wanted) return "off";
  return by_kernel ? "cgroup" : "polling";
}

const char* cpu_method(const Options& options, bool binds_cpus, const KernelLimits& kernel) {
  if (!options.limit_cpus) return "off";
  if (binds_cpus && kernel.cpuset) return "cpuset";
  if (binds_cpus) return kernel.cpu_time ? "quota+affinity" : "affinity";
  return kernel.cpu_time ? "quota" : "off";
}

}  // namespace

std::string describe(const Enforcement& enforces) {
  return absl::StrCat("job limits: memory: ", enforces.memory, ", processes: ", enforces.processes,
                      ", CPUs: ", enforces.cpus, ", GPUs: ", enforces.gpus,
                      ", /tmp: ", enforces.tmp);
}

absl::StatusOr<Enforcement> set_up_isolation(const Options& options, bool binds_cpus,
                                             JobSettings* settings) {
  RETURN_IF_ERROR(choose_private_tmp(options, settings));
  ASSIGN_OR_RETURN(const KernelLimits kernel, choose_cgroups(options, settings));
  settings->isolates_gpus = kernel.devices;
  Enforcement enforces;
  enforces.memory = limit_method(options.limit_memory, kernel.memory);
  enforces.processes = limit_method(options.max_processes != 0, kernel.processes);
  enforces.cpus = cpu_method(options, binds_cpus, kernel);
  enforces.gpus = kernel.devices ? "cgroup" : "environment";
  enforces.tmp = settings->private_tmp.empty() ? "shared" : "private";
  const bool lacks_cpuset =
      !kernel.cpuset && !settings->cgroups.empty() && is_cgroup_v2(settings->cgroups.front());
  const bool complete =
      kernel.memory && kernel.processes && kernel.cpu_time && kernel.devices && !lacks_cpuset;
  if (!complete && geteuid() == 0 && options.cgroup != "none") {
    spdlog::warn("{} (a cgroup controller is missing or not writable)", describe(enforces));
  } else {
    spdlog::info("{}", describe(enforces));
  }
  return enforces;
}

}  // namespace xce::worker
