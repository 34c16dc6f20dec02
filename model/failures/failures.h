// Why jobs did not succeed, and the failures of an array grouped by that. PURE.
#ifndef XCE_MODEL_FAILURES_FAILURES_H_
#define XCE_MODEL_FAILURES_FAILURES_H_

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "model/types/job.h"

namespace xce {

// All causes. The first two are followed by a number, as in "exit:3" and "signal:11".
inline constexpr const char* kCauses[] = {"exit",      "signal",   "memory",     "time",
                                          "processes", "launch",   "lost",       "hung",
                                          "preempted", "deadline", "dependency", "cancelled"};

// The cause of a job that has ended without success; otherwise "".
std::string cause_of(const Job& job);

// Causes as cause_of() names them. "exit" and "signal" represent all exit codes and signals.
using Causes = std::set<std::string>;
// True for any job if `causes` is empty.
bool has_cause(const Job& job, const Causes& causes);

// The array indices of the tasks that a record represents. A listed record with many ranges of
// indices has only the first ones.
std::vector<uint32_t> task_indices_of(const Job& record);
// "2-4,7", and ",..." if there are more tasks than indices, or more ranges than `max_ranges`.
std::string indices_text(const std::vector<uint32_t>& indices, uint32_t tasks, size_t max_ranges);

struct FailureGroup {
  std::string cause;
  uint32_t tasks = 0;
  std::vector<uint32_t> indices;
  CodedText reason;  // of the first task that has one
};

class ArrayFailures {
 public:
  void add(const Job& record);  // in ascending order
  // The largest group first.
  std::vector<FailureGroup> groups() const;

 private:
  std::map<std::string, FailureGroup> by_cause_;
};

}  // namespace xce

#endif  // XCE_MODEL_FAILURES_FAILURES_H_
