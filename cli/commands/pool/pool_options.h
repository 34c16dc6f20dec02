// How the options of `xce pool add` and `xce pool modify` change a pool. PURE.
#ifndef XCE_CLI_COMMANDS_POOL_POOL_OPTIONS_H_
#define XCE_CLI_COMMANDS_POOL_POOL_OPTIONS_H_

#include <string>

#include "absl/status/statusor.h"
#include "cli/commands/settings/setting_options.h"
#include "model/types/pool.h"

namespace xce::cli {

// A valid pool with these options, or InvalidArgument. Without --max, the maximum is the number of
// names in --hosts.
absl::StatusOr<Pool> new_pool(const std::string& name, const GivenOptions& given);
// The same for a pool that exists. Settings that are not given stay as they are.
absl::StatusOr<Pool> modified_pool(Pool pool, const GivenOptions& given);

}  // namespace xce::cli

#endif  // XCE_CLI_COMMANDS_POOL_POOL_OPTIONS_H_
