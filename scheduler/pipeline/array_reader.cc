#include "scheduler/pipeline/array_reader.h"

#include <cstdint>
#include <limits>
#include <vector>

namespace xce::sched {
namespace {

constexpr uint32_t kTasksPerPage = 1000;

// Adds the records of the listing that begin before `end`. Those whose indices a summary has cut
// short are read again in full, which is costly, because that includes their scripts.
bool add_listed_records(client::Link* link, const JobFilter& filter, JobId end, const LogFn& log,
                        ArrayIndices::Runs* runs) {
  for (JobPages pages(link, JobPages::Of::kState, filter, log); pages.more();) {
    std::vector<Job> page;
    if (pages.next(&page) < 0) return false;
    for (const Job& record : page) {
      const JobId record_end = record.id + record.tasks;
      if (!ArrayIndices::add_record(record, runs) && !filter.full) {
        JobFilter in_full = filter;
        in_full.full = true;
        in_full.after_id = record.id - 1;
        in_full.limit = 1;
        if (!add_listed_records(link, in_full, record_end, log, runs)) return false;
      }
      if (record_end >= end) return true;
    }
  }
  return true;
}

}  // namespace

std::optional<ArrayIndices> read_array_indices(client::Link* link, JobId array_id,
                                               const LogFn& log) {
  JobFilter filter;
  filter.array_id = array_id;  // such a listing includes the history
  filter.limit = kTasksPerPage;
  ArrayIndices::Runs runs;
  if (!add_listed_records(link, filter, std::numeric_limits<JobId>::max(), log, &runs))
    return std::nullopt;
  return ArrayIndices(runs);
}

}  // namespace xce::sched
