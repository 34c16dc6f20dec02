// Some of Slurm's commands and settings have another meaning in XCE, on which programs rely. This
// setting selects Slurm's. docs/slurm/differences.md lists them. Threads: any.
#ifndef XCE_FRONTEND_SESSION_AS_IN_SLURM_H_
#define XCE_FRONTEND_SESSION_AS_IN_SLURM_H_

#include <cstdlib>
#include <cstring>

namespace xce::cli {

// Whether XCE_AS_IN_SLURM is set, and is neither empty nor 0.
inline bool as_in_slurm() {
  const char* const value = std::getenv("XCE_AS_IN_SLURM");
  return value != nullptr && *value != '\0' && std::strcmp(value, "0") != 0;
}

}  // namespace xce::cli

#endif  // XCE_FRONTEND_SESSION_AS_IN_SLURM_H_
