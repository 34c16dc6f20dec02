// The two things that a daemon says to systemd. Both are plain protocols, so no library is needed.
// Thread-safe.
#ifndef XCE_COMMON_BASE_SYSTEMD_H_
#define XCE_COMMON_BASE_SYSTEMD_H_

#include <string>

namespace xce {

// Reports that the daemon has started, for units with Type=notify. `status`, one line, is shown by
// `systemctl status`. Does nothing unless NOTIFY_SOCKET is set. A failure is not reported, because
// systemd then fails the unit itself.
void notify_ready(const std::string& status = "");

// Whether standard error is connected to the journal, which reads a "<3>" prefix as a priority.
bool stderr_is_journal();

}  // namespace xce

#endif  // XCE_COMMON_BASE_SYSTEMD_H_
