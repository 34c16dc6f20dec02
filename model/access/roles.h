// Which role may do what. The controllers' checks, REST, `xce role rights` and the manual all read
// this table. PURE.
#ifndef XCE_MODEL_ACCESS_ROLES_H_
#define XCE_MODEL_ACCESS_ROLES_H_

#include <array>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "absl/types/span.h"
#include "model/types/access.h"
#include "model/types/coded_text.h"

namespace xce::authz {

enum class Right : uint8_t {
  kSeeHidden,
  kControlJobs,
  kExceedLimits,
  kJobContents,
  kHosts,
  kReservations,
  kWorkload,
  kAccounts,
  kUsage,
  kQueues,
  kPolicies,
  kPools,
  kConfiguration,
  kTokens,
  kAudit,
  kControllers,
};

// To what a right applies.
enum class Scope : uint8_t {
  kNone,
  kOwn,      // the caller's own
  kAccount,  // those too, and whatever belongs to an account that the caller coordinates
  kAll,
};

struct RightRow {
  Right right;
  const char* name;             // in JSON
  const char* action;           // completes "only an administrator may ..."
  std::array<Scope, 4> scopes;  // by SiteRole
};

absl::Span<const RightRow> rights();
Scope scope_of(SiteRole role, Right right);
// The refusal of a caller who lacks the right for what they asked.
CodedText role_required(Right right);

inline constexpr size_t kMaxRoleHolders = 1000;  // in one list
inline constexpr char kGroupPrefix = '@';

// Why this is not a valid list of users and groups, or nothing.
CodedText check_role_holders(const std::vector<std::string>& holders);

inline constexpr std::string_view kPrivateJobs = "jobs", kPrivateUsage = "usage",
                                  kPrivateAccounts = "accounts";
// The same for a whole policy.
CodedText check_policy(const AccessPolicy& policy);
// The refusal for this user if the policy, whose lists are sorted, blocks them, or nothing.
CodedText refusal_if_blocked(const AccessPolicy& policy, const std::string& user);
// Adds the entries of `added` and removes those of `removed`. The result's lists are sorted.
AccessPolicy changed_policy(AccessPolicy policy, const AccessPolicy& added,
                            const AccessPolicy& removed);

}  // namespace xce::authz

#endif  // XCE_MODEL_ACCESS_ROLES_H_
