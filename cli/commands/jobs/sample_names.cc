#include "cli/commands/jobs/sample_names.h"

#include <algorithm>
#include <cstddef>
#include <vector>

#include "common/base/utf8.h"
#include "frontend/launch/tasks.h"
#include "model/text/words.h"
#include "submission/sheet/sheet_rows.h"

namespace xce::cli {
namespace {

// The same choice as in apiserver/web/sheet.js.
size_t column_of_sample_names(const SampleSheet& sheet) {
  for (const char* const name : {"SAMPLE", "SAMPLE_NAME", "SAMPLE_ID", "SAMPLEID", "NAME", "ID"}) {
    const auto found = std::find(sheet.columns.begin(), sheet.columns.end(), name);
    if (found != sheet.columns.end()) return found - sheet.columns.begin();
  }
  return 0;
}

}  // namespace

std::string SampleNames::of(Session& session, const Job& task) {
  constexpr size_t kMaxNameBytes = 40;
  if (task.tasks != 1 || task.array_id == 0 || task.spec.options->sheet_columns.empty()) return "";
  const auto [array, is_new] = names_.try_emplace(task.array_id);
  if (is_new) {
    const absl::StatusOr<Job> whole = read_job(session, task.id);
    std::vector<uint32_t> indices;
    const bool has_sheet = whole.ok() && whole->spec.body != nullptr;
    const SampleSheet sheet = has_sheet ? rows_in(whole->spec.body->env, &indices) : SampleSheet();
    const size_t column = column_of_sample_names(sheet);
    for (size_t row = 0; row < sheet.rows.size(); ++row) {
      if (column >= sheet.rows[row].size()) continue;
      array->second[indices[row]] = printable(utf8::cut(sheet.rows[row][column], kMaxNameBytes));
    }
  }
  const auto name = array->second.find(task.array_index);
  return name == array->second.end() ? "" : name->second;
}

}  // namespace xce::cli
