// xce_step: stands between the shepherd and the tasks of a step. It gives them ranks, pipes or a
// terminal, processors and PMI, and connects them with the command that a person started
// (model/stream/messages.h). It runs as the job's user, inside the job's limits.
//
//   xce_step [--label] [--pty=ROWSxCOLUMNS] [--mpi=none|pmi|pmix] [--no-bind] [--gpus=N]
//            [--gpu-bind=HOW] [--cpu-bind=HOW] [--order=ORDER] [--limits=LIST] [--prolog=PROGRAM]
//            [--epilog=PROGRAM] [--keep-sizes] [--sort-hosts] [--remap-root] -- COMMAND
//   xce_step --hold
//   xce_step --idle    does nothing until it is killed: the process of an ssh step
//
// The shepherd tells the rest by variables: XCE_STEP_TASKS ("2(x3),1": tasks on each host of the
// job), XCE_HOST_INDEX (which of them this is), XCE_STEP_CYCLIC, XCE_NODELIST, XCE_CORES. To try it:
//
//   XCE_STEP_TASKS=2 xce_step --label -- sh -c 'echo $XCE_RANK'
#include <signal.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cstdlib>
#include <iostream>
#include <string_view>

#include "worker/step/plan.h"
#include "worker/step/step.h"

int main(int argc, char** argv) {
  while (argc == 2 && std::string_view(argv[1]) == "--idle") pause();
  const auto plan = xce::worker::read_plan({argv + 1, argv + argc}, ::getenv);
  if (!plan.ok()) {
    std::cerr << "xce_step: " << plan.status().message() << "\n";
    return 2;
  }
  if (plan->hold) return xce::worker::hold_allocation(*plan);
  const int status = xce::worker::run_step(*plan);
  if (!WIFSIGNALED(status)) return WEXITSTATUS(status);
  // Ends as the task did, whose core file is enough.
  prctl(PR_SET_DUMPABLE, 0);
  const int number = WTERMSIG(status);
  signal(number, SIG_DFL);
  sigset_t only;
  sigemptyset(&only);
  sigaddset(&only, number);
  sigprocmask(SIG_UNBLOCK, &only, nullptr);
  raise(number);
  return 128 + number;
}
