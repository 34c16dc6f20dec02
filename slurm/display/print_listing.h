// Prints the tables of squeue and sinfo as the imitated release does.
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
  if (!facts->is_newer()) return print_rows(fields, spelling, format, sort, header, facts, rows);
  char letter = 0;
  facts->sorting = true;
  const bool sorted = sort_rows(fields, sort, rows, &letter);
  facts->sorting = false;
  if (!sorted) return complain(std::string("Invalid sort specification: ") + letter);
  std::vector<std::string> unknown;
  const auto columns = columns_of(fields, spelling, format, &unknown);
  for (const std::string& name : unknown) complain("Invalid format specification: " + name);
  cli::print(render_newer(columns, *rows, header));
  return 0;
}

}  // namespace xce::slurm

#endif  // XCE_SLURM_DISPLAY_PRINT_LISTING_H_
