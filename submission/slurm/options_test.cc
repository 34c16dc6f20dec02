#include "submission/slurm/options.h"

#include <gtest/gtest.h>

#include <fstream>
#include <iterator>
#include <map>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"

namespace xce::slurm {
namespace {

// What the manuals of Slurm 22.05 list, with their letters.
constexpr char kSbatch[] =
    "A/account acctg-freq a/array batch bb bbf b/begin D/chdir cluster-constraint M/clusters "
    "comment C/constraint container contiguous S/core-spec cores-per-socket cpu-freq "
    "cpus-per-gpu c/cpus-per-task deadline delay-boot d/dependency m/distribution e/error "
    "x/exclude exclusive export export-file B/extra-node-info get-user-env gid gpu-bind "
    "gpu-freq G/gpus gpus-per-node gpus-per-socket gpus-per-task gres gres-flags hint H/hold "
    "ignore-pbs i/input J/job-name kill-on-invalid-dep L/licenses mail-type mail-user mcs-label "
    "mem mem-bind mem-per-cpu mem-per-gpu mincpus network nice k/no-kill no-requeue F/nodefile "
    "w/nodelist N/nodes n/ntasks ntasks-per-core ntasks-per-gpu ntasks-per-node "
    "ntasks-per-socket open-mode o/output O/overcommit s/oversubscribe parsable p/partition "
    "power prefer priority profile propagate q/qos Q/quiet reboot requeue reservation signal "
    "sockets-per-node spread-job switches test-only thread-spec threads-per-core t/time "
    "time-min tmp uid use-min-nodes v/verbose W/wait wait-all-nodes wckey wrap "
    "grace progress-timeout retries retry-delay retry-memory retry-on";  // the last line is XCE's
constexpr char kSrun[] =
    "accel-bind A/account acctg-freq bb bbf bcast bcast-exclude b/begin D/chdir "
    "cluster-constraint M/clusters comment compress C/constraint container contiguous "
    "S/core-spec cores-per-socket cpu-bind cpu-freq cpus-per-gpu c/cpus-per-task deadline "
    "delay-boot d/dependency X/disable-status m/distribution epilog e/error exact x/exclude "
    "exclusive export B/extra-node-info gid gpu-bind gpu-freq G/gpus gpus-per-node "
    "gpus-per-socket gpus-per-task gres gres-flags het-group hint H/hold I/immediate i/input "
    "J/job-name jobid K/kill-on-bad-exit l/label L/licenses mail-type mail-user mcs-label mem "
    "mem-bind mem-per-cpu mem-per-gpu mincpus mpi msg-timeout multi-prog network nice "
    "Z/no-allocate k/no-kill F/nodefile w/nodelist N/nodes n/ntasks ntasks-per-core "
    "ntasks-per-gpu ntasks-per-node ntasks-per-socket open-mode o/output O/overcommit overlap "
    "s/oversubscribe p/partition power prefer E/preserve-env priority profile prolog propagate "
    "pty q/qos Q/quiet quit-on-interrupt reboot r/relative reservation resv-ports send-libs "
    "signal slurmd-debug sockets-per-node spread-job switches task-epilog task-prolog test-only "
    "thread-spec T/threads threads-per-core t/time time-min tmp uid u/unbuffered use-min-nodes "
    "v/verbose W/wait wckey x11";
constexpr char kSalloc[] =
    "A/account acctg-freq bb bbf b/begin bell D/chdir cluster-constraint M/clusters comment "
    "C/constraint container contiguous S/core-spec cores-per-socket cpu-freq cpus-per-gpu "
    "c/cpus-per-task deadline delay-boot d/dependency m/distribution x/exclude exclusive "
    "B/extra-node-info get-user-env gid gpu-bind gpu-freq G/gpus gpus-per-node gpus-per-socket "
    "gpus-per-task gres gres-flags hint H/hold I/immediate J/job-name K/kill-command L/licenses "
    "mail-type mail-user mcs-label mem mem-bind mem-per-cpu mem-per-gpu mincpus network nice "
    "no-bell k/no-kill no-shell F/nodefile w/nodelist N/nodes n/ntasks ntasks-per-core "
    "ntasks-per-gpu ntasks-per-node ntasks-per-socket O/overcommit s/oversubscribe p/partition "
    "power prefer priority profile q/qos Q/quiet reboot reservation signal sockets-per-node "
    "spread-job switches thread-spec threads-per-core t/time time-min tmp uid use-min-nodes "
    "v/verbose wait-all-nodes wckey x11";
// What pyxis adds to these three.
constexpr char kPyxis[] =
    " container-image container-mounts container-workdir container-name container-save "
    "container-mount-home no-container-mount-home container-remap-root no-container-remap-root "
    "container-entrypoint no-container-entrypoint container-entrypoint-log container-writable "
    "container-readonly container-env";
// What later releases add, up to 26.11, and spellings that the manuals leave out.
constexpr char kNewer[] =
    " cluster consolidate-segments container-id extra kv ntasks-per-tres oom-kill-step resources "
    "resv-ports segment spread-segments tasks-per-node tres-bind tres-per-task";
constexpr char kNewerSrun[] =
    " alloc-nodelist cpu_bind debugger-test external-launcher interactive treewidth "
    "wait-for-children whole";
constexpr char kScancel[] =
    "A/account b/batch M/clusters c/cron ctld f/full H/hurry i/interactive jobname n/name me "
    "w/nodelist p/partition q/qos Q/quiet R/reservation sibling s/signal t/state u/user "
    "v/verbose wckey";

std::map<std::string, char> names_of(const std::vector<Option>& options) {
  std::map<std::string, char> names;
  for (const Option& option : options) {
    EXPECT_TRUE(names.emplace(option.name, option.letter).second)
        << option.name << " is there twice";
    EXPECT_STRNE(option.note, "") << option.name;
  }
  return names;
}

std::map<std::string, char> names_of(const char* manual) {
  std::map<std::string, char> names;
  for (const std::string& word : std::vector<std::string>(absl::StrSplit(manual, ' '))) {
    const bool letter = word.size() > 2 && word[1] == '/';
    names[letter ? word.substr(2) : word] = letter ? word[0] : '\0';
  }
  return names;
}

TEST(Options, EveryOneOfTheManualHasAnEffect) {
  EXPECT_EQ(names_of(sbatch_options()),
            names_of(absl::StrCat(kSbatch, kPyxis, kNewer, " stepmgr").c_str()));
  EXPECT_EQ(names_of(srun_options()),
            names_of(absl::StrCat(kSrun, kPyxis, kNewer, kNewerSrun).c_str()));
  EXPECT_EQ(names_of(salloc_options()),
            names_of(absl::StrCat(kSalloc, kPyxis, kNewer, " stepmgr").c_str()));
  EXPECT_EQ(names_of(scancel_options()), names_of(kScancel));
}

// The tables of docs/reference/slurm-options.md, one for each effect.
std::string tables() {
  const std::pair<const char*, std::vector<Option>> commands[] = {{"sbatch", sbatch_options()},
                                                                  {"srun", srun_options()},
                                                                  {"salloc", salloc_options()},
                                                                  {"scancel", scancel_options()}};
  std::string out;
  for (const auto& [effect, title] : {std::pair(Effect::kHonoured, "Honoured"),
                                      {Effect::kSpelling, "Other spellings"},
                                      {Effect::kHarmless, "Accepted without effect"},
                                      {Effect::kWarned, "Ignored with a warning"},
                                      {Effect::kOnlySome, "Refused except for some values"},
                                      {Effect::kRefused, "Refused"}}) {
    std::vector<std::string> rows;
    std::map<std::string, std::string> of;  // the commands of a row
    for (const auto& [command, options] : commands) {
      for (const Option& option : options) {
        if (option.effect != effect) continue;
        const std::string letter =
            option.letter == '\0' ? "" : absl::StrCat("`-", std::string(1, option.letter), "` ");
        std::string row = absl::StrCat(letter, "`--", option.name, "` | ", option.note);
        if (*option.values != '\0') {
          absl::StrAppend(&row, ". Accepted: `",
                          absl::StrReplaceAll(option.values, {{",", "`, `"}}), "`");
        }
        std::string& all = of[row];
        if (all.empty()) rows.push_back(std::move(row));
        absl::StrAppend(&all, all.empty() ? "" : " ", command);
      }
    }
    const char* const last = effect == Effect::kHonoured   ? "what it does"
                             : effect == Effect::kSpelling ? "same as"
                             : effect == Effect::kHarmless ? "why it does not matter"
                             : effect == Effect::kWarned   ? "why"
                                                           : "what to do instead";
    absl::StrAppend(&out, "## ", title, "\n\n| option | ", last, " | of |\n|---|---|---|\n");
    for (const std::string& row : rows) absl::StrAppend(&out, "| ", row, " | ", of[row], " |\n");
    out += "\n";
  }
  return out;
}

TEST(Options, ThePageAboutThemHasTheSameTables) {
  std::ifstream page("docs/reference/slurm-options.md");
  const std::string text(std::istreambuf_iterator<char>(page), {});
  EXPECT_NE(text.find(tables()), text.npos) << "docs/reference/slurm-options.md should have\n\n" << tables();
}

}  // namespace
}  // namespace xce::slurm
