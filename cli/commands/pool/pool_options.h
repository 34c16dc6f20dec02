// The options of `xce pool add` and `xce pool modify`, and how each changes a pool. PURE.
#ifndef XCE_CLI_COMMANDS_POOL_POOL_OPTIONS_H_
#define XCE_CLI_COMMANDS_POOL_POOL_OPTIONS_H_

#include <functional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "libxce/model/pool.h"

namespace xce::cli {

struct PoolOption {
  const char* name;
  const char* type;
  const char* help;
  std::function<absl::Status(const std::string& text, Pool* pool)> apply;
  bool repeatable = false;
};
const std::vector<PoolOption>& pool_options();

struct GivenPoolOption {
  std::string name, text;
};

// A valid pool with these options, or InvalidArgument. Without --max, the maximum is the number of
// names in --hosts.
absl::StatusOr<Pool> new_pool(const std::string& name, const std::vector<GivenPoolOption>& given);
// The same for a pool that exists. Settings that are not given stay as they are.
absl::StatusOr<Pool> modified_pool(Pool pool, const std::vector<GivenPoolOption>& given);

}  // namespace xce::cli

#endif  // XCE_CLI_COMMANDS_POOL_POOL_OPTIONS_H_
