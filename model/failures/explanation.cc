#include "model/failures/explanation.h"

#include <cstdint>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "model/codes/code.h"
#include "model/text/words.h"
#include "model/types/attempts.h"

namespace xce {

std::string readable_text(const CodedText& message) {
  const CodeRow* const row = find_code(message.code());
  if (row == nullptr) return message.text();
  std::vector<std::pair<std::string, std::string>> replacements;
  for (const std::string_view name : argument_names(*row)) {
    const std::string value(argument_of(message, name));
    uint64_t seconds = 0;
    const bool is_duration = name == "seconds" || absl::EndsWith(std::string(name), "_s");
    if (!is_duration || !absl::SimpleAtoi(value, &seconds)) continue;
    if (seconds < (seconds % 60 == 0 ? 120 : 600)) continue;
    for (const char* unit : {" s", " seconds"})  // the longest match wins
      replacements.emplace_back(absl::StrCat(" ", value, unit), " " + cli::typed_duration(seconds));
  }
  return absl::StrReplaceAll(message.text(), replacements);
}

std::string explanation_of(const TaskFailure& failure) {
  return absl::StrCat("rank ", failure.rank, " on ", cli::printable(failure.host), " (step ",
                      failure.step, "), with exit code ",
                      cli::exit_code_words(failure.exit_code, failure.exit_signal));
}

std::string explanation_of(const Attempt& attempt) {
  if (!is_ended(attempt.state) || attempt.state == JobState::kCompleted) return "";
  if (!attempt.first_failure.empty() && attempt.state == JobState::kFailed)
    return absl::StrCat("first to fail: ", explanation_of(attempt.first_failure),
                        attempt.reason.empty() ? "" : "; ", attempt.reason.text());
  if (!attempt.reason.empty()) return readable_text(attempt.reason);
  if (attempt.stop != StopCause::kNone) return name_of(attempt.stop);
  return "exit " + cli::exit_code_words(attempt.exit_code, attempt.exit_signal);
}

std::string explanation_of(const Job& job) {
  if (is_ended(job.state) && job.state != JobState::kCompleted && !job.allocs.empty()) {
    Attempt last = current_attempt(job);
    last.reason = job.reason;  // an attempt has only its beginning
    return explanation_of(last);
  }
  if (!job.reason.empty() || !is_waiting(job.state)) return readable_text(job.reason);
  return job.state == JobState::kHeld ? "held" : "waiting for the scheduler";
}

}  // namespace xce
