#include "worker/agent/unsupported_shepherds.h"

#include <cstdint>
#include <filesystem>
#include <set>
#include <system_error>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "worker/common/job_files.h"
#include "worker/common/process_tree.h"
#include "worker/common/record.h"
#include "worker/shepherd/shepherd.h"

namespace xce::worker {
namespace {

// False for a damaged spec, which says nothing about its release.
bool has_old_spec(const std::string& job_dir) {
  std::vector<Record> records;
  decode_records(read_small_file(absl::StrCat(job_dir, "/", kSpecFile)), &records);
  return !records.empty() && records.front().text("gpus_by_number").empty();
}

}  // namespace

absl::Status refuse_unsupported_shepherds(const std::string& data_dir) {
  std::set<uint64_t> jobs;
  std::error_code ignored;  // a new data directory has no jobs
  for (std::filesystem::directory_iterator dir(data_dir + "/jobs", ignored), end; dir != end;
       dir.increment(ignored)) {
    uint64_t job = 0;
    uint32_t attempt = 0;
    if (parse_dir_name(dir->path().filename().string(), &job, &attempt) &&
        shepherd_alive(dir->path()) && has_old_spec(dir->path()))
      jobs.insert(job);
  }
  if (jobs.empty()) return absl::OkStatus();
  return absl::FailedPreconditionError(absl::StrCat(
      "this worker cannot supervise these running jobs, which release 0.5 or earlier started: ",
      absl::StrJoin(jobs, ", "),
      ". They keep running. Run a worker of release 0.7 until they have ended, or start this "
      "worker again then; either reports their results"));
}

}  // namespace xce::worker
