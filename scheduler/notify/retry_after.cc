#include "scheduler/notify/retry_after.h"

#include <algorithm>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_split.h"
#include "absl/time/time.h"

namespace xce::sched {

int64_t retry_after_ms(const std::string& headers, int64_t now_unix_ms) {
  constexpr absl::string_view kName = "Retry-After:";
  absl::string_view value;
  for (const absl::string_view line : absl::StrSplit(headers, '\n'))
    if (absl::StartsWithIgnoreCase(line, kName))
      value = absl::StripAsciiWhitespace(line.substr(kName.size()));
  if (uint64_t seconds = 0; absl::SimpleAtoi(value, &seconds))
    return static_cast<int64_t>(std::min<uint64_t>(seconds, kMaxRetryAfterMs / 1000)) * 1000;
  absl::Time date;
  if (!absl::ParseTime("%a, %d %b %Y %H:%M:%S GMT", value, &date, nullptr)) return 0;
  return std::clamp(absl::ToUnixMillis(date), now_unix_ms, now_unix_ms + kMaxRetryAfterMs) -
         now_unix_ms;
}

}  // namespace xce::sched
