// Looks up users and groups in the system's name services, whatever the size of their entries.
// Thread safe. The calls block for as long as a directory service takes.
#ifndef XCE_COMMON_BASE_USER_DATABASE_H_
#define XCE_COMMON_BASE_USER_DATABASE_H_

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>

namespace xce {

// A group's entry lists all its members. This is enough for several million.
inline constexpr size_t kMaxNameEntryBytes = size_t{64} << 20;

struct UnixUser {
  std::string name, home, shell;
  uint32_t uid = 0, gid = 0;
  std::string comment;  // the GECOS field
};

template <typename Entry>
struct NameLookup {
  std::optional<Entry> entry;  // empty: there is none, or the lookup failed
  int error = 0;               // the errno value of a failure
};

NameLookup<UnixUser> unix_user_named(const std::string& name);
NameLookup<UnixUser> unix_user_with_id(uint32_t uid);
NameLookup<std::string> unix_group_name(uint32_t gid);

// Calls `look_up` with ever larger buffers while it returns ERANGE, up to kMaxNameEntryBytes.
// Returns its last result.
int with_growing_buffer(const std::function<int(char* buffer, size_t bytes)>& look_up);

}  // namespace xce

#endif  // XCE_COMMON_BASE_USER_DATABASE_H_
