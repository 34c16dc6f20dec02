#include "scheduler/policy/hosts/racks.h"

#include <algorithm>
#include <string_view>
#include <utility>

namespace xce::sched {
namespace {

constexpr uint32_t kNoPlace = UINT32_MAX;  // of a rack without hosts

void form_groups(Network* network) {
  for (uint32_t level = 0; level <= kClusterLevel; ++level) {
    std::map<std::string_view, uint32_t> firsts;
    for (uint32_t place = 0; place < network->racks.size(); ++place) {
      Network::Rack& rack = network->racks[place];
      rack.groups[level] = firsts.try_emplace(group_of(rack.location, level), place).first->second;
    }
    network->top_level = level;
    if (firsts.size() <= 1) return;
  }
}

}  // namespace

uint32_t Racks::number_of(const std::string& location) {
  const auto [it, fresh] = numbers_.try_emplace(location, static_cast<uint32_t>(counts_.size()));
  if (fresh) {
    counts_.emplace_back();
    locations_.push_back(location);
    network_.reset();
  }
  return it->second;
}

void Racks::set_block_sizes(std::vector<uint32_t> sizes) {
  block_sizes_ = std::move(sizes);
  network_.reset();
}

void Racks::count(const Member& host, int by) {
  Counts& counts = counts_[host.rack];
  counts.hosts += by;
  if (host.rack != kUnlocated) located_hosts_ += by;
  if (host.usable) counts.usable += by;
  if (host.usable && host.idle) counts.idle += by;
  if (!host.usable && !host.idle) counts.unusable_busy += by;
  if (!network_ || (!touched_.empty() && touched_.back() == host.rack)) return;
  touched_.push_back(host.rack);
  if (touched_.size() > 4 * counts_.size()) network_.reset();
}

bool Racks::is_outdated(uint32_t rack) const {
  const Counts& counts = counts_[rack];
  const uint32_t place = network_->places[rack];
  if (place == kNoPlace) return counts.hosts != 0;
  const Network::Rack& known = network_->racks[place];
  return counts.hosts == 0 || known.usable_hosts != counts.usable ||
         known.has_unusable_busy_host != (counts.unusable_busy != 0);
}

std::shared_ptr<const Network> Racks::network() const {
  const auto outdated = [this](uint32_t rack) { return is_outdated(rack); };
  const bool current = network_ && std::none_of(touched_.begin(), touched_.end(), outdated);
  touched_.clear();
  if (current) return network_;
  auto network = std::make_shared<Network>();
  network->places.assign(counts_.size(), kNoPlace);
  for (const auto& [location, number] : numbers_) {
    const Counts& counts = counts_[number];
    if (counts.hosts == 0) continue;
    network->places[number] = static_cast<uint32_t>(network->racks.size());
    network->racks.push_back({location, counts.usable, counts.unusable_busy != 0});
  }
  form_groups(network.get());
  network->block_sizes = block_sizes_;
  network_ = std::move(network);
  return network_;
}

}  // namespace xce::sched
