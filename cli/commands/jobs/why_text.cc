#include "cli/commands/jobs/why_text.h"

#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/time/time.h"
#include "model/text/words.h"
#include "model/types/host_names.h"

namespace xce::cli {
namespace {

// "now" or "in 2h".
std::string start_words(const Json& time, int64_t now_ms) {
  constexpr int64_t kAtOnceMs = 2000;
  absl::Time parsed;
  absl::ParseTime(absl::RFC3339_full, time.get<std::string>(), &parsed, nullptr);
  const int64_t time_ms = absl::ToUnixMillis(parsed);
  return time_ms < now_ms + kAtOnceMs ? "now" : relative_time(now_ms, time_ms);
}

std::string place_line(const Json& answer, const std::string& job) {
  const std::string subject = job.empty() ? "It would be" : absl::StrCat("Job ", job, " is");
  const std::string queue = printable(answer["queue"].get<std::string>());
  if (answer["position"].is_null()) {
    return absl::StrCat(subject, " ", absl::AsciiStrToLower(answer["state"].get<std::string>()),
                        " in queue '", queue, "'.\n");
  }
  return absl::StrCat(subject, " number ", answer["position"].get<uint64_t>(),
                      " in line in queue '", queue, "'.\n");
}

}  // namespace

std::string why_text(const Json& answer, const std::string& job, int64_t now_ms) {
  std::string text = place_line(answer, job);
  if (!answer["obstacles"].empty()) text += "In its way:\n";
  for (const Json& obstacle : answer["obstacles"])
    absl::StrAppend(&text, "  ", printable(obstacle["reason"].get<std::string>()), "\n");
  if (const Json& time = answer["estimated_start_time"]; !time.is_null()) {
    absl::StrAppend(&text, "Expected start: ", start_words(time, now_ms), ", on ",
                    fold(answer["hosts"].get<std::vector<std::string>>()), "\n");
  } else if (answer["state"] == name_of(JobState::kPending)) {
    text += "Expected start: not known\n";
  }
  for (const Json& change : answer["suggestions"]) {
    absl::StrAppend(&text, "With ", change["option"].get<std::string>(), " ",
                    printable(change["value"].get<std::string>()), " it would start ",
                    start_words(change["estimated_start_time"], now_ms), ".\n");
  }
  if (!answer.value("all_changes_tried", true)) text += "There was no time to try other changes.\n";
  return text;
}

}  // namespace xce::cli
