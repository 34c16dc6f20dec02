#include "cli/commands/jobs/attempt_output.h"

#include <algorithm>
#include <optional>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "frontend/text/labels.h"
#include "model/stream/open_mode.h"
#include "model/text/words.h"
#include "model/types/attempts.h"

namespace xce::cli {
namespace {

std::optional<uint64_t> start_offset(const Job& job, const Attempt& attempt, Stream stream) {
  const OutputStart& start = attempt.output_start;
  if (start.known) return stream == Stream::kStderr ? start.stderr_bytes : start.stdout_bytes;
  const bool truncated = truncates_output(job.spec.options, attempt.number != 1);
  return truncated ? std::optional<uint64_t>(0) : std::nullopt;
}

}  // namespace

absl::StatusOr<OutputRange> output_of_attempt(const Job& job, uint32_t number, Stream stream) {
  const std::vector<Attempt> attempts = attempts_of(job);
  const auto wanted = std::find_if(attempts.begin(), attempts.end(),
                                   [number](const Attempt& one) { return one.number == number; });
  if (wanted == attempts.end()) {
    return absl::NotFoundError(absl::StrCat("job ", id_of(job), " has no record of attempt ",
                                            number, "; 'xce job ", id_of(job),
                                            "' lists its attempts"));
  }
  const auto unavailable = [&](const auto&... why) {
    return absl::FailedPreconditionError(
        absl::StrCat("attempt ", number, " of job ", id_of(job), why...));
  };
  if (wanted->start_ms == 0) {
    return unavailable(" did not start", wanted->reason.empty() ? "" : ": ",
                       printable(wanted->reason.text()));
  }
  constexpr char kUnknown[] =
      " has no recorded position in the output; omit --attempt to show all output";
  const std::optional<uint64_t> begin = start_offset(job, *wanted, stream);
  if (!begin) return unavailable(kUnknown);
  std::optional<uint64_t> end;
  uint64_t size = *begin;
  for (auto later = std::next(wanted); later != attempts.end(); ++later) {
    if (later->start_ms == 0) continue;
    const std::optional<uint64_t> offset = start_offset(job, *later, stream);
    if (!offset) return unavailable(kUnknown);
    if (*offset < size || (*offset == 0 && later->hosts != wanted->hosts)) {
      return unavailable(" ran on ", printable(wanted->hosts),
                         " and left nothing in the current output file; unless the hosts share "
                         "that file, look for it there");
    }
    size = *offset;
    if (!end) end = offset;
  }
  return OutputRange{*begin, end.value_or(UINT64_MAX)};
}

}  // namespace xce::cli
