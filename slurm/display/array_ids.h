// Which record of a list is shown with the ID of an array. Clients that ask for an array look for a
// record with that ID, and take its state for the array's. As in Slurm, this heir is the last waiting
// record, or else the last unfinished one. A finished array is represented by its first task.
//
// In an array from before 0.8 the first task has that ID, so there is an heir only once that task has
// ended. PURE.
#ifndef XCE_SLURM_DISPLAY_ARRAY_IDS_H_
#define XCE_SLURM_DISPLAY_ARRAY_IDS_H_

#include <map>
#include <vector>

#include "model/types/job.h"
#include "slurm/display/choice.h"
#include "slurm/display/rows.h"

namespace xce::slurm {

// Returns Facts::array_heirs for a list of the jobs that `refs` name. Only an array that is named
// as a whole gets an heir, and a task that is named keeps its ID.
std::map<JobId, JobId> find_array_heirs(const std::vector<Job>& jobs,
                                        const std::vector<StepRef>& refs);

// The numeric ID of the row's job, or of the job of its step.
JobId shown_id(const JobRow& row);

// Orders the records if one array is all that was named. The list begins with an unfinished one if
// there is any. `last_first` reverses the others, as Slurm 24.11 does.
void order_named_array(const std::vector<StepRef>& refs, const Facts& facts, bool last_first,
                       std::vector<Job>* jobs);

}  // namespace xce::slurm

#endif  // XCE_SLURM_DISPLAY_ARRAY_IDS_H_
