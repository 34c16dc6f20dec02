#include "e2e/sim/fault_sim/system/signal_checks.h"

#include <cstddef>
#include <cstdint>

#include "absl/strings/str_join.h"

namespace xce::sim {

void check_received_signal(Scene& scene, AttemptFacts& attempt, int number) {
  if (number < kFirstUserSignal) return;
  const size_t place = attempt.signals_received++;
  attempt.signal_owed_since = 0;
  if (place >= attempt.signals_sent.size() || attempt.signals_sent[place] != number)
    scene.findings.broken(
        Rule::kSignals, attempt.name(), " gets signal ", number, " after ", place,
        " others, but these were sent: ", absl::StrJoin(attempt.signals_sent, " "));
}

// A signal that the controllers no longer keep is owed whatever faults there were.
void check_owed_signals(Scene& scene, AttemptFacts& attempt, bool undisturbed) {
  constexpr uint64_t kDeliveryTime = 2 * kSecond;  // as for any order
  const Execution* const script = attempt.script();
  const Job* const job = scene.state.job(attempt.job);
  const bool owed = attempt.signals_received < attempt.signals_sent.size() && script != nullptr &&
                    script->running() && job != nullptr &&
                    (undisturbed || job->attempts->pending_signals.empty());
  if (!owed || attempt.signal_owed_since == 0)
    attempt.signal_owed_since = owed ? scene.world.now() : 0;
  else if (scene.world.now() - attempt.signal_owed_since > kDeliveryTime)
    scene.findings.broken(Rule::kSignals, attempt.name(), " does not get the acknowledged signal ",
                          attempt.signals_sent[attempt.signals_received]);
}

}  // namespace xce::sim
