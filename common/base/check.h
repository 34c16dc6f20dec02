// XCE_CHECK(condition) states an invariant at the place where it could break.
//
// A failed check aborts the process in tests and in the simulator. In production it logs, the
// daemon raises an alarm, and execution continues: all controllers apply the same log, so an abort
// would stop them all at once, and again after each restart.
//
// A condition takes constant time, has no side effects, and holds under the rules of every release.
// It never validates input. Pure code may use checks, because their outcome does not affect it.
// Any thread.
#ifndef XCE_COMMON_BASE_CHECK_H_
#define XCE_COMMON_BASE_CHECK_H_

#include <cstdint>

#define XCE_CHECK(...)                                                                        \
  do {                                                                                        \
    if (__builtin_expect(!(__VA_ARGS__), 0)) {                                                \
      static ::xce::CheckSite xce_site{__FILE__ ":" XCE_TEXT_OF(__LINE__) ": " #__VA_ARGS__}; \
      ::xce::fail_check(&xce_site);                                                           \
    }                                                                                         \
  } while (false)

#define XCE_TEXT_OF(macro) XCE_TEXT_OF_TOKEN(macro)
#define XCE_TEXT_OF_TOKEN(token) #token

namespace xce {

struct CheckSite {
  const char* text;  // "file:line: condition"
  uint64_t failures = 0;
};

// Used by XCE_CHECK. Logs the 1st, 10th, 100th, ... failure of each check.
[[gnu::cold]] void fail_check(CheckSite* site);

// The text of the first check that failed in this process, or "" if none has.
const char* first_failed_check();

// Whether a failed check aborts. Initially it does if ABORT_ON_FAILED_XCE_CHECK is 1.
void set_abort_on_failed_check(bool aborts);

// Where failed checks are logged. Initially that is standard error.
void set_check_logger(void (*log)(const char* line));

// Writes the cause to standard error and aborts, also in production. Only for a failure after which
// this process cannot continue, such as a lack of memory.
[[noreturn]] void abort_because(const char* cause);

}  // namespace xce

#endif  // XCE_COMMON_BASE_CHECK_H_
