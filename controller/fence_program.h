// Runs the site's fencing program (--fence-program) for hosts that have gone silent.
#ifndef XCE_CONTROLLER_FENCE_PROGRAM_H_
#define XCE_CONTROLLER_FENCE_PROGRAM_H_

#include <chrono>
#include <cstddef>
#include <memory>
#include <string>

#include "controller/service/monitors/fencer.h"

namespace xce::service {

inline constexpr std::chrono::seconds kFenceProgramLimit{60};
inline constexpr size_t kMaxFencePrograms = 32;  // at a time; further requests fail

// The program finds the host's name in XCE_HOST. Exit code 0 confirms that the host is dead. Each
// run has its own thread, and is killed after `limit`.
std::shared_ptr<Fencer> make_fence_program(std::string path,
                                           std::chrono::milliseconds limit = kFenceProgramLimit);

}  // namespace xce::service

#endif  // XCE_CONTROLLER_FENCE_PROGRAM_H_
