#include "controller/backup_contents.h"

#include <fcntl.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "common/base/status_macros.h"
#include "common/base/unique_fd.h"
#include "controller/consensus/snapshots/backup_file.h"
#include "controller/consensus/snapshots/backup_salvage.h"
#include "controller/history/export_file.h"
#include "controller/saved_state/damaged_state.h"
#include "controller/saved_state/state_codec.h"
#include "controller/state/salvage.h"
#include "controller/state/upgrade_0_1.h"

namespace xce {
namespace {

absl::Status about_file(const std::string& path, const absl::Status& status) {
  return {status.code(), absl::StrCat(path, ": ", status.message())};
}

absl::StatusOr<std::shared_ptr<const std::string_view>> map_file(const std::string& path) {
  const auto failed = [&path](const char* verb, const char* advice = "") {
    return absl::FailedPreconditionError(
        absl::StrCat("cannot ", verb, " ", path, ": ", std::strerror(errno), advice));
  };
  const UniqueFd fd(open(path.c_str(), O_RDONLY | O_NONBLOCK | O_CLOEXEC));
  struct stat info {};
  if (!fd || fstat(fd.get(), &info) != 0) return failed("open");
  if (!S_ISREG(info.st_mode) || info.st_size == 0)
    return absl::InvalidArgumentError(absl::StrCat(
        path, " is not an XCE backup: it is ", info.st_size == 0 ? "empty" : "not a regular file"));
  // In mapped memory, an unreadable sector would be a crash instead of an error.
  std::string buffer(size_t{1} << 20, '\0');
  for (ssize_t got = 1; got != 0;) {
    got = read(fd.get(), buffer.data(), buffer.size());
    if (got < 0) return failed("read", ". Copy what is readable with 'dd conv=noerror,sync'");
  }
  const auto size = static_cast<size_t>(info.st_size);
  void* const memory = mmap(nullptr, size, PROT_READ, MAP_PRIVATE, fd.get(), 0);
  if (memory == MAP_FAILED) return failed("read");
  return std::shared_ptr<const std::string_view>(
      new std::string_view(static_cast<const char*>(memory), size),
      [memory, size](const std::string_view* view) {
        munmap(memory, size);
        delete view;
      });
}

absl::StatusOr<BackupContents> read_intact(const std::string& path, std::string_view file) {
  ASSIGN_OR_RETURN(const auto reader, consensus::BackupReader::open(nullptr, path));
  auto state = service::load_state([&](char* to, size_t n) { return reader->read(to, n); });
  if (absl::IsFailedPrecondition(state.status())) return about_file(path, state.status());
  RETURN_IF_ERROR(reader->finish());
  if (!state.ok()) return about_file(path, state.status());
  if (const std::vector<std::string> faults = (*state)->check_invariants(); !faults.empty())
    return absl::DataLossError(absl::StrCat(path, " is invalid: ", faults.front()));
  BackupContents backup;
  backup.header = reader->header();
  backup.term = reader->term();
  backup.state = *std::move(state);
  if (backup.header.history_bytes == 0) return backup;
  backup.history = file.substr(
      std::min<uint64_t>(file.size(), consensus::kBackupHeaderSize + backup.header.snapshot_bytes),
      backup.header.history_bytes);
  const auto history = history::check_export(backup.history);
  if (!history.ok())
    return absl::DataLossError(absl::StrCat(
        path, ": the history of ended jobs cannot be restored, because it is damaged (",
        history.status().message(), ")"));
  backup.history_jobs = history->jobs;
  return backup;
}

absl::StatusOr<BackupContents> read_damaged(std::string_view file) {
  ASSIGN_OR_RETURN(consensus::SalvagedBackup parts, consensus::salvage_backup(file));
  BackupContents backup;
  backup.damaged = true;
  backup.header = parts.header;
  backup.term = parts.term;
  backup.history = parts.history;
  backup.lost = std::move(parts.lost);

  absl::StatusOr<history::ExportContents> history = history::ExportContents();
  if (!parts.history.empty()) history = history::check_export(parts.history);
  if (!history.ok()) {
    backup.history_damaged = true;
    history = history::salvage_export(parts.history, [](const auto&) { return absl::OkStatus(); });
  }
  RETURN_IF_ERROR(history.status());
  backup.history_jobs = history->jobs;

  ASSIGN_OR_RETURN(const auto holed,
                   service::load_damaged_state(
                       parts.state, parts.damage,
                       {parts.header.index, parts.header.time_ms, history->next_id}, &backup.lost));
  ASSIGN_OR_RETURN(backup.state, state::salvaged(*holed, &backup.lost));
  backup.header.index = std::max(backup.header.index, backup.state->applied());
  backup.lost.insert(backup.lost.end(), history->lost.begin(), history->lost.end());
  if (parts.history.empty() && parts.header.history_bytes != 0)
    backup.lost.emplace_back("the whole job history");
  return backup;
}

}  // namespace

absl::StatusOr<BackupContents> read_backup(const std::string& path, bool accept_loss) {
  ASSIGN_OR_RETURN(auto file, map_file(path));
  absl::StatusOr<BackupContents> backup = read_intact(path, *file);
  const absl::Status status = backup.status();
  if (accept_loss && (absl::IsDataLoss(status) || absl::IsInvalidArgument(status))) {
    backup = read_damaged(*file);
    if (!backup.ok()) return about_file(path + ": nothing can be restored", backup.status());
  } else if (absl::IsDataLoss(status)) {
    return absl::DataLossError(absl::StrCat(
        status.message(),
        ". Use another backup. If there is none, 'xce_controller --restore FILE --accept-loss' "
        "restores what can still be read and lists what is lost"));
  }
  RETURN_IF_ERROR(backup.status());
  backup->file = std::move(file);
  state::upgrade_from_0_1(backup->state.get());
  return backup;
}

std::string summary_json(const BackupContents& backup) {
  const state::State& state = *backup.state;
  const state::State::Stats stats = state.stats();
  uint64_t finished = 0;
  for (size_t each = 0; each < stats.states.size(); ++each)
    if (is_ended(static_cast<JobState>(each))) finished += stats.states[each];
  uint64_t accounts = 0;
  for (const auto& [key, policy] : state.policies())
    if (policy.kind == PolicyKind::kAssociation && policy.association.user.empty()) ++accounts;
  const uint64_t cluster = state.lineage().cluster_id;  // 0 before release 0.6
  return absl::StrFormat(
      R"({"time_ms":%d,"cluster_id":"%d","index":%d,"bytes":%d,"waiting_jobs":%d,)"
      R"("running_jobs":%d,"finished_jobs":%d,"history_jobs":%d,"hosts":%d,"queues":%d,)"
      R"("accounts":%d})",
      backup.header.time_ms, cluster != 0 ? cluster : backup.header.cluster, backup.header.index,
      backup.file->size(), stats.pending, stats.running, finished, backup.history_jobs,
      state.hosts().size(), state.queues().size(), accounts);
}

}  // namespace xce
