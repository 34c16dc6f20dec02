// Why a waiting job cannot preempt with its account's guarantee. PURE.
#ifndef XCE_SCHEDULER_POLICY_EXPLAIN_GUARANTEE_REASON_H_
#define XCE_SCHEDULER_POLICY_EXPLAIN_GUARANTEE_REASON_H_

#include <vector>

#include "model/types/coded_text.h"
#include "scheduler/policy/view/view.h"

namespace xce::sched {

// Empty if the job has no guarantee, or is within one.
std::vector<CodedText> guarantee_reasons(const View& view, const ClassKey& key);

}  // namespace xce::sched

#endif  // XCE_SCHEDULER_POLICY_EXPLAIN_GUARANTEE_REASON_H_
