// A job's environment often holds secrets, such as cloud keys, which the history does not keep
// (model/requeue/secrets.h). The variables that are part of the request stay in any case: a sample
// sheet, and those of Slurm's commands with the values in --export.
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

// What happens to the secrets.
enum class Environments : uint8_t {
  kDrop,   // of the jobs that are archived from now on
  kKeep,   // of all jobs
  kPurge,  // like kDrop, and the stored ones are deleted at the start
};

// Nothing if the body has no variable to delete.
std::optional<JobBody> without_secrets(const JobBody& body);

// Deletes the jobs' secrets, and sets Job::deleted. Jobs that shared a body still do.
void delete_secrets(std::vector<Job>* jobs);

// The same for all rows of a store, whose files are rewritten. Returns how many jobs had one.
// Blocks. It can be repeated after a crash.
absl::StatusOr<uint64_t> delete_stored_secrets(rocksdb::DB* db);

}  // namespace xce::history

#endif  // XCE_CONTROLLER_HISTORY_ENVIRONMENTS_H_
