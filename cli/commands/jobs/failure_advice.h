// The end of `xce job` for a job that has failed: its last output, and what to do next.
#ifndef XCE_CLI_COMMANDS_JOBS_FAILURE_ADVICE_H_
#define XCE_CLI_COMMANDS_JOBS_FAILURE_ADVICE_H_

#include <string>
#include <string_view>

#include "frontend/session/session.h"
#include "model/types/job.h"

namespace xce::cli {

// For the cause "dependency". A requeue of such a job alone would be refused.
inline constexpr char kRequeueInputAdvice[] =
    "To run it again, requeue the job that it depends on; see 'xce requeue --help'\n";

// The option with which `xce requeue` may cure a cause of cause_of(), such as " --memory SIZE"; or "".
const char* requeue_option_for(const std::string& cause);

// The last lines of a piece of output, indented and safe to print.
std::string last_lines(std::string_view output, bool starts_within_line);

// "" unless the job has failed, timed out or been lost, or waits after an attempt that has. Output
// that cannot be read quickly is left out.
std::string failure_advice(const Connection& connection, const Job& job);

}  // namespace xce::cli

#endif  // XCE_CLI_COMMANDS_JOBS_FAILURE_ADVICE_H_
