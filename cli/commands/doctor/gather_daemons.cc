#include "cli/commands/doctor/gather_daemons.h"

#include <pwd.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include <array>
#include <chrono>
#include <ctime>
#include <filesystem>
#include <iomanip>
#include <sstream>

#include "absl/strings/ascii.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "cli/commands/backup/backup_directory.h"
#include "cli/commands/doctor/checks.h"
#include "cli/commands/setup/daemons.h"
#include "common/base/site_program.h"

namespace xce::doctor {
namespace {

constexpr std::chrono::seconds kCheckConfigTime{30};

struct DaemonKind {
  const char* role;  // its table in xce.toml, and the end of the names of its unit and its user
  const char* program;
  bool has_data;
};
constexpr std::array<DaemonKind, 4> kDaemonKinds = {{{"controller", "xce_controller", true},
                                                     {"scheduler", "xce_scheduler", false},
                                                     {"worker", "xcecd", true},
                                                     {"apiserver", "xce_apiserver", false}}};

// systemctl puts a word that contains spaces in double quotes.
std::vector<std::string> shown_words(const std::string& text) {
  std::vector<std::string> words;
  std::istringstream in(text);
  for (std::string word; in >> std::quoted(word);) words.push_back(word);
  return words;
}

// ExecStart is shown as "{ path=PROGRAM ; argv[]=PROGRAM WORD... ; ... }".
std::vector<std::string> command_of_unit(const Properties& unit) {
  const std::string start = value_of(unit, "ExecStart"), marker = "argv[]=";
  const size_t from = start.find(marker);
  if (from == std::string::npos) return {};
  const std::string rest = start.substr(from + marker.size());
  return shown_words(rest.substr(0, rest.find(" ; ")));
}

// Runs the daemon with --check-config, as its own user if possible.
DaemonTrial try_daemon(const DaemonKind& kind, const MachineFacts& machine) {
  DaemonTrial trial;
  trial.unit = absl::StrCat("xce-", kind.role);
  std::vector<std::string> command, variables = {"PATH=/usr/sbin:/usr/bin:/sbin:/bin"};
  std::string user = trial.unit;
  if (const auto unit = machine.units.find(trial.unit); unit != machine.units.end()) {
    command = command_of_unit(unit->second);
    user = value_of(unit->second, "User");
    for (const std::string& each : shown_words(value_of(unit->second, "Environment")))
      variables.push_back(each);
  } else if (const auto program = cli::find_program(kind.role, kind.program); program.ok()) {
    command = {*program};
  }
  const std::string key = value_of(machine.settings, absl::StrCat(kind.role, ".tls_key"));
  const bool may_read = machine.units.empty() && (key.empty() || access(key.c_str(), R_OK) == 0);
  if (command.empty() || (geteuid() != 0 && !may_read)) return trial;
  // Another program, such as a site's wrapper, might start the daemon in spite of the flag.
  if (std::filesystem::path(command.front()).filename() != kind.program) return trial;
  command.emplace_back("--check-config");
  if (const passwd* const account = geteuid() == 0 ? getpwnam(user.c_str()) : nullptr) {
    command.insert(command.begin(),
                   {"/usr/bin/env", "setpriv", absl::StrCat("--reuid=", account->pw_uid),
                    absl::StrCat("--regid=", account->pw_gid), "--init-groups"});
    trial.user = user;
  }
  const ProgramEnd end = run_site_command(command, "", variables, kCheckConfigTime);
  trial.tried = true;
  if (end.failure.empty()) return trial;
  const std::string said(absl::StripAsciiWhitespace(end.output));
  trial.error = said.empty() ? end.failure : said.substr(0, said.find('\n'));
  return trial;
}

std::optional<DataDisk> data_disk_of(const DaemonKind& kind, const MachineFacts& machine) {
  DataDisk disk;
  disk.unit = absl::StrCat("xce-", kind.role);
  disk.path = value_of(machine.settings, absl::StrCat(kind.role, ".data_dir"));
  if (disk.path.empty()) disk.path = absl::StrCat("/var/lib/xce/", kind.role);
  struct statvfs info {};
  // The daemon creates its directory.
  for (std::filesystem::path at = disk.path; statvfs(at.c_str(), &info) != 0; at = at.parent_path())
    if (!at.has_relative_path()) return std::nullopt;
  if (info.f_blocks == 0) return std::nullopt;
  disk.free_mb = uint64_t{info.f_bavail} * info.f_frsize >> 20;
  disk.total_mb = uint64_t{info.f_blocks} * info.f_frsize >> 20;
  disk.has_inodes = info.f_files == 0 || info.f_favail != 0;
  disk.read_only = (info.f_flag & ST_RDONLY) != 0;
  return disk;
}

void gather_backups(BackupFacts* backups) {
  for (const std::string& word : shown_words(value_of(backups->service, "Environment"))) {
    absl::string_view value = word;
    if (absl::ConsumePrefix(&value, "BACKUP_DIR=")) backups->directory = std::string(value);
    if (absl::ConsumePrefix(&value, "BACKUP_MAX_AGE_HOURS="))
      backups->max_age_hours = std::string(value);
  }
  const auto newest = cli::BackupDirectory(backups->directory).newest_time_s();
  backups->error = std::string(newest.status().message());
  if (newest.ok() && *newest) backups->newest_age_s = std::time(nullptr) - **newest;
}

}  // namespace

void gather_daemons(MachineFacts* machine) {
  for (const DaemonKind& kind : kDaemonKinds) {
    if (!runs_daemon(*machine, kind.role)) continue;
    machine->trials.push_back(try_daemon(kind, *machine));
    if (!kind.has_data) continue;
    if (const auto disk = data_disk_of(kind, *machine)) machine->disks.push_back(*disk);
  }
  if (has_backup_timer(*machine)) gather_backups(&machine->backups);
}

}  // namespace xce::doctor
