// Jobs and policies as the programs of earlier releases must get them. PURE.
#ifndef XCE_CONTROLLER_CLIENT_PORT_OLDER_CLIENT_H_
#define XCE_CONTROLLER_CLIENT_PORT_OLDER_CLIENT_H_

#include <optional>
#include <tuple>

#include "common/base/version.h"
#include "model/types/event.h"
#include "model/types/job.h"
#include "model/types/packed_step.h"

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
std::optional<Job> job_for_older(const Job& job, const Recipient& recipient,
                                 StepUnpacker* steps = nullptr);
// Older programs would take the topology or a pool for a license, so they get neither.
bool is_hidden_from(const Recipient& recipient, const Policy& policy);
bool is_hidden_from(const Recipient& recipient, const Event& event);
// How many jobs of a page fit into one reply, if the recipient needs their steps unpacked.
size_t rows_for(const std::vector<Job>& page, const Recipient& recipient);

}  // namespace xce::service

#endif  // XCE_CONTROLLER_CLIENT_PORT_OLDER_CLIENT_H_
