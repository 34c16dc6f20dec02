// How Slurm divides tasks among hosts. PURE.
#ifndef XCE_SUBMISSION_LAYOUT_TASK_COUNTS_H_
#define XCE_SUBMISSION_LAYOUT_TASK_COUNTS_H_

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace xce::layout {

// The value of --distribution.
struct Distribution {
  enum { kDefault, kBlock, kCyclic, kPlane, kArbitrary } hosts = kDefault;
  uint32_t plane = 0;  // consecutive ranks per host, with kPlane
  bool pack = false;   // fill the first hosts instead of using all of them evenly
  std::string text;    // for SLURM_DISTRIBUTION

  // Reads "block", "cyclic:block", "*:*,Pack", "plane=4" and so on.
  static std::optional<Distribution> parse(std::string_view text);
};

// The number of tasks on each host. `room` is how many fit there. Every host gets a task before any
// gets a second one, and tasks that do not fit are spread evenly.
std::vector<uint32_t> count_tasks(const std::vector<uint32_t>& room, uint32_t tasks,
                                  const Distribution& distribution);

// The numbers in a job's SLURM_TASKS_PER_NODE. `cpus` is what it has on each host. Without `tasks`
// it has as many as fit. `tasks_per_host` is a maximum, or 0.
std::vector<uint32_t> task_slots(const std::vector<uint32_t>& cpus, uint32_t tasks,
                                 uint32_t cpus_per_task, uint32_t tasks_per_host,
                                 const Distribution& distribution);

}  // namespace xce::layout

#endif  // XCE_SUBMISSION_LAYOUT_TASK_COUNTS_H_
