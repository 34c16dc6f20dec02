// PMIx, by which programs of Open MPI meet when no mpirun has started them. Its library has threads
// and is on few hosts: so it is in a part of its own, xce_pmix.so, which --mpi=pmix loads.
#ifndef XCE_WORKER_STEP_PMIX_H_
#define XCE_WORKER_STEP_PMIX_H_

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "model/stream/mpi_watch.h"
#include "worker/step/plan.h"

namespace xce::worker {

class PmixServer {
 public:
  struct Abort {
    uint32_t rank = 0;
    int code = 0;
  };

  struct PhaseChange {
    uint32_t rank = 0;
    stream::MpiPhase phase = stream::MpiPhase::kUnused;
  };
  // A message between the servers of two hosts.
  struct Letter {
    uint32_t host = 0;  // the other one
    stream::GroupData data;
  };

  virtual ~PmixServer() = default;
  // What the n-th task here finds in its environment, "KEY=VALUE".
  virtual std::vector<std::string> variables(size_t task) = 0;
  // Readable when a take function has something. take_part() resets it, so call that first.
  virtual int fd() const = 0;
  // All tasks here wait for those of the other hosts, and tell them this. Once.
  virtual std::optional<std::string> take_part() = 0;
  // A task asks that all end. Told once.
  virtual std::optional<Abort> take_abort() = 0;
  // What all hosts have told. The tasks go on.
  virtual void all_met(std::string_view parts) = 0;
  // This host's parts of operations among some hosts. Each is answered by group_done().
  virtual std::vector<stream::GroupData> take_group_parts() = 0;
  virtual void group_done(const stream::GroupData& result) = 0;
  // Tasks that have connected or finalized, in order.
  virtual std::vector<PhaseChange> take_phases() = 0;
  // Requests for the data of other hosts' tasks, and answers to theirs. Each goes to receive() there.
  virtual std::vector<Letter> take_letters() = 0;
  virtual void receive(const Letter& letter) = 0;
  // Text for the step's standard error.
  virtual std::string take_errors() = 0;
  // In a step on several hosts, a task waits in its abort until this call. If it exited at once,
  // its peers would abort too, and their code could reach the command first.
  virtual void release_aborting_tasks() = 0;
};

// Loads the part that lies beside this program. Null: *error says why not.
std::unique_ptr<PmixServer> load_pmix(const Plan& plan, std::string* error);

// What the part exports, as xce_open_pmix.
using OpenPmix = PmixServer*(const Plan& plan, std::string* error);

}  // namespace xce::worker

#endif  // XCE_WORKER_STEP_PMIX_H_
