// What `xce import` says about each setting. PURE.
#ifndef XCE_CLI_COMMANDS_IMPORT_IMPORT_REPORT_H_
#define XCE_CLI_COMMANDS_IMPORT_IMPORT_REPORT_H_

#include <algorithm>
#include <iterator>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "frontend/text/slurm_settings.h"

namespace xce::cli {

// "MaxTime=60", or only the key if there is no value.
inline std::string text_of(const Setting& setting) {
  return setting.value.empty() ? setting.key : setting.key + "=" + setting.value;
}

// Whether a job can be killed earlier, or get something else, if this setting is not converted.
inline bool protects_jobs(const Setting& setting) {
  constexpr const char* kKeys[] = {
      "DefCpuPerGPU",        "DefMemPerGPU", "ExclusiveUser", "OverSubscribe", "OverTimeLimit",
      "PrologEpilogTimeout", "PreemptMode",  "ResvOverRun",   "Shared",        "TaskProlog"};
  return std::any_of(std::begin(kKeys), std::end(kKeys),
                     [&setting](const char* key) { return same_word(setting.key, key); });
}

struct ImportReport {
  enum Fate {
    kMade,      // by a change of the cluster
    kByHand,    // a flag of a daemon, or a line of xce.toml
    kMissing,   // XCE has nothing like it
    kNoEffect,  // nothing is lost without it
  };
  struct Row {
    Fate fate;
    std::string where;     // "slurm.conf:12"
    std::string slurm;     // "PartitionName=normal MaxTime=60"
    std::string xce;       // "queue normal", or what to do
    bool harmful = false;  // jobs can end, be refused or get something else; these come first
  };

  void add(Fate fate, const std::string& slurm, std::string xce) {
    rows.push_back({fate, where, slurm, std::move(xce)});
  }

  void mark_last_as_harmful() {
    const auto first_other =
        std::find_if(rows.begin(), rows.end(), [](const Row& row) { return !row.harmful; });
    rows.back().harmful = true;
    std::rotate(first_other, rows.end() - 1, rows.end());
  }

  // Reports a setting of `holder` ("queue short") that could not be applied. Returns true if the
  // holder must be closed to jobs, because it would otherwise allow more than it does in Slurm.
  bool refused(const Setting& setting, const absl::Status& status, const std::string& holder) {
    const bool closes = !absl::IsUnimplemented(status) && !accept_wider;
    add(kMissing, text_of(setting),
        std::string(status.message()) + (closes ? "; " + holder + " will refuse all jobs" : ""));
    if (closes || protects_jobs(setting)) mark_last_as_harmful();
    any_closed = any_closed || closes;
    return closes;
  }

  bool accept_wider = false;  // leave out restrictions that XCE cannot enforce
  bool any_closed = false;
  std::string where;  // the line that is being read
  std::vector<Row> rows;
  std::vector<std::string> warnings;  // about rows that nobody may overlook
};

}  // namespace xce::cli

#endif  // XCE_CLI_COMMANDS_IMPORT_IMPORT_REPORT_H_
