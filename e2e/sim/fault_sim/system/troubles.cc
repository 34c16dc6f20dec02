#include "e2e/sim/fault_sim/system/troubles.h"

#include <algorithm>

namespace xce::sim {
namespace {

constexpr uint64_t kRejoinTime = 1500 * kMs;
constexpr uint64_t kToleratedDiskHang = 17 * kSecond;  // 20 s by a fast clock, since the last turn
constexpr uint64_t kCalmBeforeMassSilence = 15 * kSecond;

}  // namespace

size_t Troubles::begin(Trouble::Kind kind, const std::string& host, uint64_t duration) {
  all_.push_back({kind, host, world_->now(), std::min(kForever, world_->now() + duration)});
  return all_.size() - 1;
}

void Troubles::end(size_t number) { all_[number].to = std::min(all_[number].to, world_->now()); }

void Troubles::end_instance(const std::string& host) {
  for (Trouble& each : all_)
    if (each.host == host && each.to == kForever &&
        (each.ends_with_record || each.kind == Trouble::kDamage))
      each.to = world_->now();
}

std::vector<const Trouble*> Troubles::find(Trouble::Kind kind, const std::string& host,
                                           uint64_t since) const {
  std::vector<const Trouble*> found;
  for (const Trouble& each : all_)
    if (each.kind == kind && each.to >= since && (host.empty() || each.host == host))
      found.push_back(&each);
  return found;
}

bool Troubles::any_on(const std::string& host, uint64_t since) const {
  return std::any_of(all_.begin(), all_.end(),
                     [&](const Trouble& each) { return each.host == host && each.to >= since; });
}

std::vector<Silence> Troubles::silences(const std::string& host, uint64_t since) const {
  std::vector<Silence> found;
  uint64_t from = 0, to = 0;
  bool by_host = false, fatal = false;
  const auto close = [&] {
    if (to != 0 && to + kRejoinTime >= since) found.push_back({to - from, by_host, fatal});
  };
  for (const Trouble& each : all_) {
    const bool harms = each.kind == Trouble::kPowerOff || each.kind == Trouble::kDamage;
    const bool own = each.host == host && (harms || each.kind == Trouble::kSilent);
    if (!own && each.kind != Trouble::kControllers) continue;
    if (to == 0 || each.from > to + kRejoinTime) {
      close();
      from = each.from;
      by_host = fatal = false;
    }
    to = std::max(to, std::min(each.to, world_->now()));
    by_host = by_host || own;
    fatal = fatal || harms;
  }
  close();
  return found;
}

bool Troubles::disk_hung(const std::string& host, uint64_t since) const {
  uint64_t longest = 0, from = 0, to = 0;
  for (const Trouble* const each : find(Trouble::kHungDisk, host, 0)) {
    if (to == 0 || each->from > to) from = each->from;
    to = std::max(to, std::min(each->to, world_->now()));
    if (to + kRejoinTime >= since) longest = std::max(longest, to - from);
  }
  return longest >= kToleratedDiskHang;
}

bool Troubles::in_mass_silence(const std::string& host) const {
  const std::vector<const Trouble*> own = find(Trouble::kSilent, host, world_->now());
  if (own.empty() || !own[0]->with_most_hosts) return false;
  return std::all_of(all_.begin(), all_.end(), [from = own[0]->from](const Trouble& each) {
    return (each.with_most_hosts && each.from == from) || each.to + kCalmBeforeMassSilence < from;
  });
}

}  // namespace xce::sim
