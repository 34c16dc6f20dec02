// The columns of the imitated release. Those of Slurm 24.11 are the tables in columns_*.cc with
// some fields replaced or added. The releases between 22.05 and 24.11 were not compared, and switch
// where Facts::is_newer() does. No I/O.
#ifndef XCE_SLURM_DISPLAY_NEWER_FIELDS_H_
#define XCE_SLURM_DISPLAY_NEWER_FIELDS_H_

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "slurm/display/format.h"
#include "slurm/display/host_rows.h"
#include "slurm/display/rows.h"

namespace xce::slurm {

Fields<JobRow> queue_fields(const Facts& facts);
Fields<JobRow> step_fields(const Facts& facts);
Fields<HostRow> host_fields(const Facts& facts);
// What sacct has in any release, in the alphabetical order of Slurm 24.11.
Fields<JobRow> newer_account_fields();
// Whether this field of sacct or sstat is a number or duration that Slurm does not cut.
bool overflows_column(std::string_view field_name);

// A job that was cancelled while it was held keeps the priority 0.
int64_t newer_priority_of(const Job& job);

struct TextColumn {
  Asked asked;
  std::vector<std::string> cells;  // the heading, and one per row
  bool left_heading = false;       // even if the values are right-justified
};

template <typename Row>
std::vector<TextColumn> text_columns(const std::vector<Column<Row>>& columns,
                                     const std::vector<Row>& rows) {
  std::vector<TextColumn> all;
  for (const Column<Row>& column : columns) {
    all.push_back({column.asked, std::vector<std::string>(rows.size() + 1)});
    if (column.field == nullptr) continue;
    TextColumn& text = all.back();
    text.asked.job_ids = shows_job_ids(column.field->name);
    text.cells[0] = column.field->header;
    for (size_t i = 0; i < rows.size(); ++i) text.cells[i + 1] = column.field->text(rows[i]);
  }
  return all;
}

// Cuts narrow columns as Slurm does, where a duration or a list of hosts overflows a
// right-justified column.
std::string lay_out_newer(std::vector<TextColumn> columns, size_t rows, bool header, bool of_jobs);

// As render(), for squeue, sinfo and sprio.
std::string render_newer(const std::vector<Column<JobRow>>& columns,
                         const std::vector<JobRow>& rows, bool header);
template <typename Row>
std::string render_newer(const std::vector<Column<Row>>& columns, const std::vector<Row>& rows,
                         bool header) {
  return lay_out_newer(text_columns(columns, rows), rows.size(), header, false);
}

}  // namespace xce::slurm

#endif  // XCE_SLURM_DISPLAY_NEWER_FIELDS_H_
