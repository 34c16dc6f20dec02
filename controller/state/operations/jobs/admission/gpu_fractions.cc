#include "controller/state/operations/jobs/admission/gpu_fractions.h"

#include <algorithm>
#include <cstdint>
#include <vector>

#include "controller/state/tables/refusal.h"
#include "model/codes/fractions.h"
#include "model/types/gpu_fractions.h"

namespace xce::state {
namespace {

uint64_t cards_in(const std::vector<Gres>& list) {
  uint64_t cards = 0;
  for (const Gres& gres : list) cards += is_gpu(gres.name) ? gres.count : 0;
  return cards;
}

// Whether a list with a fraction has it on its only GPU, and nowhere else.
bool is_one_card(const std::vector<Gres>& list) {
  return cards_in(list) == 1 && std::all_of(list.begin(), list.end(), [](const Gres& gres) {
           return is_gpu(gres.name) == (gres.fraction_ppm != 0);
         });
}

}  // namespace

Result check_gpu_fraction(const JobSpec& spec) {
  const JobOptions& options = spec.options;
  const uint32_t ppm = fraction_ppm_in(spec.gres);
  if (fraction_ppm_in(options.task_gres) != 0 || fraction_ppm_in(options.licenses) != 0) {
    return refuse(code::kGpuFractionNotAlone());
  }
  if (ppm == 0) return {};
  if (ppm < kMinFractionPpm || ppm >= kWholeDevicePpm) {
    return refuse(code::kGpuFractionOutOfRange());
  }
  const bool alone =
      is_one_card(spec.gres) && cards_in(options.task_gres) == 0 && shards_in(spec.gres) == 0;
  return alone ? Result() : refuse(code::kGpuFractionNotAlone());
}

bool covers_gpu_fraction(const Alloc& alloc, const JobSpec& spec,
                         const std::vector<Gres>& of_host) {
  const uint32_t ppm = fraction_ppm_in(alloc.gres);
  if (ppm == 0) return true;
  if (ppm > kWholeDevicePpm || !is_one_card(alloc.gres) || !spec.options->total_gpus.empty()) {
    return false;
  }
  if (const uint32_t asked = fraction_ppm_in(spec.gres); asked != 0) return ppm >= asked;
  const uint32_t shards = shards_in(alloc.gres), per_gpu = shards_per_gpu(of_host);
  return cards_in(spec.gres) + cards_in(spec.options->task_gres) == 0 && shards != 0 &&
         per_gpu != 0 && ppm >= fraction_of_shards(shards, per_gpu);
}

}  // namespace xce::state
