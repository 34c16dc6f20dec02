// A filter can select several stages of a pipeline, but a new script or new arguments are meant for
// one of them. PURE.
#ifndef XCE_MODEL_REQUEUE_STAGES_H_
#define XCE_MODEL_REQUEUE_STAGES_H_

#include <map>
#include <set>
#include <string>
#include <vector>

#include "model/types/command.h"

namespace xce::requeue {

using Selection = std::map<JobId, const JobSpec*>;  // of each of JobControl::ids

// If the jobs were submitted from several files, leaves the changes to those from `script_path`.
// The rest move to control->downstream, and are added to `others`. `pipeline` has the jobs that
// match the filter or its tags. Returns why the stage is unclear, or nothing.
CodedText limit_to_stage(const Selection& selection, const std::string& script_path,
                         const std::vector<Job>& pipeline, JobControl* control,
                         std::set<JobId>* others);

}  // namespace xce::requeue

#endif  // XCE_MODEL_REQUEUE_STAGES_H_
