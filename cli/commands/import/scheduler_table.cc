#include "cli/commands/import/scheduler_table.h"

#include <set>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "common/base/toml_file.h"

namespace xce::cli {

absl::StatusOr<std::string> with_scheduler_settings(
    const std::string& text, const std::map<std::string, std::string>& settings) {
  toml::table file;
  try {
    file = parse_toml(text);
  } catch (const TomlError& error) {
    return absl::InvalidArgumentError(absl::StrCat("line ", error.line(), ": ", error.what()));
  }
  std::string added;
  for (const auto& [key, value] : settings)
    if (!value.empty()) absl::StrAppend(&added, key, " = ", value, "\n");
  const toml::node* const table = file.get("scheduler");
  if (table == nullptr)
    return added.empty() ? text
                         : absl::StrCat(text, text.empty() ? "" : "\n", "[scheduler]\n", added);

  std::vector<std::string> lines = absl::StrSplit(text, '\n');
  if (lines.back().empty()) lines.pop_back();
  const size_t header = table->source().begin.line;
  if (!table->is_table() || header == 0 || header > lines.size() ||
      !absl::StartsWith(absl::StripLeadingAsciiWhitespace(lines[header - 1]), "["))
    return absl::InvalidArgumentError("the scheduler's settings are not under a [scheduler] line");
  std::set<size_t> replaced;
  for (const auto& [key, node] : entries_of(*table->as_table())) {
    if (settings.count(absl::StrReplaceAll(key, {{"-", "_"}})) == 0) continue;
    for (size_t line = node->source().begin.line; line <= node->source().end.line; ++line)
      replaced.insert(line);
  }
  std::string out;
  for (size_t line = 1; line <= lines.size(); ++line)
    if (replaced.count(line) == 0)
      absl::StrAppend(&out, lines[line - 1], "\n", line == header ? added : "");
  return out;
}

}  // namespace xce::cli
