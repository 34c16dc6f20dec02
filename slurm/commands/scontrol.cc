// scontrol: the cluster's things, one by one.
#include <string>
#include <vector>

#include "frontend/session/terminal.h"
#include "slurm/commands.h"
#include "slurm/commands/scontrol_change.h"
#include "slurm/commands/scontrol_show.h"
#include "slurm/display/format.h"

namespace xce::slurm {
namespace {

int run(const Given& given) {
  if (given.words.empty()) return complain("name what to do: show, hold, release, update, ...");
  const std::string& what = given.words[0];
  const std::vector<std::string> rest(given.words.begin() + 1, given.words.end());
  if (same_name(what, "show")) return scontrol_show(given, rest);
  if (same_name(what, "ping")) return scontrol_ping();
  if (same_name(what, "version")) return cli::print("slurm 22.05.8\n"), 0;
  if (const auto code = scontrol_change(what, rest)) return *code;
  cli::write_all(2, "invalid keyword: " + what + "\n");
  return 1;
}

}  // namespace

Command scontrol() {
  constexpr Option::Value kNo = Option::kNo, kNeeded = Option::kNeeded;
  constexpr Effect kHonoured = Effect::kHonoured, kHarmless = Effect::kHarmless;
  Command command{
      "scontrol",
      {
          {"all", 'a', kNo, kHarmless, "ALL", "no queue is hidden"},
          {"clusters", 'M', kNeeded, kHarmless, "", "there is one"},
          {"details", 'd', kNo, kHonoured, "", "show more of jobs"},
          {"federation", 0, kNo, kHarmless, "FEDERATION", "there is one cluster"},
          {"future", 'F', kNo, kHarmless, "FUTURE", "hosts that are to come are not known"},
          {"hide", 0, kNo, kHarmless, "", "no queue is hidden"},
          {"local", 0, kNo, kHarmless, "LOCAL", "there is one cluster"},
          {"oneliner", 'o', kNo, kHonoured, "", "a line for each thing"},
          {"quiet", 'Q', kNo, kHonoured, "", "say only what went wrong"},
          {"sibling", 0, kNo, kHarmless, "SIBLING", "there is one cluster"},
          {"uid", 'u', kNeeded, Effect::kRefused, "", "run the command as that user: sudo -u USER"},
          {"verbose", 'v', kNo, kHarmless, "", "nothing more is said"},
      },
      run};
  command.variables = "SCONTROL_";
  command.words = "COMMAND [...]";
  return command;
}

}  // namespace xce::slurm
