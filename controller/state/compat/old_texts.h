// Reasons as releases 0.1 to 0.4 worded them, where their rules depend on the text. These phrases
// are frozen, so that rewording a row of model/codes cannot change the state. The rules cannot
// use codes instead: a replica that stored a reason under an older release has none. PURE.
#ifndef XCE_CONTROLLER_STATE_COMPAT_OLD_TEXTS_H_
#define XCE_CONTROLLER_STATE_COMPAT_OLD_TEXTS_H_

#include <string>
#include <string_view>

namespace xce::state::old_text {

// Before rule::kHoldFlags, this marks a job that is held until the steps of its last attempt end.
inline constexpr char kWaitsForSteps[] =
    "waits until what its last attempt started in it (xce run --job) has ended";

// Its length counts toward the size limit of a job.
inline constexpr char kHeldAtSubmission[] = "held at submission";

// Marks the jobs whose reason is cleared when the host comes back.
inline std::string no_news(const std::string& host) {
  return "host " + host + " is unreachable: waiting for news of the job";
}

// "killed by ann" for "being killed by ann"; "killed" if the reason does not describe a stop.
inline std::string as_killed(const std::string& reason) {
  constexpr std::string_view kPrefix = "being ";
  return reason.compare(0, kPrefix.size(), kPrefix) == 0 ? reason.substr(kPrefix.size()) : "killed";
}

}  // namespace xce::state::old_text

#endif  // XCE_CONTROLLER_STATE_COMPAT_OLD_TEXTS_H_
