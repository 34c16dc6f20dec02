// What `xce pools` and `xce pool show` print. PURE: times are on the primary's clock.
#ifndef XCE_CLI_COMMANDS_POOL_POOL_TEXT_H_
#define XCE_CLI_COMMANDS_POOL_POOL_TEXT_H_

#include <cstdint>
#include <string>
#include <vector>

#include "model/text/table.h"
#include "model/types/host.h"

namespace xce::cli {

// Both lists are in natural order, and point into the cluster's hosts.
struct PoolHostLists {
  std::vector<const Host*> members;
  std::vector<const Host*> outsiders;  // have one of its names, but belong to no pool
};
PoolHostLists hosts_of_pool(const Pool& pool, const std::vector<Host>& hosts);

// Says for how long the spending limit keeps the pool from growing; "" if it does not.
std::string spending_limit_words(const Pool& pool, int64_t now_ms);

Table pools_table(const std::vector<Pool>& pools, const std::vector<Host>& hosts, int64_t now_ms);

// A width of 0 means any.
std::string pool_details(const Pool& pool, const std::vector<Host>& hosts, int64_t now_ms,
                         size_t width, bool colour);

}  // namespace xce::cli

#endif  // XCE_CLI_COMMANDS_POOL_POOL_TEXT_H_
