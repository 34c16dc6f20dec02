#include "worker/shepherd/mounts.h"

#include <mntent.h>
#include <sched.h>
#include <sys/mount.h>

#include <array>
#include <chrono>
#include <climits>
#include <cstdio>
#include <cstdlib>
#include <set>

#include "common/base/detached.h"

namespace xce::worker {
namespace {

// The mount points in a file of the fstab format, without trailing slashes, "/" and noauto entries.
std::set<std::string> mount_points(const std::string& file) {
  std::set<std::string> points;
  FILE* const table = setmntent(file.c_str(), "re");
  if (table == nullptr) return points;
  mntent entry{};
  std::array<char, size_t{4} * PATH_MAX> buffer{};
  while (getmntent_r(table, &entry, buffer.data(), buffer.size()) != nullptr) {
    std::string point = entry.mnt_dir;
    point.erase(point.find_last_not_of('/') + 1);
    if (point.rfind('/', 0) == 0 && hasmntopt(&entry, MNTOPT_NOAUTO) == nullptr)
      points.insert(point);
  }
  endmntent(table);
  return points;
}

// The kernel lists mount points with symbolic links resolved. Resolving may hang on a file server.
std::string resolved(const std::string& path) {
  const auto resolve = [path] {
    std::array<char, PATH_MAX> real{};
    return realpath(path.c_str(), real.data()) == nullptr ? path : std::string(real.data());
  };
  return call_within(std::chrono::seconds(1), resolve).value_or(path);
}

bool enter_own_namespace() {
  return unshare(CLONE_NEWNS) == 0 && mount(nullptr, "/", nullptr, MS_REC | MS_SLAVE, nullptr) == 0;
}

}  // namespace

bool enter_private_hosts(const std::string& file) {
  return enter_own_namespace() && mount(file.c_str(), "/etc/hosts", nullptr, MS_BIND, nullptr) == 0;
}

bool enter_private_tmp(const std::string& dir) {
  // /tmp is replaced last because `dir` may be below it.
  return enter_own_namespace() &&
         mount((dir + kPrivateShm).c_str(), "/dev/shm", nullptr, MS_BIND, nullptr) == 0 &&
         mount((dir + kPrivateTmp).c_str(), "/tmp", nullptr, MS_BIND, nullptr) == 0;
}

std::string missing_mount(const std::string& path, const std::string& fstab) {
  for (const std::string& point : mount_points(fstab)) {
    if ((path + "/").rfind(point + "/", 0) != 0) continue;
    const std::set<std::string> mounted = mount_points("/proc/self/mounts");
    if (!mounted.empty() && mounted.count(point) == 0 && mounted.count(resolved(point)) == 0)
      return point;
  }
  return "";
}

}  // namespace xce::worker
