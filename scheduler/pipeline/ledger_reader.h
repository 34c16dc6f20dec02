// Copies the usage of fair share from the controllers' ledger into the view.
//
// It has its own thread, and never holds the view's lock during a call. If a read fails, the view
// keeps counting the jobs that it sees.
#ifndef XCE_SCHEDULER_PIPELINE_LEDGER_READER_H_
#define XCE_SCHEDULER_PIPELINE_LEDGER_READER_H_

#include <atomic>
#include <condition_variable>
#include <cstddef>
#include <cstdint>
#include <mutex>

#include "libxce/client/link.h"
#include "scheduler/pipeline/shared_view.h"

namespace xce::sched {

class LedgerReader {
 public:
  // It does nothing if the half-life is 0. Of the jobs that ended before the ledger began, it
  // counts the newest `past_jobs`. The link and the view must outlive it.
  LedgerReader(client::Link* link, SharedView* shared, int64_t half_life_ms, size_t past_jobs)
      : link_(link), shared_(shared), half_life_ms_(half_life_ms), past_jobs_(past_jobs) {}

  // Works until stop(). Call on one thread.
  void run();
  void stop();  // any thread
  // Requests a read soon. Any thread.
  void wake();
  // Call on one thread whenever the view has caught up with the cluster. The first call waits for a
  // read, so that the first round already has the usage.
  void synced();

 private:
  bool read();  // false: it failed
  bool read_jobs_before(int64_t began_ms);

  client::Link* const link_;
  SharedView* const shared_;
  const int64_t half_life_ms_;
  const size_t past_jobs_;
  std::atomic<bool> started_{false};  // from then on, only run() reads
  bool has_past_ = false;

  std::mutex mutex_;  // guards the rest
  std::condition_variable changed_;
  bool wanted_ = false, stop_ = false;
};

}  // namespace xce::sched

#endif  // XCE_SCHEDULER_PIPELINE_LEDGER_READER_H_
