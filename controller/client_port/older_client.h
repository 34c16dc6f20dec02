// Jobs as the workers and schedulers of the previous release must get them. PURE.
#ifndef XCE_CONTROLLER_CLIENT_PORT_OLDER_CLIENT_H_
#define XCE_CONTROLLER_CLIENT_PORT_OLDER_CLIENT_H_

#include <optional>
#include <tuple>
#include <vector>

#include "common/base/version.h"
#include "model/types/job.h"
#include "model/types/policy.h"
#include "model/types/types.h"

namespace xce::service {

// The program at the other end of a connection, according to its hello.
struct Recipient {
  Role role = Role::kNone;
  ClusterVersion release = 0;  // 0: it names none, and counts as current

  // False if it gets every job unchanged.
  bool is_older() const;
  friend bool operator<(const Recipient& a, const Recipient& b) {
    return std::tie(a.role, a.release) < std::tie(b.role, b.release);
  }
};

// The job as the recipient must get it, or nothing if it needs no change.
std::optional<Job> job_for_older(const Job& job, const Recipient& recipient);

// `all`, or `copy` filled with those that the recipient knows. Release 0.7 would take the
// scheduling settings for a pool.
const std::vector<Policy>& policies_for(const Recipient& recipient, const std::vector<Policy>& all,
                                        std::vector<Policy>* copy);

}  // namespace xce::service

#endif  // XCE_CONTROLLER_CLIENT_PORT_OLDER_CLIENT_H_
