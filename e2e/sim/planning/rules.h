// The manual's rules for limits, guarantees and preemption, in their most obvious form. They share
// no code with the scheduler. PURE.
#ifndef XCE_E2E_SIM_PLANNING_RULES_H_
#define XCE_E2E_SIM_PLANNING_RULES_H_

#include <cstdint>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "e2e/sim/planning/placements.h"

namespace xce::planning {

// A set of jobs with common limits, such as one user's jobs in a queue.
struct Scope {
  std::string name;
  Quota quota;
  std::vector<Gres> max_gres;
  const Association* budgeted = nullptr;
};

// What a job pays per second, in millionths, by the name of a budget's resource.
std::map<std::string, uint64_t> prices_ppm(const World& world, const Request& request,
                                           const Placement& placement);

// Whether it takes whole hosts or racks, and counts against guaranteed CPUs.
bool is_exclusive_without_gpus(const Request& request);

class Rules {
 public:
  // By key_of(). They must outlive it.
  explicit Rules(const std::map<std::string, Policy>* policies) : policies_(*policies) {}

  // Those that have a limit.
  const std::vector<Scope>& scopes_of(const Request& request) const;
  bool share_a_limit(const Request& a, const Request& b) const;
  // The first scope whose limits the start would break, or "". Budgets are taken to be `slack_s`
  // larger, because charges are rounded.
  std::string broken_limit(const World& world, const Request& request, const Placement& placement,
                           int64_t slack_s) const;

  bool covers(const World& world, const Request& request, const Placement& placement) const {
    return broken_limit(world, request, placement, -10).empty();
  }

  // The same once only the jobs of `rest` remain. Their ends free no part of a budget.
  bool covers_after(const World& world, const World& rest, const Request& request,
                    const Placement& placement) const;

  // The job's account, and those above it.
  const std::vector<const Association*>& accounts_of(const Request& request) const;
  bool is_in(const Request& request, const Association& account) const;
  bool has_guarantee(const Request& request) const;
  // "cpu", "gpu" or a type of GPU; "" if its parts differ in that.
  static std::string guaranteed_resource(const Request& request, const Association& account);
  // These are in millionths of that resource.
  static uint64_t guarantee_ppm(const Request& request, const Association& account);
  static uint64_t size_ppm(const World& world, const Request& request, const Placement& placement);
  // The least and the most that a waiting job could get.
  static uint64_t least_size_ppm(const World& world, const Request& request);
  static uint64_t most_size_ppm(const World& world, const Request& request);
  uint64_t used_ppm(const World& world, const Request& like, const Association& account) const;
  // The lowest account whose guarantee covers a job of this size, or null.
  const Association* claim_of(const World& world, const Request& request, uint64_t size_ppm) const;

  // Ignores minimum run times and protection. `claim` may be null.
  bool may_preempt(const Request& job, const Association* claim, const Request& victim) const;
  // When the minimum run time is over.
  int64_t preemptible_ms(const Tenant& victim) const;
  // Whether a guarantee protects one of these, if all are preempted for the job.
  bool protects_any(const World& world, const Request& job, uint64_t job_ppm,
                    const std::vector<const Tenant*>& victims) const;

 private:
  // Whether it is the account's first running job that has been preempted three times.
  bool is_spared(const World& world, const Tenant& job, const Association& account) const;
  const Policy* find(const std::string& key) const;

  const std::map<std::string, Policy>& policies_;
  mutable std::map<std::pair<JobId, const Queue*>, std::vector<Scope>> scopes_;
  mutable std::map<std::string, std::vector<const Association*>> accounts_;
};

}  // namespace xce::planning

#endif  // XCE_E2E_SIM_PLANNING_RULES_H_
