// Prints the tables of squeue, sinfo and sprio as the imitated release does.
#ifndef XCE_SLURM_DISPLAY_PRINT_LISTING_H_
#define XCE_SLURM_DISPLAY_PRINT_LISTING_H_

#include <string>
#include <vector>

#include "slurm/display/newer_fields.h"
#include "slurm/display/show.h"

namespace xce::slurm {

// As print_rows().
template <typename Row>
int print_listing(Fields<Row> fields, Spelling spelling, const std::string& format,
                  const std::string& sort, bool header, Facts* facts, std::vector<Row>* rows) {
  return print_rows_with(fields, spelling, format, sort, facts, rows, [&](const auto& columns) {
    return facts->is_newer() ? render_newer(columns, *rows, header)
                             : render(columns, *rows, {header});
  });
}

}  // namespace xce::slurm

#endif  // XCE_SLURM_DISPLAY_PRINT_LISTING_H_
