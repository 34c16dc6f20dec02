#include "slurm/display/own_task.h"

#include <cstdint>
#include <cstdlib>
#include <optional>
#include <vector>

#include "absl/strings/str_cat.h"
#include "common/base/status_macros.h"
#include "frontend/session/terminal.h"

namespace xce::slurm {
namespace {

bool variable_has_id(const char* name, JobId id) {
  const char* const text = std::getenv(name);
  return text != nullptr && text == absl::StrCat(id);
}

}  // namespace

absl::StatusOr<cli::JobRef> narrow_to_own_task(cli::Session& session, const StepRef& ref,
                                               IdUse use) {
  const JobId id = ref.job.id;
  if (ref.all_tasks || ref.job.indices.has_value() || !variable_has_id("SLURM_JOB_ID", id) ||
      !variable_has_id("SLURM_ARRAY_JOB_ID", id)) {
    return ref.job;
  }
  const auto read = [id](xcecli_ctx_t ctx, client::JobPage* to) {
    return client::job(ctx, id, to);
  };
  ASSIGN_OR_RETURN(const auto page,
                   session.read<client::JobPage>("cannot get the job's script", read));
  if (page.jobs.empty()) return ref.job;
  const Job& task = page.jobs.front();
  OwnId meant =
      task.spec.body == nullptr ? OwnId::kUnclear : own_id_in(task.spec.body->script, use);
  if (!ref.step.empty()) meant = OwnId::kTask;
  if (meant == OwnId::kUnclear && use != IdUse::kShow) {
    cli::complain(absl::StrCat("warning: in this task, ", id, " means only ", id, "_",
                               task.array_index, "; for the whole array, use '", id, "_*'"));
    meant = OwnId::kTask;
  }
  if (meant != OwnId::kTask) return ref.job;
  return cli::JobRef{id, std::vector<uint32_t>{task.array_index}};
}

}  // namespace xce::slurm
