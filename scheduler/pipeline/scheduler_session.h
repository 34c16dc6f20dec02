// This scheduler as a member of the cluster: keeps the view in step with the controllers' state,
// and knows whether this scheduler is the active one.
//
// One thread runs it, any may ask it. After a failover the reflector joins again. The session then
// resumes the events where they stopped (event_cursor.h), and loads the state only if the primary
// no longer has them. The epoch, standing by and taking over are this class's own.
#ifndef XCE_SCHEDULER_PIPELINE_SCHEDULER_SESSION_H_
#define XCE_SCHEDULER_PIPELINE_SCHEDULER_SESSION_H_

#include <atomic>
#include <cstdint>
#include <functional>
#include <mutex>
#include <optional>
#include <string>

#include "common/base/log.h"
#include "libxce/client/link.h"
#include "libxce/client/reflector.h"
#include "scheduler/pipeline/clock_watch.h"
#include "scheduler/pipeline/event_cursor.h"
#include "scheduler/pipeline/shared_view.h"

namespace xce::sched {

struct SessionOptions {
  int hello_ms = 500;  // between hellos; as often a standby asks whether anybody is active
  uint32_t page_rows = 1000;
  size_t past_jobs = 1000;  // that ended lately, read once at the start; 0: none
};

class SchedulerSession : public client::Reflector::Member {
 public:
  using Clock = std::function<int64_t()>;  // milliseconds since the epoch
  struct Handlers {
    std::function<void(Index, Event)> event;   // for the view; on libxce's thread
    std::function<void()> replan;              // the view has changed as a whole
    std::function<void(SchedAdmin)> question;  // of an administrator; on libxce's thread
    std::function<void()> synced = [] {};      // the view has caught up; decisions wait for it
    std::function<void(const Policy&)> loaded = [](const Policy&) {};  // before it is in the view
  };

  SchedulerSession(client::Link* link, SharedView* shared, const SessionOptions& options,
                   Clock now_ms, Handlers handlers, LogFn log);

  // Works until stop(). A call in flight is ended by the link's owner.
  void run();
  void stop() { reflector_.stop(); }
  // Joins and takes the state if that is due, on this thread; for tests.
  int sync() { return reflector_.sync(); }
  // Joins again, to become the active one: its epoch is over, or the active one does not work.
  void rejoin();

  // True once the state was taken for the first time.
  bool ready() const { return ready_; }
  int joins() const { return joins_; }
  // How often the view was kept instead of being loaded again.
  int resumes() const { return resumes_; }
  // The epoch to decide in. Nothing while standing by, and after a join until events flow without a
  // gap and the view has reached the start of the epoch.
  std::optional<uint64_t> deciding_epoch() const;
  // Whether a decision of this epoch may still be published.
  bool may_publish(uint64_t epoch) const;
  bool active() const;
  uint64_t epoch() const;
  // Joined, with the state taken, while another one is active.
  bool standing_by() const;
  // It is known that another scheduler has taken over since this one joined.
  bool overtaken() const;
  // The controllers' log lacks entries that this scheduler has seen under the same cluster ID.
  bool is_log_outdated() const;

  // ---- Reflector::Member
  int hello(bool* joined) override;
  int join(Index* revision) override;
  int take_state(Index from) override;
  void in_step(Index revision) override;
  void event(Index revision, Push push) override;

 private:
  void scheduler_is(const SchedulerChanged& changed);
  void follow_cluster(const xce_hello_t& hello);
  void forget_cluster();
  int pause_events();
  int resume_events();
  int load_state();
  void take_past();

  client::Link* const link_;
  SharedView* const shared_;
  const SessionOptions options_;
  const Clock now_ms_;
  const Handlers handlers_;
  const LogFn log_;
  client::Reflector reflector_;
  ClockWatch clock_watch_;
  bool past_taken_ = false;
  uint64_t cluster_id_ = 0;  // of the latest hello
  std::atomic<bool> ready_{false};
  std::atomic<int> joins_{0}, resumes_{0};

  mutable std::mutex mutex_;  // guards the rest
  uint64_t epoch_ = 0;
  uint64_t newest_epoch_ = 0;  // heard of
  Index lost_position_ = 0;    // how far the log had come before it became outdated; 0: it is not
  bool active_ = false;
  bool current_ = false;  // the view is that of the connection that joined
  bool rejoin_ = false;   // joins again, not only because nobody is active
  EventCursor cursor_;
};

}  // namespace xce::sched

#endif  // XCE_SCHEDULER_PIPELINE_SCHEDULER_SESSION_H_
