// When a job's mail is sent, other than at its end. PURE.
#ifndef XCE_MODEL_TYPES_MAIL_EVENTS_H_
#define XCE_MODEL_TYPES_MAIL_EVENTS_H_

#include <cstdint>

namespace xce {

// The bits of JobOptions::mail_events.
enum MailEvent : uint32_t {
  kMailAtStart = 1,
  kMailAtRequeue = 2,
  kNoMailAtEnd = 4,
  kMailAt50Percent = 8,  // of the time limit
  kMailAt80Percent = 16,
  kMailAt90Percent = 32,
  kMailAtDeadDependency = 64,
  kMailPerTask = 128,  // each task of an array sends mail as a single job does
};

constexpr uint32_t kTimedMail = kMailAt50Percent | kMailAt80Percent | kMailAt90Percent;

// 0 unless the event is one of kTimedMail.
constexpr int percent_of_time_limit(uint32_t event) {
  if (event == kMailAt50Percent) return 50;
  if (event == kMailAt80Percent) return 80;
  return event == kMailAt90Percent ? 90 : 0;
}

}  // namespace xce

#endif  // XCE_MODEL_TYPES_MAIL_EVENTS_H_
