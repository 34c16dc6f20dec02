#include "model/container/running_container.h"

#include <fcntl.h>
#include <linux/audit.h>
#include <linux/filter.h>
#include <linux/nsfs.h>
#include <linux/seccomp.h>
#include <sched.h>
#include <sys/ioctl.h>
#include <sys/mount.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstddef>
#include <cstdint>
#include <filesystem>
#include <set>
#include <system_error>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "common/base/files.h"
#include "common/base/status_macros.h"
#include "model/container/container_store.h"

namespace xce {
namespace {

constexpr size_t kMaxProcFileBytes = size_t{64} << 20;

// The fields of a mark, which are separated by NUL.
enum MarkField : size_t { kMarkNamespace, kMarkJob, kMarkAttempt, kMarkHost, kMarkProperties };

std::string descriptor_path(int fd) { return absl::StrCat("/proc/self/fd/", fd); }

std::string contents_or_empty(const std::string& path) {
  return read_whole_file(path, kMaxProcFileBytes).value_or("");
}

bool is_same_file(const std::string& a, const std::string& b) {
  struct stat first {};
  struct stat second {};
  return stat(a.c_str(), &first) == 0 && stat(b.c_str(), &second) == 0 &&
         first.st_dev == second.st_dev && first.st_ino == second.st_ino;
}

bool is_owned_by_caller(const std::string& path) {
  struct stat info {};
  return stat(path.c_str(), &info) == 0 && info.st_uid == geteuid();
}

// "mnt:[4026531841]", or "" if the process has ended.
std::string link_target(const std::string& path) {
  std::error_code error;
  return std::filesystem::read_symlink(path, error);
}

std::string mount_namespace_of(pid_t pid) {
  return link_target(absl::StrCat("/proc/", pid, "/ns/mnt"));
}

std::vector<std::string> read_mark(int root) {
  return absl::StrSplit(contents_or_empty(descriptor_path(root) + kContainerMark), '\0');
}

std::vector<pid_t> own_processes_by_age() {
  namespace fs = std::filesystem;
  constexpr size_t kStartField = 19;  // of those after the name
  std::set<std::pair<uint64_t, pid_t>> by_start;
  std::error_code error;
  for (fs::directory_iterator dir("/proc", error); dir != fs::directory_iterator();
       dir.increment(error)) {
    pid_t pid = 0;
    if (!absl::SimpleAtoi(dir->path().filename().string(), &pid) ||
        !is_owned_by_caller(dir->path()))
      continue;
    const std::string text = contents_or_empty(dir->path() / "stat");
    const std::vector<std::string> fields =
        absl::StrSplit(text.substr(text.rfind(')') + 1), ' ', absl::SkipEmpty());
    uint64_t ticks = 0;
    if (fields.size() > kStartField && absl::SimpleAtoi(fields[kStartField], &ticks))
      by_start.emplace(ticks, pid);
  }
  std::vector<pid_t> pids;
  pids.reserve(by_start.size());
  for (const auto& [ticks, pid] : by_start) pids.push_back(pid);
  return pids;
}

// Only one user ID exists in the container, so these calls could only fail.
absl::Status ignore_changes_of_owner() {
#if defined(__x86_64__)
  constexpr uint32_t kArchitecture = AUDIT_ARCH_X86_64;
  std::vector<uint32_t> calls = {SYS_chown, SYS_lchown};
#elif defined(__aarch64__)
  constexpr uint32_t kArchitecture = AUDIT_ARCH_AARCH64;
  std::vector<uint32_t> calls;
#else
#error "add this architecture's audit constant"
#endif
  calls.insert(calls.end(), {SYS_fchown, SYS_fchownat, SYS_setuid, SYS_setgid, SYS_setreuid,
                             SYS_setregid, SYS_setresuid, SYS_setresgid, SYS_setgroups});
  constexpr uint16_t kLoad = BPF_LD | BPF_W | BPF_ABS;
  constexpr uint16_t kIfEqual = BPF_JMP | BPF_JEQ | BPF_K;
  constexpr uint16_t kReturn = BPF_RET | BPF_K;
  std::vector<sock_filter> filter = {{kLoad, 0, 0, offsetof(seccomp_data, arch)},
                                     {kIfEqual, 1, 0, kArchitecture},
                                     {kReturn, 0, 0, SECCOMP_RET_ALLOW},
                                     {kLoad, 0, 0, offsetof(seccomp_data, nr)}};
  for (const uint32_t call : calls)  // the error number is 0
    filter.insert(filter.end(), {{kIfEqual, 0, 1, call}, {kReturn, 0, 0, SECCOMP_RET_ERRNO}});
  filter.push_back({kReturn, 0, 0, SECCOMP_RET_ALLOW});
  const sock_fprog program{static_cast<uint16_t>(filter.size()), filter.data()};
  // Without the flag, which needs Linux 4.17, some kernels turn on slow mitigations.
  if (syscall(SYS_seccomp, SECCOMP_SET_MODE_FILTER, SECCOMP_FILTER_FLAG_SPEC_ALLOW, &program) == 0)
    return absl::OkStatus();
  if (syscall(SYS_seccomp, SECCOMP_SET_MODE_FILTER, 0, &program) == 0) return absl::OkStatus();
  return container_error("cannot install the container's seccomp filter", errno);
}

// The kernel refuses to drop a restriction of the host's mount, so they are repeated.
absl::Status make_root_readonly() {
  struct statvfs info {};
  if (statvfs("/", &info) != 0) return container_error("cannot examine the container", errno);
  if ((info.f_flag & ST_RDONLY) != 0) return absl::OkStatus();
  const uint64_t kept = ((info.f_flag & ST_NOSUID) != 0 ? MS_NOSUID : 0) |
                        ((info.f_flag & ST_NODEV) != 0 ? MS_NODEV : 0) |
                        ((info.f_flag & ST_NOEXEC) != 0 ? MS_NOEXEC : 0);
  if (mount(nullptr, "/", nullptr, MS_REMOUNT | MS_BIND | MS_RDONLY | kept, nullptr) == 0)
    return absl::OkStatus();
  return container_error("cannot make the container read-only", errno);
}

}  // namespace

// Job IDs never repeat under one founder. The cluster's ID counts too, because a pool's host can get
// a job before it may ask for the founder.
bool is_same_job(std::string_view a, std::string_view b) {
  const std::vector<std::string> first = absl::StrSplit(std::string(a), '.');
  const std::vector<std::string> second = absl::StrSplit(std::string(b), '.');
  return first.back() == second.back() &&
         std::find_first_of(first.begin(), first.end() - 1, second.begin(), second.end() - 1) !=
             first.end() - 1;
}

ContainerOwner container_owner(const std::function<const char*(const char*)>& variable) {
  const auto value = [&](const char* name) {
    const char* const text = variable(name);
    return std::string(text == nullptr ? "" : text);
  };
  const std::string founder = value(kFounderVariable);
  return {absl::StrCat(value("XCE_CLUSTER_ID"), founder.empty() ? "" : ".", founder, ".",
                       value("XCE_JOB_ID")),
          value("XCE_ATTEMPT"), value("XCE_HOST")};
}

bool RunningContainer::has(const std::string& property) const {
  return std::find(properties.begin(), properties.end(), property) != properties.end();
}

bool RunningContainer::has_root(const std::string& rootfs) const {
  return is_same_file(descriptor_path(root.get()), rootfs);
}

std::string container_mark(pid_t pid, const ContainerOwner& owner,
                           const std::vector<std::string>& properties) {
  std::vector<std::string> fields = {mount_namespace_of(pid), owner.job, owner.attempt, owner.host};
  fields.insert(fields.end(), properties.begin(), properties.end());
  return absl::StrJoin(fields, std::string(1, '\0'));
}

std::optional<RunningContainer> container_of(pid_t pid) {
  // Through one descriptor, all of these files belong to the same process, even if it ends.
  const UniqueFd process(open(absl::StrCat("/proc/", pid).c_str(), O_PATH | O_CLOEXEC));
  const std::string dir = descriptor_path(process.get());
  // Other file systems are not touched: the FUSE server of a suspended job would never answer.
  if (!is_owned_by_caller(dir) || !absl::StrContains(contents_or_empty(dir + "/mountinfo"),
                                                     absl::StrCat(" ", kContainerMark, " ")))
    return std::nullopt;
  RunningContainer container;
  container.pid = pid;
  container.mounts.reset(openat(process.get(), "ns/mnt", O_RDONLY | O_CLOEXEC));
  container.root.reset(openat(process.get(), "root", O_PATH | O_CLOEXEC));
  if (!container.mounts || !container.root) return std::nullopt;
  const std::vector<std::string> mark = read_mark(container.root.get());
  // A program in the container may have made a copy of the namespace for itself.
  if (mark.size() < kMarkProperties ||
      mark[kMarkNamespace] != link_target(descriptor_path(container.mounts.get())))
    return std::nullopt;
  container.owner = {mark[kMarkJob], mark[kMarkAttempt], mark[kMarkHost]};
  container.properties.assign(mark.begin() + kMarkProperties, mark.end());
  return container;
}

std::vector<RunningContainer> running_containers() {
  std::vector<RunningContainer> found;
  std::set<std::string> seen = {""};
  for (const pid_t pid : own_processes_by_age()) {
    const std::string mounts = mount_namespace_of(pid);
    if (seen.count(mounts) != 0) continue;
    std::optional<RunningContainer> container = container_of(pid);
    // If the process has just ended or moved, the next one in that namespace is examined.
    if (container || mount_namespace_of(pid) == mounts) seen.insert(mounts);
    if (container) found.push_back(*std::move(container));
  }
  return found;
}

std::vector<std::string> initial_environment(pid_t pid) {
  return absl::StrSplit(contents_or_empty(absl::StrCat("/proc/", pid, "/environ")), '\0',
                        absl::SkipEmpty());
}

absl::Status enter_container(int mounts, int root) {
  const std::vector<std::string> mark = read_mark(root);
  const UniqueFd users(ioctl(mounts, NS_GET_USERNS));
  // Root's containers have no user namespace of their own.
  const bool maps_user = users && !is_same_file(descriptor_path(users.get()), "/proc/self/ns/user");
  if ((maps_user && setns(users.get(), CLONE_NEWUSER) != 0) || setns(mounts, CLONE_NEWNS) != 0 ||
      fchdir(root) != 0 || chroot(".") != 0)
    return container_error("cannot enter the container", errno);
  if (std::find(mark.begin(), mark.end(), kReadonlyProperty) != mark.end())
    RETURN_IF_ERROR(make_root_readonly());
  if (!maps_user) return absl::OkStatus();
  prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0);
  return geteuid() == 0 ? ignore_changes_of_owner() : absl::OkStatus();
}

}  // namespace xce
