// The cluster's name, which Slurm's commands report and compare with --clusters. PURE.
#ifndef XCE_MODEL_TYPES_CLUSTER_NAME_H_
#define XCE_MODEL_TYPES_CLUSTER_NAME_H_

#include <cstddef>
#include <string>
#include <string_view>

namespace xce {

inline constexpr size_t kMaxClusterNameBytes = 64;
inline constexpr char kDefaultClusterName[] = "xce";

inline bool is_cluster_name(std::string_view name) {
  return !name.empty() && name.size() <= kMaxClusterNameBytes &&
         name.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789._-") == name.npos;
}

// `setting` is empty if the cluster has not been given a name.
inline std::string cluster_name_of(const std::string& setting) {
  return setting.empty() ? kDefaultClusterName : setting;
}

}  // namespace xce

#endif  // XCE_MODEL_TYPES_CLUSTER_NAME_H_
