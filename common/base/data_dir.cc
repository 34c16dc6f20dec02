#include "common/base/data_dir.h"

#include <limits.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <cstdint>
#include <cstdlib>
#include <cstring>
#include <fstream>

namespace xce {
namespace {

constexpr uid_t kOverflow = 65534;  // whom a user namespace shows for owners that it does not know

bool in_user_namespace() {
  std::ifstream map("/proc/self/uid_map");
  uint64_t inside = 0, outside = 0, count = 0;
  map >> inside >> outside >> count;
  return map && count < UINT32_MAX;
}

// What another user could do to one directory of the path, or "".
std::string danger(const std::string& part, const struct stat& st) {
  const bool trusted =
      st.st_uid == 0 || st.st_uid == geteuid() || (st.st_uid == kOverflow && in_user_namespace());
  if (!trusted) return part + " belongs to another user (" + std::to_string(st.st_uid) + ")";
  if (S_ISLNK(st.st_mode) || (st.st_mode & S_ISVTX) != 0) return "";
  if ((st.st_mode & S_IWOTH) != 0) return part + " is writable by every user";
  if ((st.st_mode & S_IWGRP) != 0 && st.st_gid != getegid())
    return part + " is writable by group " + std::to_string(st.st_gid);
  return "";
}

// The same for every directory that leads there, as it is written.
std::string danger_on_the_way(const std::string& path) {
  struct stat st;
  for (size_t slash = 0; slash != std::string::npos; slash = path.find('/', slash + 1)) {
    const std::string part = slash == 0 ? "/" : path.substr(0, slash);
    if (lstat(part.c_str(), &st) != 0) return "cannot look at " + part + ": " + strerror(errno);
    const std::string wrong = danger(part, st);
    if (!wrong.empty()) return wrong;
  }
  if (lstat(path.c_str(), &st) != 0) return "cannot look at " + path + ": " + strerror(errno);
  return danger(path, st);
}

// Other users' programs would fail if such a directory were closed to them.
bool is_shared_temporary(const struct stat& st) {
  if ((st.st_mode & S_IWOTH) == 0) return false;
  const char* const paths[] = {"/tmp", "/var/tmp", "/dev/shm", std::getenv("TMPDIR")};
  struct stat other;
  for (const char* path : paths) {
    if (path != nullptr && stat(path, &other) == 0 && other.st_dev == st.st_dev &&
        other.st_ino == st.st_ino)
      return true;
  }
  return false;
}

}  // namespace

std::string make_data_dir(const std::string& path, mode_t mode, const std::string& option) {
  char cwd[PATH_MAX] = "";
  std::string full = path;
  if (full.empty() || full.front() != '/') {
    if (getcwd(cwd, sizeof cwd) == nullptr)
      return "the working directory no longer exists; change to another directory";
    full = std::string(cwd) + "/" + path;
  }
  while (full.size() > 1 && full.back() == '/') full.pop_back();
  const std::string refused = "cannot use the data directory " + path + ": ";
  for (size_t slash = full.find('/', 1);; slash = full.find('/', slash + 1)) {
    const std::string part = full.substr(0, slash);
    if (mkdir(part.c_str(), slash == std::string::npos ? mode : 0755) != 0 && errno != EEXIST)
      return refused + "cannot create " + part + ": " + strerror(errno) +
             "; use another " + option;
    if (slash == std::string::npos) break;
  }
  char real[PATH_MAX];
  if (realpath(full.c_str(), real) == nullptr) return refused + strerror(errno);
  std::string wrong = danger_on_the_way(full);  // a link may be another's
  if (wrong.empty()) wrong = danger_on_the_way(real);
  if (!wrong.empty())
    return refused + wrong + "; use a " + option +
           " that only you and root can write to, such as one in your home directory";
  struct stat st;
  if (stat(real, &st) != 0) return refused + strerror(errno);
  if (is_shared_temporary(st)) return refused + "all users share it; use a directory inside it";
  if ((st.st_mode & 0077 & ~mode) != 0 && chmod(real, st.st_mode & (0700 | mode)) != 0)
    return refused +
           "other users can read the directory, which will hold every user's scripts and " +
           "environments; fix this with chmod 700 " + path;
  return "";
}

}  // namespace xce
