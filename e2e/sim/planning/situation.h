// The cluster at one moment, and what the manual says about its waiting jobs. PURE.
#ifndef XCE_E2E_SIM_PLANNING_SITUATION_H_
#define XCE_E2E_SIM_PLANNING_SITUATION_H_

#include <cstdint>
#include <deque>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "controller/state/state.h"
#include "e2e/sim/planning/exemptions.h"
#include "e2e/sim/planning/rules.h"

namespace xce::planning {

// One row of sprio.
struct LineEntry {
  JobId id = 0;
  std::string queue;
};

struct Finding {
  std::string kind, details;
};
using Findings = std::vector<Finding>;

struct Waiter : Request {
  LineEntry entry;
  // On an idle cluster with all hosts of its pool, at any time: the hosts that it could block.
  HostSet usable_hosts;
  bool is_limited = false;      // by a limit, wherever it runs
  bool may_be_limited = false;  // by a limit, on some hosts
  // It is limited, but no longer at the later time at which it has hosts. It then has a promise.
  bool outwaits_limit = false;
  bool may_keep_promise = false;  // that it got before the latest starts
  int64_t reserved_until_ms = 0;  // on an idle cluster, reservations let it start then
  // In a large site, only the first jobs of each queue are. The others may need all its hosts.
  bool is_examined = true;

  // Whether it may be waiting for hosts, so that later jobs must make way for it.
  bool competes() const {
    return usable_hosts.any() && (!is_limited || outwaits_limit || may_keep_promise);
  }
};

// Valid until the state changes.
class Situation {
 public:
  // `competitors` collects the waiting jobs that have competed for hosts at any time. If it is null,
  // any job may have.
  Situation(const state::State& state, const Site& site, const std::vector<LineEntry>& line,
            Exemptions* exemptions = nullptr, std::set<JobId>* competitors = nullptr);
  Situation(const Situation&) = delete;  // its worlds refer to its hosts
  Situation& operator=(const Situation&) = delete;

  // Returns `applies`, and counts it.
  bool exempts(Exemption reason, bool applies) const;

  // Call it after a change of `world.tenants`.
  void set_line(const std::vector<LineEntry>& entries);

  const Waiter* waiter(JobId id) const;  // in its first queue in line
  bool has_leaving_jobs() const;
  uint64_t least_size_ppm(const Request& job) const;
  uint64_t most_size_ppm(const Request& job) const;
  bool is_maybe_overdue(const Request& request) const;
  bool is_surely_overdue(const Request& request) const;
  // Whether the job may have a right to preempt `victim`, or any running job.
  bool might_preempt(const Request& job, const Request& victim) const;
  bool might_preempt(const Request& job) const;
  // Whether it may be waiting for hosts, or may preempt for its limit.
  bool may_take_room(const Waiter& job) const;
  // The account whose guarantee covers the job however large it turns out, or null.
  const Association* sure_claim(const Waiter& job) const;
  // The same, if it lets the job preempt on every host.
  const Association* claim_to_preempt(const Waiter& job) const;
  // Whether an earlier job may keep a part of a limit, or licenses, from this one.
  bool may_be_kept_from(const Waiter& job) const;
  // The first job that waits for hosts, if that is certain. It passes over jobs that wait for a
  // reservation, and `horizon_ms` receives the time until which those cannot start.
  const Waiter* first_for_hosts(int64_t* horizon_ms) const;

  const state::State& state;
  const Site& site;
  const Rules rules;
  World world;      // with the hosts that accept jobs
  World with_pool;  // also those that the pool could start
  bool has_pool = false;
  std::vector<const Job*> pending;  // records
  std::vector<Waiter> line;
  std::set<std::string> users_with_past_runs;

 private:
  void read_hosts();
  void read_pool(const Pool& pool);
  void read_jobs();
  Machine& add_machine(const HostAttrs& host, const std::string& rack);
  void examine(Waiter* job) const;
  // Whether a job that outwaits its limit is then covered on any hosts.
  bool is_free_in_time(const Waiter& job) const;

  Exemptions* const exemptions_;
  std::set<JobId>* const competitors_;
  std::deque<Machine> machines_;
  int64_t overdue_after_ms_ = 0;
};

}  // namespace xce::planning

#endif  // XCE_E2E_SIM_PLANNING_SITUATION_H_
