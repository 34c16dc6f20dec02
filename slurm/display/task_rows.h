// The tasks of an array's record, made one at a time. A record can stand for 100,000 tasks, and a
// list of them as jobs would fill the memory. No I/O.
#ifndef XCE_SLURM_DISPLAY_TASK_ROWS_H_
#define XCE_SLURM_DISPLAY_TASK_ROWS_H_

#include <cstddef>
#include <cstdint>
#include <functional>
#include <string_view>
#include <utility>
#include <vector>

#include "slurm/display/format.h"
#include "slurm/display/rows.h"

namespace xce::slurm {

class RecordTasks {
 public:
  // A listed record names only the indices of its first tasks. add() supplies the others.
  explicit RecordTasks(Job record);
  void add(const Job& task) { added_.emplace_back(task.id - record_.id, task.array_index); }

  size_t size() const { return named_ + added_.size(); }
  Job at(size_t place) const;  // in the order of their IDs

 private:
  Job record_;
  uint32_t named_;
  std::vector<std::pair<uint32_t, uint32_t>> added_;  // the ID's offset, and the index
};

struct TaskRows {
  JobRow record;
  RecordTasks tasks;

  JobRow at(size_t place) const;
};

// Calls `each` with pages of task rows, in the order that sort_rows() would give them. There is at
// least one page, which may be empty. `sort` must be valid, and `facts` those of the rows.
void each_page_of_tasks(const std::vector<TaskRows>& records, std::string_view sort, Facts* facts,
                        const std::function<void(const std::vector<JobRow>&)>& each);

// Widens the columns that depend on their texts, so that all pages have the same layout.
void fit_to_all_tasks(const std::vector<TaskRows>& records, bool header,
                      std::vector<Column<JobRow>>* columns);

}  // namespace xce::slurm

#endif  // XCE_SLURM_DISPLAY_TASK_ROWS_H_
