// The checks of what will stop a daemon at its next start, and of scheduled backups.
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "cli/commands/doctor/checks.h"

namespace xce::doctor {
namespace {

void check_next_start(const MachineFacts& machine, Check check) {
  std::vector<std::string> valid, untried;
  for (const DaemonTrial& trial : machine.trials) {
    (trial.tried ? valid : untried).push_back(trial.unit);
    if (trial.error.empty()) continue;
    if (machine.units.count(trial.unit) == 0) {  // its flags are unknown
      check.warning(absl::StrCat(trial.unit, " cannot start from xce.toml alone: ", trial.error),
                    "correct the setting, unless the daemon's command line provides it");
      continue;
    }
    check.problem(absl::StrCat(trial.unit, " may not start again: ", trial.error),
                  absl::StrCat("correct the setting, or the file that it names",
                               trial.user.empty() ? "" : ", which must be readable by ", trial.user,
                               "; do not restart the daemon before that"));
  }
  if (!untried.empty()) {
    check.otherwise_ok(absl::StrCat("not checked: ", absl::StrJoin(untried, ", "),
                                    "; this needs root and the installed programs"));
  } else if (!valid.empty()) {
    check.otherwise_ok(absl::StrCat("valid settings and keys: ", absl::StrJoin(valid, ", ")));
  }
}

void check_data_disks(const MachineFacts& machine, Check check) {
  constexpr uint64_t kNeededMb = 32, kComfortableMb = 1024;
  for (const DataDisk& disk : machine.disks) {
    const std::string subject = absl::StrCat("the disk of ", disk.unit, " (", disk.path, ")");
    const std::string fix = "free some space on that file system, or enlarge it";
    if (disk.read_only) {
      check.problem(subject + " is read-only", "look for disk errors in 'dmesg', and remount it");
    } else if (!disk.has_inodes) {
      check.problem(subject + " has no free inodes", "delete some files on that file system");
    } else if (disk.free_mb < kNeededMb) {
      check.problem(absl::StrCat(subject, " is full: ", disk.free_mb, " MiB are free"), fix);
    } else if (disk.free_mb < kComfortableMb && disk.free_mb < disk.total_mb / 20) {
      check.warning(absl::StrCat(subject, " has only ", disk.free_mb, " MiB free"), fix);
    }
  }
  if (!machine.disks.empty()) check.otherwise_ok("the data directories have free space");
}

void check_backups(const BackupFacts& backups, Check check) {
  const std::string retry = "read 'journalctl -u xce-backup', then run: systemctl start xce-backup";
  if (value_of(backups.timer, "ActiveState") != "active") {
    check.problem("xce-backup.timer is not running", "systemctl start xce-backup.timer");
  } else if (value_of(backups.timer, "UnitFileState") != "enabled") {
    check.warning("scheduled backups will stop at the next reboot",
                  "systemctl enable xce-backup.timer");
  }
  if (value_of(backups.service, "ActiveState") == "failed")
    check.problem("the last scheduled backup failed", retry);
  uint32_t max_hours = 0;
  if (!absl::SimpleAtoi(backups.max_age_hours, &max_hours) || max_hours == 0) {
    check.problem(absl::StrCat("BACKUP_MAX_AGE_HOURS is '", backups.max_age_hours,
                               "', which is not a positive whole number"),
                  "correct it with: systemctl edit xce-backup");
  } else if (!backups.error.empty()) {
    check.warning("the age of the backups is unknown: " + backups.error,
                  "run 'xce doctor' as root");
  } else if (!backups.newest_age_s) {
    check.problem("there is no backup in " + backups.directory, "systemctl start xce-backup");
  } else {
    const std::string age = absl::StrCat("the newest backup in ", backups.directory, " is ",
                                         *backups.newest_age_s / 3600, " h old");
    if (*backups.newest_age_s > int64_t{max_hours} * 3600)
      check.problem(absl::StrCat("a backup is overdue: ", age), retry);
    check.otherwise_ok(age);
  }
}

}  // namespace

bool has_backup_timer(const MachineFacts& machine) {
  return value_of(machine.backups.timer, "UnitFileState") == "enabled" ||
         value_of(machine.backups.timer, "ActiveState") == "active";
}

void check_daemons(const MachineFacts& machine, std::vector<Finding>* findings) {
  check_next_start(machine, {"next-start", findings});
  check_data_disks(machine, {"disk", findings});
  Check backups{"backups", findings};
  if (has_backup_timer(machine))
    check_backups(machine.backups, backups);
  else if (value_of(machine.backups.timer, "UnitFileState") == "disabled")
    backups.warning("this controller takes no backups", "systemctl enable --now xce-backup.timer");
}

}  // namespace xce::doctor
