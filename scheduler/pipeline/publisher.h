// The last stage: publishes decisions in their order.
//
// One thread. A decision is published again and again until it succeeds, is refused, or the
// scheduler stops (A7.1-A7.6); the stop is checked before each attempt, so that stopping costs one
// call at most, however many decisions are queued. A refusal is rolled back in the view and planned
// anew.
#ifndef XCE_SCHEDULER_PIPELINE_PUBLISHER_H_
#define XCE_SCHEDULER_PIPELINE_PUBLISHER_H_

#include <atomic>
#include <condition_variable>
#include <cstdint>
#include <functional>
#include <mutex>
#include <string>
#include <vector>

#include "common/base/log.h"
#include "libxce/client/link.h"
#include "scheduler/pipeline/decision.h"
#include "scheduler/pipeline/fifo.h"
#include "scheduler/pipeline/scheduler_session.h"
#include "scheduler/pipeline/shared_view.h"

namespace xce::sched {

struct PublisherOptions {
  int idle_ms = 100;        // between questions for dependencies that could not be asked
  int first_delay_ms = 20;  // before an extended retry; doubles
  int max_delay_ms = 1000;
  int refused_ms = 100;  // before a refused job is tried again; doubles, up to 10 s
};

struct PublisherStats {
  std::atomic<uint64_t> published{0}, dispatched{0}, evicted{0}, refused{0}, reasons{0}, retries{0},
      dropped{0};
};

class Publisher {
 public:
  using Clock = std::function<int64_t()>;  // milliseconds since the epoch

  Publisher(client::Link* link, SchedulerSession* session, SharedView* shared,
            Fifo<Decision>* decisions, const PublisherOptions& options, Clock now_ms,
            std::function<void()> replan, LogFn log);

  // Works until stop(). Call on one thread.
  void run();
  // Any thread. A call in flight is ended by the link's owner.
  void stop();
  const PublisherStats& stats() const { return stats_; }

 private:
  bool stopped() const { return stop_; }
  void pause(int ms);
  void ask_for_dependencies();
  void ask_for_indices();
  int ask_for(const std::vector<JobId>& ids);
  int ask_for_array(JobId array_id);
  void publish(const Decision& decision);
  void publish_halves(Decision first);
  int attempt(const Decision& decision, Result* result);
  void succeeded(const Decision& decision, const std::vector<int>& item_status, int attempts);
  void refused(const Decision& decision, int rc);
  void drop(const Decision& decision, const char* why);
  void roll_back(const Dispatch& dispatch);
  void undo_evictions_and_reasons(const Decision& decision);

  client::Link* const link_;
  SchedulerSession* const session_;
  SharedView* const shared_;
  Fifo<Decision>* const decisions_;
  const PublisherOptions options_;
  const Clock now_ms_;
  const std::function<void()> replan_;
  const LogFn log_;

  std::mutex mutex_;
  std::condition_variable stopping_;
  std::atomic<bool> stop_{false};
  int stale_in_row_ = 0;
  uint64_t asked_in_ = 0;  // SharedView::retake, of the questions under way
  PublisherStats stats_;
};

}  // namespace xce::sched

#endif  // XCE_SCHEDULER_PIPELINE_PUBLISHER_H_
