#include "submission/native/directives.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "common/base/status_macros.h"
#include "model/text/script.h"
#include "model/text/words.h"
#include "submission/native/pasted_dashes.h"

namespace xce::cli {
namespace {

// "--cpus=2" and "-c2" have a value; "--cpus" and "-c" have none.
std::pair<std::string, std::optional<std::string>> name_and_value(const std::string& word) {
  const bool is_long = absl::StartsWith(word, "--");
  const size_t end = is_long || !absl::StartsWith(word, "-") ? word.find('=') : 2;
  if (end >= word.size()) return {word, std::nullopt};
  return {word.substr(0, end), word.substr(is_long ? end + 1 : end)};
}

// Reads "--hold" or "--hold=false".
absl::StatusOr<std::string> flag_text(const std::optional<std::string>& value, bool opposite) {
  const std::string text = absl::AsciiStrToLower(value.value_or("true"));
  bool on = text == "on";
  if (!on && text != "off" && !absl::SimpleAtob(text, &on)) {
    return absl::InvalidArgumentError("takes no value");
  }
  return std::string(on == opposite ? "" : "1");
}

absl::StatusOr<SubmitOptions> options_of_line(const std::vector<std::string>& words) {
  SubmitOptions options;
  for (auto word = words.begin(); word != words.end(); ++word) {
    auto [name, value] = name_and_value(*word);
    const SubmitOption* const option = find_submit_option(name);
    if (option == nullptr) {
      const std::string dash = pasted_dash_advice(*word);
      const std::string hint = dash.empty() ? nearest_submit_option(name) : "";
      return absl::InvalidArgumentError(
          absl::StrCat("unknown #XCE option ", printable(word->substr(0, 200)),
                       hint.empty() ? dash : "; did you mean " + hint + "?"));
    }
    absl::StatusOr<std::string> text = absl::InvalidArgumentError("needs a value");
    if (option->is_flag()) {
      text = flag_text(value, name != option->name());
    } else if (value || std::next(word) != words.end()) {
      text = value ? *value : *++word;
    }
    const absl::Status added = text.ok() ? options.add(*option, *text) : text.status();
    if (!added.ok()) {
      return absl::InvalidArgumentError(
          absl::StrCat("#XCE ", option->name(), ": ", added.message()));
    }
  }
  return options;
}

// These options add up when they are repeated on one line, but a later line replaces earlier ones.
void warn_of_replaced_lists(const std::string& name, int line, const SubmitOptions& later,
                            const SubmitOptions& earlier, std::vector<std::string>* warnings) {
  for (const char* const option : {"--gres", "--license"}) {
    if (!later.has(option) || !earlier.has(option)) continue;
    if (later.texts(option) == earlier.texts(option)) continue;
    warn_of_lines(name, {line},
                  absl::StrCat("this ", option, " replaces the one on an earlier line; to request ",
                               "both, put them on one line"),
                  warnings);
  }
}

// For a script without #XCE lines. One that has both kinds is written for several schedulers.
void warn_of_other_schedulers(const std::string& name, const std::string& bytes,
                              std::vector<std::string>* warnings) {
  constexpr char kUseSbatch[] = "submit the script with sbatch (package xce-slurm), or ";
  const std::pair<const char*, const char*> marks[] = {
      {"#PBS", kUseSbatch}, {"#BSUB", kUseSbatch}, {"#$", ""}};
  for (const auto& [mark, advice] : marks) {
    std::vector<int> lines;
    for (const MarkedLine& marked : find_marks(bytes, mark)) {
      if (marked.in_head && after_blanks(marked.rest).substr(0, 1) == "-")
        lines.push_back(marked.line);
    }
    warn_of_lines(name, lines, absl::StrCat(mark, " lines are ignored; ", advice, "use #XCE lines"),
                  warnings);
  }
}

}  // namespace

absl::StatusOr<SubmitOptions> options_of_script(const std::string& name, const std::string& bytes,
                                                std::vector<std::string>* warnings) {
  ASSIGN_OR_RETURN(const Directives directives, read_directives(name, bytes));
  SubmitOptions all;
  std::vector<std::string> parts;  // of all lines; for other options, the last line counts
  for (const Directive& line : directives.lines) {
    const auto given = options_of_line(line.words);
    if (given.ok())
      for (std::string& part : given->texts("--part")) parts.push_back(std::move(part));
    if (given.ok() && warnings != nullptr)
      warn_of_replaced_lists(name, line.line, *given, all, warnings);
    if (given.ok()) all = merge(*given, std::move(all));
    const absl::Status status = given.ok() ? all.check_named_jobs() : given.status();
    if (!status.ok()) {
      return absl::InvalidArgumentError(
          absl::StrCat(name, ":", line.line, ": ", status.message(), " (see 'xce submit --help')"));
    }
  }
  if (!parts.empty()) all.given["--part"] = std::move(parts);
  if (warnings == nullptr) return all;
  warn_of_lines(name, directives.ignored,
                "ignoring an #XCE line after the first command; move the line to the top of the "
                "script",
                warnings);
  warn_of_lines(name, directives.misspelled,
                "ignoring a line that looks like an option; begin it with '#XCE '", warnings);
  warn_of_lines(name, head_lines(bytes, "#SBATCH"),
                "#SBATCH lines are ignored; submit the script with sbatch (package xce-slurm), or "
                "use #XCE lines",
                warnings);
  if (directives.lines.empty()) warn_of_other_schedulers(name, bytes, warnings);
  return all;
}

}  // namespace xce::cli
