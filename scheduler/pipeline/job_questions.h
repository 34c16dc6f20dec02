// The questions about one job, which may not have been submitted. They return JSON, or throw
// BadRequest.
#ifndef XCE_SCHEDULER_PIPELINE_JOB_QUESTIONS_H_
#define XCE_SCHEDULER_PIPELINE_JOB_QUESTIONS_H_

#include <cstdint>
#include <string>

#include "model/types/access.h"
#include "scheduler/pipeline/shared_view.h"
#include "scheduler/policy/explain/outlook.h"

namespace xce::sched {

inline bool sees_job(const View& view, const Viewer& viewer, const ClassKey& key) {
  return viewer.sees_job(view.name(key.user), view.name(key.account));
}

// When and where a submission would start, if it had no dependencies.
std::string answer_try(SharedView* shared, int64_t now_ms, const EstimateLimits& limits,
                       const std::string& submission);
// `subject` is a job ID or a submission.
std::string answer_why(SharedView* shared, int64_t now_ms, const EstimateLimits& limits,
                       const Viewer& viewer, const std::string& subject);

}  // namespace xce::sched

#endif  // XCE_SCHEDULER_PIPELINE_JOB_QUESTIONS_H_
