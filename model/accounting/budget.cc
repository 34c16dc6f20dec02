#include "model/accounting/budget.h"

#include <algorithm>

#include "absl/numeric/int128.h"
#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "model/fit/parts.h"
#include "model/types/gpu_fractions.h"

namespace xce {
namespace {

constexpr uint64_t kMillion = 1'000'000;
constexpr size_t kMaxWeightsBytes = 1024;
constexpr size_t kWeightDigits = 6;  // on either side of the point

// "0.25" in millionths. Further decimals are dropped.
std::optional<uint64_t> parse_weight(const std::string& text) {
  std::pair<std::string, std::string> parts = absl::StrSplit(text, absl::MaxSplits('.', 1));
  const std::string digits = parts.first + parts.second;
  if (digits.empty() || digits.find_first_not_of("0123456789") != std::string::npos ||
      parts.first.size() > kWeightDigits)
    return std::nullopt;
  parts.second.resize(kWeightDigits, '0');
  uint64_t millionths = 0;
  if (!absl::SimpleAtoi(parts.first + parts.second, &millionths)) return std::nullopt;
  return millionths;
}

// Includes the types of a kind: "gpu" counts "gpu:h100".
bool counts_as(const Gres& gres, const std::string& name) {
  return absl::EqualsIgnoreCase(gres.name, name) ||
         absl::StartsWithIgnoreCase(gres.name, name + ":");
}

struct AllocSums {
  uint64_t cpus = 0, memory_mb = 0;
  std::vector<Gres> gres;
};

AllocSums sums_of(const std::vector<Alloc>& allocs) {
  AllocSums sums;
  for (const Alloc& alloc : allocs) {
    sums.cpus += alloc.cpus;
    sums.memory_mb = saturating_add(sums.memory_mb, alloc.memory_mb);
    for (const Gres& one : alloc.gres)
      sums.gres.push_back({one.name, one.count, {}, one.fraction_ppm});
  }
  return sums;
}

}  // namespace

uint64_t Resources::ppm(size_t kind) const {
  return saturating_add(saturating_multiply(amounts[kind], kMillion), parts_ppm[kind]);
}

uint64_t Resources::during(size_t kind, uint64_t seconds) const {
  return saturating_add(saturating_multiply(amounts[kind], seconds),
                        whole_units(saturating_multiply(parts_ppm[kind], seconds)));
}

std::optional<Resources::Kind> Resources::kind_named(std::string_view name) {
  for (uint8_t kind = 0; kind < kKinds; ++kind)
    if (name == kNames[kind]) return static_cast<Kind>(kind);
  return std::nullopt;
}

absl::StatusOr<BillingWeights> BillingWeights::parse(std::string_view text) {
  BillingWeights weights;
  if (text.empty()) return weights;
  if (text.size() > kMaxWeightsBytes)
    return absl::InvalidArgumentError(absl::StrCat(
        "the list of billing weights is too long: the limit is ", kMaxWeightsBytes, " bytes"));
  weights.given_ = true;
  const std::vector<std::string> parts =
      absl::StrSplit(absl::AsciiStrToLower(std::string(text)), ',');
  for (const std::string& part : parts) {
    std::pair<std::string, std::string> pair =
        absl::StrSplit(absl::StripAsciiWhitespace(part), absl::MaxSplits('=', 1));
    const std::string& name = pair.first;
    std::string& number = pair.second;
    const size_t unit =
        name == "mem" && !number.empty() ? std::string("mgt").find(number.back()) : name.npos;
    if (unit != name.npos) {
      weights.memory_unit_mb_ = uint64_t{1} << (10 * unit);
      number.pop_back();
    }
    const std::optional<uint64_t> weight = parse_weight(number);
    if (weight && name == "cpu")
      weights.cpu_ = *weight;
    else if (weight && name == "mem")
      weights.memory_ = *weight;
    else if (weight && name == "node")
      weights.node_ = *weight;
    else if (weight && absl::StartsWith(name, "gres/"))
      weights.gres_.emplace_back(name.substr(name.find('/') + 1), *weight);
    else
      return absl::InvalidArgumentError(
          absl::StrCat("invalid billing weight '", part,
                       "'; expected a list such as cpu=1,mem=0.25G,node=0,gres/gpu=8"));
  }
  return weights;
}

Resources BillingWeights::of(uint64_t cpus, uint64_t memory_mb, uint64_t nodes,
                             const std::vector<Gres>& gres) const {
  Resources rates;
  rates[Resources::kCpu] = rates[Resources::kBilling] = cpus;
  rates[Resources::kMemory] = memory_mb;
  rates[Resources::kNode] = nodes;
  for (const Gres& one : gres) rates[Resources::kGpu] += counts_as(one, "gpu") ? one.count : 0;
  rates[Resources::kWall] = 1;
  if (!given_) return rates;
  absl::uint128 sum = absl::uint128(cpus) * cpu_ + absl::uint128(nodes) * node_ +
                      absl::uint128(memory_mb) * memory_ / memory_unit_mb_;
  for (const auto& [name, weight] : gres_)
    for (const Gres& one : gres)
      if (counts_as(one, name))
        sum += absl::uint128(one.count) * weight * held_ppm(one) / kWholeDevicePpm;
  rates[Resources::kBilling] =
      absl::Uint128Low64(std::min(sum / kMillion, absl::uint128(UINT64_MAX)));
  return rates;
}

Resources BillingWeights::of(const std::vector<Alloc>& allocs) const {
  const AllocSums sums = sums_of(allocs);
  return of(sums.cpus, sums.memory_mb, allocs.size(), sums.gres);
}

Resources BillingWeights::exactly(uint64_t cpus, uint64_t memory_mb, uint64_t nodes,
                                  const std::vector<Gres>& gres) const {
  if (fraction_ppm_in(gres) == 0) return of(cpus, memory_mb, nodes, gres);
  std::vector<Gres> whole, parts;
  for (const Gres& one : gres) (one.fraction_ppm == 0 ? whole : parts).push_back(one);
  Resources rates = of(cpus, memory_mb, nodes, whole);
  for (const Gres& one : parts) {
    const uint64_t ppm = uint64_t{one.count} * one.fraction_ppm;
    rates.parts_ppm[Resources::kGpu] += ppm;
    for (const auto& [name, weight] : gres_)
      if (counts_as(one, name))
        rates.parts_ppm[Resources::kBilling] = saturating_add(
            rates.parts_ppm[Resources::kBilling],
            absl::Uint128Low64(std::min(absl::uint128(ppm) * weight / kWholeDevicePpm,
                                        absl::uint128(UINT64_MAX))));
  }
  return rates;
}

Resources BillingWeights::exactly(const std::vector<Alloc>& allocs) const {
  const AllocSums sums = sums_of(allocs);
  return exactly(sums.cpus, sums.memory_mb, allocs.size(), sums.gres);
}

Resources BillingWeights::of(const JobSpec& spec, bool exact) const {
  const uint64_t nodes = std::max(spec.nodes, 1U);
  const auto [cpus, memory_mb, gres] = fit::totals_of(spec);
  return exact ? exactly(cpus, memory_mb, nodes, gres) : of(cpus, memory_mb, nodes, gres);
}

bool BillingWeights::is_at_least(const BillingWeights& other) const {
  constexpr uint32_t kMany = 1'000'000;  // so that no weight is rounded
  const auto costs_as_much = [&](uint64_t cpus, uint64_t memory_mb, uint64_t nodes,
                                 const std::vector<Gres>& gres) {
    return of(cpus, memory_mb, nodes, gres)[Resources::kBilling] >=
           other.of(cpus, memory_mb, nodes, gres)[Resources::kBilling];
  };
  for (const auto& weight : other.gres_)
    if (!costs_as_much(0, 0, 0, {{weight.first, kMany}})) return false;
  const uint64_t memory_mb = kMany * std::max(memory_unit_mb_, other.memory_unit_mb_);
  return costs_as_much(kMany, 0, 0, {}) && costs_as_much(0, memory_mb, 0, {}) &&
         costs_as_much(0, 0, kMany, {});
}

const std::vector<TimeBudget>& budgets_of(const Policy& policy) {
  return policy.kind == PolicyKind::kQos ? policy.qos.budgets : policy.association.budgets;
}
const std::vector<TimeUsed>& used_of(const Policy& policy) {
  return policy.kind == PolicyKind::kQos ? policy.qos.used : policy.association.used;
}
std::vector<TimeUsed>& used_of(Policy& policy) {
  return policy.kind == PolicyKind::kQos ? policy.qos.used : policy.association.used;
}

uint64_t used_seconds(const std::vector<TimeUsed>& used, std::string_view resource) {
  for (const TimeUsed& one : used)
    if (one.resource == resource) return one.seconds;
  return 0;
}

void add_used(const Resources& rates, uint64_t seconds, std::vector<TimeUsed>* used) {
  for (size_t kind = 0; kind < Resources::kKinds; ++kind) {
    const uint64_t more = rates.during(kind, seconds);
    if (more == 0) continue;
    const auto same = std::find_if(used->begin(), used->end(), [kind](const TimeUsed& one) {
      return one.resource == Resources::kNames[kind];
    });
    if (same == used->end())
      used->push_back({Resources::kNames[kind], more});
    else
      same->seconds = saturating_add(same->seconds, more);
  }
}

void set_budget(const std::string& resource, std::optional<uint64_t> minutes,
                std::vector<TimeBudget>* budgets) {
  budgets->erase(std::remove_if(budgets->begin(), budgets->end(),
                                [&](const TimeBudget& one) { return one.resource == resource; }),
                 budgets->end());
  if (minutes) budgets->push_back({resource, *minutes});
}

}  // namespace xce
