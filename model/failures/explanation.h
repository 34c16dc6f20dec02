// The texts that say why a job waits, and how a job or an attempt ended. The commands show them,
// and the dashboard gets them through JSON. PURE.
#ifndef XCE_MODEL_FAILURES_EXPLANATION_H_
#define XCE_MODEL_FAILURES_EXPLANATION_H_

#include <string>

#include "model/types/job.h"

namespace xce {

// The text of a reason or a refusal, with its long durations as users type them: "1d" for
// "86400 s". The cluster cannot reword those texts, because older releases count their length.
std::string readable_text(const CodedText& message);

// "rank 5 on n2 (step 0), with exit code 1"
std::string explanation_of(const TaskFailure& failure);

// "" for an attempt that has completed or still runs.
std::string explanation_of(const Attempt& attempt);
// "" for a job that has completed or runs, unless it has a reason.
std::string explanation_of(const Job& job);

}  // namespace xce

#endif  // XCE_MODEL_FAILURES_EXPLANATION_H_
