#include "libxce/codes/old_texts.h"

#include <algorithm>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "libxce/codes/site.h"
#include "libxce/codes/steps.h"
#include "libxce/codes/worker.h"

namespace xce {
namespace {

// The wording is that of released programs, so it never changes. Keep the first words of a pattern
// literal where possible: most texts are then rejected at once.
constexpr OldText kOldTexts[] = {
    {code::kOperationIdReused.name, "this operation id was used for another request{}"},
    {code::kStepJobStarting.name, "job {job} is STARTING: {}"},
    {code::kOutputFileUnwritable.name,
     "cannot write {file} on host {host}: {error}; submit with another output file (-o)"},
    {code::kErrorFileUnwritable.name,
     "cannot write {file} on host {host}: {error}; submit with another error file (-e)"},
    {code::kOutputDiskFull.name, "cannot write {file}: No space left on device; free {}"},
};

// Removes and returns the words of `pattern` before its next placeholder.
std::string_view take_words(std::string_view* pattern) {
  const std::string_view words = pattern->substr(0, pattern->find('{'));
  pattern->remove_prefix(words.size());
  return words;
}

// Where `words` begin in `text`, or npos. The last words of a pattern must end the text.
size_t find_words(std::string_view text, std::string_view words, bool last) {
  if (!last) return text.find(words);
  const size_t start = text.size() - std::min(text.size(), words.size());
  return text.substr(start) == words ? start : std::string_view::npos;
}

// The arguments of the row's code, if the text matches.
std::optional<std::vector<std::string>> match_old_text(const OldText& old, std::string_view text) {
  std::string_view pattern = old.pattern;
  const std::string_view first = take_words(&pattern);
  if (text.substr(0, first.size()) != first) return std::nullopt;
  text.remove_prefix(first.size());
  std::vector<std::pair<std::string_view, std::string_view>> found;
  while (!pattern.empty()) {
    const std::string_view name = pattern.substr(1, pattern.find('}') - 1);
    pattern.remove_prefix(name.size() + 2);
    const std::string_view words = take_words(&pattern);
    const size_t end = find_words(text, words, pattern.empty());
    if (end == std::string_view::npos) return std::nullopt;
    found.emplace_back(name, text.substr(0, end));
    text.remove_prefix(end + words.size());
  }
  if (!text.empty()) return std::nullopt;
  std::vector<std::string> arguments;
  for (const std::string_view name : argument_names(*find_code(old.code))) {
    const auto value = std::find_if(found.begin(), found.end(),
                                    [name](const auto& each) { return each.first == name; });
    arguments.emplace_back(value == found.end() ? std::string_view() : value->second);
  }
  return arguments;
}

bool lacks_code(const CodedText& value) { return !value.empty() && value.code().empty(); }

}  // namespace

absl::Span<const OldText> old_texts() { return kOldTexts; }

CodedText with_code(CodedText value) {
  if (!lacks_code(value)) return value;
  for (const OldText& old : old_texts()) {
    if (auto arguments = match_old_text(old, value.text())) {
      return {value.text(), old.code, *std::move(arguments)};
    }
  }
  return value;
}

void add_codes(Job* job) {
  job->reason = with_code(std::move(job->reason));
  const std::vector<Attempt>& earlier = job->attempts->earlier;
  if (std::none_of(earlier.begin(), earlier.end(),
                   [](const Attempt& attempt) { return lacks_code(attempt.reason); })) {
    return;
  }
  AttemptLog log = job->attempts;
  for (Attempt& attempt : log.earlier) attempt.reason = with_code(std::move(attempt.reason));
  job->attempts = std::move(log);
}

}  // namespace xce
