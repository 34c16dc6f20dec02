// xce_pam_session: holds a PAM session open around a job. The shepherd cannot: it is linked
// statically, and PAM loads its modules.
//
//   xce_pam_session JOB_DIR SOCKET GPUS_RULED [CGROUP_PROCS...]
//
// The shepherd's child executes it as root. It opens the session, forks the job's first process
// (start_job.h), waits for that one, closes the session, and ends as the job did. The shepherd
// looks after time limit, lease and kills all the while, and ends this process like any other of
// the job. But KILL comes to it later than to the rest: the session is to be closed.
#include <dlfcn.h>
#include <fcntl.h>
#include <security/pam_appl.h>
#include <signal.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstdlib>
#include <cstring>
#include <iostream>
#include <string>

#include "worker/common/job_files.h"
#include "worker/common/process_tree.h"
#include "worker/shepherd/own_variables.h"
#include "worker/shepherd/start_job.h"
#include "worker/shepherd/stop_signal.h"

namespace xce::worker {
namespace {

constexpr unsigned kCloseSeconds = 10;  // longest time of closing a session
int job_status = 0;                     // as waitpid gave it

// Modules may tell why they refuse. Nobody is there to answer a question.
int converse(int count, const pam_message** messages, pam_response** responses, void* said) {
  for (int i = 0; i < count; ++i) {
    const int style = messages[i]->msg_style;
    if (style != PAM_ERROR_MSG && style != PAM_TEXT_INFO) return PAM_CONV_ERR;
    if (style == PAM_ERROR_MSG)
      *static_cast<std::string*>(said) += messages[i]->msg + std::string(": ");
  }
  *responses = static_cast<pam_response*>(std::calloc(count, sizeof(pam_response)));
  return *responses == nullptr ? PAM_BUF_ERR : PAM_SUCCESS;
}

class Session {
 public:
  // Returns why there is no session, or "".
  std::string open(const ShepherdSpec& spec) {
    const size_t slash = spec.pam_service.rfind('/');
    const bool named = slash == std::string::npos;
    const std::string dir = named ? "" : spec.pam_service.substr(0, slash);
    const std::string service = named ? spec.pam_service : spec.pam_service.substr(slash + 1);
    // Looked up at run time, so that this program also starts with the PAM 1.3 of RHEL 8.
    const auto start_in_dir =
        reinterpret_cast<decltype(&pam_start_confdir)>(dlsym(RTLD_DEFAULT, "pam_start_confdir"));
    if (!named && start_in_dir == nullptr)
      return "specifying the PAM service as a path requires Linux-PAM 1.4 or later";
    const char* const user = spec.pam_user.c_str();
    int result = named ? pam_start(service.c_str(), user, &conversation_, &pam_)
                       : start_in_dir(service.c_str(), user, &conversation_, dir.c_str(), &pam_);
    // pam_access and pam_time want to know where somebody comes from.
    if (result == PAM_SUCCESS) result = pam_set_item(pam_, PAM_TTY, "xce");
    if (result == PAM_SUCCESS) result = pam_acct_mgmt(pam_, 0);
    if (result == PAM_SUCCESS) result = pam_setcred(pam_, PAM_ESTABLISH_CRED);
    if (result == PAM_SUCCESS) result = pam_open_session(pam_, 0);
    if (result == PAM_SUCCESS) return "";
    std::string reason = said_ + pam_strerror(pam_, result);
    if (pam_ != nullptr) pam_end(pam_, result);
    std::replace_if(
        reason.begin(), reason.end(), [](char c) { return c < ' ' || c > '~'; }, ' ');
    return reason;
  }

  // The session's variables replace what was submitted, PATH apart: a user's programs are found by
  // it.
  void add_environment(std::vector<std::string>* env) const {
    char** const variables = pam_getenvlist(pam_);
    for (char** entry = variables; entry != nullptr && *entry != nullptr; ++entry) {
      const std::string variable = *entry, begin = variable.substr(0, variable.find('=') + 1);
      const auto is_it = [&](const std::string& e) {
        return e.compare(0, begin.size(), begin) == 0;
      };
      if (begin == "PATH=" && std::any_of(env->begin(), env->end(), is_it)) continue;
      env->erase(std::remove_if(env->begin(), env->end(), is_it), env->end());
      env->push_back(variable);
    }
  }

  void close() {
    const int result = pam_close_session(pam_, PAM_SILENT);
    pam_setcred(pam_, PAM_DELETE_CRED | PAM_SILENT);
    if (pam_ != nullptr) pam_end(pam_, result);
  }

 private:
  std::string said_;
  const pam_conv conversation_{&converse, &said_};
  pam_handle_t* pam_ = nullptr;
};

// Also a signal handler.
[[noreturn]] void end_like_job(int = 0) {
  if (!WIFSIGNALED(job_status)) _exit(WEXITSTATUS(job_status));
  const int sig = WTERMSIG(job_status);
  prctl(PR_SET_DUMPABLE, 0);  // the job's core file is enough
  signal(sig, SIG_DFL);
  sigset_t only;
  sigemptyset(&only);
  sigaddset(&only, sig);
  raise(sig);
  sigprocmask(SIG_UNBLOCK, &only, nullptr);
  _exit(128 + sig);
}

// A module that hangs there does not keep the job from its end.
void close_in_time(Session* session) {
  signal(SIGALRM, SIG_IGN);  // forgets one that was for the job
  signal(SIGALRM, &end_like_job);
  sigset_t only;
  sigemptyset(&only);
  sigaddset(&only, SIGALRM);
  sigprocmask(SIG_UNBLOCK, &only, nullptr);
  alarm(kCloseSeconds);
  session->close();
}

// pam_limits may lower the number of processes. It does not raise the worker's own limit, which
// stands where no control group does.
void keep_process_limit(const rlimit& before) {
  rlimit now{};
  if (getrlimit(RLIMIT_NPROC, &now) != 0) return;
  now.rlim_cur = std::min(now.rlim_cur, before.rlim_cur);
  now.rlim_max = std::min(now.rlim_max, before.rlim_max);
  setrlimit(RLIMIT_NPROC, &now);
}

[[noreturn]] void hold_session(const std::string& job_dir, int socket, bool gpus_ruled,
                               const std::vector<std::string>& cgroup_procs) {
  const pid_t shepherd = getppid();
  fcntl(socket, F_SETFD, FD_CLOEXEC);
  ShepherdSpec spec;
  if (!decode_spec(read_small_file(job_dir + "/" + kSpecFile), &spec))
    refuse_session(socket, "the worker's file " + job_dir + "/" + kSpecFile + " cannot be read");
  if (const char* const port = std::getenv("PORT"))
    set_port(static_cast<uint16_t>(std::strtoul(port, nullptr, 10)), &spec);
  rlimit processes{RLIM_INFINITY, RLIM_INFINITY};
  getrlimit(RLIMIT_NPROC, &processes);
  Session session;
  if (const std::string reason = session.open(spec); !reason.empty())
    refuse_session(socket, reason);
  session.add_environment(&spec.env);
  if (spec.job.spec.options->launch == Launch::kTasks)
    spec.env.push_back(std::string(kShepherdVariable) + "=" + std::to_string(shepherd));
  keep_process_limit(processes);

  // Signals are for the job. They come to all its processes, this one included.
  sigset_t all;
  sigfillset(&all);
  sigprocmask(SIG_SETMASK, &all, nullptr);
  prctl(PR_SET_PDEATHSIG, SIGKILL);  // again: the kernel forgets it when a module changes its user
  const pid_t self = getpid(), job = getppid() == shepherd ? fork() : -1;
  if (job == 0) {
    setpgid(0, 0);
    become_job({spec, job_dir, gpus_ruled, cgroup_procs, self, socket});
  }
  if (job < 0) {
    const std::string reason = std::string("cannot start a process: ") + std::strerror(errno);
    session.close();
    refuse_session(socket, reason);
  }
  close(socket);  // the shepherd takes its end for the job's start
  while (waitpid(job, &job_status, 0) < 0 && errno == EINTR) continue;
  close_in_time(&session);
  end_like_job();
}

}  // namespace
}  // namespace xce::worker

int main(int argc, char** argv) {
  if (argc < 4) {
    std::cerr << "xce_pam_session is started by the worker, not by hand; see the --pam option in "
                 "xcecd --help\n";
    return 2;
  }
  xce::worker::hold_session(argv[1], std::atoi(argv[2]), std::strcmp(argv[3], "1") == 0,
                            {argv + 4, argv + argc});
}
