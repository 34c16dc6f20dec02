#include "e2e/sim/planning/bills.h"

#include <algorithm>
#include <cmath>

#include "absl/strings/str_cat.h"

namespace xce::planning {
namespace {

double billing_units(const Tenant& job, const std::map<std::string, uint64_t>& prices,
                     uint64_t gpu_price) {
  const uint64_t gpu_ppm = job.queue->billing_weights.empty() ? prices.at("gres/gpu") : 0;
  return static_cast<double>(prices.at("billing") + gpu_ppm * gpu_price) / kOne;
}

}  // namespace

uint64_t gpu_price(const state::State& state) {
  uint64_t cpus = 0, cards = 0;
  for (const auto& [name, host] : state.hosts()) {
    const uint32_t own = machine_of(host.attrs, "").cards;
    cards += own;
    cpus += own != 0 ? host.attrs.cpus : 0;
  }
  return cards == 0 ? 1 : std::max<uint64_t>(cpus / cards, 1);
}

void Bills::add_tick(const Situation& now) {
  constexpr double kTickS = static_cast<double>(kTickMs) / 1000;
  const double mean_life_s = static_cast<double>(now.site.order.half_life_ms) / 1000 / std::log(2);
  for (auto& [who, usage] : usage_) usage *= std::exp(-kTickS / mean_life_s);
  const double decayed_tick_s = -mean_life_s * std::expm1(-kTickS / mean_life_s);
  const uint64_t price = gpu_price(now.state);
  for (const Tenant& tenant : now.world.tenants) {
    const std::map<std::string, uint64_t> prices = prices_ppm(now.world, tenant, tenant.placement);
    for (const Association* const account : now.rules.accounts_of(tenant))
      for (const auto& [resource, ppm] : prices)
        owed_s_[{account->account, resource}] += static_cast<double>(ppm) / kOne * kTickS;
    usage_[{tenant.spec().account, tenant.spec().user}] +=
        billing_units(tenant, prices, price) * decayed_tick_s;
  }
}

void Bills::charge_start(const Situation& now, const Tenant& started) {
  constexpr double kMinuteS = 60;
  const double units = billing_units(started, prices_ppm(now.world, started, started.placement),
                                     gpu_price(now.state));
  charges_[{started.spec().account, started.spec().user}] += std::ceil(kMinuteS * units);
}

ShareUsage Bills::usage_with_charges() const {
  ShareUsage all = usage_;
  for (const auto& [who, charge] : charges_) all[who] += charge;
  return all;
}

void Bills::round_usage() {
  for (auto& [who, usage] : usage_) usage = std::ceil(usage);
}

void Bills::check(const Situation& now, uint64_t attempts, Findings* findings) const {
  if (owed_s_.empty() || now.exempts(Exemption::kPoolCharges, now.has_pool)) return;
  for (const auto& [who, owed_s] : owed_s_) {
    double paid_s = 0;
    for (const TimeUsed& used : now.state.policies().at("account " + who.first).association.used)
      if (used.resource == who.second) paid_s = static_cast<double>(used.seconds);
    if (std::abs(paid_s - owed_s) > static_cast<double>(attempts))
      findings->push_back({"wrong bill", absl::StrCat(who.first, " paid ", paid_s, " ", who.second,
                                                      " seconds for ", owed_s)});
  }
}

}  // namespace xce::planning
