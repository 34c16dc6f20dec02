#include "e2e/sim/fault_sim/disasters/bills.h"

#include <algorithm>
#include <optional>

#include "model/accounting/budget.h"

namespace xce::sim::disasters {
namespace {

// Per attempt: for the rounding to whole seconds, and for the report's way to the log.
constexpr uint64_t kTolerance = 3 * kSecond;

struct Bill {
  uint64_t least = 0, most = 0, charged_s = 0;
};

// The manual bills the start of an attempt, and a lost one until the controllers end it.
uint64_t last_billable_moment(const Placement& placement, uint64_t now) {
  if (placement.script() == nullptr || placement.lost_host)
    return std::min(placement.released, now);
  uint64_t end = 0;
  for (const Execution& execution : placement.executions)
    end = std::max(end, std::min(execution.ended, now));
  return end;
}

// The manual does not bill a power cut that a step back has hidden, up to a tenth of the run time.
// The controllers cannot tell it from a host whose clock runs fast.
uint64_t hidden_time(const Scene& scene, const Execution& script) {
  uint64_t hidden = 0;
  for (const Outage& outage : scene.outages) {
    if (!outage.power_cut || outage.from > script.ended || outage.until < script.started) continue;
    const auto hides = [&outage](uint64_t time) {
      return time + kTolerance >= outage.from && time <= outage.until + kTolerance;
    };
    if (std::any_of(scene.steps_back.begin(), scene.steps_back.end(), hides))
      hidden += outage.until - outage.from;
  }
  return std::min(hidden, (script.ended - script.started) / 10);
}

}  // namespace

void check_bills(Scene& scene) {
  std::map<std::string, Bill> bills;
  for (const Placement* const placement : scene.facts.placements()) {
    Bill& bill = bills[placement->spec.name];
    bill.most +=
        last_billable_moment(*placement, scene.world.now()) - placement->placed + kTolerance;
    const Execution* const script = placement->script();
    if (script == nullptr || script->alive() || scene.restored || placement->disowned ||
        placement->lost_host)
      continue;
    const uint64_t ran = std::min(script->ended, script->paused_at) - script->started;
    bill.least +=
        ran - std::min(ran, script->paused_for + hidden_time(scene, *script) + kTolerance);
  }
  const state::State& state = scene.cluster->state();
  // A clock that was ahead leaves usage in the future, which must count too.
  const int64_t far_future_ms = state.now_ms() + 2 * scene.largest_step_ms;
  std::optional<state::LedgerKey> position;
  do {
    for (const LedgerRow& row :
         read_ledger(state.ledger(), {}, far_future_ms, &position, Viewer()).rows)
      bills[row.account].charged_s += used_seconds(row.used, "wall");
  } while (position);
  for (const auto& [name, bill] : bills)
    if (bill.charged_s > bill.most / kSecond || bill.charged_s < bill.least / kSecond)
      scene.findings.broken(bill.charged_s > bill.most / kSecond ? Rule::kCharge : Rule::kLedger,
                            name, " is billed ", bill.charged_s, " s, but ran for ",
                            bill.least / kSecond, " to ", bill.most / kSecond, " s");
}

}  // namespace xce::sim::disasters
