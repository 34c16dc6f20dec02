#include "libxce/client/local_names.h"

#include <grp.h>

#include <cerrno>
#include <cstddef>

#include "common/base/user_database.h"

namespace xce::client {
namespace {

// Some name services report an unknown name as an error.
bool is_failed_lookup(int error) { return error != 0 && error != ENOENT && error != ESRCH; }

}  // namespace

bool may_be_local_user(const std::string& name) {
  const NameLookup<UnixUser> user = unix_user_named(name);
  return user.entry.has_value() || is_failed_lookup(user.error);
}

bool may_be_local_group(const std::string& name) {
  bool exists = false;
  const int error = with_growing_buffer([&](char* buffer, size_t bytes) {
    group entry{};
    group* found = nullptr;
    const int result = getgrnam_r(name.c_str(), &entry, buffer, bytes, &found);
    exists = found != nullptr;
    return result;
  });
  return exists || is_failed_lookup(error);
}

}  // namespace xce::client
