// Which jobs are within the guarantees of their accounts. PURE. Built for each walk.
//
// A waiting job is entitled if the guarantee covers it together with all running jobs of the account
// (view/guaranteed_sizes.h). A guarantee protects an amount: other accounts may preempt any jobs of
// which none would be entitled afterwards. Borrowers can thus end a job's protection, so one job
// that has often been preempted is protected by name (Usage::spared_job).
#ifndef XCE_SCHEDULER_POLICY_ORDER_GUARANTEES_H_
#define XCE_SCHEDULER_POLICY_ORDER_GUARANTEES_H_

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <vector>

#include "scheduler/policy/claims/claim_table.h"
#include "scheduler/policy/shares/lookup_map.h"
#include "scheduler/policy/view/view.h"

namespace xce::sched {

class Guarantees {
 public:
  // Both must outlive it. Complete claims count like running jobs.
  explicit Guarantees(const View& view, const ClaimTable* claims = nullptr)
      : view_(view), claims_(claims) {}

  // Skips the guarantees for which is_kept() is true.
  Entitlement entitlement_of(const ClassKey& key,
                             const std::function<bool(const Guarantee&)>& is_kept) const;
  // What is left of the guarantees of an account and those above it.
  struct Rooms {
    struct Level {
      int depth = 0;
      uint64_t cpu_ppm = 0, gpu_ppm = 0;
    };
    std::vector<Level> levels;
    // Cheap, and never less than the depth of the job's claim.
    int most_depth(const Head& head) const;
    int most_depth(const LineBounds& line) const;
  };
  Rooms rooms_of(NameId account) const;
  // Whether the guarantee would cover the job if the account ran nothing, but does not now.
  bool awaits(const ClassKey& key, const Guarantee& guarantee) const;
  // Whether a claim of the job counts against guarantees.
  bool is_claimed(JobId id) const;
  // A claim that begins later leaves other jobs entitled for the order, but they cannot preempt
  // with its part of the guarantee.
  bool is_needed_later(const Guarantee& guarantee, const ClassKey& key) const;

  // Of these running jobs, some that count against one guarantee and that `by` must not preempt
  // together. Empty if it may preempt all. A job of the same account may take their place, but only
  // if it is then within that guarantee or one below it: as a borrower it could lose that place to
  // another account, which its victims could preempt in turn. With `is_part`, it may have further
  // victims.
  std::vector<const JobRecord*> protected_among(const std::vector<const JobRecord*>& victims,
                                                const ClassKey& by, bool is_part) const;
  // Whether one of its accounts would use less than a guarantee without this running job.
  bool falls_short_without(const JobRecord& job) const;

  struct Excess {
    Guarantee guarantee;
    uint64_t amount_ppm = 0, used_ppm = 0, counted_ppm = 0;
  };
  // The lowest guarantee of the waiting job, if it has some, and none of them covers it.
  std::optional<Excess> excess_of(const ClassKey& key) const;

  // `ancestor` must have a guarantee.
  bool is_within(NameId account, NameId ancestor) const;

 private:
  // The accounts with a guarantee, from this one upwards.
  const std::vector<Entitlement>& guarantors_of(NameId account) const;
  uint64_t room_ppm(const Guarantee& guarantee) const;
  // Whether the guarantee of a sub-account of `ancestor` covers the waiting job.
  bool is_covered_below(const ClassKey& key, NameId ancestor) const;

  const View& view_;
  const ClaimTable* const claims_;
  mutable LookupMap<NameId, std::vector<Entitlement>> guarantors_;
};

}  // namespace xce::sched

#endif  // XCE_SCHEDULER_POLICY_ORDER_GUARANTEES_H_
