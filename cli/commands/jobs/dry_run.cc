#include "cli/commands/jobs/dry_run.h"

#include <algorithm>
#include <cstdint>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "model/failures/failures.h"
#include "model/text/table.h"
#include "model/text/words.h"
#include "submission/native/array_output.h"
#include "submission/sheet/sheet_rows.h"

namespace xce::cli {
namespace {

std::string sheet_tasks_table(const JobSpec& spec) {
  std::vector<uint32_t> indices;
  const SampleSheet sheet = rows_in(spec.body->env, &indices);
  const bool names_output = spec.options->output_columns && !spec.stdout_path.empty();
  std::vector<Column> columns = {{"INDEX", Align::kRight}};
  for (const std::string& variable : spec.options->sheet_columns) columns.push_back({variable});
  if (names_output) columns.push_back({"OUTPUT"});
  Table table(std::move(columns));
  for (size_t i = 0; i < sheet.rows.size(); ++i) {
    std::vector<Cell> row = {absl::StrCat(indices[i])};
    row.insert(row.end(), sheet.rows[i].begin(), sheet.rows[i].end());
    if (names_output) {
      row.emplace_back(output_of_row(spec.stdout_path, sheet.columns, sheet.rows[i]));
    }
    table.add_row(std::move(row));
  }
  return table.render(0, false);  // at full width, because the point is to check the cells
}

}  // namespace

std::string dry_run_text(const JobSpec& spec) {
  const std::string name = printable(spec.name);
  if (spec.array.empty()) return absl::StrCat("Would submit job ", name, "\n");
  const auto tasks = static_cast<uint32_t>(spec.array.size());
  const std::string summary =
      absl::StrCat("Would submit job array ", name, " with ", count_words(tasks, "task", "tasks"));
  if (!spec.options->sheet_columns.empty()) return summary + "\n" + sheet_tasks_table(spec);
  return absl::StrCat(summary, ": ", indices_text(spec.array, tasks, tasks), "\n");
}

Json dry_run_json(const JobSpec& spec) {
  std::vector<uint32_t> indices;
  const SampleSheet sheet = rows_in(spec.body->env, &indices);
  const std::vector<std::string>& variables = spec.options->sheet_columns;
  Json tasks = Json::array();
  for (size_t i = 0; i < spec.array.size(); ++i) {
    Json row = Json::object();
    for (size_t column = 0; column < variables.size(); ++column) {
      row[variables[column]] = sheet.rows[i][column];
    }
    tasks.push_back({{"array_index", spec.array[i]}, {"variables", std::move(row)}});
  }
  return {{"dry_run", true},
          {"name", spec.name},
          {"count", std::max<size_t>(spec.array.size(), 1)},
          {"tasks", std::move(tasks)}};
}

}  // namespace xce::cli
