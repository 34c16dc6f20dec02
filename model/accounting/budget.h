// Budgets limit a resource multiplied by time, such as CPU hours. This file says what a job costs.
// All arithmetic uses integers and saturates, so that every controller gets the same sums. PURE.
#ifndef XCE_MODEL_ACCOUNTING_BUDGET_H_
#define XCE_MODEL_ACCOUNTING_BUDGET_H_

#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "model/types/job.h"
#include "model/types/policy.h"
#include "model/types/saturating.h"

namespace xce {

// An amount of each resource, or of each resource multiplied by seconds.
struct Resources {
  enum Kind : uint8_t { kCpu, kMemory, kNode, kBilling, kGpu, kWall, kKinds };
  // As in TimeBudget::resource. Memory is in MiB, and `wall` is 1 for every job.
  static constexpr const char* kNames[kKinds] = {"cpu",     "mem",      "node",
                                                 "billing", "gres/gpu", "wall"};
  static std::optional<Kind> kind_named(std::string_view name);

  uint64_t& operator[](size_t kind) { return amounts[kind]; }
  uint64_t operator[](size_t kind) const { return amounts[kind]; }

  // The amount with its parts, in millionths.
  uint64_t ppm(size_t kind) const;
  // The amount with its parts, multiplied by the time and rounded up.
  uint64_t during(size_t kind, uint64_t seconds) const;

  std::array<uint64_t, kKinds> amounts{};
  // What fractions of GPUs add to the amounts, in millionths. See BillingWeights::exactly().
  std::array<uint64_t, kKinds> parts_ppm{};
};

// The ledger also has these resources: the hosts of pools, and their prices per hour.
inline constexpr char kPoolHostsResource[] = "pool/hosts", kPoolCostResource[] = "pool/cost";

// Millionths as whole units, rounded up.
inline uint64_t whole_units(uint64_t ppm) {
  return ppm / kWholeDevicePpm + (ppm % kWholeDevicePpm != 0 ? 1 : 0);
}

// How a queue turns a job's resources into one number.
class BillingWeights {
 public:
  // "cpu=1,mem=0.25G,gres/gpu=8,gres/gpu:h100=16,node=2", in any case. The weight of memory is per
  // MiB, or per the unit that follows it. Without weights, billing is the number of CPUs.
  // InvalidArgument names the part that is wrong.
  static absl::StatusOr<BillingWeights> parse(std::string_view text);

  // The resources of a job that has these amounts in total. Billing is rounded down.
  Resources of(uint64_t cpus, uint64_t memory_mb, uint64_t nodes,
               const std::vector<Gres>& gres) const;
  Resources of(const std::vector<Alloc>& allocs) const;
  // The same, but fractions of GPUs and their price are in `parts_ppm`, instead of being rounded.
  Resources exactly(uint64_t cpus, uint64_t memory_mb, uint64_t nodes,
                    const std::vector<Gres>& gres) const;
  Resources exactly(const std::vector<Alloc>& allocs) const;
  // The least that a job with this request gets.
  Resources of(const JobSpec& spec, bool exact = false) const;
  // Whether no resource costs less than with the other weights.
  bool is_at_least(const BillingWeights& other) const;

 private:
  bool given_ = false;
  uint64_t cpu_ = 0, node_ = 0;  // in millionths
  uint64_t memory_ = 0;          // in millionths per `memory_unit_mb_`
  uint64_t memory_unit_mb_ = 1;
  std::vector<std::pair<std::string, uint64_t>> gres_;
};

// The budgets and the usage of an association or a QOS.
const std::vector<TimeBudget>& budgets_of(const Policy& policy);
const std::vector<TimeUsed>& used_of(const Policy& policy);
std::vector<TimeUsed>& used_of(Policy& policy);

uint64_t used_seconds(const std::vector<TimeUsed>& used, std::string_view resource);
// Adds what `rates` amount to in `seconds`.
void add_used(const Resources& rates, uint64_t seconds, std::vector<TimeUsed>* used);
// Replaces the budget of one resource. An empty `minutes` removes it.
void set_budget(const std::string& resource, std::optional<uint64_t> minutes,
                std::vector<TimeBudget>* budgets);

}  // namespace xce

#endif  // XCE_MODEL_ACCOUNTING_BUDGET_H_
