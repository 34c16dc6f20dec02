// The rule "codes": every refusal and reason agrees with its row in model/codes.
#ifndef XCE_E2E_SIM_FAULT_SIM_SYSTEM_CODE_CHECKS_H_
#define XCE_E2E_SIM_FAULT_SIM_SYSTEM_CODE_CHECKS_H_

#include "controller/state/state.h"
#include "e2e/sim/fault_sim/os/client_driver.h"
#include "e2e/sim/fault_sim/system/findings.h"

namespace xce::sim {

// Checks a message that a client has received from a controller, if it is a failed reply.
// Returns the refusal, or nothing if the message is not one.
CodedText check_refusal_code(Findings& findings, const Message& message);

// Checks the reasons of the jobs and hosts that an entry has changed.
void check_reason_codes(Findings& findings, const state::Applied& applied);

}  // namespace xce::sim

#endif  // XCE_E2E_SIM_FAULT_SIM_SYSTEM_CODE_CHECKS_H_
