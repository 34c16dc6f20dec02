// What `scontrol update NodeName=...` asks for, as writes of XCE. The REST API uses it too.
#ifndef XCE_SLURM_COMMANDS_HOST_UPDATE_H_
#define XCE_SLURM_COMMANDS_HOST_UPDATE_H_

#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "frontend/session/session.h"
#include "frontend/text/slurm_settings.h"
#include "model/types/command.h"
#include "model/types/host.h"

namespace xce::slurm {

inline constexpr char kAddressHasNoEffect[] =
    "NodeAddr and NodeHostName have no effect, because workers connect to the controllers";
inline constexpr char kReasonIsRequired[] =
    "You must specify a reason when DOWNING or DRAINING a node. Request denied";

// No I/O; any thread.
struct HostUpdate {
  enum class Action { kSetReason, kDrain, kResume, kUndrain, kPowerDown, kCancelReboot };

  // `is_alone`: the request has no other setting. Unimplemented: XCE cannot change that, and the
  // message says what to do instead.
  absl::Status take(const cli::Setting& setting, bool is_alone);

  bool is_empty() const { return action == Action::kSetReason && reason.empty(); }
  bool lacks_reason() const { return action == Action::kDrain && reason.empty(); }
  bool resumes() const { return action == Action::kResume || action == Action::kUndrain; }

  // The write for one host, or none if it is already as requested. `known` is null if the cluster
  // does not list the host. FailedPrecondition: the update cannot apply to it.
  absl::StatusOr<std::optional<Op>> for_host(const std::string& name, const Host* known) const;

  Action action = Action::kSetReason;
  std::string reason;
  bool stops_jobs = false;  // after the write, with evictions_from()
  bool has_address = false;
  uint32_t weight = 0;  // 0: unchanged
};

struct HostEviction {
  JobControl control;  // without its jobs
  std::vector<cli::Resolved> jobs;
};
// The controls that requeue the jobs on a host, or cancel those that may not be requeued. I/O.
absl::StatusOr<std::vector<HostEviction>> evictions_from(cli::Session& session,
                                                         const std::string& host);

}  // namespace xce::slurm

#endif  // XCE_SLURM_COMMANDS_HOST_UPDATE_H_
