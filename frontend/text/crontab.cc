#include "frontend/text/crontab.h"

#include <algorithm>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "common/base/status_macros.h"
#include "common/calendar/calendar.h"
#include "model/text/parse.h"
#include "model/text/script.h"

namespace xce::slurm {
namespace {

constexpr size_t kMaxCrontabBytes = 64 << 10;
constexpr size_t kMaxCronEntries = 100;
constexpr char kCronOptions[] = "#SCRON";
constexpr char kStoredMark[] = "#scrontab entry ";
constexpr char kStoredLine[] = "#|";

std::vector<std::string> table_lines(const std::string& table) {
  std::vector<std::string> lines = absl::StrSplit(table, '\n');
  if (lines.back().empty()) lines.pop_back();
  return lines;
}

std::string without_blanks(const std::string& text) {
  return std::string(absl::StripAsciiWhitespace(std::string(cli::after_blanks(text))));
}

// "KEY=VALUE" for a line that sets a variable, else "".
std::string cron_variable(const std::string& line) {
  const size_t equals = line.find('=');
  const std::string name = without_blanks(line.substr(0, equals));
  const auto is_letter = [](char c) { return absl::ascii_isalnum(c) || c == '_'; };
  if (equals == line.npos || name.empty() || !std::all_of(name.begin(), name.end(), is_letter))
    return "";
  std::string value = without_blanks(line.substr(equals + 1));
  if (value.size() >= 2 && value.find_first_of("'\"") == 0 && value.back() == value.front())
    value = value.substr(1, value.size() - 2);
  return name + "=" + value;
}

// Adds the line to `next`, which is complete once it has a command.
absl::Status take_cron_line(const std::string& line, CronEntry* next) {
  if (absl::StartsWith(line, kCronOptions)) {
    ASSIGN_OR_RETURN(
        const auto words,
        cli::split_words(cli::with_plain_blanks(line.substr(sizeof kCronOptions - 1))));
    next->options.insert(next->options.end(), words.begin(), words.end());
    return absl::OkStatus();
  }
  if (line.empty() || line[0] == '#') return absl::OkStatus();
  if (std::string variable = cron_variable(line); !variable.empty()) {
    next->variables.push_back(std::move(variable));
    return absl::OkStatus();
  }
  size_t end = 0;
  for (int fields = line[0] == '@' ? 1 : 5; fields > 0; --fields)
    end = std::min(line.find_first_of(" \t", line.find_first_not_of(" \t", end)), line.size());
  next->calendar = line.substr(0, end);
  next->command = without_blanks(line.substr(end));
  RETURN_IF_ERROR(Calendar::parse(next->calendar).status());
  return next->command.empty() ? absl::InvalidArgumentError("the entry has no command")
                               : absl::OkStatus();
}

}  // namespace

absl::StatusOr<std::vector<CronEntry>> parse_crontab(const std::string& table) {
  if (table.size() > kMaxCrontabBytes || table.find('\0') != table.npos)
    return absl::InvalidArgumentError("the crontab is larger than 64 KiB or is not a text file");
  // With such line ends, a comment would swallow all entries after it.
  for (size_t at = table.find('\r'); at != table.npos; at = table.find('\r', at + 1)) {
    const size_t next = table.find_first_not_of('\r', at);
    if (next == table.npos) break;
    if (table[next] != '\n')
      return absl::InvalidArgumentError(
          "the crontab has a stray carriage return; save it with Unix or Windows line endings");
    at = next;
  }
  std::vector<CronEntry> entries;
  CronEntry next;
  for (const std::string& line : table_lines(table)) {
    ++next.line;
    if (const absl::Status status = take_cron_line(without_blanks(line), &next); !status.ok())
      return absl::InvalidArgumentError(absl::StrCat("line ", next.line, ": ", status.message()));
    if (next.command.empty()) continue;
    if (entries.size() == kMaxCronEntries)
      return absl::InvalidArgumentError(
          absl::StrCat("the crontab has too many entries: the limit is ", kMaxCronEntries));
    entries.push_back(next);
    next.command.clear();
    next.options.clear();
  }
  return entries;
}

std::string cron_script(const CronEntry& entry, const std::string& table) {
  std::string script =
      absl::StrCat("#!/bin/sh\n", entry.command, "\n\n", kStoredMark, entry.line, "\n");
  for (const std::string& line : table_lines(table))
    absl::StrAppend(&script, kStoredLine, line, "\n");
  return script;
}

std::optional<StoredCrontab> stored_crontab(const std::string& script) {
  constexpr size_t kMarkLine = 3;
  const std::vector<std::string> lines = table_lines(script);
  StoredCrontab stored;
  if (lines.size() <= kMarkLine || !absl::StartsWith(lines[kMarkLine], kStoredMark) ||
      !absl::SimpleAtoi(lines[kMarkLine].substr(sizeof kStoredMark - 1), &stored.line))
    return std::nullopt;
  for (size_t i = kMarkLine + 1; i < lines.size() && absl::StartsWith(lines[i], kStoredLine); ++i)
    absl::StrAppend(&stored.table, lines[i].substr(sizeof kStoredLine - 1), "\n");
  return stored;
}

std::string with_disabled_entries(const std::string& table, const std::set<size_t>& active) {
  std::vector<std::string> lines = table_lines(table);
  size_t first = 0;  // the line after the previous entry
  for (const CronEntry& entry : parse_crontab(table).value_or(std::vector<CronEntry>())) {
    // Its options must not pass to the next entry.
    for (size_t i = first; i < entry.line && active.count(entry.line) == 0; ++i)
      if (i + 1 == entry.line || absl::StartsWith(without_blanks(lines[i]), kCronOptions))
        lines[i].insert(0, "#DISABLED: ");
    first = entry.line;
  }
  return absl::StrJoin(lines, "\n") + "\n";
}

}  // namespace xce::slurm
