// The requests that few jobs make, such as features, licenses and shapes. Jobs with the same request
// share one Terms object, and the hosts that it allows are computed once. PURE.
#ifndef XCE_SCHEDULER_POLICY_VIEW_TERMS_CACHE_H_
#define XCE_SCHEDULER_POLICY_VIEW_TERMS_CACHE_H_

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>

#include "model/types/job.h"
#include "scheduler/policy/hosts/host_pool.h"

namespace xce::sched {

class TermsCache {
 public:
  // Null: the job asks for nothing special.
  std::shared_ptr<const Terms> terms_of(const JobSpec& spec, std::optional<Shape> shape);
  void skip_numbers() { last_terms_ += uint64_t{1} << 62; }

 private:
  std::map<std::string, std::weak_ptr<const Terms>> terms_;  // by their content
  uint64_t last_terms_ = 0;                                  // number
  size_t sweep_terms_at_ = 4096;
};

// The hosts that the terms allow, or null for all. Adds the cost of computing them to `looks`.
const Judged* judge_hosts(const HostPool& hosts, const Terms* terms, size_t* looks);

}  // namespace xce::sched

#endif  // XCE_SCHEDULER_POLICY_VIEW_TERMS_CACHE_H_
