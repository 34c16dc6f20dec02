// When a job's mail is sent, other than at its end. PURE.
#ifndef XCE_MODEL_TYPES_MAIL_EVENTS_H_
#define XCE_MODEL_TYPES_MAIL_EVENTS_H_

#include <cstdint>

namespace xce {

// The bits of JobOptions::mail_events.
enum MailEvent : uint32_t { kMailAtStart = 1, kMailAtRequeue = 2, kNoMailAtEnd = 4 };

}  // namespace xce

#endif  // XCE_MODEL_TYPES_MAIL_EVENTS_H_
