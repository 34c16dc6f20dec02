#include "libxce/client/older_release.h"

#include <capnp/dynamic.h>

#include <initializer_list>

#include "libxce/client/implicit_fields.h"
#include "model/codes/client.h"
#include "model/meanings/grace_time.h"
#include "model/meanings/queue_changes.h"
#include "model/wire/since.h"

namespace xce::client {
namespace {

// A cluster has no values for settings newer than its version, so a request need not reset them.
// One that has such a value is still refused. So is one that names nothing else.
bool drop_newer_queue_settings(wire::QueueCtrl::Builder control, ClusterVersion version) {
  // Such a cluster would still show the grace period as GraceTime.
  if (grace_time_becomes_notice(Queue(), Queue(), control.getMask())) return false;
  const bool dropped =
      control.hasQueue() && wire::clear_if_newer(control.getQueue(), "graceTimeIsNotice", version);
  const uint32_t known = control.getMask() & queue_changes_at(version);
  if (known == 0 || known == control.getMask()) return dropped;
  control.setMask(known);
  return true;
}

}  // namespace

bool drop_implicit(wire::Op::Builder op, uint32_t implicit, ClusterVersion version) {
  if (op.isQueueCtrl()) return drop_newer_queue_settings(op.getQueueCtrl(), version);
  bool dropped = false;
  const auto drop = [&](ImplicitField kind, capnp::DynamicStruct::Builder from,
                        std::initializer_list<const char*> names) {
    if ((implicit & kind) == 0) return;
    for (const char* name : names) dropped = wire::clear_if_newer(from, name, version) || dropped;
  };
  if (op.isPolicyCtrl())
    drop(kImplicitComplete, op.getPolicyCtrl(),
         {"complete", "withPreemption", "withResourceLimits", "withJobLimits"});
  if (op.isJobCtrl()) drop(kImplicitLending, op.getJobCtrl(), {"lendCpus"});
  if (op.isJobCtrl() && op.getJobCtrl().hasModify() && op.getJobCtrl().getModify().hasOptions())
    drop(kImplicitGivenTasks, op.getJobCtrl().getModify().getOptions(), {"tasksGiven"});
  if (op.isJobList()) drop(kImplicitSubmitBound, op.getJobList(), {"submittedUntilMs"});
  if (op.isJobHist()) drop(kImplicitSubmitBound, op.getJobHist(), {"submittedUntilMs"});
  if (!op.isJobSubmit()) return dropped;
  auto job = op.getJobSubmit();
  if (job.hasStep()) {
    drop(kImplicitLayout, job.getStep(), {"movable"});
    drop(kImplicitEnvironment, job.getStep(), {"ownEnvironment"});
    drop(kImplicitStepShare, job.getStep(), {"gpus", "gpuType", "memoryMb"});
  }
  if (!job.hasOptions()) return dropped;
  auto options = job.getOptions();
  drop(kImplicitOutputDirs, options, {"createOutputDirs", "alwaysTruncate"});
  drop(kImplicitGivenTasks, options, {"tasksGiven"});
  if (options.getSlurm()) drop(kImplicitLayout, options, {"fillHosts", "wholeHosts"});
  if (options.getSlurm() || job.hasStep()) drop(kImplicitLimits, options, {"resourceLimits"});
  return dropped;
}

CodedText fit_to_primary(wire::Op::Builder op, uint32_t implicit, const std::string& release) {
  const ClusterVersion version = version_of(release);
  drop_implicit(op, implicit, version);
  const auto newer = wire::first_newer(op.asReader(), version);
  if (newer) return code::kPrimaryTooOld(newer->name, version_text(newer->version), release);
  return {};
}

}  // namespace xce::client
