// The scheduler's pipeline: events -> planner -> decisions(5) -> publisher.
//
//   planner    owns the view (shared_view.h). It takes in the events, and then runs a pass, each of
//              whose steps becomes a decision of up to 256 jobs. Reasons go when all is quiet.
//   publisher  publishes decisions in order (publisher.h). Runs on the thread that calls run().
// Beside them the session (scheduler_session.h) keeps the view in step with the controllers, the
// estimator (estimator.h) tells when waiting jobs may start, questions.h answers people,
// license_program.h asks the site's licence server, ledger_reader.h reads the usage for fair share,
// pool_driver.h starts and stops hosts, and notifier.h tells of jobs that have ended.
//
// During an outage the publisher retries one decision, five more wait, and the planner holds those
// of one step. It then runs no pass until the cluster is back: nothing is dropped (A3.2).
#ifndef XCE_SCHEDULER_PIPELINE_PIPELINE_H_
#define XCE_SCHEDULER_PIPELINE_PIPELINE_H_

#include <chrono>
#include <condition_variable>
#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <mutex>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "common/base/log.h"
#include "libxce/client/link.h"
#include "scheduler/pipeline/decision.h"
#include "scheduler/pipeline/estimator.h"
#include "scheduler/pipeline/fifo.h"
#include "scheduler/pipeline/ledger_reader.h"
#include "scheduler/pipeline/license_program.h"
#include "scheduler/pipeline/notifier.h"
#include "scheduler/pipeline/pool_driver.h"
#include "scheduler/pipeline/publisher.h"
#include "scheduler/pipeline/questions.h"
#include "scheduler/pipeline/scheduler_session.h"
#include "scheduler/pipeline/shared_view.h"
#include "scheduler/pipeline/statistics.h"
#include "scheduler/policy/explain/reasons.h"
#include "scheduler/policy/pass/pass.h"

namespace xce::sched {

// The deadline of each call. An answer that never comes delays decisions by this long.
inline constexpr int kCallDeadlineMs = 10'000;

struct PipelineOptions {
  size_t decisions_capacity = 5;
  int tick_ms = 1000;          // a round at least this often, should an event have been missed
  int reasons_every_ms = 200;  // between commands of reasons
  int takeover_ms =
      5000;  // a standby takes over when a job that could start has not been started for so long
  int64_t fair_share_half_life_ms = 0;  // 0: no fair share
  OrderSettings order;
  PassOptions round;
  ReasonLimits reasons;
  SessionOptions session;
  PublisherOptions publisher;
  EstimatorOptions estimator;
  LicenseOptions licenses;
  NotifierOptions notifier;
  PoolOptions pools;
  // Gets the cluster's scheduling settings, if it has any. False ends the pipeline. May be null.
  std::function<bool(const Scheduling&)> accepts_settings;
};

class Pipeline {
 public:
  Pipeline(client::Link* link, const PipelineOptions& options, Publisher::Clock now_ms, LogFn log);
  ~Pipeline();

  // Starts the other threads, publishes on this one until stop(), then joins the others.
  void run();
  // Any thread. The link's owner must also end a call in flight.
  void stop();
  bool ready() const { return session_.ready(); }
  int resumes() const { return session_.resumes(); }
  // One line of counters.
  std::string stats() const;
  uint64_t passes() const { return passes_; }
  size_t decisions_queued() const { return decisions_.size(); }
  const PublisherStats& publisher_stats() const { return publisher_.stats(); }
  SharedView* shared_view() { return &shared_; }

 private:
  using Events = std::vector<std::pair<Index, Event>>;  // with their revisions

  void plan();
  Events take_from_inbox(std::unique_lock<std::mutex>* lock);
  void run_pass(uint64_t epoch);
  bool hand_over();
  void explain(uint64_t epoch, bool has_starts);
  void wake();
  void take(Index revision, Event event);
  void offer_settings(const Policy& policy);
  void apply(uint64_t retake, const Events& events);
  void replan();
  std::string status();
  void watch_the_active_one();

  client::Link* const link_;
  const PipelineOptions options_;
  const Publisher::Clock now_ms_;
  const LogFn log_;
  SharedView shared_;
  LedgerReader ledger_;
  SchedulerSession session_;
  Fifo<Decision> decisions_;
  Publisher publisher_;
  Estimator estimator_;
  Statistics statistics_{now_ms_()};
  Questions questions_;
  LicenseProgram licenses_;
  Notifier notifier_;
  PoolDriver pools_;

  // The planner's.
  std::deque<Decision> unsent_;  // for which `decisions_` has had no room
  JobId overdue_job_ = 0;        // what the active scheduler should have started
  int64_t overdue_since_ms_ = 0, quiet_since_ms_ = 0, last_reasons_ms_ = 0;
  std::chrono::steady_clock::time_point next_tick_;

  std::mutex mutex_;  // of what follows
  std::condition_variable inbox_filled_;
  Events inbox_;
  uint64_t inbox_retake_ = 0;                   // SharedView::retake, of all of them
  bool dirty_ = false, is_woken_ = false;
  bool stop_ = false;
  std::atomic<uint64_t> passes_{0};
  std::atomic<int64_t> longest_round_ms_{0};
};

}  // namespace xce::sched

#endif  // XCE_SCHEDULER_PIPELINE_PIPELINE_H_
