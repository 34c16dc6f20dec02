#include "model/codes/code.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_split.h"
#include "model/codes/oversized.h"

namespace xce {
namespace {

// The position of `name` among the row's arguments, or npos.
size_t position_of(const CodeRow& row, std::string_view name) {
  std::string_view rest = row.arguments;
  for (size_t position = 0; !rest.empty(); ++position) {
    const size_t end = std::min(rest.find(' '), rest.size());
    if (rest.substr(0, end) == name) return position;
    rest.remove_prefix(std::min(end + 1, rest.size()));
  }
  return std::string_view::npos;
}

// A brace that does not enclose the name of an argument stays as it is.
std::string render(const CodeRow& row, std::string_view rest,
                   const std::vector<std::string>& arguments) {
  std::string text;
  for (size_t open = rest.find('{'); open != std::string_view::npos; open = rest.find('{')) {
    const size_t close = rest.find('}', open);
    const size_t position = position_of(row, rest.substr(open + 1, close - open - 1));
    const bool known = position < arguments.size();
    text += rest.substr(0, known ? open : open + 1);
    if (known) text += arguments[position];
    rest.remove_prefix(known ? close + 1 : open + 1);
  }
  text += rest;
  return text;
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
  const size_t position = position_of(*row, name);
  if (position >= value.arguments().size()) return {};
  return value.arguments()[position];
}

Retry retry_class_of(const CodedText& value, Retry if_unknown) {
  const CodeRow* const row = find_code(value.code());
  if (row == nullptr) return if_unknown;
  return argument_of(value, "oversized").empty() ? row->retry : Retry::kNever;
}

CodedText code::make(const char* name, std::vector<std::string> arguments, const char* text) {
  const CodeRow& row = *find_code(name);
  std::string rendered = render(row, text != nullptr ? text : row.text, arguments);
  return {std::move(rendered), name, std::move(arguments)};
}

}  // namespace xce
