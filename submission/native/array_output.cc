#include "submission/native/array_output.h"

#include <algorithm>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string_view>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "model/text/words.h"
#include "submission/sheet/output_names.h"
#include "submission/sheet/sheet_rows.h"

namespace xce::cli {
namespace {

// Whether the pattern has %a, %j or %J, which differ between tasks. They may have a width: %4a.
bool has_task_number(const std::string& pattern) {
  for (size_t at = pattern.find('%'); at != std::string::npos; at = pattern.find('%', at + 1)) {
    at = pattern.find_first_not_of("0123456789", at + 1);
    if (at == std::string::npos) return false;
    if (absl::StrContains("ajJ", pattern[at])) return true;
  }
  return false;
}

bool has_column_pattern(const std::string& text) {
  return replace_column_patterns(text, [](std::string_view /*name*/) { return ""; }) != text;
}

// The first %{NAME} that is not one of `columns`, which have their variables' prefix.
std::optional<std::string> unknown_column(const std::string& pattern,
                                          const std::vector<std::string>& columns) {
  std::optional<std::string> unknown;
  replace_column_patterns(pattern, [&](std::string_view name) {
    const std::string variable = kRowVariablePrefix + std::string(name);
    if (!unknown && std::count(columns.begin(), columns.end(), variable) == 0) unknown = name;
    return std::nullopt;
  });
  return unknown;
}

// Two tasks whose cells give the same name, such as "tasks 1 and 3", or "".
std::string tasks_with_same_name(const JobSpec& spec, const std::string& pattern) {
  std::vector<uint32_t> indices;
  const SampleSheet sheet = rows_in(spec.body->env, &indices);
  // A pattern may repeat a long cell, so each column counts once.
  std::vector<size_t> used;
  replace_column_patterns(pattern, [&](std::string_view name) {
    const size_t column =
        std::find(sheet.columns.begin(), sheet.columns.end(), name) - sheet.columns.begin();
    if (column < sheet.columns.size() && std::count(used.begin(), used.end(), column) == 0) {
      used.push_back(column);
    }
    return std::nullopt;
  });
  std::map<std::string, uint32_t> first_with;
  for (size_t row = 0; row < sheet.rows.size(); ++row) {
    std::string cells;
    for (const size_t column : used) cells += cell_in_pattern(sheet.rows[row][column]) + "/";
    const auto [first, is_new] = first_with.emplace(std::move(cells), indices[row]);
    if (!is_new) return absl::StrCat("tasks ", first->second, " and ", indices[row]);
  }
  return "";
}

std::optional<std::string> output_fault(const JobSpec& spec, const std::string& pattern) {
  const std::string name = printable(pattern);
  const bool has_column = has_column_pattern(pattern);
  const std::vector<std::string>& columns = spec.options->sheet_columns;
  if (has_column && columns.empty()) {
    return absl::StrCat("%{...} in ", name,
                        " needs a sample sheet; add one, or remove the pattern");
  }
  if (const std::optional<std::string> unknown = unknown_column(pattern, columns)) {
    return absl::StrCat("the sample sheet has no column '", printable(*unknown), "' for ", name,
                        "; it sets ", absl::StrJoin(columns, ", ").substr(0, 1000));
  }
  if (spec.array.size() < 2 || spec.options->append || pattern.empty() ||
      absl::StartsWith(pattern, "/dev/") || has_task_number(pattern)) {
    return std::nullopt;
  }
  const std::string tasks = has_column ? tasks_with_same_name(spec, pattern) : "all tasks";
  if (tasks.empty()) return std::nullopt;
  const std::string column = has_column || columns.empty()
                                 ? ""
                                 : columns[0].substr(std::string_view(kRowVariablePrefix).size());
  return absl::StrCat(
      tasks, " would write to the same file, ", name, ", and overwrite each other; ",
      absl::StrContains(pattern, '$') ? "variables are not expanded there, so " : "",
      "add %a for the index", column.empty() ? "" : " or %{" + column + "} for a cell",
      ", or use --append");
}

}  // namespace

std::string output_of_row(const std::string& pattern, const std::vector<std::string>& columns,
                          const std::vector<std::string>& row) {
  return replace_column_patterns(pattern, [&](std::string_view name) -> std::optional<std::string> {
    const auto column = std::find(columns.begin(), columns.end(), name);
    if (column == columns.end()) return std::nullopt;
    return cell_in_pattern(row[column - columns.begin()]);
  });
}

absl::Status check_array_output(const JobSpec& spec) {
  for (const std::string& text :
       {std::string(spec.name), std::string(spec.work_dir), std::string(spec.stdin_path.get())}) {
    if (spec.options->sheet_columns.empty() || !has_column_pattern(text)) continue;
    return absl::InvalidArgumentError(absl::StrCat(
        "%{...} in ", printable(text),
        " cannot be replaced; only the names of output files can use a sheet's columns"));
  }
  for (const std::string* const pattern : {&spec.stdout_path.get(), &spec.stderr_path.get()})
    if (const auto fault = output_fault(spec, *pattern)) return absl::InvalidArgumentError(*fault);
  return absl::OkStatus();
}

}  // namespace xce::cli
