// Checks that jobs run on the cards that they were assigned, alone and only while these work.
#ifndef XCE_E2E_SIM_FAULT_SIM_SYSTEM_GPU_CHECKS_H_
#define XCE_E2E_SIM_FAULT_SIM_SYSTEM_GPU_CHECKS_H_

#include "e2e/sim/fault_sim/system/scene.h"

namespace xce::sim {

// The job has just got its hosts, or has changed while it has them. Notes the attempt's cards.
void note_gpus(AttemptFacts& attempt, const Job& job);
// A script or step of the attempt starts. `launched` is its record. Notes the cards that it opens.
void check_opened_gpus(Scene& scene, const AttemptFacts& attempt, const Job& launched,
                       Execution& execution);
// After each log entry: no job continues on a card that the controllers know to have failed.
void check_failed_gpus(Scene& scene);
// The attempt is over: a failure that a GPU caused must not count as the job's own.
void check_gpu_blame(Scene& scene, const AttemptFacts& attempt, const Attempt& recorded);

// Whether one of the attempt's cards has ever failed. The controllers may learn of it much later.
bool had_failed_gpu(const Scene& scene, const AttemptFacts& attempt);

}  // namespace xce::sim

#endif  // XCE_E2E_SIM_FAULT_SIM_SYSTEM_GPU_CHECKS_H_
