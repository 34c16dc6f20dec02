#include "submission/native/submit_mistakes.h"

#include "absl/algorithm/container.h"
#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "model/text/when.h"
#include "model/text/words.h"

namespace xce::cli {
namespace {

bool has_shell_variable(const std::string& path) {
  for (size_t at = path.find('$'); at != std::string::npos; at = path.find('$', at + 1)) {
    const char next = path[at + 1];
    if (absl::ascii_isalpha(next) || next == '{' || next == '(') return true;
  }
  return false;
}

}  // namespace

void warn_of_unexpanded_path(const std::string& option, const std::string& path,
                             std::vector<std::string>* warnings) {
  // Python makes "~/data" absolute, as "/current/~/data".
  const bool has_tilde = (path[0] == '~' && absl::StrContains(path, '/')) ||
                         absl::StrContains(absl::StrCat("/", path, "/"), "/~/");
  if (!has_tilde && !has_shell_variable(path)) return;
  warnings->push_back(absl::StrCat(option, " ", printable(path), ": ",
                                   has_tilde ? "'~' is" : "variables are",
                                   " not expanded here, so the name is used as written; ",
                                   has_tilde ? "give the full path" : "give the value itself"));
}

void warn_of_past_begin(int64_t begin_ms, int64_t now_ms, std::vector<std::string>* warnings,
                        const char* option) {
  constexpr int64_t kMinuteMs = 60'000;  // times are usually typed without seconds
  if (begin_ms == 0 || now_ms - begin_ms < kMinuteMs) return;
  warnings->push_back(absl::StrCat("the time in ", option, " was ", relative_time(now_ms, begin_ms),
                                   ", so it does not delay the job"));
}

void warn_of_field_mistakes(const JobSpec& spec, int64_t now_ms, std::vector<std::string>* warnings,
                            const CheckedFieldNames& names) {
  warn_of_unexpanded_path(names.input, spec.stdin_path, warnings);
  warn_of_unexpanded_path(names.output, spec.stdout_path, warnings);
  warn_of_unexpanded_path(names.error, spec.stderr_path, warnings);
  warn_of_unexpanded_path(names.directory, spec.work_dir, warnings);
  warn_of_past_begin(spec.options->begin_ms, now_ms, warnings, names.begin);
}

}  // namespace xce::cli
