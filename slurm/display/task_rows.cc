#include "slurm/display/task_rows.h"

#include <algorithm>
#include <queue>
#include <string>

namespace xce::slurm {
namespace {

constexpr size_t kTasksPerPage = 1000;

// These columns differ among the tasks of a record, and all rise with the tasks' IDs.
bool differs_by_task(const Order& by) {
  return by.letter == 'i' || by.letter == 'A' || by.letter == 'K';
}

// The next task of a record.
struct NextTask {
  size_t record = 0, taken = 0;
  std::vector<std::string> keys;
};

}  // namespace

RecordTasks::RecordTasks(Job record)
    : record_(std::move(record)),
      named_(record_.tasks == 1
                 ? 1
                 : std::min(record_.tasks, record_.indices->size() - record_.indices_at)) {}

Job RecordTasks::at(size_t place) const {
  if (record_.tasks == 1) return record_;
  if (place < named_) return part_of(record_, record_.id + place, 1);
  const auto [offset, index] = added_[place - named_];
  Job task = part_of(record_, record_.id + offset, 1);
  task.array_index = index;
  return task;
}

JobRow TaskRows::at(size_t place) const {
  JobRow row = record;
  row.job = tasks.at(place);
  return row;
}

// Merges the records, each of which is sorted already.
void each_page_of_tasks(const std::vector<TaskRows>& records, std::string_view sort, Facts* facts,
                        const std::function<void(const std::vector<JobRow>&)>& each) {
  const std::vector<Order> order = order_of(sort);
  const auto by_task = std::find_if(order.begin(), order.end(), differs_by_task);
  const bool backwards = by_task != order.end() && by_task->descending;
  const auto row_of = [&](const NextTask& next) {
    const TaskRows& rows = records[next.record];
    return rows.at(backwards ? rows.tasks.size() - 1 - next.taken : next.taken);
  };
  const auto is_later = [&order](const NextTask& a, const NextTask& b) {
    const int sign = compare_keys(a.keys, b.keys, order);
    return sign != 0 ? sign > 0 : a.record > b.record;
  };
  std::priority_queue<NextTask, std::vector<NextTask>, decltype(is_later)> waiting(is_later);
  const auto wait = [&](NextTask next) {
    if (next.taken == records[next.record].tasks.size()) return;
    const JobRow row = row_of(next);
    facts->sorting = true;
    for (const Order& by : order)
      next.keys.push_back(find_letter(queue_fields(), by.letter)->text(row));
    facts->sorting = false;
    waiting.push(std::move(next));
  };
  for (size_t record = 0; record < records.size(); ++record) wait({record});
  std::vector<JobRow> page;
  while (!waiting.empty()) {
    NextTask next{waiting.top().record, waiting.top().taken};
    waiting.pop();
    const size_t end = by_task == order.end() ? records[next.record].tasks.size() : next.taken + 1;
    for (; next.taken < end; ++next.taken) {
      if (page.size() == kTasksPerPage) each(std::exchange(page, {}));
      page.push_back(row_of(next));
    }
    wait(std::move(next));
  }
  each(page);
}

void fit_to_all_tasks(const std::vector<TaskRows>& records, bool header,
                      std::vector<Column<JobRow>>* columns) {
  for (auto& [field, asked] : *columns) {
    if (field == nullptr) continue;
    asked.job_ids = shows_job_ids(field->name);
    if (asked.width != kWidest && !asked.job_ids) continue;
    size_t width = header ? width_needed(asked, field->header) : 0;
    for (const TaskRows& rows : records)  // the last task has the longest numbers
      if (const size_t count = rows.tasks.size(); count != 0)
        width = std::max(width, width_needed(asked, field->text(rows.at(count - 1))));
    asked.least_width = std::max(asked.least_width, static_cast<int>(width));
  }
}

}  // namespace xce::slurm
