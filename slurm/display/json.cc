#include "slurm/display/json.h"

#include "absl/strings/numbers.h"
#include "absl/strings/str_split.h"

namespace xce::slurm {
namespace {

// The text has the billing and the sums per kind, but may have rounded the memory.
std::vector<Tres> tres_of(const Facts& facts, const Job& job, bool billing) {
  const std::string text = job_tres_text(facts, job, billing);
  std::vector<Tres> all;
  for (const absl::string_view part : absl::StrSplit(text, ',')) {
    const std::string name(part.substr(0, part.rfind('=')));
    uint64_t count = memory_mb_of(job);
    if (name == "mem" || absl::SimpleAtoi(part.substr(part.rfind('=') + 1), &count))
      all.push_back(tres_named(name, count));
  }
  return all;
}

}  // namespace

Tres tres_named(const std::string& name, uint64_t count) {
  constexpr int kFirstDynamicId = 1001;
  const size_t slash = name.find('/');
  if (slash != name.npos)
    return {name.substr(0, slash), name.substr(slash + 1), kFirstDynamicId, count};
  return {name, "", name == "cpu" ? 1 : name == "mem" ? 2 : name == "node" ? 4 : 5, count};
}

std::vector<Tres> allocated_tres(const JobRow& row) {
  if (row.job.allocs.empty()) return {};
  return tres_of(*row.facts, row.job, row.step.empty());
}

std::vector<Tres> requested_tres(const JobRow& row) {
  return tres_of(*row.facts, without_allocation(row.job), true);
}

Job without_allocation(Job job) {
  job.allocs.clear();
  return job;
}

}  // namespace xce::slurm
