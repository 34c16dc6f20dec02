// The worker's side of pam_xce.so: decides whether a user may log in, and moves the login into the
// user's newest running job on this host.
//
// Logins live in the cgroup of a step named "ssh", which the worker submits at the first login and
// which lasts as long as the job. That step's shepherd limits, suspends and kills them like any
// other process of the job, also on hosts where the job runs nothing else and while the worker is
// down.
//
// One thread serves the requests in turn, so two logins never submit two steps.
#ifndef XCE_WORKER_SSH_SSH_LOGINS_H_
#define XCE_WORKER_SSH_SSH_LOGINS_H_

#include <sys/types.h>

#include <string>
#include <thread>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "common/base/unique_fd.h"
#include "libxce/client/link.h"
#include "worker/agent/job_store.h"

namespace xce::worker {

class SshLogins {
 public:
  SshLogins(const std::string& data_dir, std::string host, client::Link* link);
  // Stop the link first: that ends the request in progress.
  ~SshLogins() { stop(); }

  // Listens on DATA/ssh.sock, which only this process's user can open.
  absl::Status start();
  void stop();

 private:
  using Packets = std::vector<std::string>;

  void serve(int fd);
  absl::StatusOr<Packets> answer(const std::string& request, pid_t sender);
  absl::StatusOr<std::vector<Job>> list_jobs(const std::string& user);
  absl::StatusOr<JobId> submit_step(const Job& job);
  absl::StatusOr<Key> wait_until_running(JobId step);
  absl::StatusOr<Packets> move_into(Key step, pid_t sender);
  absl::Status link_error();

  const JobStore store_;
  const std::string host_;
  client::Link* const link_;
  UniqueFd listener_;
  std::thread thread_;
};

}  // namespace xce::worker

#endif  // XCE_WORKER_SSH_SSH_LOGINS_H_
