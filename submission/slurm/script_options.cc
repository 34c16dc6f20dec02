#include "submission/slurm/script_options.h"

#include <algorithm>
#include <optional>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "common/base/status_macros.h"
#include "model/codes/parts.h"
#include "model/fit/parts.h"
#include "model/text/script.h"
#include "submission/slurm/directives.h"

namespace xce::slurm {
namespace {

constexpr size_t kMaxScriptOptions = 1000;  // per part

absl::Status check_option_count(const Given& given, const std::vector<std::string>& warnings) {
  if (given.options().size() + warnings.size() <= kMaxScriptOptions) return absl::OkStatus();
  return absl::InvalidArgumentError(
      absl::StrCat("too many options: the limit is ", kMaxScriptOptions));
}

// Whether each item of a comma-separated list is among the option's `values`.
bool has_listed_values(const Option& option, const char* text) {
  if (text == nullptr) return false;
  const std::vector<std::string> listed = absl::StrSplit(option.values, ',');
  const std::vector<std::string> items = absl::StrSplit(absl::AsciiStrToLower(text), ',');
  return std::all_of(items.begin(), items.end(), [&listed](const std::string& item) {
    return std::count(listed.begin(), listed.end(), item) != 0;
  });
}

// Like getopt_long, accepts any unique beginning of a name.
absl::StatusOr<const Option*> find_long_option(const std::vector<Option>& options,
                                               const std::string& name) {
  std::vector<const Option*> candidates;
  for (const Option& option : options) {
    if (name == option.name || (name == "partitions" && option.letter == 'p')) return &option;
    if (absl::StartsWith(option.name, name)) candidates.push_back(&option);
  }
  if (candidates.size() == 1) return candidates[0];
  return absl::InvalidArgumentError(candidates.empty() ? "unrecognized option '--" + name + "'"
                                                       : "option '--" + name + "' is ambiguous");
}

// Reads the words of one line by the rules of getopt_long.
class LineReader {
 public:
  LineReader(const std::vector<Option>& options, const std::vector<std::string>& words,
             std::vector<std::string>* warnings)
      : options_(options), words_(words), warnings_(warnings) {}

  absl::StatusOr<Given> read() {
    while (next_ < words_.size()) {
      const std::string& word = words_[next_++];
      if (word == "--" && next_ == words_.size()) break;
      if (word.size() < 2 || word[0] != '-' || word == "--") {
        return absl::InvalidArgumentError(word);
      }
      RETURN_IF_ERROR(word[1] == '-' ? read_long(word) : read_letters(word));
    }
    RETURN_IF_ERROR(check_memory_options(given_));
    return given_;
  }

 private:
  absl::Status read_long(const std::string& word) {
    const size_t equals = std::min(word.find('='), word.size());
    ASSIGN_OR_RETURN(const Option* option, find_long_option(options_, word.substr(2, equals - 2)));
    if (equals == word.size()) return take(*option, std::nullopt);
    if (option->value != Option::kNo) return take(*option, word.substr(equals + 1));
    return absl::InvalidArgumentError(
        absl::StrCat("option '--", option->name, "' doesn't allow an argument"));
  }

  absl::Status read_letters(const std::string& word) {
    for (size_t at = 1; at < word.size(); ++at) {
      const auto option = std::find_if(options_.begin(), options_.end(),
                                       [&](const Option& one) { return one.letter == word[at]; });
      if (option == options_.end()) {
        return absl::InvalidArgumentError("invalid option -- '" + word.substr(at, 1) + "'");
      }
      if (option->value != Option::kNo && at + 1 < word.size()) {
        return take(*option, word.substr(at + 1));
      }
      RETURN_IF_ERROR(take(*option, std::nullopt));
    }
    return absl::OkStatus();
  }

  absl::Status take(const Option& option, std::optional<std::string> value) {
    if (!value && option.value == Option::kNeeded) {
      if (next_ == words_.size()) {
        return absl::InvalidArgumentError(
            absl::StrCat("option '--", option.name, "' requires an argument"));
      }
      value = words_[next_++];
    }
    RETURN_IF_ERROR(take_option(option, value ? value->c_str() : nullptr, &given_, warnings_));
    return check_option_count(given_, *warnings_);
  }

  const std::vector<Option>& options_;
  const std::vector<std::string>& words_;
  std::vector<std::string>* const warnings_;
  size_t next_ = 0;
  Given given_;
};

bool begins_next_part(const ScriptLine& line) {
  return !line.words.empty() && (absl::EqualsIgnoreCase(line.words[0], "hetjob") ||
                                 absl::EqualsIgnoreCase(line.words[0], "packjob"));
}

// Slurm ignores these lines without a warning, although they are nearly always mistakes.
void warn_of_ignored_lines(const std::string& name, const std::string& script,
                           std::vector<std::string>* warnings) {
  std::vector<int> malformed, late;
  for (const cli::MarkedLine& line : cli::find_marks(script, "#SBATCH")) {
    if (line.in_head && (line.indented || line.misspelled)) malformed.push_back(line.line);
    if (!line.in_head && !line.embedded) late.push_back(line.line);
  }
  cli::warn_of_lines(name, malformed, "ignored: an option line must begin with '#SBATCH '",
                     warnings);
  cli::warn_of_lines(name, late, "ignored: this #SBATCH line comes after the first command",
                     warnings);
}

}  // namespace

absl::Status take_option(const Option& option, const char* text, Given* given,
                         std::vector<std::string>* warnings) {
  if (option.effect == Effect::kHonoured) given->add(option.name, text == nullptr ? "" : text);
  if (option.effect == Effect::kSpelling) given->add(option.note, text == nullptr ? "" : text);
  if (option.effect == Effect::kWarned && !has_listed_values(option, text)) {
    warnings->push_back(absl::StrCat("--", option.name, " has no effect; ", option.note));
  }
  if (option.effect == Effect::kOnlySome && !has_listed_values(option, text)) {
    return absl::InvalidArgumentError(absl::StrCat(
        "--", option.name, " is not supported with this value (accepted: ", option.values, "); ",
        option.note));
  }
  if (option.effect != Effect::kRefused) return absl::OkStatus();
  return absl::InvalidArgumentError(
      absl::StrCat("--", option.name, " is not supported; ", option.note));
}

absl::Status check_memory_options(const Given& given) {
  int count = 0;
  for (const char* option : {"mem", "mem-per-cpu", "mem-per-gpu"}) {
    count += given.has(option) ? 1 : 0;
  }
  if (count <= 1) return absl::OkStatus();
  return absl::InvalidArgumentError(
      "--mem, --mem-per-cpu, and --mem-per-gpu are mutually exclusive.");
}

absl::StatusOr<Given> read_script_options(const std::vector<Option>& options,
                                          const std::string& name, const std::string& script,
                                          bool ignore_pbs, std::vector<std::string>* warnings) {
  const auto invalid = [&name](const auto&... where) {
    return absl::InvalidArgumentError(
        absl::StrCat("Invalid directive found in batch script: ", name, ":", where...));
  };
  for (const cli::MarkedLine& own : cli::find_marks(script, "#XCE")) {
    if (own.embedded || own.misspelled) continue;
    return invalid(own.line,
                   ": sbatch does not read #XCE lines; use 'xce submit', or #SBATCH lines");
  }
  warn_of_ignored_lines(name, script, warnings);
  std::vector<Given> parts(1);
  for (const auto read : {sbatch_lines, foreign_lines}) {
    if (read == foreign_lines) {
      for (const Given& part : parts) RETURN_IF_ERROR(check_memory_options(part));
      if (ignore_pbs || Given::of_parts(parts).has("ignore-pbs")) break;
    }
    const auto lines = read(script);
    if (!lines.ok()) return invalid(lines.status().message());
    for (const ScriptLine& line : *lines) {
      if (!line.warning.empty()) {
        warnings->push_back(absl::StrCat(name, ":", line.number, ": ignored: ", line.warning));
      }
      if (begins_next_part(line)) {
        if (parts.size() == fit::kMaxParts)
          return invalid(line.number, ": ", code::kTooManyParts(fit::kMaxParts).text());
        if (line.words.size() > 1)
          warnings->push_back(absl::StrCat(name, ":", line.number, ": ignored: all after hetjob"));
        parts.emplace_back();
        continue;
      }
      Given& all = read == foreign_lines ? parts.front() : parts.back();
      const auto given = LineReader(options, line.words, warnings).read();
      if (!given.ok()) return invalid(line.number, ": ", given.status().message().substr(0, 500));
      all.add(*given);
      if (const absl::Status count = check_option_count(all, *warnings); !count.ok()) {
        return invalid(line.number, ": ", count.message());
      }
    }
  }
  return Given::of_parts(parts);
}

}  // namespace xce::slurm
