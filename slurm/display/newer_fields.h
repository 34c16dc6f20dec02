// The columns of the imitated release. Those of Slurm 24.11 are the tables in columns_*.cc with
// some fields replaced or added. The releases between 22.05 and 24.11 were not compared, and switch
// where Facts::is_newer() does. No I/O.
#ifndef XCE_SLURM_DISPLAY_NEWER_FIELDS_H_
#define XCE_SLURM_DISPLAY_NEWER_FIELDS_H_

#include <cstdint>
#include <string>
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

// A job that was cancelled while it was held keeps the priority 0.
int64_t newer_priority_of(const Job& job);

// As render() for squeue and sinfo, but narrow columns are cut as in Slurm, where a duration or a
// list of hosts overflows a right-justified column.
std::string render_newer(const std::vector<Column<JobRow>>& columns,
                         const std::vector<JobRow>& rows, bool header);
std::string render_newer(const std::vector<Column<HostRow>>& columns,
                         const std::vector<HostRow>& rows, bool header);

}  // namespace xce::slurm

#endif  // XCE_SLURM_DISPLAY_NEWER_FIELDS_H_
