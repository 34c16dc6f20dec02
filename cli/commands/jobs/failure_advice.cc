#include "cli/commands/jobs/failure_advice.h"

#include <algorithm>
#include <cstdint>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "cli/commands/jobs/worker_output.h"
#include "common/base/status_macros.h"
#include "frontend/text/labels.h"
#include "model/failures/failures.h"
#include "model/text/words.h"
#include "model/types/job_output.h"

namespace xce::cli {
namespace {

constexpr size_t kLastLines = 10;
constexpr size_t kLastLineBytes = 300;
constexpr uint32_t kLastOutputBytes = 8192;
constexpr int kLastOutputDeadlineMs = 2000;

bool is_failure(JobState state) {
  return state == JobState::kFailed || state == JobState::kTimeout || state == JobState::kLost;
}

absl::StatusOr<std::string> read_last_lines(Session& session, const Job& job, Stream stream) {
  JobOutput output(&session);
  const ReadOutput read = worker_output(output, job, stream, {});
  ASSIGN_OR_RETURN(const uint64_t size, output_size(read, kLastOutputBytes));
  const uint64_t start = size - std::min<uint64_t>(size, kLastOutputBytes);
  ASSIGN_OR_RETURN(const std::string bytes, read(start, kLastOutputBytes));
  return last_lines(bytes, start != 0);
}

// From standard error if that has its own file and is not empty.
std::string output_section(Connection connection, const Job& job) {
  if (!has_output(job)) return "";
  connection.deadline_ms = std::min(connection.deadline_ms, kLastOutputDeadlineMs);
  connection.notice = false;
  const auto session = Session::open(connection);
  const OutputPlace place = output_place(job);
  if (!session.ok() || place.host == nullptr) return "";
  for (const Stream stream : {Stream::kStderr, Stream::kStdout}) {
    const bool is_error = stream == Stream::kStderr;
    if (is_error && place.file(stream) == place.file(Stream::kStdout)) continue;
    const absl::StatusOr<std::string> lines = read_last_lines(**session, job, stream);
    if (!lines.ok()) break;
    if (lines->empty()) continue;
    return absl::StrCat("Last lines of ", is_error ? "standard error" : "output", ":\n", *lines,
                        "Show all output: xce logs ", is_error ? "--stderr " : "", job.id, "\n");
  }
  return "";
}

std::string next_command(const Job& job) {
  const JobOptions& options = job.spec.options;
  const bool can_requeue = job.spec.step == nullptr && !options.never_again &&
                           options.calendar.empty() && options.launch == Launch::kProgram;
  if (!is_ended(job.state) || !can_requeue) return "";
  const std::string cause = cause_of(job);
  if (cause == "dependency") return kRequeueInputAdvice;
  const std::string option = requeue_option_for(cause);
  const bool has_script = job.spec.body != nullptr && !job.spec.body->script.empty();
  const bool may_need_edit = option.empty() && cause != "lost" && has_script;
  // An array's own ID would requeue all its tasks.
  const std::string id =
      job.array_id == 0 ? absl::StrCat(job.id) : absl::StrCat(job.array_id, "_", job.array_index);
  return absl::StrCat("Run it again: xce requeue ", id, option,
                      may_need_edit ? "   (after editing the script, submit it again)" : "", "\n");
}

}  // namespace

const char* requeue_option_for(const std::string& cause) {
  if (cause == "memory") return " --memory SIZE";
  return cause == "time" ? " --time TIME" : "";
}

std::string last_lines(std::string_view output, bool starts_within_line) {
  const absl::string_view text = absl::StripTrailingAsciiWhitespace({output.data(), output.size()});
  if (text.empty()) return "";
  const std::vector<absl::string_view> lines = absl::StrSplit(text, '\n');
  std::string shown;
  for (size_t i = lines.size() - std::min(lines.size(), kLastLines); i < lines.size(); ++i) {
    absl::string_view line = absl::StripTrailingAsciiWhitespace(lines[i]);
    line.remove_prefix(line.rfind('\r') + 1);  // a progress bar overwrites itself
    const bool lacks_start = i == 0 && starts_within_line;
    const std::string part = absl::StrReplaceAll(line.substr(0, kLastLineBytes), {{"\t", "  "}});
    absl::StrAppend(&shown, "  ", lacks_start ? "..." : "", printable(part),
                    line.size() > kLastLineBytes ? "...\n" : "\n");
  }
  return shown;
}

std::string failure_advice(const Connection& connection, const Job& job) {
  const std::vector<Attempt>& earlier = job.attempts->earlier;
  const bool waits_after_failure =
      is_waiting(job.state) && !earlier.empty() && is_failure(earlier.back().state);
  if (!is_failure(job.state) && !waits_after_failure) return "";
  const std::string text = output_section(connection, job) + next_command(job);
  return text.empty() ? "" : "\n" + text;
}

}  // namespace xce::cli
