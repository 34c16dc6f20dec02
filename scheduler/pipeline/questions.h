// Answers what people ask the active scheduler; docs/reference/c-api.md lists the questions.
//
// One thread of its own, which rests after each answer: they delay passes, and
// anybody may ask. Users take turns, so one user's questions delay another's by one answer.
#ifndef XCE_SCHEDULER_PIPELINE_QUESTIONS_H_
#define XCE_SCHEDULER_PIPELINE_QUESTIONS_H_

#include <condition_variable>
#include <cstdint>
#include <functional>
#include <list>
#include <mutex>
#include <string>

#include "libxce/client/link.h"
#include "model/json/json.h"
#include "model/types/push.h"
#include "scheduler/pipeline/latest_plan.h"
#include "scheduler/pipeline/shared_view.h"
#include "scheduler/pipeline/statistics.h"
#include "scheduler/policy/explain/estimate.h"

namespace xce::sched {

class Questions {
 public:
  using Clock = std::function<int64_t()>;  // milliseconds since the epoch

  // `status`: the answer to "status". All must outlive it.
  Questions(client::Link* link, SharedView* shared, const EstimateLimits& limits, Clock now_ms,
            std::function<std::string()> status);

  // From any thread. A question gets no answer if 100 of its user are waiting, or 1,000 in all.
  void ask(SchedAdmin question);
  // Any thread. While the view is incomplete, only "status" is answered, and the others wait.
  void set_view_complete(bool is_complete);
  // Works until stop(). Call on one thread.
  void run();
  void stop();  // any thread
  // Both must outlive this object. Call these before run().
  void set_statistics(const Statistics* statistics) { statistics_ = statistics; }
  void set_plan(const LatestPlan* plan) { plan_ = plan; }

 private:
  // Waits for the next question of someone other than `last_user`, if there is any, and returns it
  // with all equal ones. Empty: stopped.
  std::list<SchedAdmin> take_turn(const std::string& last_user);
  // Each answer leaves out what is hidden from the viewer.
  void answer(const SchedAdmin& question, OutputChunk* reply);
  std::string priorities(const Viewer& viewer);
  std::string plan(const Viewer& viewer);
  // The page that follows the row whose cursor is `after`; the first page if that is empty.
  std::string shares(const Viewer& viewer, const std::string& after);

  client::Link* const link_;
  SharedView* const shared_;
  const EstimateLimits limits_;
  const Clock now_ms_;
  const std::function<std::string()> status_;
  std::mutex mutex_;  // guards waiting_, is_view_complete_ and stopped_
  std::condition_variable changed_;
  std::list<SchedAdmin> waiting_;
  bool is_view_complete_ = true;
  bool stopped_ = false;
  const Statistics* statistics_ = nullptr;
  const LatestPlan* plan_ = nullptr;
};

}  // namespace xce::sched

#endif  // XCE_SCHEDULER_PIPELINE_QUESTIONS_H_
