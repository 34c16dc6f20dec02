#include "scheduler/policy/view/part_queues.h"

#include <memory>
#include <utility>
#include <vector>

#include "scheduler/policy/view/terms_cache.h"

namespace xce::sched {

NameId queue_id_of(const SiteRules& rules, const std::string& name) {
  for (const auto& [id, record] : rules.queues())
    if (record.queue.name == name) return id;
  return 0;
}

const Judged* judge_hosts_in_queues(const SiteRules& rules, const HostPool& hosts,
                                    const Terms& terms, size_t* looks) {
  Judged& judged = terms.judged.in_queues;
  if (judged.ways && judged.when == hosts.changes() && terms.judged.queues_index == rules.index())
    return &judged;
  judged.when = hosts.changes();
  terms.judged.queues_index = rules.index();
  auto ways =
      std::make_shared<std::vector<std::vector<bool>>>(*judge_hosts(hosts, &terms, looks)->ways);
  auto of_any = std::make_shared<std::vector<Verdict>>(hosts.numbers(), Verdict::kRefused);
  for (size_t part = 0; part < terms.parts.size(); ++part) {
    // Without its queue the part may go anywhere. The controllers then hold the job.
    const auto queue = rules.queues().find(queue_id_of(rules, terms.parts[part].queue));
    const Judged* const of_queue = queue == rules.queues().end()
                                       ? nullptr
                                       : judge_hosts(hosts, queue->second.hosts.get(), looks);
    std::vector<bool>& way = (*ways)[part];
    for (size_t host = 0; host < way.size(); ++host) {
      if (of_queue != nullptr && (*of_queue->hosts)[host] == Verdict::kRefused) way[host] = false;
      if (way[host]) (*of_any)[host] = Verdict::kAllowed;
    }
    if (looks != nullptr) *looks += way.size();
  }
  judged.hosts = std::move(of_any);
  judged.ways = std::move(ways);
  return &judged;
}

}  // namespace xce::sched
