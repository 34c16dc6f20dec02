#include "common/base/toml_file.h"

#include <algorithm>
#include <tuple>

namespace xce {
namespace {

constexpr int kMaxKeyParts = 16;

// The position of the last character of the string or comment that begins at `at`.
size_t end_of_text(std::string_view text, size_t at) {
  const char quote = text[at];
  if (quote == '#') return std::min(text.find('\n', at), text.size()) - 1;
  const std::string triple(3, quote);
  const bool multiline = text.substr(at, 3) == triple;
  for (at += multiline ? 3 : 1; at < text.size(); ++at) {
    if (text[at] == '\\' && quote == '"') {
      ++at;
    } else if (multiline && text.substr(at, 3) == triple) {
      return std::min(text.find_first_not_of(quote, at), text.size()) - 1;
    } else if (!multiline && (text[at] == quote || text[at] == '\n')) {
      return at;
    }
  }
  return text.size();
}

// toml++ limits the nesting of values, but not of dotted keys, which can overflow the stack.
void check_key_depth(std::string_view text) {
  int parts = 1;
  for (size_t at = 0; at < text.size(); ++at) {
    const char c = text[at];
    if (c == '"' || c == '\'' || c == '#') at = end_of_text(text, at);
    if (c == '\n' || c == '=' || c == ',') parts = 1;
    if (c == '.' && ++parts > kMaxKeyParts)
      throw TomlError(static_cast<uint32_t>(1 + std::count(text.begin(), text.begin() + at, '\n')),
                      "a key can have at most " + std::to_string(kMaxKeyParts) + " parts");
  }
}

bool is_toml(const std::string& text) {
  try {
    std::ignore = toml::parse(text);
    return true;
  } catch (const toml::parse_error&) {
    return false;
  }
}

// The line of that number, counted from 1, without its line end.
std::string_view line_at(std::string_view text, uint32_t number) {
  for (; number > 1 && text.find('\n') != std::string_view::npos; --number)
    text.remove_prefix(text.find('\n') + 1);
  return text.substr(0, text.find_first_of("\r\n"));
}

// The usual mistake is text without quotes, which toml++ reports as a bad number or keyword.
std::string describe_syntax_error(std::string_view text, const toml::parse_error& error) {
  constexpr size_t kMaxShownBytes = 100;
  const std::string line(line_at(text, error.source().begin.line));
  const size_t equals = line.find('=');
  const size_t begin = line.find_first_not_of("= \t", equals);
  if (begin != std::string::npos && line.size() <= kMaxShownBytes && !is_toml(line) &&
      line[begin] != '#' && line.find_first_of("\"'{", begin) == std::string::npos) {
    std::string value = line.substr(begin, line.find('#', begin) - begin);
    value.erase(value.find_last_not_of(" \t") + 1);
    const std::string quoted = line.substr(0, begin) + '"' + value + '"';
    if (is_toml(quoted) && value.front() != '[')
      return "invalid value; if it is text, put it in quotes: " + quoted;
    if (is_toml(quoted) && value.back() == ']')
      return R"(invalid list; put each text in quotes, as in ["a", "b"])";
  }
  std::string_view cause = error.description();
  constexpr std::string_view kPrefix = "Error while parsing ";
  if (cause.substr(0, kPrefix.size()) == kPrefix) cause.remove_prefix(kPrefix.size());
  return "invalid TOML " + std::string(cause);
}

}  // namespace

toml::table parse_toml(std::string_view text) {
  const std::string_view start = text.substr(0, 2);
  if (start == "\xff\xfe" || start == "\xfe\xff" || start.find('\0') != std::string_view::npos)
    throw TomlError(1, "the file is not UTF-8 text; if it is UTF-16, save it as UTF-8");
  check_key_depth(text);
  try {
    return toml::parse(text);
  } catch (const toml::parse_error& error) {
    throw TomlError(error.source().begin.line, describe_syntax_error(text, error));
  }
}

std::vector<std::pair<std::string, const toml::node*>> entries_of(const toml::table& table) {
  std::vector<std::pair<std::string, const toml::node*>> entries;
  entries.reserve(table.size());
  for (const auto& [key, node] : table) entries.emplace_back(key.str(), &node);
  std::stable_sort(entries.begin(), entries.end(), [](const auto& a, const auto& b) {
    return a.second->source().begin < b.second->source().begin;
  });
  return entries;
}

}  // namespace xce
