#include "cli/commands/setup/settings_tables.h"

#include <algorithm>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"

namespace xce::cli {
namespace {

struct TableText {
  std::string name;
  std::string text;  // from its header to the next one
};

// The name in a line such as `[worker]` or `[ "worker" ] # note`, or "".
std::string table_header(absl::string_view line) {
  absl::ConsumePrefix(&line, "\xEF\xBB\xBF");
  line = absl::StripAsciiWhitespace(line.substr(0, line.find('#')));
  if (!absl::ConsumePrefix(&line, "[") || !absl::ConsumeSuffix(&line, "]")) return "";
  std::string name;
  for (const char c : absl::StripAsciiWhitespace(line))
    if (c != '"' && c != '\'') name += c;
  return name;
}

std::vector<TableText> tables_of(const std::string& file) {
  std::vector<TableText> tables;
  for (const absl::string_view line : absl::StrSplit(file, '\n')) {
    if (std::string name = table_header(line); !name.empty()) tables.push_back({name, ""});
    if (!tables.empty())
      absl::StrAppend(&tables.back().text, absl::StripPrefix(line, "\xEF\xBB\xBF"), "\n");
  }
  return tables;
}

bool has_table(const std::vector<TableText>& tables, const std::string& name) {
  return std::any_of(tables.begin(), tables.end(),
                     [&](const TableText& table) { return table.name == name; });
}

// Appends the tables of `other` that `base` lacks.
std::string with_missing_tables(std::string base, const std::string& other) {
  const std::vector<TableText> present = tables_of(base);
  for (const TableText& table : tables_of(other)) {
    if (has_table(present, table.name)) continue;
    absl::StrAppend(&base, absl::EndsWith(base, "\n") ? "\n" : "\n\n",
                    absl::StripTrailingAsciiWhitespace(table.text), "\n");
  }
  return base;
}

// The key that a line sets, with underscores and without quotes, or "".
std::string key_of(absl::string_view line) {
  const size_t equals = line.find('=');
  if (equals == absl::string_view::npos) return "";
  return absl::StrReplaceAll(absl::StripAsciiWhitespace(line.substr(0, equals)),
                             {{"-", "_"}, {"\"", ""}, {"'", ""}});
}

// Whether the line opens a list without closing it, or continues one that is open.
bool leaves_list_open(absl::string_view line, bool was_open) {
  line = absl::StripAsciiWhitespace(line.substr(0, line.find('#')));
  if (!was_open) line = absl::StripAsciiWhitespace(line.substr(line.find('=') + 1));
  return (was_open || absl::StartsWith(line, "[")) && !absl::EndsWith(line, "]");
}

}  // namespace

std::string shared_table(const std::string& existing, const std::string& incoming) {
  const std::vector<TableText> present = tables_of(existing);
  for (const TableText& table : tables_of(incoming))
    if (has_table(present, table.name)) return table.name;
  return "";
}

std::string merge_tables(const std::string& existing, const std::string& incoming) {
  return shared_table(existing, incoming).empty() ? with_missing_tables(existing, incoming)
                                                  : with_missing_tables(incoming, existing);
}

std::string setting_line(const std::string& key, const std::string& value) {
  return absl::StrCat(key, " = \"",
                      absl::StrReplaceAll(value, {{"\\", "\\\\"}, {"\"", "\\\""}, {"\n", "\\n"}}),
                      "\"\n");
}

std::string with_settings(const std::string& file, const std::string& table,
                          const std::vector<std::pair<std::string, std::string>>& settings) {
  std::string added;
  for (const auto& [key, value] : settings)
    if (!value.empty()) added += setting_line(key, value);
  std::string out = table.empty() ? added : "", current;
  bool found = table.empty(), in_removed_list = false;
  std::vector<absl::string_view> lines =
      absl::StrSplit(absl::StripPrefix(file, "\xEF\xBB\xBF"), '\n');
  if (lines.back().empty()) lines.pop_back();
  for (const absl::string_view line : lines) {
    const auto is_set = [key = key_of(line)](const auto& setting) { return setting.first == key; };
    if (in_removed_list ||
        (current == table && std::any_of(settings.begin(), settings.end(), is_set))) {
      in_removed_list = leaves_list_open(line, in_removed_list);
      continue;
    }
    absl::StrAppend(&out, line, "\n");
    const std::string header = table_header(line);
    if (header.empty()) continue;
    current = header;
    if (current == table && !std::exchange(found, true)) out += added;
  }
  return found ? out : absl::StrCat(out, "\n[", table, "]\n", added);
}

}  // namespace xce::cli
