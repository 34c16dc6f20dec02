#include "controller/service/reads/earlier_output.h"

#include "controller/state/compat/rules.h"
#include "model/codes/jobs.h"
#include "model/codes/service.h"
#include "model/types/daemon_release.h"
#include "model/types/job_output.h"

namespace xce::service {

CodedText earlier_output_refusal(const state::State& state, const Job& job, Stream stream) {
  const OutputPlace place = output_place(job);
  if (!place.is_earlier) return {};
  const auto host = state.hosts().find(*place.host);
  if (host == state.hosts().end() || DaemonRelease{state::kVersion06}.is_met_by(host->second.attrs))
    return {};
  return code::kOutputWorkerTooOld(*place.host, place.file(stream));
}

}  // namespace xce::service
