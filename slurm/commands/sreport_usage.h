// The figures of sreport's reports. I/O; main thread.
#ifndef XCE_SLURM_COMMANDS_SREPORT_USAGE_H_
#define XCE_SLURM_COMMANDS_SREPORT_USAGE_H_

#include <array>
#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "frontend/session/session.h"
#include "model/report/report.h"

namespace xce::slurm {

inline constexpr std::array<uint64_t, 4> kJobSizeBounds = {50, 250, 500, 1000};

enum class UsageRows { kCluster, kAccounts, kUsers, kJobSizes };

struct UsageQuestion : report::Query {
  UsageRows rows = UsageRows::kCluster;
  std::vector<std::string> resources = {"cpu"};  // as typed; users are ranked by the first
  size_t most = 10;                              // TopCount
  bool group = false, tree = false, flat = false, as_parent = false;
  bool in_percent = false;
};

struct UsageLine {  // in seconds of the resource
  std::string account, user, resource;
  double used = 0, total = 0;  // percentages refer to `total`
  uint64_t count = 0;          // the cluster's mean amount of the resource
  std::array<double, kJobSizeBounds.size() + 1> by_size = {};
  double down = 0, planned_down = 0;  // of the cluster
};

struct UsageLines {
  report::Period covered;
  std::vector<UsageLine> lines;
  std::vector<CodedText> notices;
};

// What is wrong with the question's resources, or "".
std::string resources_error(const UsageQuestion& question);

// The question's resources must be valid.
absl::StatusOr<UsageLines> read_usage_lines(cli::Session& session, const UsageQuestion& question,
                                            int64_t now_ms);

}  // namespace xce::slurm

#endif  // XCE_SLURM_COMMANDS_SREPORT_USAGE_H_
