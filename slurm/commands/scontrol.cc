// scontrol: the cluster's things, one by one.
#include <unistd.h>

#include <algorithm>
#include <iostream>
#include <string>
#include <vector>

#include "absl/strings/ascii.h"
#include "frontend/session/terminal.h"
#include "slurm/commands.h"
#include "slurm/commands/scontrol_change.h"
#include "slurm/commands/scontrol_json.h"
#include "slurm/commands/scontrol_local.h"
#include "slurm/commands/scontrol_show.h"
#include "slurm/commands/scontrol_token.h"
#include "slurm/display/format.h"
#include "slurm/display/print_json.h"
#include "slurm/imitated_release.h"

namespace xce::slurm {
namespace {

constexpr char kScontrolCommands[] = R"(
Without a command, scontrol reads commands from standard input.

Valid <COMMAND> values are:
  completing                      list the jobs that are being stopped
  create KEY=VALUE...             create a partition or reservation
  delete KEY=NAME                 delete a partition or reservation, e.g. PartitionName=debug
  help                            print this help
  hold JOBS, uhold JOBS           keep pending jobs from starting
  listpids [JOB[.STEP]] [HOST]    list the job processes on this host
  pidinfo PID                     print which job a process belongs to, and the job's time left
  ping                            print the primary controller
  quit, exit                      stop reading commands
  reboot [OPTION...] NODES|ALL    reboot idle nodes: ASAP, nextstate=RESUME|DOWN, reason=TEXT
  cancel_reboot NODES|ALL         cancel the reboots that have not begun
  reconfigure                     has no effect; accepted for compatibility with Slurm
  release JOBS                    let held jobs start
  requeue JOBS                    put jobs back in the queue to run again
  requeuehold JOBS                requeue jobs and hold them
  show ENTITY [NAME]              show a job, step, node, partition or reservation
  show config|licenses|assoc_mgr  show the settings, licenses or budgets
  show hostnames LIST             print one host name per line
  show hostlist[sorted] NAMES     combine host names into ranges
  suspend JOBS, resume JOBS       pause running jobs, or resume paused jobs
  token [username=U] [lifespan=S] print a token for the REST API, valid for 1800 seconds by default
  top JOBS                        move jobs ahead of the same user's other jobs
  update KEY=VALUE...             change a job, step, node or partition, e.g. JobId=17 Nice=5
  version                         print the Slurm version that this command emulates
  write batch_script JOB [FILE]   save the script of a job
  write config [FILE]             save the settings, hosts and queues as a slurm.conf
  !!                              repeat the previous command
)";

int run_one(const Given& given) {
  const std::string& what = given.words[0];
  const std::vector<std::string> rest(given.words.begin() + 1, given.words.end());
  const auto is = [&what](const char* verb, size_t letters) {
    return what.size() >= letters && begins_with(verb, what);
  };
  if (wants_json(given)) {
    if (is("show", 3)) return scontrol_show_json(given, rest);
    if (is("ping", 3)) return scontrol_ping_json(given);
    return complain("--json applies only to show and ping");
  }
  if (is("token", 3)) return scontrol_token(rest);
  if (is("show", 3)) return scontrol_show(given, rest);
  if (is("ping", 3)) return scontrol_ping();
  if (is("version", 4)) return print_version();
  if (is("help", 2)) return cli::print(help_text(scontrol()) + kScontrolCommands), 0;
  if (is("completing", 2)) return scontrol_completing();
  if (is("listpids", 1)) return scontrol_listpids(rest);
  if (is("pidinfo", 3)) return scontrol_pidinfo(rest);
  if (const auto code = scontrol_change(what, rest)) return *code;
  cli::write_all(2, "invalid keyword: " + what + "\n");
  return 1;
}

// Reads commands from standard input. Returns the highest exit code.
int run_lines(Given given) {
  int code = 0;
  for (std::string line;;) {
    if (::isatty(0) == 1) cli::print("scontrol: ");
    if (!std::getline(std::cin, line)) return code;
    const auto words = cli::split_words(line);
    if (!words.ok()) code = complain(std::string(words.status().message()));
    if (!words.ok() || words->empty()) continue;
    if ((*words)[0] != "!!" || given.words.empty()) given.words = *words;
    const std::string what = absl::AsciiStrToLower(given.words[0]);
    if (what == "exit" || what == "quit") return code;
    bool option = false;
    for (const char* const name : {"all", "details", "hide", "oneliner", "quiet", "verbose"})
      option = option || what == name;
    if (option)
      given.add(what);
    else
      code = std::max(code, run_one(given));
  }
}

int run(const Given& given) { return given.words.empty() ? run_lines(given) : run_one(given); }

}  // namespace

Command scontrol() {
  constexpr Option::Value kNo = Option::kNo, kNeeded = Option::kNeeded;
  constexpr Effect kHonoured = Effect::kHonoured, kHarmless = Effect::kHarmless;
  Command command{
      "scontrol",
      {
          {"all", 'a', kNo, kHarmless, "ALL", "XCE has no hidden queues"},
          {"clusters", 'M', kNeeded, Effect::kHonoured, "",
           "fail unless this is the cluster's name"},
          {"details", 'd', kNo, kHonoured, "", "show more details of jobs"},
          {"federation", 0, kNo, kHarmless, "FEDERATION", "XCE has only one cluster"},
          {"future", 'F', kNo, kHarmless, "FUTURE", "XCE has no hosts in the FUTURE state"},
          {"hide", 0, kNo, kHarmless, "", "XCE has no hidden queues"},
          kJsonOption,
          {"local", 0, kNo, kHarmless, "LOCAL", "XCE has only one cluster"},
          {"oneliner", 'o', kNo, kHonoured, "", "print one line per record"},
          {"quiet", 'Q', kNo, kHonoured, "", "print only errors"},
          {"sibling", 0, kNo, kHarmless, "SIBLING", "XCE has only one cluster"},
          {"uid", 'u', kNeeded, Effect::kRefused, "",
           "to act as another user, run the command with sudo -u USER"},
          {"verbose", 'v', kNo, kHonoured, "", "print the options in effect"},
          kYamlOption,
      },
      run};
  command.variables = "SCONTROL_";
  command.words = "[<COMMAND>]";
  return command;
}

}  // namespace xce::slurm
