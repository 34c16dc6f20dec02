// The part of a job's environment that must be its own, whatever was submitted. PURE.
#ifndef XCE_WORKER_SHEPHERD_OWN_VARIABLES_H_
#define XCE_WORKER_SHEPHERD_OWN_VARIABLES_H_

#include <cstdint>
#include <string>
#include <vector>

#include "worker/common/job_files.h"

namespace xce::worker {

// The submitted environment with the task's row of its sample sheet, and without the variables
// that describe the job or task from which it was submitted.
std::vector<std::string> submitted_environment(const ShepherdSpec& spec);

// Whether the job gets Slurm's variables: it asked for them, or it inherited another job's.
bool gets_slurm_variables(const ShepherdSpec& spec);

// Sets the variables of torch.distributed for a job that asked for them. xce_step completes them
// for each task.
void add_rank_variables(const ShepherdSpec& spec, std::vector<std::string>* env);

// This host's location when the job was placed, or "".
std::string own_location(const ShepherdSpec& spec);

// The port of JobOptions::free_port, which the job's steps have too.
void set_port(uint16_t port, ShepherdSpec* spec);
// If the job has a port: sets PORT, and replaces $PORT and ${PORT} in the arguments of its command.
void add_port_variable(const ShepherdSpec& spec, std::vector<std::string>* env);
std::vector<std::string> arguments_with_port(const ShepherdSpec& spec);

}  // namespace xce::worker

#endif  // XCE_WORKER_SHEPHERD_OWN_VARIABLES_H_
