// The name of the cluster with which this process talks. Any thread.
#ifndef XCE_SLURM_CLUSTER_NAME_H_
#define XCE_SLURM_CLUSTER_NAME_H_

#include <string>

#include "absl/status/status.h"

namespace xce::slurm {

// The default name until a connection has reported the cluster's setting, which may be empty.
std::string cluster_name();
void set_cluster_name(const std::string& setting);

// InvalidArgument if the comma-separated list has a name other than this cluster's and "all".
absl::Status check_clusters(const std::string& names);

}  // namespace xce::slurm

#endif  // XCE_SLURM_CLUSTER_NAME_H_
