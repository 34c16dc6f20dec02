// The answer of libxce/client/why_json.h, for users. No I/O.
#ifndef XCE_CLI_COMMANDS_JOBS_WHY_TEXT_H_
#define XCE_CLI_COMMANDS_JOBS_WHY_TEXT_H_

#include <cstdint>
#include <string>

#include "model/json/json.h"

namespace xce::cli {

// `job` is the job as the user named it, or "" for one that is not submitted.
std::string why_text(const Json& answer, const std::string& job, int64_t now_ms);

}  // namespace xce::cli

#endif  // XCE_CLI_COMMANDS_JOBS_WHY_TEXT_H_
