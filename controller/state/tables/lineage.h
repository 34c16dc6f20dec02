// Which cluster a state belongs to, and where it came from (docs/internals/restores.md). PURE.
#ifndef XCE_CONTROLLER_STATE_TABLES_LINEAGE_H_
#define XCE_CONTROLLER_STATE_TABLES_LINEAGE_H_

#include <algorithm>
#include <cstdint>
#include <vector>

namespace xce::state {

struct Lineage {
  uint64_t cluster_id = 0;  // 0: no entry has named it yet
  uint64_t founder_id = 0;  // the ID before the first restore; 0: the cluster was never restored
  int64_t restored_ms = 0;  // the time of the last restore
  // The job IDs that restores skipped, in rising order: the first ID of each range, then its end.
  std::vector<uint64_t> skipped_ids;
  // The IDs of the clusters whose backups led to this one, oldest first. 0 stands for those that a
  // restore before 0.6 did not record.
  std::vector<uint64_t> former_ids;

  bool may_descend_from(uint64_t id) const {
    return std::any_of(former_ids.begin(), former_ids.end(),
                       [id](uint64_t former) { return former == id || former == 0; });
  }
};

}  // namespace xce::state

#endif  // XCE_CONTROLLER_STATE_TABLES_LINEAGE_H_
