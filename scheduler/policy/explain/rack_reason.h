// Why a job waits although enough hosts are free. PURE.
#ifndef XCE_SCHEDULER_POLICY_EXPLAIN_RACK_REASON_H_
#define XCE_SCHEDULER_POLICY_EXPLAIN_RACK_REASON_H_

#include <cstdint>

#include "model/types/coded_text.h"
#include "scheduler/policy/hosts/host_pool.h"

namespace xce::sched {

// For a job that does not fit now. Empty if it would not fit without its rack rules either.
CodedText rack_reason(const HostPool& pool, const Demand& asks, const Where& where, int64_t now_ms);

}  // namespace xce::sched

#endif  // XCE_SCHEDULER_POLICY_EXPLAIN_RACK_REASON_H_
