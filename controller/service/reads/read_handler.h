// Answers a read from the state (reads.h), the archive of ended jobs, or a daemon.
// The caller has already waited for a barrier if the read needs one. Thread: the consensus thread.
#ifndef XCE_CONTROLLER_SERVICE_READS_READ_HANDLER_H_
#define XCE_CONTROLLER_SERVICE_READS_READ_HANDLER_H_

#include <vector>

#include "controller/history/archive.h"
#include "controller/service/connections.h"
#include "controller/service/reads/archive_turns.h"
#include "controller/service/reads/archived_records.h"
#include "controller/service/reads/daemon_queries.h"
#include "controller/service/reads/estimates.h"
#include "controller/service/reads/reads.h"
#include "controller/service/reads/start_waits.h"
#include "controller/service/replies.h"
#include "controller/service/request.h"
#include "controller/service/time/timekeeper.h"
#include "controller/state/state.h"

namespace xce::service {

class ReadHandler {
 public:
  // `archive` may be null.
  ReadHandler(const state::State* state, history::Archive* archive, const Connections* connections,
              DaemonQueries* daemons, Replies* replies, const Timekeeper* time)
      : state_(state),
        has_archive_(archive != nullptr),
        connections_(connections),
        daemons_(daemons),
        replies_(replies),
        time_(time),
        archive_turns_(archive) {}

  // Answers now, or when the archive or a daemon has answered.
  void answer(const Request& request);
  // Whether the request must wait for archived records. If so, it is moved into `done` later.
  bool awaits_archived_records(Request& request, ArchivedDone done);
  // Whether no read waits for the archive.
  bool idle() const { return archive_turns_.idle(); }

  // Stores the active scheduler's estimated start times, which are added to pending jobs.
  void set_estimates(const EstimateList& list) {
    if (list.epoch == state_->scheduler().epoch) estimates_.take(list);
  }
  // Drops the estimates of jobs that are no longer pending.
  void on_events(absl::Span<const Event> events) { estimates_.forget(events); }
  void clear_estimates() { estimates_.clear(); }
  StartWaitTable& start_waits() { return start_waits_; }

 private:
  void answer_with_archive(const Request& request, StateRows rows);
  void answer_output(const Request& request);

  const state::State* const state_;
  const bool has_archive_;
  const Connections* const connections_;
  DaemonQueries* const daemons_;
  Replies* const replies_;
  const Timekeeper* const time_;
  ArchiveTurns archive_turns_;
  Estimates estimates_;
  StartWaitTable start_waits_;
};

}  // namespace xce::service

#endif  // XCE_CONTROLLER_SERVICE_READS_READ_HANDLER_H_
