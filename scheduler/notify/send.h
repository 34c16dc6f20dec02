// Single attempts to deliver a message, through sendmail or curl. Blocking and thread-safe.
#ifndef XCE_SCHEDULER_NOTIFY_SEND_H_
#define XCE_SCHEDULER_NOTIFY_SEND_H_

#include <atomic>
#include <cstdint>
#include <string>

#include "scheduler/notify/message.h"
#include "scheduler/notify/webhooks.h"

namespace xce::sched {

struct SendResult {
  std::string failure;         // one line of ASCII; empty if the message was accepted
  bool temporary = false;      // a later attempt may succeed
  int64_t retry_after_ms = 0;  // the least pause that the receiver has asked for
};

// Whether this is one plain address, which is safe both as an argument and in a header.
bool is_valid_sender(const std::string& address);

// Runs `sendmail` for up to 60 s, or until `cancel` is set. A failure is temporary unless the program
// cannot be run or its exit code (sysexits.h) blames the message or the configuration.
// `from` is a valid sender; if it is empty, the mail system chooses one.
SendResult send_mail(const std::string& sendmail, const std::string& from, const Message& message,
                     const std::atomic<bool>& cancel);

// Posts the message for up to 10 s, or until `cancel` is set. Only a 2xx status is a success, and
// redirects are not followed. Network errors, 408, 425, 429 and 5xx are temporary.
SendResult call_webhook(const WebhookTarget& target, const Message& message,
                        const std::atomic<bool>& cancel);

}  // namespace xce::sched

#endif  // XCE_SCHEDULER_NOTIFY_SEND_H_
