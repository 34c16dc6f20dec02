// --upload and --snapshot, which make a job run in its own copy of a directory. Main thread.
#ifndef XCE_CLI_COMMANDS_FILES_UPLOADING_H_
#define XCE_CLI_COMMANDS_FILES_UPLOADING_H_

#include <CLI/CLI.hpp>
#include <string>

#include "absl/status/status.h"
#include "frontend/session/session.h"
#include "model/types/job.h"

namespace xce::cli {

struct UploadOptions {
  std::string directory;
  std::string snapshot;
  std::string subdirectory;  // of the copy, in which the job starts

  bool any() const { return !directory.empty() || !snapshot.empty(); }
};

void add_upload_options(CLI::App* app, UploadOptions* options);

// For a dry run: says what an upload would contain, and sends nothing.
absl::Status preview_upload(const UploadOptions& options, bool quiet);

// Sets the job's working directory and snapshot, if the options ask for that. Deletions are
// reported even with `quiet`.
absl::Status upload_for(Session& session, const UploadOptions& options, bool quiet, JobSpec* spec);
// The same for a job that has inherited its directory from this process, so that a relative
// --workdir becomes a part of the copy.
absl::Status upload_for_new_job(Session& session, UploadOptions options, bool quiet, JobSpec* spec);

}  // namespace xce::cli

#endif  // XCE_CLI_COMMANDS_FILES_UPLOADING_H_
