#include "submission/sheet/output_names.h"

#include <algorithm>
#include <unordered_map>

#include "submission/sheet/sheet_rows.h"

namespace xce {

std::string replace_column_patterns(
    std::string_view pattern,
    const std::function<std::optional<std::string>(std::string_view name)>& replacement) {
  constexpr size_t kMaxPatternBytes = 256;  // of one %{NAME}
  std::string result;
  while (!pattern.empty()) {
    size_t size = pattern[0] == '%' ? std::min<size_t>(2, pattern.size()) : 1;
    std::optional<std::string> text;
    if (pattern.substr(0, 2) == "%{") {
      const size_t end = pattern.substr(0, kMaxPatternBytes).find('}');
      if (end != std::string_view::npos) text = replacement(pattern.substr(2, end - 2));
      if (text) size = end + 1;
    }
    result += text ? std::string_view(*text) : pattern.substr(0, size);
    pattern.remove_prefix(size);
  }
  return result;
}

std::string cell_in_pattern(std::string_view cell) {
  if (cell.find_first_not_of('.') == std::string_view::npos) return "_";
  std::string text;
  for (const char c : cell) {
    if (c == '%') text += '%';
    text += c == '/' || static_cast<unsigned char>(c) < ' ' ? '_' : c;
  }
  return text;
}

std::string with_row_cells(std::string_view pattern, const std::vector<std::string>& env) {
  const std::string_view prefix = kRowVariablePrefix;
  std::unordered_map<std::string_view, std::string_view> cells;
  for (const std::string_view entry : env) {
    const size_t end = entry.find('=');
    if (entry.rfind(prefix, 0) == 0 && end != std::string_view::npos)
      cells.emplace(entry.substr(prefix.size(), end - prefix.size()), entry.substr(end + 1));
  }
  const auto cell = [&cells](std::string_view name) -> std::optional<std::string> {
    const auto found = cells.find(name);
    return found == cells.end() ? std::nullopt : std::optional(cell_in_pattern(found->second));
  };
  return replace_column_patterns(pattern, cell);
}

}  // namespace xce
