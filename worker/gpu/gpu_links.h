// Reads from nvidia-smi's output how the GPUs are connected by NVLink. PURE.
#ifndef XCE_WORKER_GPU_GPU_LINKS_H_
#define XCE_WORKER_GPU_GPU_LINKS_H_

#include <map>
#include <optional>
#include <string>
#include <vector>

namespace xce::worker {

// The UUIDs of each card's peers, by its own UUID, from `nvidia-smi topo -m` and `nvidia-smi -L`.
// Empty if the first is not a matrix.
std::map<std::string, std::vector<std::string>> parse_nvlink_peers(const std::string& matrix,
                                                                   const std::string& listing);

// The arguments of nvidia-smi for parse_nvlink_domain().
inline constexpr char kFabricQuery[] =
    "--query-gpu=fabric.clusterUuid,fabric.cliqueId --format=csv,noheader";
// "CLUSTER.CLIQUE", or "" if the GPUs are in no fabric between hosts, or in several. Returns nothing
// if the output describes no GPU.
std::optional<std::string> parse_nvlink_domain(const std::string& output);

}  // namespace xce::worker

#endif  // XCE_WORKER_GPU_GPU_LINKS_H_
