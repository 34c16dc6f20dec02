#include "slurm/display/older_scheduler.h"

#include "model/codes/client.h"
#include "model/codes/coded_status.h"
#include "model/codes/requests.h"
#include "model/codes/scheduler.h"

namespace xce::slurm {

absl::Status explain_older_scheduler(const absl::Status& status) {
  const CodedText cause = coded_text_of(status);
  if (!cause.is(code::kUnknownSchedulerCommand, code::kUnknownJsonKey)) return status;
  return coded_status(absl::StatusCode::kUnimplemented, code::kQuestionNeedsNewerScheduler());
}

}  // namespace xce::slurm
