#include "cli/commands/import/slurm_syntax.h"

#include <algorithm>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"

namespace xce::cli {
namespace {

constexpr char kBlanks[] = " \t";

std::string stripped(const std::string& text) {
  return std::string(absl::StripAsciiWhitespace(text));
}

// "\#" is a literal sign.
std::string without_comment(std::string line) {
  for (size_t at = line.find('#'); at != line.npos; at = line.find('#', at)) {
    if (at == 0 || line[at - 1] != '\\') return line.substr(0, at);
    line.erase(at - 1, 1);
  }
  return line;
}

size_t skip_blanks(const std::string& line, size_t at) {
  return std::min(line.find_first_not_of(kBlanks, at), line.size());
}

size_t word_end(const std::string& line, size_t at, const char* ends) {
  return std::min(line.find_first_of(ends, at), line.size());
}

// Whether what follows "Key= " is the next setting, so that the value is empty.
bool begins_setting(const std::string& line, size_t at, const std::string& key) {
  const size_t after = skip_blanks(line, word_end(line, at, " \t=\"'"));
  const bool value_has_pairs =
      same_word(key, "TRESBillingWeights") || same_word(key, "JobDefaults");
  return after < line.size() && line[after] == '=' && !value_has_pairs;
}

}  // namespace

std::vector<ConfigLine> config_lines(std::string_view text, Comments comments) {
  const std::string unix_text = absl::StrReplaceAll(
      absl::StripPrefix(absl::string_view(text.data(), text.size()), "\xef\xbb\xbf"),
      {{"\r\n", "\n"}, {"\r", "\n"}, {"\xc2\xa0", " "}});
  std::vector<ConfigLine> lines;
  int number = 0;
  bool continued = false;
  for (const absl::string_view physical : absl::StrSplit(unix_text, '\n')) {
    ++number;
    std::string line(physical);
    if (comments == Comments::kAnywhere || stripped(line).find('#') == 0)
      line = without_comment(std::move(line));
    absl::StripTrailingAsciiWhitespace(&line);
    if (!continued) lines.push_back({number, ""});
    continued = !line.empty() && line.back() == '\\';
    if (continued) line.pop_back();
    lines.back().text += line;
  }
  for (ConfigLine& line : lines) line.text = stripped(line.text);
  lines.erase(std::remove_if(lines.begin(), lines.end(),
                             [](const ConfigLine& line) { return line.text.empty(); }),
              lines.end());
  return lines;
}

std::vector<Setting> conf_settings(const std::string& line) {
  std::vector<Setting> settings;
  for (size_t at = skip_blanks(line, 0); at < line.size(); at = skip_blanks(line, at)) {
    const size_t key_end = word_end(line, at, " \t=");
    Setting& setting = settings.emplace_back(Setting{line.substr(at, key_end - at), ""});
    at = skip_blanks(line, key_end);
    if (at == line.size() || line[at] != '=') continue;
    const size_t value = skip_blanks(line, ++at);
    if (value == line.size() || (value > at && begins_setting(line, value, setting.key))) continue;
    const bool quoted = line[value] == '"' || line[value] == '\'';
    const size_t first = value + (quoted ? 1 : 0);
    at = word_end(line, first, !quoted ? kBlanks : line[value] == '"' ? "\"" : "'");
    setting.value = line.substr(first, at - first);
    if (quoted && at < line.size()) ++at;
  }
  return settings;
}

std::vector<Setting> dump_settings(const std::string& line) {
  const size_t dash = line.find('-');
  if (dash == line.npos) return {};
  std::vector<std::string> pieces(1);
  char quote = '\0';
  for (size_t at = dash + 1; at < line.size(); ++at) {
    const char c = line[at];
    const size_t next = skip_blanks(line, at + 1);
    // sacctmgr does not escape an apostrophe in a description.
    if (c == quote && (next == line.size() || line[next] == ':'))
      quote = '\0';
    else if (quote == '\0' && (c == '\'' || c == '"'))
      quote = c;
    else if (quote == '\0' && c == ':')
      pieces.emplace_back();
    else
      pieces.back() += c;
  }
  std::vector<Setting> settings = {{stripped(line.substr(0, dash)), stripped(pieces[0])}};
  if (quote != '\0' || settings[0].value.empty()) return {};
  for (size_t i = 1; i < pieces.size(); ++i) {
    const Setting one = read_setting(pieces[i]);
    if (!stripped(pieces[i]).empty()) settings.push_back({stripped(one.key), stripped(one.value)});
  }
  return settings;
}

std::string value_of(const std::vector<Setting>& settings, std::string_view key) {
  std::string value;
  for (const Setting& setting : settings)
    if (same_word(setting.key, key)) value = setting.value;
  return value;
}

std::vector<std::string> split_host_list(const std::string& list) {
  std::vector<std::string> parts(1);
  bool bracket = false;
  for (const char c : list) {
    bracket = c == '[' || (bracket && c != ']');
    if (c == ',' && !bracket)
      parts.emplace_back();
    else
      parts.back() += c;
  }
  return parts;
}

}  // namespace xce::cli
