#include "slurm/cluster_name.h"

#include <mutex>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "model/text/parse.h"
#include "model/text/words.h"
#include "model/types/cluster_name.h"

namespace xce::slurm {
namespace {

struct KnownClusterName {
  std::mutex mutex;
  std::string setting;
};

KnownClusterName& known_cluster_name() {
  static auto* const known = new KnownClusterName;
  return *known;
}

}  // namespace

std::string cluster_name() {
  const std::lock_guard<std::mutex> lock(known_cluster_name().mutex);
  return cluster_name_of(known_cluster_name().setting);
}

void set_cluster_name(const std::string& setting) {
  const std::lock_guard<std::mutex> lock(known_cluster_name().mutex);
  known_cluster_name().setting = setting;
}

absl::Status check_clusters(const std::string& names) {
  const std::string own = cluster_name();
  for (const std::string& name : cli::split_commas(names)) {
    if (absl::EqualsIgnoreCase(name, own) || absl::EqualsIgnoreCase(name, "all")) continue;
    return absl::InvalidArgumentError(
        absl::StrCat("No cluster '", cli::printable(name.substr(0, kMaxClusterNameBytes)),
                     "' known by database; this one is '", own,
                     "', and an administrator can rename it with 'xce cluster name'"));
  }
  return absl::OkStatus();
}

}  // namespace xce::slurm
