// Prints the tables of squeue, sinfo and sprio.
#ifndef XCE_SLURM_DISPLAY_PRINT_LISTING_H_
#define XCE_SLURM_DISPLAY_PRINT_LISTING_H_

#include <string>
#include <vector>

#include "slurm/display/listing.h"
#include "slurm/display/show.h"

namespace xce::slurm {

// As print_rows().
template <typename Row>
int print_listing(Fields<Row> fields, Spelling spelling, const std::string& format,
                  const std::string& sort, bool header, Facts* facts, std::vector<Row>* rows) {
  return print_rows_with(fields, spelling, format, sort, facts, rows, [&](const auto& columns) {
    return render_listing(columns, *rows, header);
  });
}

}  // namespace xce::slurm

#endif  // XCE_SLURM_DISPLAY_PRINT_LISTING_H_
