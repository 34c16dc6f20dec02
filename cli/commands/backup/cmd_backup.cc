#include "cli/commands/backup/cmd_backup.h"

#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <chrono>
#include <csignal>

#include "absl/cleanup/cleanup.h"
#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "cli/commands/backup/backup_directory.h"
#include "cli/commands/setup/daemons.h"
#include "common/base/crc32c.h"
#include "common/base/json_parse.h"
#include "common/base/new_file.h"
#include "common/base/site_program.h"
#include "model/text/words.h"

namespace xce::cli {
namespace {

constexpr int kBackupTries = 5;  // the primary may change meanwhile
constexpr int kBackupDeadlineMs = 120000;
constexpr int kMaxKeptBackups = 1000;
constexpr std::chrono::hours kMaxVerifyTime{6};

struct BackupOptions {
  std::string path;
  bool force = false, verify = false;
  uint32_t keep = 0;
};

struct DownloadedBackup {
  uint64_t index = 0, bytes = 0;
  uint32_t crc = 0;
};

// Downloads backups into a file. With a directory, it waits for its turn and watches the free space.
class BackupDownload {
 public:
  BackupDownload(const std::string& path, const BackupDirectory* directory)
      : file_(path, 0600), directory_(directory) {}

  absl::StatusOr<DownloadedBackup> run(Connection connection) {
    if (!connection.deadline_given) connection.deadline_ms = kBackupDeadlineMs;
    signal(SIGXFSZ, SIG_IGN);  // a failed write removes the partial file
    ASSIGN_OR_RETURN(session_, Session::open(connection));
    const auto give_up_ms = steady_ms() + connection.deadline_ms;
    for (int tries = 1, pause_ms = 250;; pause_ms = std::min(2 * pause_ms, 30000)) {
      absl::StatusOr<DownloadedBackup> done = copy();
      if (done.ok()) RETURN_IF_ERROR(file_.finish());
      // Aborted: the primary that had begun it is no longer asked.
      if (absl::IsAborted(done.status()) && ++tries <= kBackupTries) continue;
      // The primary prepares one backup at a time, and every controller machine may have a timer.
      if (done.ok() || !busy_ || directory_ == nullptr || steady_ms() + pause_ms > give_up_ms)
        return done;
      sleep_ms(pause_ms);
    }
  }

 private:
  absl::StatusOr<BackupPart> next_part(uint64_t id, uint64_t offset) {
    const auto ask = [&](xcecli_ctx_t ctx, BackupPart* out) {
      const int rc = client::backup(ctx, {id, offset}, out);
      busy_ = rc == -E_XCE_BUSY;
      return rc;
    };
    return session_->read<BackupPart>("cannot take a backup", ask);
  }

  absl::StatusOr<DownloadedBackup> copy() {
    busy_ = false;
    RETURN_IF_ERROR(file_.begin());
    ASSIGN_OR_RETURN(const BackupPart first, next_part(0, 0));
    if (directory_ != nullptr) RETURN_IF_ERROR(directory_->check_room(first.total));
    uint32_t crc = 0;
    for (uint64_t at = 0; at < first.total;) {
      ASSIGN_OR_RETURN(const BackupPart part, next_part(first.id, at));
      crc = crc32c(crc, part.data);
      if (part.offset != at || part.data.empty() || part.data.size() > first.total - at ||
          part.crc != crc)
        return absl::DataLossError("part of the backup was corrupted in transit; try again");
      RETURN_IF_ERROR(file_.write(part.data));
      at += part.data.size();
    }
    return DownloadedBackup{first.index, first.total, crc};
  }

  NewFile file_;
  const BackupDirectory* directory_;
  std::unique_ptr<Session> session_;
  bool busy_ = false;  // the last request was refused for now
};

// Only the controller's program can load a state. Returns its summary of the backup.
absl::StatusOr<Json> verify_backup_file(const std::string& controller, const std::string& path) {
  std::vector<std::string> variables;
  for (char** each = environ; *each != nullptr; ++each) variables.emplace_back(*each);
  const ProgramEnd end =
      run_site_command({controller, "--config", "/dev/null", "--verify-backup=" + path}, "",
                       std::move(variables), kMaxVerifyTime);
  if (end.exit_code == 1)
    return absl::DataLossError(printable(std::string(absl::StripAsciiWhitespace(end.output))));
  Json summary = try_parse_json<Json>(end.output);
  if (end.exit_code == 0 && summary.is_object()) return summary;
  return absl::FailedPreconditionError(
      absl::StrCat("cannot verify ", path, " with ", controller, ": ",
                   printable(end.failure.empty() ? end.output : end.failure)));
}

std::string backup_summary_text(const Json& summary) {
  const auto count = [&summary](const char* key) { return summary.value(key, uint64_t{0}); };
  const int64_t time_ms = summary.value("time_ms", int64_t{0});
  return absl::StrFormat(
      "  Taken:    %s, from cluster %s at log entry %d\n"
      "  Size:     %d bytes\n"
      "  Jobs:     %d waiting, %d running, %d recently finished, %d in the history\n"
      "  Hosts:    %d\n  Queues:   %d\n  Accounts: %d\n",
      time_ms == 0 ? "at an unknown time" : local_time(time_ms), summary.value("cluster_id", ""),
      count("index"), count("bytes"), count("waiting_jobs"), count("running_jobs"),
      count("finished_jobs"), count("history_jobs"), count("hosts"), count("queues"),
      count("accounts"));
}

absl::StatusOr<int> run_backup_check(const Context& context, const std::string& path) {
  ASSIGN_OR_RETURN(const std::string controller, find_program("controller", "xce_controller"));
  ASSIGN_OR_RETURN(Json summary, verify_backup_file(controller, path));
  summary["file"] = path;
  if (context.json) {
    print_json(summary);
  } else {
    print(absl::StrCat(path, " is intact\n", backup_summary_text(summary)));
  }
  return kOk;
}

absl::StatusOr<int> run_rotating_backup(const Context& context, const BackupOptions& options) {
  ASSIGN_OR_RETURN(const std::string controller, find_program("controller", "xce_controller"));
  const BackupDirectory directory(options.path);
  RETURN_IF_ERROR(directory.prepare());
  const std::string partial = directory.partial_path();
  const absl::Cleanup remove_partial = [&partial] { unlink(partial.c_str()); };
  ASSIGN_OR_RETURN(const DownloadedBackup done,
                   BackupDownload(partial, &directory).run(context.connection));
  ASSIGN_OR_RETURN(Json summary, verify_backup_file(controller, partial));
  ASSIGN_OR_RETURN(const BackupName name,
                   directory.publish(summary.value("cluster_id", ""), done.index, done.crc));
  ASSIGN_OR_RETURN(const Rotation rotation, directory.rotate(name, options.keep));

  const std::string path = directory.path_of(file_name_of(name));
  std::string text = absl::StrCat("Wrote and verified ", path, "\n", backup_summary_text(summary));
  summary["file"] = path;
  summary["deleted"] = summary["damaged"] = Json::array();
  for (const std::string& each : rotation.expired) {
    summary["deleted"].push_back(directory.path_of(each));
    absl::StrAppend(&text, "Deleted ", directory.path_of(each), "\n");
  }
  for (const std::string& each : rotation.damaged) {
    summary["damaged"].push_back(directory.path_of(each));
    complain(absl::StrCat("warning: ", directory.path_of(each),
                          " is damaged or unreadable, so it was neither counted nor deleted"));
  }
  if (rotation.other_series != 0)
    absl::StrAppend(&text,
                    "Backups by other machines, of other clusters or from before a restore, ",
                    "which are never deleted: ", rotation.other_series, "\n");
  if (context.json) {
    print_json(summary);
  } else {
    print(text);
  }
  return kOk;
}

absl::StatusOr<int> run_backup(const Context& context, const BackupOptions& options) {
  const std::string& path = options.path;
  if (path.empty()) return absl::InvalidArgumentError("the path is empty");
  if (options.verify) return run_backup_check(context, path);
  if (options.keep != 0) return run_rotating_backup(context, options);
  struct stat there {};
  const bool exists = stat(path.c_str(), &there) == 0;
  if (exists && S_ISDIR(there.st_mode))
    return absl::FailedPreconditionError(
        absl::StrCat(path, " is a directory; name a file, or use --keep N"));
  if (exists && !options.force)
    return absl::FailedPreconditionError(
        absl::StrCat(path, " already exists; choose another name, or use --force"));
  ASSIGN_OR_RETURN(const DownloadedBackup done,
                   BackupDownload(path, nullptr).run(context.connection));
  if (context.json) {
    print_json(Json{{"file", path}, {"index", done.index}, {"bytes", done.bytes}});
  } else {
    print(absl::StrCat("Wrote ", path, ": ", done.bytes, " bytes, up to log entry ", done.index,
                       "\nTo restore it, read \"Backup and restore\" in the manual, then run:\n"
                       "  xce_controller --restore ",
                       path, " --id 1 --peers 1=HOST:PORT --data-dir EMPTY_DIR\n"));
  }
  return kOk;
}

}  // namespace

void register_backup(Registry* registry, CLI::App* cluster) {
  auto [backup, options] =
      registry->add_with<BackupOptions>("backup", "back up the running cluster, or verify a backup",
                                        "  xce cluster backup /backup/xce-monday\n"
                                        "  xce cluster backup --keep 7 /var/backups/xce\n"
                                        "  xce cluster backup --verify /backup/xce-monday",
                                        run_backup, cluster);
  backup.app->add_option("FILE", options.path, "the backup file; with --keep, a directory")
      ->required();
  CLI::Option* const force =
      backup.app->add_flag("--force", options.force, "overwrite FILE if it exists");
  CLI::Option* const keep =
      add_parsed(backup.app, "--keep", &options.keep, number<uint32_t>(1, kMaxKeptBackups),
                 "add a verified backup to the directory, and keep only the last N", "N")
          ->excludes(force);
  backup.app->add_flag("--verify", options.verify, "check FILE completely, and show what it holds")
      ->excludes(force, keep);
}

}  // namespace xce::cli
