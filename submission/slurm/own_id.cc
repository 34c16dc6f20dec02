#include "submission/slurm/own_id.h"

#include <algorithm>
#include <optional>

#include "absl/strings/match.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"

namespace xce::slurm {
namespace {

// The use of the IDs that follow this word of a command.
std::optional<IdUse> id_use_after(absl::string_view word, std::optional<IdUse> before) {
  if (word == "scancel") return IdUse::kCancel;
  if (word == "scontrol") return IdUse::kControl;
  const bool shows = word == "squeue" || word == "sacct" || word == "sstat" ||
                     (word == "show" && before == IdUse::kControl);
  return shows ? IdUse::kShow : before;
}

}  // namespace

OwnId own_id_in(const std::string& script, IdUse use) {
  // Without braces and quotes, the ID in "${SLURM_ARRAY_JOB_ID}"_3 is not a word of its own.
  const std::string plain = absl::StrReplaceAll(
      script, {{"\\\n", " "}, {"\\", ""}, {"{", ""}, {"}", ""}, {"\"", ""}, {"'", ""}});
  bool task = false;
  bool array = false;
  for (const absl::string_view line : absl::StrSplit(plain, '\n')) {
    if (absl::StartsWith(line, "#")) continue;
    const absl::string_view code = line.substr(0, std::min(line.find(" #"), line.find("\t#")));
    for (const absl::string_view command : absl::StrSplit(code, absl::ByAnyChar(";&|>"))) {
      std::optional<IdUse> current;
      for (const absl::string_view word :
           absl::StrSplit(command, absl::ByAnyChar(" \t$=,:/()[]`"))) {
        current = id_use_after(word, current);
        if (current != use) continue;
        task = task || word == "SLURM_JOB_ID" || word == "SLURM_JOBID";
        array = array || word == "SLURM_ARRAY_JOB_ID";
      }
    }
  }
  if (task == array) return OwnId::kUnclear;
  return task ? OwnId::kTask : OwnId::kArray;
}

}  // namespace xce::slurm
