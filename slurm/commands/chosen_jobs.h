// The jobs that the filters of a cancellation select, for scancel and the REST API. I/O; the
// session's thread.
#ifndef XCE_SLURM_COMMANDS_CHOSEN_JOBS_H_
#define XCE_SLURM_COMMANDS_CHOSEN_JOBS_H_

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "frontend/session/session.h"
#include "slurm/display/choice.h"
#include "slurm/display/show.h"

namespace xce::slurm {

// Adds the unfinished jobs that `choice` selects from the job or array `of`, or from all if that is
// null. `started` leaves out waiting jobs. The first part of a heterogeneous job represents the
// job; other selected parts go to `later`. Once both lists together are longer than `limit`, they
// may be incomplete.
absl::Status list_chosen_jobs(cli::Session& session, const Choice& choice, const cli::Resolved* of,
                              bool started, std::vector<cli::Resolved>* to,
                              std::vector<NamedPart>* later, size_t limit = SIZE_MAX);

// The same for each of these jobs and arrays, in their order, with few requests.
absl::Status list_chosen_among(cli::Session& session, const Choice& choice,
                               const std::vector<cli::Resolved>& jobs, bool started,
                               std::vector<cli::Resolved>* to, std::vector<NamedPart>* later);

// "17_3" for XCE's "17[3]".
std::string slurm_id(const std::string& job);

}  // namespace xce::slurm

#endif  // XCE_SLURM_COMMANDS_CHOSEN_JOBS_H_
