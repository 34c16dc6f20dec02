// The job directories of this host, as the worker sees them: made, read, given orders, removed.
// See shepherd/job_files.h for what lies in a directory. I/O.
// prepare, create and remove belong to one thread; the rest is thread safe.
#ifndef XCE_WORKER_AGENT_JOB_STORE_H_
#define XCE_WORKER_AGENT_JOB_STORE_H_

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "model/types/job.h"
#include "worker/gpu/gpu_inventory.h"
#include "worker/agent/users.h"
#include "worker/lifecycle/job_host.h"
#include "worker/lifecycle/lifecycle.h"
#include "worker/gpu/gpus.h"
#include "worker/common/job_files.h"

namespace xce::worker {

// What is the same for every job of this host.
struct JobSettings {
  std::vector<std::string> cgroups;  // parents for the jobs' control groups
  bool limit_cpus = false;           // to what they asked for, where a control group can
  uint32_t max_processes = 0;        // of a job at once; 0: any
  bool limit_memory = true;
  bool no_new_privs = false;                  // set-user-id programs give them nothing
  std::string pam_service;                    // of a session around each job; "": none
  std::vector<std::string> launcher_cgroups;  // for the launcher and shepherds; none: the worker's
  GpuNames gpu_names = GpuNames::kNumbers;
  bool isolates_gpus = false;                 // the kernel can close devices to a job
  std::string private_tmp;                    // parent of the jobs' private directories; "": none
  std::string tmp_parent = "/tmp";            // of the jobs' TMPDIRs, without private_tmp
  std::shared_ptr<GpuInventory> gpus;         // null: none
  std::string container_runtime, container_dir;
  uint32_t processes_per_extra_cpu = 0;  // added to max_processes for each CPU after the first
  std::string worker_tag;                // see former_jobs.h; "": none

  // As whom jobs run: each as its submitter, whom this finds; or all as one user; or, with neither,
  // as this process.
  std::shared_ptr<UserDirectory> submitters;
  std::optional<UserOnHost> all_as;
  std::string only_user;         // with neither: the one submitter whose jobs run; "": any
  uint32_t min_uid = 1000;       // of submitters, but for root
  bool allow_root_jobs = false;  // of submitters
};

// Why this host runs no jobs of this submitter, in words that the submitter sees, or "". `user`: as
// the host knows the number that came with the job.
CodedText refusal(const JobSettings& settings, const std::string& host, const JobSpec& spec,
                  const UserOnHost& user);

// The numbers of the GPUs that a job or step has on `host`, in ascending order.
std::vector<uint32_t> gpu_numbers_of(const Job& job, const std::string& host);

class JobStore {
 public:
  JobStore(std::string data_dir, std::string host, JobSettings settings)
      : data_dir_(std::move(data_dir)), host_(std::move(host)), settings_(std::move(settings)) {}

  // Makes DATA, DATA/jobs and the events FIFO.
  absl::Status prepare();
  // What a shepherd is to do for the job. `user`: to run it as; nullopt: as this process. `held`:
  // what the job, or that of the step, has of this host.
  using Held = HeldResources;
  ShepherdSpec spec_of(const Job& job, const std::optional<UserOnHost>& user, Held held) const;
  // Makes the directory of an attempt: spec, script, control FIFO. One that exists unlaunched is
  // made anew.
  absl::Status create(Key key, const ShepherdSpec& spec, const std::string& script);
  Status read_status(Key key) const;
  // DataLoss: the file is missing or damaged. It is not synced, so a power cut can cause that.
  absl::StatusOr<ShepherdSpec> read_spec(Key key) const;
  bool launched(Key key) const;  // its status file exists
  bool alive(Key key) const;     // its shepherd holds the lock
  // Unavailable: the shepherd does not listen yet, or no more.
  absl::Status send(const Order& order) const;
  // Removes the directory, or keeps it, emptied, for a later job: making and removing files costs
  // more than all else in a short job's life.
  void remove(Key key);
  std::vector<Key> scan() const;

  std::string events_fifo() const { return data_dir_ + "/" + kEventsFifo; }
  const std::string& data_dir() const { return data_dir_; }

 private:
  std::string dir(Key key) const { return data_dir_ + "/jobs/" + dir_name(key.job, key.attempt); }

  std::string spare_dir(uint64_t n) const { return data_dir_ + "/spare/" + std::to_string(n); }
  bool keep_spare(Key key);

  const std::string data_dir_, host_;
  const JobSettings settings_;
  std::vector<uint64_t> spares_;  // numbers of the directories kept
  uint64_t next_spare_ = 1;
};

}  // namespace xce::worker

#endif  // XCE_WORKER_AGENT_JOB_STORE_H_
