#include "cli/commands/jobs/array_usage.h"

#include <algorithm>
#include <array>
#include <cstdint>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "cli/commands/jobs/job_selection.h"
#include "frontend/text/labels.h"
#include "model/text/words.h"

namespace xce::cli {
namespace {

struct UsageMeasure {
  const char* title;
  const char* key;  // in JSON
  uint64_t Usage::*field;
  std::string (*words)(uint64_t value);
};

std::string measured_memory(uint64_t kb) { return memory_words((kb + 1023) / 1024); }
std::string measured_time(uint64_t ms) { return long_duration(static_cast<int64_t>(ms)); }

constexpr std::array<UsageMeasure, 3> kUsageMeasures = {
    {{"Peak memory", "peak_memory_kb", &Usage::peak_memory_kb, measured_memory},
     {"Run time", "wall_ms", &Usage::wall_ms, measured_time},
     {"CPU time", "cpu_ms", &Usage::cpu_ms, measured_time}}};

}  // namespace

absl::StatusOr<int> show_usage_of_tasks(const Context& context, Session& session,
                                        const std::vector<Resolved>& named) {
  ASSIGN_OR_RETURN(const auto records, records_of(session, named, JobFilter(), Causes()));
  uint64_t tasks = 0;
  std::vector<const Job*> measured;
  for (const Job& record : records) {
    tasks += record.tasks;
    if (record.usage->wall_ms != 0 || record.usage->cpu_ms != 0) measured.push_back(&record);
  }
  Json json = {{"tasks", tasks}, {"measured_tasks", measured.size()}};
  Table table({{"USED"},
               {"MINIMUM", Align::kRight},
               {"MEDIAN", Align::kRight},
               {"MAXIMUM", Align::kRight},
               {"MAXIMUM IN"}});
  for (const UsageMeasure& measure : kUsageMeasures) {
    json[measure.key] = nullptr;
    if (measured.empty()) continue;
    const auto value = [&measure](const Job* task) { return task->usage.get().*measure.field; };
    std::sort(measured.begin(), measured.end(),
              [&value](const Job* a, const Job* b) { return value(a) < value(b); });
    const uint64_t least = value(measured.front());
    const uint64_t median = value(measured[measured.size() / 2]);
    const uint64_t most = value(measured.back());
    json[measure.key] = {
        {"min", least}, {"median", median}, {"max", most}, {"max_job", measured.back()->id}};
    table.add_row({measure.title, measure.words(least), measure.words(median), measure.words(most),
                   id_of(*measured.back())});
  }
  if (context.json) {
    print_json(json);
  } else {
    print(absl::StrCat(measured.size(), " of ", count_words(tasks, "task", "tasks"), " measured\n",
                       measured.empty() ? "" : table.render(terminal_width(), use_colour())));
  }
  return kOk;
}

}  // namespace xce::cli
