#include "libxce/codes/code.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_split.h"

namespace xce {
namespace {

// generate.py has checked that each {name} in the text is one of the row's arguments.
std::string render(const CodeRow& row, const std::vector<std::string>& arguments) {
  if (arguments.empty()) return row.text;
  const std::vector<std::string_view> names = argument_names(row);
  std::string text;
  std::string_view rest = row.text;
  for (size_t open = rest.find('{'); open != std::string_view::npos; open = rest.find('{')) {
    const size_t close = rest.find('}', open);
    const auto name =
        std::find(names.begin(), names.end(), rest.substr(open + 1, close - open - 1));
    const bool known = name != names.end();
    text += rest.substr(0, known ? open : open + 1);
    if (known) text += arguments[static_cast<size_t>(name - names.begin())];
    rest.remove_prefix(known ? close + 1 : open + 1);
  }
  return text += rest;
}

}  // namespace

const char* name_of(Retry retry) {
  switch (retry) {
    case Retry::kNever: return "never";
    case Retry::kSoon: return "soon";
    case Retry::kLater: return "later";
    case Retry::kCheck: return "check";
  }
  return "never";
}

const CodeRow* find_code(std::string_view name) {
  const absl::Span<const CodeRow> rows = code_rows();
  const auto* const row =
      std::lower_bound(rows.begin(), rows.end(), name,
                       [](const CodeRow& each, std::string_view key) { return each.name < key; });
  return row != rows.end() && row->name == name ? row : nullptr;
}

std::vector<std::string_view> argument_names(const CodeRow& row) {
  std::vector<std::string_view> names;
  for (const absl::string_view name : absl::StrSplit(row.arguments, ' ', absl::SkipEmpty())) {
    names.emplace_back(name.data(), name.size());
  }
  return names;
}

std::string_view argument_of(const CodedText& value, std::string_view name) {
  const CodeRow* const row = find_code(value.code());
  if (row == nullptr) return {};
  const std::vector<std::string_view> names = argument_names(*row);
  for (size_t i = 0; i < std::min(names.size(), value.arguments().size()); ++i) {
    if (names[i] == name) return value.arguments()[i];
  }
  return {};
}

CodedText code::make(const char* name, std::vector<std::string> arguments) {
  std::string text = render(*find_code(name), arguments);
  return {std::move(text), name, std::move(arguments)};
}

}  // namespace xce
