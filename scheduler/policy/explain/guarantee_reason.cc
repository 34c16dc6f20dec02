#include "scheduler/policy/explain/guarantee_reason.h"

#include <cstdint>
#include <optional>
#include <string>

#include "absl/strings/str_cat.h"
#include "model/codes/order.h"
#include "model/types/gpu_fractions.h"
#include "scheduler/policy/order/guarantees.h"

namespace xce::sched {
namespace {

// "2" or "1.07", rounded up.
std::string rounded_text(uint64_t ppm) {
  constexpr uint64_t kHundredthPpm = kWholeDevicePpm / 100;
  const uint64_t hundredths = (ppm + kHundredthPpm - 1) / kHundredthPpm;
  if (hundredths % 100 == 0) return absl::StrCat(hundredths / 100);
  return absl::StrCat(hundredths / 100, ".", absl::Dec(hundredths % 100, absl::kZeroPad2));
}

std::string resource_text(const View& view, const Guarantee& guarantee) {
  if (guarantee.resource == Guarantee::kCpus) return "CPUs";
  if (guarantee.resource == Guarantee::kGpus) return "GPUs";
  const Association& account = *view.rules().accounts().find({0, guarantee.account});
  return account.guaranteed_gres[guarantee.resource - Guarantee::kFirstType].name;
}

}  // namespace

std::vector<CodedText> guarantee_reasons(const View& view, const ClassKey& key) {
  const std::optional<Guarantees::Excess> excess = Guarantees(view).excess_of(key);
  if (!excess) return {};
  const std::string resource = resource_text(view, excess->guarantee);
  std::vector<CodedText> reasons = {code::kBeyondGuarantee(
      view.name(excess->guarantee.account), rounded_text(excess->amount_ppm), resource,
      rounded_text(excess->used_ppm), rounded_text(excess->counted_ppm))};
  const bool in_cpus = excess->guarantee.resource == Guarantee::kCpus;
  const uint64_t asked_ppm = in_cpus ? key.cpus() * kWholeDevicePpm : key.gpu_ppm();
  // Other jobs can count more for other reasons.
  const bool is_plain =
      key.has_equal_shares() && !key.racks.exclusive && shards_in(key.need.gres) == 0;
  if (is_plain && excess->counted_ppm > asked_ppm) {
    reasons.push_back(code::kShareOfHostCounts(resource));
  }
  return reasons;
}

}  // namespace xce::sched
