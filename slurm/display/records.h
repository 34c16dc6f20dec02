// What `scontrol show` prints of one thing: KEY=VALUE, as a paragraph or on one line.
#ifndef XCE_SLURM_DISPLAY_RECORDS_H_
#define XCE_SLURM_DISPLAY_RECORDS_H_

#include <string>
#include <vector>

#include "model/types/policy.h"
#include "slurm/display/host_rows.h"
#include "slurm/display/rows.h"

namespace xce::slurm {

// With `details`, the row needs its worst step.
std::string job_record(const JobRow& row, bool one_line, bool details);
std::string step_record(const JobRow& row, bool one_line);
// queues: the names of those whose jobs run there.
std::string host_record(const Host& host, const std::vector<std::string>& queues,
                        const Facts& facts, bool one_line, bool details = false);
std::string queue_record(const HostRow& row, bool one_line);  // with all of the queue's hosts
std::string reservation_record(const ReservationRow& row, const std::vector<Host>& hosts,
                               bool one_line);
std::string license_record(const License& license, bool one_line);

// The name that the file will have, as far as it is known before the job starts.
std::string expanded_file(const Job& job, File file);
std::string held_gres_text(const Alloc& alloc);  // "gpu:2(IDX:0-1)"

// The name as it was asked for, with its patterns unless the facts expand them; "": the errors go
// to the output file.
std::string file_pattern_text(const JobRow& row, File file);

}  // namespace xce::slurm

#endif  // XCE_SLURM_DISPLAY_RECORDS_H_
