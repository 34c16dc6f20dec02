#include "submission/native/directives.h"

#include <algorithm>
#include <optional>
#include <string_view>
#include <utility>
#include <vector>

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
  RETURN_IF_ERROR(check_short_name(words));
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

// These options add up when they are repeated on one line, but a later line would replace them.
absl::Status check_replaced_lists(const SubmitOptions& later, const SubmitOptions& earlier) {
  for (const char* const option : {"--gres", "--license"}) {
    if (!later.has(option) || !earlier.has(option)) continue;
    if (later.texts(option) == earlier.texts(option)) continue;
    return absl::InvalidArgumentError(
        absl::StrCat(option, " is also on an earlier line; put both on one line, or remove one"));
  }
  return absl::OkStatus();
}

// A script with #XCE lines may also have lines for PBS, LSF or Grid Engine, to run on their clusters.
absl::Status check_other_schedulers(const std::string& name, const std::string& bytes,
                                    bool has_own_lines) {
  for (const std::string_view mark : {"#SBATCH", "#PBS", "#BSUB", "#$"}) {
    if (has_own_lines && mark != "#SBATCH") break;
    for (const MarkedLine& marked : find_marks(bytes, mark)) {
      const bool is_meant = marked.in_head || (mark != "#$" && !marked.embedded);
      if (!is_meant || after_blanks(marked.rest).substr(0, 1) != "-") continue;
      return absl::InvalidArgumentError(absl::StrCat(
          name, ":", marked.line, ": XCE's own commands do not read ", std::string(mark),
          " lines; ", mark == "#$" ? "" : "submit the script with sbatch (package xce-slurm), or ",
          "replace them with #XCE lines"));
    }
  }
  return absl::OkStatus();
}

}  // namespace

absl::StatusOr<SubmitOptions> options_of_script(const std::string& name, const std::string& bytes) {
  ASSIGN_OR_RETURN(const std::vector<Directive> lines, read_directives(name, bytes));
  RETURN_IF_ERROR(check_other_schedulers(name, bytes, !lines.empty()));
  SubmitOptions all;
  std::vector<std::string> parts;  // of all lines; for other options, the last line counts
  for (const Directive& line : lines) {
    const auto given = options_of_line(line.words);
    absl::Status status = given.ok() ? check_replaced_lists(*given, all) : given.status();
    if (status.ok()) {
      for (std::string& part : given->texts("--part")) parts.push_back(std::move(part));
      all = merge(*given, std::move(all));
      status = all.check_named_jobs();
    }
    if (!status.ok()) {
      return absl::InvalidArgumentError(
          absl::StrCat(name, ":", line.line, ": ", status.message(), " (see 'xce submit --help')"));
    }
  }
  if (!parts.empty()) all.given["--part"] = std::move(parts);
  return all;
}

}  // namespace xce::cli
