#include "submission/native/other_words.h"

#include <algorithm>
#include <cstring>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "model/text/parse.h"

namespace xce::cli {
namespace {

// What other systems call things, and XCE's word with an example.
constexpr std::pair<const char*, const char*> kOtherWords[] = {
    {"cancel scancel qdel bkill rm delete stop", "kill"},
    {"ls list ps status stat squeue qstat bjobs", "jobs"},
    {"sbatch qsub bsub batch", "submit"},
    {"srun exec", "run"},
    {"nodes sinfo bhosts workers", "hosts"},
    {"partitions bqueues", "queues"},
    {"sacct acct bhist", "history"},
    {"show info describe inspect", "job"},
    {"tail cat output", "logs"},
    {"--gpu --gpus-per-node", "--gpus"},
    {"logout", "token revoke"},
    {"whoami", "role show"},
    {"--since --after --starttime", "--submitted-since"},
    {"--until --before --endtime", "--submitted-until"},
    {"--search --grep", "--name-contains"},
    {"--csv --tsv --samples", "--sheet"},
    {"--mem", "--memory"},
    {"--mem-per-cpu", "--memory-per-cpu"},
    {"--partition", "--queue"},
    {"--job-name -J", "--name"},
    {"--ntasks", "--tasks"},
    {"--cpus-per-task", "--cpus"},
    {"--constraint -C", "--features"},
    {"--nodelist", "--hosts"},
    {"--exclude", "--not-hosts"},
    {"--dependency -d", "--afterok ID"},
    {"--chdir", "--workdir"},
    {"--walltime", "--time"},
    {"--mail-user --mail-type", "--mail ADDRESS"},
    {"--parsable", "--quiet"},
    {"--me", "--mine"},
};

}  // namespace

std::string hint_for(const std::string& word, const std::vector<std::string>& known) {
  for (const auto& [theirs, ours] : kOtherWords)
    if (absl::StrContains(absl::StrCat(" ", theirs, " "), " " + word + " ") &&
        std::count(known.begin(), known.end(), std::string(ours, std::strcspn(ours, " "))) != 0)
      return ours;
  return nearest(word, known);
}

}  // namespace xce::cli
