// Remembers the cluster to which a worker's data directory belongs, and keeps the worker out of any
// other. worker/lifecycle/membership.h has the rules. Thread: the connector's.
#ifndef XCE_WORKER_AGENT_CLUSTER_GUARD_H_
#define XCE_WORKER_AGENT_CLUSTER_GUARD_H_

#include <cstdint>
#include <functional>
#include <optional>
#include <string>

#include "absl/status/status.h"
#include "libxce/client/link.h"
#include "model/types/command.h"
#include "worker/lifecycle/membership.h"

namespace xce::worker {

// Where a Membership is stored.
struct MembershipFile {
  std::string name;
  std::function<std::string()> read;  // "": there is none
  std::function<absl::Status(const std::string&)> write;
};
MembershipFile local_membership_file(const std::string& path);

// The Join::seen_index of a join that only reports why its worker keeps out.
inline constexpr Index kKeepsOut = ~Index{0};

// Whether the controllers have refused a read. A pool's host may read nothing before its first join,
// nor from a cluster that has no record of its instance.
bool is_denial(int status);

class ClusterGuard {
 public:
  // Without functions in `file`, the membership lasts only as long as this object.
  ClusterGuard(MembershipFile file, const HostAttrs& host, client::Link* link);

  // Gives a data directory without a cluster the one whose jobs still run on this host. 0: none.
  void inherit(uint64_t cluster_id);
  // Examines the answer to a hello, and moves to a restored cluster. Negative: a call has failed.
  // `has_jobs` is called only for another cluster or an outdated copy.
  int check(const xce_hello_t& hello, const std::function<bool()>& has_jobs);
  // Whether the controllers of the last hello must not be joined.
  bool keeps_out() const { return relation_ > Relation::kRestored; }
  // Makes the controllers refuse this join, unless they are those of the last hello and may be
  // joined. They report the refusal to `xce doctor`.
  void restrict(Join* join) const;
  // Call after a successful join.
  void joined();
  // Call when the controllers have refused a join because this worker has seen a newer state.
  void refused_as_newer();
  // Stores what the worker has seen since its first join.
  void save();

  // Asks the controllers for their record of this worker. Negative: the call has failed.
  int read_host_record(HostRecord* record);

  uint64_t cluster_id() const { return keeps_out() ? own_.cluster_id : found_.cluster_id; }
  uint64_t cluster_id_at_start() const { return id_at_start_; }

 private:
  Membership read_file() const;
  int read_lineage();
  int examine_other_cluster(bool has_jobs);
  void examine_own_cluster(const std::function<bool()>& has_jobs);
  void log_change(Relation before) const;

  const MembershipFile file_;
  const std::string host_;
  const uint64_t worker_id_, data_dir_id_;
  client::Link* const link_;
  Membership own_, found_;
  const uint64_t id_at_start_;
  std::string saved_;
  uint64_t found_connection_ = 0;      // on which the last hello was answered
  uint64_t joined_id_ = 0;             // of the cluster that this process has last joined
  uint64_t stranger_id_ = 0;           // of a cluster that was found not to know this worker
  bool stranger_awaits_jobs_ = false;  // it is joined once the running jobs have ended
  Relation relation_ = Relation::kOwn;
  std::optional<OutdatedCopy> copy_;  // until the current state answers again
  bool copy_has_refused_ = false;     // only its refusal of a join has shown that it is outdated
};

}  // namespace xce::worker

#endif  // XCE_WORKER_AGENT_CLUSTER_GUARD_H_
