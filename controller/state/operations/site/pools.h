// The definitions of pools, and the status that the controllers keep for each. PURE.
#ifndef XCE_CONTROLLER_STATE_OPERATIONS_SITE_POOLS_H_
#define XCE_CONTROLLER_STATE_OPERATIONS_SITE_POOLS_H_

#include <set>
#include <string>
#include <vector>

#include "controller/state/tables/tables.h"

namespace xce::state {

inline constexpr char kOwnCertificate[] = "-";  // as Instance::host_key

// Whether the pools can be stored and removed together. Each of `put` must be valid in itself.
// `*culprit` receives the name of the pool at fault.
Result check_pool_changes(const Tables& tables, const std::vector<Pool>& put,
                          const std::vector<Pool>& removed, std::string* culprit);
// Stops early for pools with too many names, which check_pool_changes() refuses.
std::set<std::string> host_names_of_pools(const Tables& tables, const std::vector<Pool>& pools);
// Gives a pool that is about to be stored its status: a new one, or that of the pool it replaces.
void take_over_status(ApplyContext& context, Policy* policy);

// Changes the counts of a stored pool, whose cost is first brought up to date.
void count_pool_hosts(ApplyContext& context, const std::string& pool, int hosts, int billed_hosts);
// The hosts cost nothing between a backup and its restore, because they may have been long gone.
void skip_pool_time(ApplyContext& context, int64_t from_ms, int64_t until_ms);
// A start has failed. The pool starts nothing for a time that doubles with each round of failures.
void back_off(ApplyContext& context, const std::string& pool, const std::string& host,
              const CodedText& error);
// A host is stopped without having run a job. The delay grows only if its job still waits, and an
// earlier failure stays on show, since it is the likely cause.
void note_wasted_start(ApplyContext& context, const std::string& pool, const CodedText& error,
                       bool job_waits);
// The pool has no hosts until that time.
void note_exhaustion(ApplyContext& context, const std::string& pool, int64_t until_ms);
// A host has joined as it should.
void note_pool_success(ApplyContext& context, const std::string& pool, const std::string& host);
// Shows an error that does not delay starts. An empty one clears it.
void note_pool_error(ApplyContext& context, const std::string& pool, const CodedText& error);

}  // namespace xce::state

#endif  // XCE_CONTROLLER_STATE_OPERATIONS_SITE_POOLS_H_
