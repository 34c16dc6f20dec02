// Runs the pools in the active scheduler: plans, writes the intents, calls the providers and writes
// what they answered. It has one thread of its own, and one for each call. It places the jobs on a copy
// of the view, so neither a broken provider nor a plan delays a start.
#ifndef XCE_SCHEDULER_PIPELINE_POOL_DRIVER_H_
#define XCE_SCHEDULER_PIPELINE_POOL_DRIVER_H_

#include <atomic>
#include <condition_variable>
#include <cstdint>
#include <functional>
#include <list>
#include <mutex>
#include <optional>
#include <thread>
#include <utility>
#include <vector>

#include "common/base/log.h"
#include "libxce/client/link.h"
#include "scheduler/pipeline/provider.h"
#include "scheduler/pipeline/scheduler_session.h"
#include "scheduler/pipeline/shared_view.h"
#include "scheduler/pools/keeper.h"
#include "scheduler/pools/planner.h"

namespace xce::sched {

struct PoolOptions {
  Provider* provider = nullptr;  // must outlive the driver; null: pools are not run
};

class PoolDriver {
 public:
  using Clock = std::function<int64_t()>;  // milliseconds since the epoch

  // All must outlive it.
  PoolDriver(client::Link* link, const SchedulerSession* session, SharedView* shared,
             const PoolOptions& options, const PassOptions& round, Clock now_ms, LogFn log);

  // Works until stop(), and then waits for the calls. Call it on one thread.
  void run();
  void stop();  // any thread
  void wake();  // any thread: the view has changed

 private:
  struct Running {
    ProviderCall call;
    std::optional<ProviderAnswer> answer;  // guarded by mutex_
    std::thread thread;
  };

  bool rest(int64_t at_least_ms);  // false: stopped
  void collect_answers();
  bool turn(uint64_t epoch);
  std::vector<PoolRecord> records();
  void launch(ProviderCall call);
  HostDemand demand(uint64_t retake);
  std::vector<InstanceChange> plan(uint64_t epoch);
  bool publish(uint64_t epoch, const std::vector<InstanceChange>& changes);

  client::Link* const link_;
  const SchedulerSession* const session_;
  SharedView* const shared_;
  Provider* const provider_;
  const Clock now_ms_;
  const LogFn log_;

  PlanOptions plan_options_;
  Keeper keeper_;
  std::list<Running> running_;
  std::pair<uint64_t, uint64_t> connection_;  // the epoch and the link's generation
  int64_t next_plan_ms_ = 0;
  bool plan_due_ = false;   // a plan had to be put off
  bool is_paused_ = false;  // by a refusal of the primary, which has been logged

  std::mutex mutex_;
  std::condition_variable changed_;
  bool woken_ = false;
  std::atomic<bool> stop_{false};
};

}  // namespace xce::sched

#endif  // XCE_SCHEDULER_PIPELINE_POOL_DRIVER_H_
