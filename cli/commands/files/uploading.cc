#include "cli/commands/files/uploading.h"

#include <filesystem>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "cli/commands.h"
#include "frontend/session/job_output.h"
#include "libxce/files/local_files.h"
#include "libxce/files/upload.h"
#include "model/files/manifest.h"
#include "model/text/words.h"
#include "submission/inheritance/inheritance.h"

namespace xce::cli {
namespace {

absl::StatusOr<std::string> parse_snapshot_id(const std::string& text) {
  if (files::is_snapshot_id(text)) return text;
  return absl::InvalidArgumentError(absl::StrCat("a snapshot's ID has ", files::kSnapshotIdDigits,
                                                 " hexadecimal digits; see 'xce job ID'"));
}

std::string files_words(uint64_t count, uint64_t bytes) {
  return absl::StrCat(count, count == 1 ? " file (" : " files (", files::size_text(bytes), ")");
}

}  // namespace

void add_upload_options(CLI::App* app, UploadOptions* options) {
  CLI::Option* const upload =
      add_parsed(app, "--upload", &options->directory, parse_text,
                 "run in a copy of this directory, without the files that Git ignores", "DIR");
  add_parsed(app, "--snapshot", &options->snapshot, parse_snapshot_id,
             "run in a new copy of an earlier upload", "ID")
      ->excludes(upload);
}

absl::Status preview_upload(const UploadOptions& options, bool quiet) {
  if (options.directory.empty()) return absl::OkStatus();
  const absl::StatusOr<files::Manifest> found = files::list_local_files(options.directory);
  if (!found.ok()) {
    return {found.status().code(), printable(absl::StrCat("cannot upload ", options.directory, ": ",
                                                          found.status().message()))};
  }
  if (!quiet)
    complain("the snapshot would have " + files_words(found->size(), files::total_bytes(*found)));
  return absl::OkStatus();
}

absl::Status upload_for(Session& session, const UploadOptions& options, bool quiet, JobSpec* spec) {
  if (!options.any()) return absl::OkStatus();
  const std::string what = options.snapshot.empty()
                               ? "cannot upload " + printable(options.directory)
                               : "cannot copy snapshot " + options.snapshot;
  const std::string queue = spec->queue.substr(0, spec->queue.find(','));
  const auto tell = [](const std::string& deleted, uint64_t days) {
    complain(
        absl::StrCat("deleted ", printable(deleted), ", which was unused for ", days, " days"));
  };
  const absl::StatusOr<files::Uploaded> done =
      files::upload(calls_of(session, what), {options.directory, options.snapshot, queue, tell});
  if (!done.ok()) {
    const std::string why(done.status().message());
    if (absl::StartsWith(why, what)) return done.status();
    return {done.status().code(), absl::StrCat(what, ": ", printable(why))};
  }
  if (!quiet && options.snapshot.empty()) {
    complain(absl::StrCat("snapshot ", done->snapshot, " has ",
                          files_words(done->files, done->bytes), "; sent ", done->sent_files, " (",
                          files::size_text(done->sent_bytes), ")"));
  }
  spec->work_dir =
      done->work_dir + (options.subdirectory.empty() ? "" : "/") + options.subdirectory;
  JobOptions changed = spec->options;
  changed.snapshot = done->snapshot;
  spec->options = std::move(changed);
  return absl::OkStatus();
}

absl::Status upload_for_new_job(Session& session, UploadOptions options, bool quiet,
                                JobSpec* spec) {
  if (!options.any()) return absl::OkStatus();
  ASSIGN_OR_RETURN(const Inheritance own, own_inheritance());
  const std::string part =
      std::filesystem::path(spec->work_dir).lexically_normal().lexically_relative(own.directory);
  if (part.empty() || part == ".." || absl::StartsWith(part, "../"))
    return absl::InvalidArgumentError("with an upload, --workdir must be a directory inside it");
  if (part != ".") options.subdirectory = part;
  return upload_for(session, options, quiet, spec);
}

}  // namespace xce::cli
