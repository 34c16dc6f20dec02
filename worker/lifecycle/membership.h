// Decides whether the controllers that answer are this worker's cluster. PURE.
//
// Joining lets the controllers kill every job that they do not know. So a worker joins only its own
// cluster, or a later restore of it, and treats any other as an outage (docs/internals/restores.md).
#ifndef XCE_WORKER_LIFECYCLE_MEMBERSHIP_H_
#define XCE_WORKER_LIFECYCLE_MEMBERSHIP_H_

#include <cstdint>
#include <string>
#include <vector>

#include "model/types/types.h"

namespace xce::worker {

// What a worker knows about a cluster.
struct Membership {
  uint64_t cluster_id = 0;              // 0: not known
  Index index = 0;                      // the last log entry that it had applied
  uint64_t reports = 0;                 // how many of this host's reports it had applied
  uint64_t founder_id = 0;              // its ID before any restore; 0: not known
  int64_t restored_ms = 0;              // when it was last restored; 0: never, or not known
  int64_t local_restored_ms = 0;        // the same, by the worker's clock
  std::vector<uint64_t> left_ids = {};  // the last clusters that the worker has left, oldest first
  std::string host = {};                // the name to which `reports` belongs; "": not known
};

// The contents of the worker's file `cluster_id`. Missing numbers read as 0. The host's name is on
// a second line.
std::string format_membership(const Membership& membership);
Membership parse_membership(const std::string& text);

enum class Relation : uint8_t {
  kOwn,       // also any cluster, for a worker that has never joined one
  kRestored,  // a later restore of the worker's cluster, or that of its previous data directory
  kOutdated,  // the worker's cluster, without changes that the worker has seen
  kForeign,   // an unrelated cluster, or one that a restore has replaced
};

// For a cluster with the ID of `own`. `compare_reports`: false if it may have removed this host.
Relation relation_to_same_id(const Membership& own, const Membership& found, bool compare_reports);
// An outdated copy of the worker's cluster, as it last answered.
struct OutdatedCopy {
  Membership state;
  uint64_t connection = 0;
};
// Whether `found`, which relation_to_same_id() accepts, is only that copy with a longer log.
bool is_grown_copy(const Membership& own, const OutdatedCopy& copy, const Membership& found,
                   uint64_t connection);

// What a cluster has recorded for this host's name and this worker's ID.
enum class HostRecord : uint8_t { kNone, kThisDirectory, kOtherDirectory };
// For a cluster with another ID.
Relation relation_to_other_id(const Membership& own, const Membership& found, HostRecord record);

// The membership of a worker that accepts `found`.
Membership move_to(const Membership& own, Membership found);

}  // namespace xce::worker

#endif  // XCE_WORKER_LIFECYCLE_MEMBERSHIP_H_
