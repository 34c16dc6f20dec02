// The tables of squeue, sinfo and sprio, whose narrow columns are cut as in Slurm: a duration or a
// list of hosts overflows a right-justified column. No I/O.
#ifndef XCE_SLURM_DISPLAY_LISTING_H_
#define XCE_SLURM_DISPLAY_LISTING_H_

#include <cstddef>
#include <string>
#include <type_traits>
#include <utility>
#include <vector>

#include "slurm/display/format.h"
#include "slurm/display/rows.h"

namespace xce::slurm {

struct TextColumn {
  Asked asked;
  std::vector<std::string> cells;  // the heading, and one per row
  bool left_heading = false;
};

std::string lay_out_listing(std::vector<TextColumn> columns, size_t rows, bool header,
                            bool of_jobs);

// As render().
template <typename Row>
std::string render_listing(const std::vector<Column<Row>>& columns, const std::vector<Row>& rows,
                           bool header) {
  std::vector<TextColumn> all;
  for (const Column<Row>& column : columns) {
    all.push_back({column.asked, std::vector<std::string>(rows.size() + 1)});
    if (column.field == nullptr) continue;
    TextColumn& text = all.back();
    text.asked.job_ids = shows_job_ids(column.field->name);
    text.left_heading = column.field->left_heading;
    text.cells[0] = column.field->header;
    for (size_t i = 0; i < rows.size(); ++i) text.cells[i + 1] = column.field->text(rows[i]);
  }
  return lay_out_listing(std::move(all), rows.size(), header, std::is_same_v<Row, JobRow>);
}

}  // namespace xce::slurm

#endif  // XCE_SLURM_DISPLAY_LISTING_H_
