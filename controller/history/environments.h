// A job's environment often holds secrets, such as cloud keys, so the history does not keep it.
// Only the variables that are part of the request stay: a sample sheet, those of Slurm's commands
// with the values in --export, and the names of those that were given with --env or that the
// script names.
#ifndef XCE_CONTROLLER_HISTORY_ENVIRONMENTS_H_
#define XCE_CONTROLLER_HISTORY_ENVIRONMENTS_H_

#include <cstdint>
#include <optional>
#include <vector>

#include "absl/status/statusor.h"
#include "model/types/job.h"

namespace rocksdb {
class DB;
}  // namespace rocksdb

namespace xce::history {

enum class Environments : uint8_t {
  kDrop,   // of the jobs that are archived from now on
  kKeep,   // of all jobs
  kPurge,  // like kDrop, and the stored ones are deleted at the start
};

// Nothing if the body has no variable to delete.
std::optional<JobBody> without_environment(const JobBody& body);

// Deletes the jobs' environments, and sets Job::deleted. Jobs that shared a body still do.
void delete_environments(std::vector<Job>* jobs);

// The same for all rows of a store, whose files are rewritten. Returns how many jobs had one.
// Blocks. It can be repeated after a crash.
absl::StatusOr<uint64_t> delete_stored_environments(rocksdb::DB* db);

}  // namespace xce::history

#endif  // XCE_CONTROLLER_HISTORY_ENVIRONMENTS_H_
