#include "model/configuration/host_weights.h"

#include <algorithm>
#include <utility>

#include "model/codes/host_choice.h"
#include "model/types/host_list_bounds.h"
#include "model/types/host_names.h"
#include "model/types/rack_rules.h"

namespace xce {
namespace {

using WeightsByHost = std::map<std::string, uint32_t>;

size_t bytes_of(const std::vector<HostWeight>& lists) {
  size_t bytes = 0;
  for (const HostWeight& list : lists) bytes += list.hosts.size() + sizeof list.weight;
  return bytes;
}

std::vector<HostWeight> lists_of(const WeightsByHost& weights) {
  std::map<uint32_t, std::vector<std::string>> by_weight;
  for (const auto& [host, weight] : weights) by_weight[weight].push_back(host);
  std::vector<HostWeight> lists;
  for (auto& [weight, hosts] : by_weight) {
    std::sort(hosts.begin(), hosts.end(), NetworkOrder());
    lists.push_back({fold(hosts), weight});
  }
  return lists;
}

CodedText set_weights(const std::vector<HostWeight>& lists, const std::function<void()>& on_host,
                      WeightsByHost* weights) {
  uint64_t work = 0;
  for (const HostWeight& list : lists) {
    if (list.weight == 0) return code::kInvalidHostWeight();
    const absl::StatusOr<HostNames> names = HostNames::parse(list.hosts);
    if (!names.ok()) return code::kInvalidWeightedHosts(names.status().message());
    if (names->empty()) return code::kInvalidWeightedHosts("the list is empty");
    work += names->expansion_work(kMaxWeightedHosts + 1);
    if (work > kMaxVisitsPerName * kMaxWeightedHosts) {
      return code::kTooManyWeightedHosts(kMaxWeightedHosts);
    }
    const std::vector<std::string> hosts = names->expand(kMaxWeightedHosts + 1);
    if (hosts.size() > kMaxWeightedHosts) return code::kTooManyWeightedHosts(kMaxWeightedHosts);
    for (const std::string& host : hosts) {
      if (on_host) on_host();
      (*weights)[host] = list.weight;
      if (list.weight == kDefaultHostWeight) weights->erase(host);
    }
  }
  return {};
}

}  // namespace

CodedText HostWeights::change(const std::vector<HostWeight>& put,
                              const std::vector<HostWeight>& remove,
                              const std::function<void()>& on_host) {
  if (std::max(bytes_of(put), bytes_of(remove)) > kMaxHostWeightBytes) {
    return code::kHostWeightsTooLarge(kMaxHostWeightBytes);
  }
  std::vector<HostWeight> resets = remove;
  for (HostWeight& reset : resets) reset.weight = kDefaultHostWeight;
  WeightsByHost weights = by_host_;
  if (CodedText why = set_weights(resets, on_host, &weights); !why.empty()) return why;
  if (CodedText why = set_weights(put, on_host, &weights); !why.empty()) return why;
  // The lists must be accepted again when they are loaded or exported.
  std::vector<HostWeight> lists = lists_of(weights);
  if (bytes_of(lists) > kMaxHostWeightBytes) return code::kHostWeightsTooLarge(kMaxHostWeightBytes);
  weights.clear();
  if (CodedText why = set_weights(lists, on_host, &weights); !why.empty()) return why;
  if (weights.size() > kMaxWeightedHosts) return code::kTooManyWeightedHosts(kMaxWeightedHosts);
  by_host_ = std::move(weights);
  lists_ = std::move(lists);
  return {};
}

uint32_t HostWeights::of(const std::string& host) const {
  const auto found = by_host_.find(host);
  return found == by_host_.end() ? 0 : found->second;
}

}  // namespace xce
