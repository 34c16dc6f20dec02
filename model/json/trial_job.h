// A job in a question to the scheduler, such as that of a dry run. PURE.
#ifndef XCE_MODEL_JSON_TRIAL_JOB_H_
#define XCE_MODEL_JSON_TRIAL_JOB_H_

#include <memory>

#include "model/json/json.h"

namespace xce {

// Without the job's script and environment. An array is represented by its first task.
inline Json trial_job_json(JobSpec spec) {
  spec.body = std::make_shared<const JobBody>(JobBody{"#!/bin/sh\n", {}, {}});  // any will do
  spec.array.clear();
  spec.array_limit = 0;
  Json question = json_of(spec);
  // An older scheduler refuses keys that it does not know, so only what matters is sent.
  const Json defaults = json_of(JobSpec());
  for (const auto& [key, value] : defaults.items())
    if (question.contains(key) && question[key] == value) question.erase(key);
  for (const char* key :
       {"array", "resource_limits", "create_output_dirs", "sheet_columns", "output_columns"})
    question.erase(key);
  return question;
}

}  // namespace xce

#endif  // XCE_MODEL_JSON_TRIAL_JOB_H_
