#include "slurm/commands/host_update.h"

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "common/base/status_macros.h"
#include "frontend/text/labels.h"

namespace xce::slurm {
namespace {

struct HostStateWord {
  const char* word;
  HostUpdate::Action action;
  bool stops_jobs = false;
};
constexpr HostStateWord kHostStateWords[] = {
    {"DRAIN", HostUpdate::Action::kDrain},
    {"FAIL", HostUpdate::Action::kDrain},
    {"DOWN", HostUpdate::Action::kDrain, true},
    {"RESUME", HostUpdate::Action::kResume},
    {"IDLE", HostUpdate::Action::kResume},
    {"UNDRAIN", HostUpdate::Action::kUndrain},
    {"POWER_DOWN", HostUpdate::Action::kPowerDown},
    {"POWER_DOWN_ASAP", HostUpdate::Action::kPowerDown},
    {"POWER_DOWN_FORCE", HostUpdate::Action::kPowerDown, true},
    {"CANCEL_REBOOT", HostUpdate::Action::kCancelReboot},
};

absl::StatusOr<std::optional<Op>> power_down_write(const std::string& name, const Host* known,
                                                   const std::string& reason) {
  if (known == nullptr) {
    return absl::FailedPreconditionError("Invalid node name specified: " + name);
  }
  if (known->instance_of_pool.empty()) {
    return absl::FailedPreconditionError("cannot power down " + name +
                                         ", because it is in no pool; see 'xce pool adopt'");
  }
  if (known->instance_of_pool->stopping()) return std::optional<Op>();
  InstanceChange drain{InstanceAction::kDrain, name};
  drain.reason = reason;
  return std::optional<Op>(PoolControl{0, {drain}});
}

}  // namespace

absl::Status HostUpdate::take(const cli::Setting& setting, bool is_alone) {
  const auto is = [&setting](const char* key) { return cli::same_word(key, setting.key); };
  if (is("Reason")) {
    reason = setting.value;
    return absl::OkStatus();
  }
  if (is("Weight")) {
    if (absl::SimpleAtoi(setting.value, &weight) && weight != 0) return absl::OkStatus();
    return absl::UnimplementedError("a weight is a number from 1 to 4294967295");
  }
  if (is("NodeAddr") || is("NodeHostName")) {
    has_address = true;
    return absl::OkStatus();
  }
  for (const HostStateWord& state : kHostStateWords) {
    if (!is("State") || !cli::same_word(state.word, setting.value)) continue;
    if (state.action == Action::kCancelReboot && !is_alone) {
      return absl::UnimplementedError("CANCEL_REBOOT cannot be combined with other settings");
    }
    action = state.action;
    stops_jobs = state.stops_jobs;
    return absl::OkStatus();
  }
  return absl::UnimplementedError(
      is("State") && cli::same_word(setting.value, "POWER_UP")
          ? "a pool starts hosts for jobs; to keep some running, use 'xce pool modify POOL --min N'"
          : "to change a host's resources or features, restart its xcecd with new options");
}

absl::StatusOr<std::optional<Op>> HostUpdate::for_host(const std::string& name,
                                                       const Host* known) const {
  if (action == Action::kPowerDown) return power_down_write(name, known, reason);
  HostControl control{resumes() ? HostAction::kResume : HostAction::kDrain, name, reason};
  if (action == Action::kCancelReboot) control.action = HostAction::kCancelReboot;
  if (known == nullptr) return std::optional<Op>(control);  // the controllers refuse it
  if (cli::is_unstarted(*known)) {
    return absl::FailedPreconditionError(
        absl::StrCat(name,
                     " is powered off and has no state to change; to keep it off, remove it from "
                     "the host names of pool ",
                     known->instance_of_pool->pool));
  }
  if (resumes() && known->state == HostState::kUp &&
      (action == Action::kUndrain || known->reboot.empty())) {
    return std::optional<Op>();
  }
  if (action == Action::kSetReason && !known->drained) {
    return absl::FailedPreconditionError(
        "only a drained host has a reason; add State=DRAIN to drain " + name);
  }
  return std::optional<Op>(control);
}

absl::StatusOr<std::vector<HostEviction>> evictions_from(cli::Session& session,
                                                         const std::string& host) {
  JobFilter filter;
  filter.host = host;
  filter.states = kPlacedStates;
  filter.steps = Steps::kNone;
  std::vector<HostEviction> evictions(2);
  evictions[0].control.action = JobAction::kRequeue;
  evictions[1].control.action = JobAction::kKill;
  for (HostEviction& eviction : evictions) eviction.control.failure = TaskFailure{host};
  RETURN_IF_ERROR(session.all_jobs(filter, [&evictions](const Job& job) {
    evictions[job.spec.requeue ? 0 : 1].jobs.push_back(
        {absl::StrCat(job.id), job.id, false, job.state});
    return true;
  }));
  return evictions;
}

}  // namespace xce::slurm
