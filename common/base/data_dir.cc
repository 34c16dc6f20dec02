#include "common/base/data_dir.h"

#include <limits.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstdint>
#include <cstdlib>
#include <cstring>
#include <filesystem>
#include <fstream>

#include "common/base/user_database.h"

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

bool is_among(const DataDirKind::Names& names, const std::string& entry) {
  return std::any_of(names.begin(), names.end(), [&entry](const std::string& name) {
    const size_t stem = name.size() - 1;
    return name.back() == '*' ? entry.compare(0, stem, name, 0, stem) == 0 : entry == name;
  });
}

// The longest leading part of an absolute path that exists.
std::string existing_part(std::string path) {
  struct stat st;
  while (path.size() > 1 && lstat(path.c_str(), &st) != 0)
    path.resize(std::max<size_t>(path.rfind('/'), 1));
  return path;
}

// Why other users could change or replace this existing directory, or "".
std::string check_way(const std::string& path, const std::string& option) {
  char real[PATH_MAX];
  if (realpath(path.c_str(), real) == nullptr) return strerror(errno);
  std::string wrong = danger_on_the_way(path);  // a link may be another's
  if (wrong.empty()) wrong = danger_on_the_way(real);
  if (wrong.empty()) return "";
  return wrong + "; use a " + option +
         " that only you and root can write to, such as one in your home directory";
}

std::string create_missing(const std::string& path, const DataDirKind& kind) {
  for (size_t slash = path.find('/', 1);; slash = path.find('/', slash + 1)) {
    const std::string part = path.substr(0, slash);
    if (mkdir(part.c_str(), slash == std::string::npos ? kind.mode : 0755) != 0 && errno != EEXIST)
      return "cannot create " + part + ": " + strerror(errno) + "; use another " + kind.option;
    if (slash == std::string::npos) return "";
  }
}

// A group with the user's own name has no other members.
bool others_can_write(const struct stat& st) {
  if ((st.st_mode & S_IWOTH) != 0) return true;
  if ((st.st_mode & S_IWGRP) == 0) return false;
  const auto user = unix_user_with_id(geteuid()).entry;
  return !user || unix_group_name(st.st_gid).entry != user->name;
}

// Checks the contents of an existing directory, and then restricts its mode.
std::string adopt(const std::string& path, const DataDirKind& kind) {
  struct stat st;
  if (stat(path.c_str(), &st) != 0) return strerror(errno);
  if (is_shared_temporary(st)) return "all users share it; use a directory inside it";
  std::vector<std::string> entries;
  std::error_code error;
  for (std::filesystem::directory_iterator it(path, error), end; !error && it != end;
       it.increment(error)) {
    if (it->path().filename() != "lost+found") entries.push_back(it->path().filename());
  }
  if (error) return error.message() + "; use another " + kind.option;
  if (const std::string foreign = foreign_entry(kind, entries); !foreign.empty())
    return "it is not empty (it contains " + foreign + "), and is not " + kind.title + "; the " +
           kind.option + " must be a directory of its own";
  const auto is_written = [&kind](const std::string& name) { return is_among(kind.written, name); };
  if (!kind.written.empty() && !std::all_of(entries.begin(), entries.end(), is_written)) {
    if (!others_can_write(st)) return "";
    return "it has other files, and other users can write to it; use a directory inside it";
  }
  if ((st.st_mode & 0077 & ~kind.mode) == 0 ||
      chmod(path.c_str(), st.st_mode & (0700 | kind.mode)) == 0)
    return "";
  return "other users can read the directory, which will hold every user's scripts and "
         "environments; fix this with chmod 700 " +
         path;
}

}  // namespace

DataDirKind fixed_data_dir(mode_t mode, const std::string& option) {
  return {"", option, mode, {}, {"*"}, {}};
}

std::string foreign_entry(const DataDirKind& kind, const std::vector<std::string>& entries) {
  const auto exists = [&entries](const std::string& name) {
    return std::any_of(entries.begin(), entries.end(),
                       [&name](const std::string& entry) { return is_among({name}, entry); });
  };
  for (const DataDirKind::Names& mark : kind.marks)
    if (std::all_of(mark.begin(), mark.end(), exists)) return "";
  for (const std::string& entry : entries) {
    if (entry == "lost+found" || is_among(kind.unmarked, entry)) continue;
    if (kind.written.empty() || is_among(kind.written, entry)) return entry;
  }
  return "";
}

std::string make_data_dir(const std::string& path, const DataDirKind& kind) {
  char cwd[PATH_MAX] = "";
  std::string full = path;
  if (full.empty() || full.front() != '/') {
    if (getcwd(cwd, sizeof cwd) == nullptr)
      return "the working directory no longer exists; change to another directory";
    full = std::string(cwd) + "/" + path;
  }
  while (full.size() > 1 && full.back() == '/') full.pop_back();
  const std::string existing = existing_part(full);
  std::string wrong = check_way(existing, kind.option);
  if (wrong.empty() && existing != full) {
    wrong = create_missing(full, kind);
    if (wrong.empty()) wrong = check_way(full, kind.option);  // somebody may have been faster
  }
  if (wrong.empty()) wrong = adopt(full, kind);
  return wrong.empty() ? "" : "cannot use the data directory " + path + ": " + wrong;
}

}  // namespace xce
