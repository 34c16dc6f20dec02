// The simulated user database.
#ifndef XCE_E2E_SIM_FAULT_SIM_GROUPS_H_
#define XCE_E2E_SIM_FAULT_SIM_GROUPS_H_

#include <string>
#include <vector>

namespace xce::sim {

inline constexpr char kSharedGroup[] = "staff";

// Each user has a group of the same name.
inline std::vector<std::string> groups_of(const std::string& user) {
  if (user == "carol" || user == "dan") return {user, kSharedGroup};
  return {user};
}

}  // namespace xce::sim

#endif  // XCE_E2E_SIM_FAULT_SIM_GROUPS_H_
