// The jobs that a paused sweep has passed. It does not take their turns back when a start changes
// the order, even if it is outdated. PURE.
#ifndef XCE_E2E_SIM_PLANNING_PASSED_JOBS_H_
#define XCE_E2E_SIM_PLANNING_PASSED_JOBS_H_

#include <algorithm>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "e2e/sim/planning/site_cluster.h"

namespace xce::planning {

class PassedJobs {
 public:
  // Call it after each round, with the order before that round.
  void note(const std::vector<LineEntry>& line, const SiteCluster& cluster) {
    if (!cluster.is_sweep_paused()) return ahead_.clear();
    std::set<Key> others;
    for (const LineEntry& entry : line) {
      const Key key(entry.id, entry.queue);
      if (cluster.has_passed(entry)) {
        ahead_.try_emplace(key, others);
      } else {
        ahead_.erase(key);
        others.insert(key);
      }
    }
  }

  // Moves each of them behind the jobs that were ahead of it at its turn. True: one has moved.
  bool keep_behind(std::vector<LineEntry>* line) const {
    bool has_moved = false;
    for (auto job = line->end(); job != line->begin();) {
      --job;
      const auto ahead = ahead_.find({job->id, job->queue});
      if (ahead == ahead_.end()) continue;
      auto end = line->end();
      while (end != job + 1 && ahead->second.count({end[-1].id, end[-1].queue}) == 0) --end;
      has_moved = has_moved || end != job + 1;
      std::rotate(job, job + 1, end);
    }
    return has_moved;
  }

 private:
  using Key = std::pair<JobId, std::string>;  // with the queue

  std::map<Key, std::set<Key>> ahead_;  // only jobs that were not passed
};

}  // namespace xce::planning

#endif  // XCE_E2E_SIM_PLANNING_PASSED_JOBS_H_
