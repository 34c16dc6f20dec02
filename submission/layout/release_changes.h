// Where the layouts of later Slurm releases differ from those of 22.05. PURE.
//
// Each change was observed in 24.11. The releases between the two were not compared, and switch at
// 23.11. docs/slurm/differences.md describes the changes for users, and e2e/system/slurm/diff/model*.py
// has them too.
#ifndef XCE_SUBMISSION_LAYOUT_RELEASE_CHANGES_H_
#define XCE_SUBMISSION_LAYOUT_RELEASE_CHANGES_H_

namespace xce::layout {

inline constexpr int kOldestSlurm = 2205;

struct ReleaseChange {
  int since;  // 2311 is release 23.11
};

namespace change {

// --ntasks-per-node is a maximum: it adds no CPUs, the tasks are spread evenly below it, and srun
// does not drop it to make a job fit.
inline constexpr ReleaseChange kTasksPerNodeIsMaximum{2311};
// --mincpus adds no CPUs to a job with --ntasks, and only those of whole tasks to other jobs.
inline constexpr ReleaseChange kMinCpusFollowsTasks{2311};
// A range of hosts is used in full even with one task per host, or with --ntasks-per-socket.
inline constexpr ReleaseChange kRangeGrowsWithOneTask{2311};
// In sbatch and salloc too, --ntasks-per-node counts for each host that --gpus needs.
inline constexpr ReleaseChange kTasksFollowTotalGpus{2311};
// --gpus-per-task does not imply a number of tasks that exceeds --nodes.
inline constexpr ReleaseChange kGpusPerTaskNeedTasks{2311};
// A job gets SLURM_TRES_PER_TASK instead of SLURM_GPUS_PER_TASK.
inline constexpr ReleaseChange kTresPerTaskVariable{2311};

// A step inherits --cpus-per-task, and an inherited --cpus-per-gpu limits its CPUs.
inline constexpr ReleaseChange kStepsInheritCpus{2311};
// A step's --nodes times --ntasks-per-node replaces the job's number of tasks.
inline constexpr ReleaseChange kNodesRecountTasks{2311};
// A step on only some of the job's hosts begins behind the last host of the previous step.
inline constexpr ReleaseChange kStepsTakeTurns{2311};

// The parts of a heterogeneous job or step pass options and variables on to each other as they do
// in 24.11. Otherwise, each part's variables describe only that part.
inline constexpr ReleaseChange kPartsShareValues{2311};

}  // namespace change
}  // namespace xce::layout

#endif  // XCE_SUBMISSION_LAYOUT_RELEASE_CHANGES_H_
