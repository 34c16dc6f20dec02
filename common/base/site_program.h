// Programs of a site that daemons run: a prolog, a health check, one that counts licences. They may
// hang or talk without end. Standard library only. Thread safe.
#ifndef XCE_COMMON_BASE_SITE_PROGRAM_H_
#define XCE_COMMON_BASE_SITE_PROGRAM_H_

#include <atomic>
#include <chrono>
#include <cstddef>
#include <functional>
#include <string>
#include <vector>

namespace xce {

struct ProgramEnd {
  std::string failure;  // "": it ended with 0. Else how it ended, and its last line
  std::string output;   // standard output and error, the last 64 KiB
  int exit_code = -1;   // 127: it could not be executed; -1: it was killed or not started
};

// Runs the program `path` with the environment `env` (KEY=VALUE) in a session of its own and waits
// for its end; for a thread that may wait (run_detached in detached.h). It is killed with its
// process group when `limit` has passed or `stop` is set, and alone when this thread ends.
// `on_start` gets its process ID.
ProgramEnd run_site_program(const std::string& path, std::vector<std::string> env,
                            std::chrono::milliseconds limit,
                            const std::atomic<bool>* stop = nullptr,
                            const std::function<void(int pid)>& on_start = nullptr);
// The same with arguments, the path first, and standard input.
ProgramEnd run_site_command(std::vector<std::string> args, const std::string& input,
                            std::vector<std::string> env, std::chrono::milliseconds limit,
                            const std::atomic<bool>* stop = nullptr);
// The same for a program that runs often. It starts without a copy of this process's memory, which
// would stall the other threads. `output` has only its standard output; it shares this process's
// standard error. Of more than kMaxFilterOutputBytes, the first kMaxFilterOutputBytes + 1 are kept.
inline constexpr size_t kMaxFilterOutputBytes = size_t{4} << 20;
ProgramEnd run_site_filter(const std::string& path, const std::string& input,
                           std::vector<std::string> env, std::chrono::milliseconds limit,
                           const std::atomic<bool>* stop,
                           const std::vector<std::string>& args = {});

}  // namespace xce

#endif  // XCE_COMMON_BASE_SITE_PROGRAM_H_
