// The state as one caller may see it. The functions that answer reads get this instead of the
// state, so they cannot reach a private record without the caller's viewer. PURE.
#ifndef XCE_CONTROLLER_SERVICE_READS_VISIBLE_STATE_H_
#define XCE_CONTROLLER_SERVICE_READS_VISIBLE_STATE_H_

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/functional/function_ref.h"
#include "controller/state/state.h"

namespace xce::service {

// Valid until the next entry is applied. `state` and `who` must outlive it.
class VisibleState {
 public:
  // Gets each record with its key, in the order of the keys, until it returns false.
  template <typename Record>
  using Visitor = absl::FunctionRef<bool(const std::string&, const Record&)>;

  VisibleState(const state::State& state, const Identity& who);

  const Identity& who() const { return who_; }

  // Visible to everyone.
  int64_t now_ms() const { return state_.now_ms(); }
  JobId next_job() const { return state_.next_job(); }
  const std::map<std::string, Queue>& queues() const { return state_.queues(); }
  const std::map<std::string, Reservation>& reservations() const { return state_.reservations(); }

  // Without what is hidden from the caller. Jobs keep their private fields; see may_see().
  bool sees(const Job& job) const;
  const Job* job(JobId id) const;  // null if it is hidden or not in the state
  // See controller/service/array_ids.h. They reveal nothing that a read of the result would not.
  JobId job_meant(JobId id) const;
  std::vector<JobId> with_first_tasks(std::vector<JobId> ids) const;
  bool has_left(JobId id) const;  // whether only the archive can have this job
  // The filter for the archive. Most users see only their own jobs, which have an index there.
  JobFilter narrowed(JobFilter filter) const;
  state::JobPage jobs(JobFilter filter, size_t max_rows) const;
  std::optional<Host> host(const std::string& name) const;
  // These four start behind the key `after`.
  void visit_hosts(const std::string& after, Visitor<Host> visit) const;
  void visit_policies(const std::string& after, Visitor<Policy> visit) const;
  // Those that the caller may call or change, with the state and address of each replica.
  void visit_services(const std::string& after, Visitor<ServiceRecord> visit) const;
  std::vector<User> users(const std::string& after, size_t most) const;
  LedgerPage usage(const LedgerQuery& query, int64_t now_ms,
                   std::optional<state::LedgerKey>* position) const;
  // Reads any other book of the ledger.
  LedgerPage book(const state::BookQuery& asked, std::vector<std::string>* position) const;
  void visit_corrections(absl::FunctionRef<bool(const LedgerCorrection&)> visit) const;
  AccessInfo access(ApiToken token) const;

  // Empty or null if the caller lacks the right. `user` may be state::kAllUsers.
  std::optional<std::vector<LimitUse>> limit_use(const std::string& user) const;
  std::optional<ConfigPage> configuration(const std::string& after, std::string* next_after) const;
  std::optional<std::vector<WorkloadRow>> workload(JobId after, JobId* next_after) const;
  const state::CertificateTable* certificates() const;
  // Starts behind the token `after`. Returns false if the caller lacks the right.
  bool visit_tokens(const std::string& user, state::TokenTable::key_type after,
                    absl::FunctionRef<bool(const ApiToken&)> visit) const;

 private:
  const state::State& state_;
  const Identity& who_;
  const Viewer viewer_;
};

// What is hidden from the caller. The viewer has only its user if nothing is.
Viewer viewer_for_read(const state::State& state, const Identity& who);

}  // namespace xce::service

#endif  // XCE_CONTROLLER_SERVICE_READS_VISIBLE_STATE_H_
