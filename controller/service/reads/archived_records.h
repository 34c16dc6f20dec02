// Finds the archived records that a requeue names, and adds them to its request, so that they reach
// every controller through the log. Thread: the consensus thread.
#ifndef XCE_CONTROLLER_SERVICE_READS_ARCHIVED_RECORDS_H_
#define XCE_CONTROLLER_SERVICE_READS_ARCHIVED_RECORDS_H_

#include <functional>
#include <vector>

#include "controller/service/reads/archive_turns.h"
#include "controller/service/request.h"
#include "controller/state/state.h"

namespace xce::service {

// The jobs of a requeue with a precondition that have left the state, sorted. Empty for any other
// request, and once add_archived_records() is done with it.
std::vector<JobId> archived_ids_of(const state::State& state, const Request& request);

// Reads them page by page. `done` gets the request, and why it must be refused, if it must.
using ArchivedDone = std::function<void(Request request, CodedText refusal)>;
void add_archived_records(const state::State& state, ArchiveTurns* archive, Request request,
                          std::vector<JobId> ids, ArchivedDone done);

// The history still has the old row of a requeued job. This replaces such rows by what the state has.
void replace_outdated_rows(const state::State& state, const JobFilter& filter,
                           std::vector<Job>* rows);

}  // namespace xce::service

#endif  // XCE_CONTROLLER_SERVICE_READS_ARCHIVED_RECORDS_H_
