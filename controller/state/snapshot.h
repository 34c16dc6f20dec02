// The whole state as a row of parts, out and in. PURE.
//
// State::save() hands every part to a sink; a StateBuilder is a sink that makes a state of them
// again, with the same fingerprint. How parts become bytes is the sink's matter
// (controller/saved_state/state_codec.h). What can be derived from other parts (indexes, counters of
// waiting and running jobs) is not saved.
#ifndef XCE_CONTROLLER_STATE_SNAPSHOT_H_
#define XCE_CONTROLLER_STATE_SNAPSHOT_H_

#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "controller/state/state.h"
#include "controller/state/tables/step_record.h"
#include "controller/state/tables/submit_keys.h"

namespace xce::state {

struct SavedTotals {
  ClusterVersion version = kFirstVersion;
  Index applied = 0;
  int64_t now_ms = 0, served_ms = 0;
  JobId next_job = 1;
  uint64_t finished = 0;
  Index session_floor = 0;
  State::Scheduler scheduler;
  Lineage lineage;
  Meanings meanings;
  std::string slurm_release, cluster_name;
  std::vector<HostWeight> host_weights;
  std::vector<JobId> to_notify;
  LedgerHead ledger;
  BooksHead books;
  int64_t periods_deleted_until_ms = 0, last_backup_ms = 0;
};

struct SavedSession {
  ClientId client;
  std::string owner;
  Index owners_floor = 0;
  Index session_start_index = 0;
  int64_t used_ms = 0;
  uint64_t lowest = 0;
  const std::map<uint64_t, Result>* results = nullptr;
};

struct SavedKey {
  std::string user;
  Hash128 key;
  JobId job = 0;
  uint32_t count = 0;
  uint32_t kept = 0;
  uint64_t body_hash = 0;
};

struct SavedStep {
  const Job* common = nullptr;
  std::vector<std::pair<JobId, const StepStatus*>> hosts;  // by rising ID
};

// Gets the totals first, queues and reservations before jobs, jobs by rising id, sessions and keys
// in their order. What is referred to stays where it is until State::save returns.
class StateSink {
 public:
  virtual ~StateSink() = default;
  virtual void totals(const SavedTotals& totals) = 0;
  virtual void queue(const Queue& queue) = 0;
  virtual void user(const User& user) = 0;
  // shrunk: see HostTable::has_shrunk. holder: the job that has the host for itself, or 0.
  virtual void host(const Host& host, bool shrunk, JobId holder) = 0;
  virtual void outbox(const std::string& host, uint64_t seq) = 0;  // of a host that was removed
  virtual void job(const Job& job, bool requeue_wanted) = 0;
  // As job(), of one that nobody else needs.
  virtual void take_job(Job job, bool requeue_wanted) { this->job(job, requeue_wanted); }
  // Unless this is overridden, job() gets each row, which is valid only during that call.
  virtual void step(const SavedStep& step) {
    for (const auto& [id, status] : step.hosts) job(row_of(*step.common, id, *status), false);
  }
  virtual void session(const SavedSession& session) = 0;
  virtual void key(const SavedKey& key) = 0;
  virtual void orphan(const SubmitKeys::Orphan& orphan) = 0;
  virtual void reservation(const Reservation& reservation) = 0;
  virtual void policy(const Policy& policy) = 0;
  virtual void ledger_line(const LedgerKey& key, const LedgerLine& line) = 0;
  virtual void meter(JobId id, const LedgerMeter& meter) = 0;
  virtual void limit(const LimitControl& limit) = 0;  // what was set, as it could be set again
  virtual void access(const AccessPolicy& /*policy*/) {}  // unless it is empty
  virtual void tally(const TallyKey& /*key*/, const Tally& /*tally*/) {}
  virtual void host_periods(const std::vector<HostPeriod>& /*of_one_host*/) {}
  virtual void token(const ApiToken& /*token*/) {}
  virtual void certificate(const CertificateRecord& /*record*/) {}
  virtual void service(const StoredService& /*service*/) {}
  virtual void removed_worker(const std::string& /*host*/, uint64_t /*instance*/) {}
};

class StateBuilder : public StateSink {
 public:
  StateBuilder();
  ~StateBuilder() override;

  void totals(const SavedTotals& totals) override;
  void queue(const Queue& queue) override;
  void user(const User& user) override;
  void host(const Host& host, bool shrunk, JobId holder) override;
  void outbox(const std::string& host, uint64_t seq) override;
  void job(const Job& job, bool requeue_wanted) override;
  void session(const SavedSession& session) override;
  void key(const SavedKey& key) override;
  void orphan(const SubmitKeys::Orphan& orphan) override;
  void reservation(const Reservation& reservation) override;
  void policy(const Policy& policy) override;
  void ledger_line(const LedgerKey& key, const LedgerLine& line) override;
  void meter(JobId id, const LedgerMeter& meter) override;
  void tally(const TallyKey& key, const Tally& tally) override;
  void host_periods(const std::vector<HostPeriod>& of_one_host) override;
  void limit(const LimitControl& limit) override;
  void access(const AccessPolicy& policy) override;
  void token(const ApiToken& token) override;
  void certificate(const CertificateRecord& record) override;
  void service(const StoredService& service) override;
  void removed_worker(const std::string& host, uint64_t instance) override;
  void take_job(Job job, bool requeue_wanted) override;

  // Call before finish() if jobs or parts of the ledger may be missing.
  void repair_ledger();
  // The state, once everything was handed over. DataLoss: the parts do not fit together; says
  // which.
  absl::StatusOr<std::unique_ptr<State>> finish();

 private:
  void fault(std::string what);

  std::unique_ptr<State> state_;
  std::string fault_;  // the first one
  bool has_totals_ = false;
};

}  // namespace xce::state

#endif  // XCE_CONTROLLER_STATE_SNAPSHOT_H_
