#include "controller/restore.h"

#include <atomic>
#include <cstdint>
#include <cstdio>
#include <ctime>
#include <functional>
#include <memory>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/time/clock.h"
#include "controller/backup_contents.h"
#include "controller/consensus/log/data_dir.h"
#include "controller/consensus/snapshots/backup_file.h"
#include "controller/history/export_file.h"
#include "controller/history/store.h"
#include "controller/new_data_dir.h"
#include "controller/saved_state/state_codec.h"
#include "controller/state/restore.h"
#include "controller/survivor_log.h"
#include "common/base/host_port.h"
#include "common/base/new_file.h"
#include "common/base/status_macros.h"
#include "spdlog/spdlog.h"

namespace xce {
namespace {

std::string words_of(int64_t time_ms) {
  if (time_ms == 0) return "unknown time";  // a controller's snapshot does not tell
  const std::time_t seconds = time_ms / 1000;
  std::tm utc;
  char text[64] = "?";
  if (gmtime_r(&seconds, &utc) != nullptr)
    std::strftime(text, sizeof text, "%Y-%m-%d %H:%M:%S UTC", &utc);
  return text;
}

// The history of a data directory that begins with the entry at `index`.
absl::Status found_history(const BackupContents& backup, const std::string& directory,
                           Index index) {
  ASSIGN_OR_RETURN(const auto store, history::Store::open(directory, 0));
  if (backup.history_damaged) {
    const auto write = [&](const std::vector<history::Row>& rows) {
      return store->write(rows, index);
    };
    RETURN_IF_ERROR(history::salvage_export(backup.history, write).status());
  } else if (!backup.history.empty()) {
    const std::string temporary = directory + ".restore.tmp";
    RETURN_IF_ERROR(write_new_file(temporary, backup.history, 0600));
    const absl::Status imported = store->import_from(temporary);
    (void)std::remove(temporary.c_str());
    RETURN_IF_ERROR(imported);
  }
  RETURN_IF_ERROR(store->write({}, index));
  return store->sync();
}

// Logs each loss, and returns a line for the summary.
std::string report_losses(const BackupContents& backup) {
  if (!backup.damaged) return "";
  for (const std::string& part : backup.lost) spdlog::error("lost: {}", part);
  return backup.lost.empty() ? "The backup is damaged, but no data was lost.\n"
                             : "The backup is damaged. The log above lists what was lost.\n";
}

// A line for the summary, or "". `backup_next` is the next job ID in the backup.
std::string large_ids_warning(JobId next, JobId backup_next, bool can_repeat) {
  constexpr JobId kMaxSmallId = INT32_MAX;
  if (next <= kMaxSmallId) return "";
  if (!can_repeat)
    return absl::StrCat("The first new job ID is ", next,
                        ", which does not fit a signed 32-bit number.\n");
  return absl::StrCat("The first new job ID is ", next,
                      ", which does not fit a signed 32-bit number.",
                      backup_next + state::kRestoreJobIds > kMaxSmallId
                          ? " For this backup, --small-job-ids cannot avoid that.\n"
                          : " If your programs need that, do not start the controller yet: repeat "
                            "this command with --small-job-ids --replace-data\n");
}

consensus::Peer own_address(const consensus::Options& options) {
  for (const consensus::Peer& peer : options.peers)
    if (peer.id == options.self) return peer;
  return {options.self, options.advertise_host, options.advertise_port};
}

// Fills the history of a new data directory, whose log begins after the given entry.
using FoundHistory = std::function<absl::Status(const std::string& directory, Index index)>;

struct NewCluster {
  std::string moved;  // see make_empty_data_dir()
  std::string jobs;   // the rest of a sentence about them
  std::string next_steps;
};

// `retry` says what to do after a failure.
absl::StatusOr<NewCluster> found_cluster(const BackupContents& backup, const FoundHistory& history,
                                         const Restore& what, const consensus::Options& options,
                                         const char* retry) {
  state::RestoreOptions how;
  how.now_ms = absl::ToUnixMillis(absl::Now());
  how.index = state::restored_index(backup.header.index, how.now_ms);
  how.backup_cluster_id = backup.header.cluster;
  how.hold_waiting = !what.keep_pending;
  how.small_job_ids = what.small_job_ids;
  how.when = words_of(backup.header.time_ms);
  auto restored = state::restore(*backup.state, how);
  if (!restored.ok()) return restored.status();
  NewCluster cluster;
  ASSIGN_OR_RETURN(cluster.moved, make_empty_data_dir(options.data_dir, what.replace_data));
  consensus::Founding founding;
  founding.data_dir = options.data_dir;
  founding.self = options.self;
  founding.host = own_address(options).host;
  founding.port = own_address(options).port;
  founding.index = how.index;
  founding.term = backup.term + 1;
  founding.segment_bytes = options.segment_bytes;
  absl::Status kept;
  const absl::Status made = consensus::found_with_state(
      nullptr, founding, [&](const std::function<bool(std::string_view)>& write) {
        kept = history(options.data_dir + "/history", how.index);
        return kept.ok() && service::save_state(**restored, write);
      });
  if (!made.ok())
    return absl::Status(made.code(), absl::StrCat(cluster.moved, (kept.ok() ? made : kept).message(),
                                                  ". Correct this, and ", retry));
  const auto stats = (*restored)->stats();
  cluster.jobs =
      absl::StrCat(stats.pending, " jobs are waiting", what.keep_pending ? "" : " (all are held)",
                   " and ", stats.running, " were running.\n");
  cluster.next_steps = absl::StrCat(
      large_ids_warning((*restored)->next_job(), backup.state->next_job(), !what.file.empty()),
      "Start this controller without ", what.file.empty() ? "--force-new-cluster" : "--restore",
      "; it will be the only controller of a new cluster.\n"
      "Before you start any other controller, run on it: xce_controller --prepare-join "
      "--replace-data");
  return cluster;
}

absl::Status found_history_of_survivor(const std::string& exported, std::vector<Job> archived,
                                       const std::string& directory, Index index) {
  ASSIGN_OR_RETURN(const auto store, history::Store::open(directory, 0));
  RETURN_IF_ERROR(store->import_from(exported));
  std::vector<history::Row> rows;
  rows.reserve(archived.size());
  for (Job& job : archived) rows.push_back({index, std::make_shared<const Job>(std::move(job))});
  RETURN_IF_ERROR(store->write(rows, index));
  return store->sync();
}

absl::StatusOr<std::string> continue_from_log(Restore what, const consensus::Options& options,
                                              const std::string& exported) {
  const auto export_history = [&]() -> absl::StatusOr<Index> {
    ASSIGN_OR_RETURN(const auto store, history::Store::open(options.data_dir + "/history", 0));
    const std::atomic<bool> stop = false;
    RETURN_IF_ERROR(store->export_to(exported, 0, stop));
    return store->written();
  };
  ASSIGN_OR_RETURN(SurvivorLog log, read_survivor_log(options, export_history));
  const auto history = [&](const std::string& directory, Index index) {
    return found_history_of_survivor(exported, std::move(log.archived), directory, index);
  };
  what.replace_data = true;
  ASSIGN_OR_RETURN(const NewCluster cluster,
                   found_cluster(log.contents, history, what, options,
                                 "put the previous data back before you repeat this command"));
  return absl::StrCat(
      cluster.moved, "Continued from this controller's log, which ends with entry ",
      log.contents.header.index, " of ", words_of(log.contents.header.time_ms), ": ", cluster.jobs,
      "Anything that only the other controllers (", absl::StrJoin(log.other_members, ", "),
      ") had stored is missing: at least the last moments, and everything since that time if this "
      "controller was down or cut off. Jobs submitted then are unknown, and jobs started then are "
      "killed.\n",
      what.keep_pending ? "" : "Some held jobs may have run since; release only the others.\n",
      cluster.next_steps);
}

}  // namespace

absl::StatusOr<std::string> restore(const Restore& what, const consensus::Options& options) {
  ASSIGN_OR_RETURN(const BackupContents backup, read_backup(what.file, what.accept_loss));
  const std::string losses = report_losses(backup);
  const auto history = [&backup](const std::string& directory, Index index) {
    return found_history(backup, directory, index);
  };
  ASSIGN_OR_RETURN(
      const NewCluster cluster,
      found_cluster(backup, history, what, options, "restore again with --replace-data"));
  return absl::StrCat(
      cluster.moved, losses, "Restored the backup taken at ", words_of(backup.header.time_ms),
      " into ", options.data_dir, ": ", cluster.jobs,
      what.keep_pending
          ? ""
          : "Some held jobs may have run after the backup was taken; release only the others.\n",
      cluster.next_steps);
}

absl::StatusOr<std::string> force_new_cluster(const Restore& what,
                                              const consensus::Options& options) {
  RETURN_IF_ERROR(enter_data_dir(options.data_dir));
  // With this name, it stays in place while the old data is moved aside.
  const std::string exported =
      absl::StrCat(options.data_dir, "/", consensus::kReplacedPrefix, "history.tmp");
  absl::StatusOr<std::string> summary = continue_from_log(what, options, exported);
  (void)std::remove(exported.c_str());
  return summary;
}

absl::StatusOr<std::string> prepare_join(bool replace_data, const consensus::Options& options) {
  ASSIGN_OR_RETURN(const std::string moved, make_empty_data_dir(options.data_dir, replace_data));
  RETURN_IF_ERROR(consensus::DataDir::open(consensus::posix_file_system(), options.data_dir,
                                           options.self, "", options.segment_bytes)
                      .status());
  const consensus::Peer own = own_address(options);
  return absl::StrCat(moved, "Start this controller, and then run: xce cluster add ", own.id, "=",
                      address_text(own.host, own.port));
}

}  // namespace xce
