// The hosts of a job whose parts are in different queues. PURE.
#ifndef XCE_SCHEDULER_POLICY_VIEW_PART_QUEUES_H_
#define XCE_SCHEDULER_POLICY_VIEW_PART_QUEUES_H_

#include <cstddef>
#include <string>

#include "scheduler/policy/hosts/host_pool.h"
#include "scheduler/policy/view/site_rules.h"

namespace xce::sched {

// The key in SiteRules::queues(); 0: there is no such queue.
NameId queue_id_of(const SiteRules& rules, const std::string& name);

// judge_hosts() for terms with queues. Each part has only the hosts of its own queue.
const Judged* judge_hosts_in_queues(const SiteRules& rules, const HostPool& hosts,
                                    const Terms& terms, size_t* looks);

}  // namespace xce::sched

#endif  // XCE_SCHEDULER_POLICY_VIEW_PART_QUEUES_H_
