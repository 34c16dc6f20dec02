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
#include "slurm/commands/scontrol_local.h"
#include "slurm/commands/scontrol_show.h"
#include "slurm/display/format.h"

namespace xce::slurm {
namespace {

constexpr char kScontrolCommands[] = R"(
Without a command, scontrol reads commands from standard input.

Valid <COMMAND> values are:
  completing                      list the jobs that are being stopped
  create KEY=VALUE...             create a PartitionName= or ReservationName=
  delete KEY=NAME                 delete a PartitionName= or ReservationName=
  help                            print this help
  hold JOBS, uhold JOBS           keep pending jobs from starting
  listpids [JOB[.STEP]] [HOST]    list the job processes on this host
  pidinfo PID                     print the job of a process and its remaining time
  ping                            print the primary controller
  quit, exit                      stop reading commands
  reconfigure                     do nothing, because changes apply immediately
  release JOBS                    let held jobs start
  requeue JOBS                    run jobs again
  requeuehold JOBS                requeue jobs and hold them
  show ENTITY [NAME]              show a job, step, node, partition or reservation
  show config|licenses|assoc_mgr  show the settings, licenses or budgets
  show hostnames LIST             print one host name per line
  show hostlist[sorted] NAMES     combine host names into ranges
  suspend JOBS, resume JOBS       pause and continue running jobs
  top JOBS                        move jobs ahead of their owner's other jobs
  update KEY=VALUE...             change a JobId=, StepId=, NodeName= or PartitionName=
  version                         print the Slurm version that this command follows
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
  if (is("show", 3)) return scontrol_show(given, rest);
  if (is("ping", 3)) return scontrol_ping();
  if (is("version", 4)) return cli::print("slurm 22.05.8\n"), 0;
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
          {"all", 'a', kNo, kHarmless, "ALL", "no queue is hidden"},
          {"clusters", 'M', kNeeded, kHarmless, "", "there is one cluster"},
          {"details", 'd', kNo, kHonoured, "", "show more details of jobs"},
          {"federation", 0, kNo, kHarmless, "FEDERATION", "there is one cluster"},
          {"future", 'F', kNo, kHarmless, "FUTURE", "there are no FUTURE hosts"},
          {"hide", 0, kNo, kHarmless, "", "no queue is hidden"},
          {"local", 0, kNo, kHarmless, "LOCAL", "there is one cluster"},
          {"oneliner", 'o', kNo, kHonoured, "", "print one line per record"},
          {"quiet", 'Q', kNo, kHonoured, "", "print only errors"},
          {"sibling", 0, kNo, kHarmless, "SIBLING", "there is one cluster"},
          {"uid", 'u', kNeeded, Effect::kRefused, "", "run the command as that user: sudo -u USER"},
          {"verbose", 'v', kNo, kHonoured, "", "print the options"},
      },
      run};
  command.variables = "SCONTROL_";
  command.words = "[<COMMAND>]";
  return command;
}

}  // namespace xce::slurm
