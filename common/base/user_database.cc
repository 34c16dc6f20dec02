#include "common/base/user_database.h"

#include <grp.h>
#include <pwd.h>

#include <cerrno>
#include <vector>

namespace xce {
namespace {

constexpr size_t kFirstEntryBytes = size_t{16} << 10;

template <typename Key>
NameLookup<UnixUser> unix_user_by(int (*get)(Key, passwd*, char*, size_t, passwd**), Key key) {
  NameLookup<UnixUser> result;
  result.error = with_growing_buffer([&](char* buffer, size_t bytes) {
    passwd entry{};
    passwd* found = nullptr;
    const int error = get(key, &entry, buffer, bytes, &found);
    const auto text = [](const char* field) { return field == nullptr ? "" : field; };
    if (found != nullptr) {
      result.entry = UnixUser{text(entry.pw_name), text(entry.pw_dir), text(entry.pw_shell),
                              entry.pw_uid,        entry.pw_gid,       text(entry.pw_gecos)};
    }
    return error;
  });
  return result;
}

}  // namespace

int with_growing_buffer(const std::function<int(char* buffer, size_t bytes)>& look_up) {
  int error = ERANGE;
  for (size_t bytes = kFirstEntryBytes; error == ERANGE && bytes <= kMaxNameEntryBytes; bytes *= 4)
    error = look_up(std::vector<char>(bytes).data(), bytes);
  return error;
}

NameLookup<UnixUser> unix_user_named(const std::string& name) {
  return unix_user_by<const char*>(getpwnam_r, name.c_str());
}

NameLookup<UnixUser> unix_user_with_id(uint32_t uid) {
  return unix_user_by<uid_t>(getpwuid_r, uid);
}

NameLookup<std::string> unix_group_name(uint32_t gid) {
  NameLookup<std::string> result;
  result.error = with_growing_buffer([&](char* buffer, size_t bytes) {
    group entry{};
    group* found = nullptr;
    const int error = getgrgid_r(gid, &entry, buffer, bytes, &found);
    if (found != nullptr) result.entry = entry.gr_name;
    return error;
  });
  return result;
}

}  // namespace xce
