// The nearest limit per user applies. So a member or sub-account with a value of its own keeps it
// when the account above is restricted. So does a list of QOS that a file for `xce config` sets. PURE.
#ifndef XCE_FRONTEND_REVIEW_KEPT_GRANTS_H_
#define XCE_FRONTEND_REVIEW_KEPT_GRANTS_H_

#include <map>
#include <string>
#include <vector>

#include "model/types/policy.h"

namespace xce::cli {

// A line for each value that a change above its record has not reached. The keys are key_of().
std::vector<std::string> kept_grants(const std::map<std::string, Policy>& before,
                                     const std::map<std::string, Policy>& after);

}  // namespace xce::cli

#endif  // XCE_FRONTEND_REVIEW_KEPT_GRANTS_H_
