// When the site's prolog and epilog run around the jobs of one host. PURE.
//
// A job's prolog runs before its first process here, of the script or of a step, its epilog after
// its last one. A prolog that fails is followed by the epilog, which clears up, and runs again when
// the job is asked for again. A new job waits for the epilogs that were due before it came: they
// may still clear what it is to use.
// Not thread safe.
#ifndef XCE_WORKER_LIFECYCLE_PROLOGS_H_
#define XCE_WORKER_LIFECYCLE_PROLOGS_H_

#include <cstdint>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "worker/lifecycle/lifecycle.h"

namespace xce::worker {

struct SiteFailure {
  Key job;
  bool epilog = false;  // or else its prolog
  std::string detail;
};

class Prologs {
 public:
  enum class Next : uint8_t {
    kStart,      // the job's processes can
    kWait,       // for a program that runs: ask again when one has ended
    kRunProlog,  // now; then as kWait
  };
  Next enter(Key job);

  // After these an epilog may be due: true. It is to be run now, then ended() called.
  bool leave(Key job);             // nothing of the job runs here any more
  bool ended(Key job, bool well);  // its prolog, or its epilog

  // The job's epilog is to run when it leaves, even without a prolog. False: it would anyway.
  bool owe_epilog(Key job);

  // A job whose prolog had ended well, or had begun, before a restart.
  void restore(Key job, bool ready) { jobs_[job] = {ready ? Stage::kReady : Stage::kBroken}; }
  bool knows(Key job) const { return jobs_.count(job) != 0; }
  // Whether the job's prolog has begun, and its epilog has not ended.
  bool owes_epilog(Key job) const { return knows(job) && jobs_.at(job).stage != Stage::kNew; }
  // The same, but not if a restart has interrupted the prolog.
  bool has_begun(Key job) const {
    return owes_epilog(job) && jobs_.at(job).stage != Stage::kBroken;
  }

  // Call it before ended(). No prolog begins until the failure has been taken.
  void add_failure(SiteFailure failure) { failures_.push_back(std::move(failure)); }
  std::vector<SiteFailure> take_failures() { return std::exchange(failures_, {}); }

 private:
  enum class Stage : uint8_t { kNew, kProlog, kReady, kBroken, kEpilog };
  struct State {
    Stage stage = Stage::kNew;
    bool here = true;
    uint64_t epilog = 0;  // number of its own one, or of the last one that was due when it came
  };
  bool begin_epilog(State* state);

  std::map<Key, State> jobs_;
  std::vector<SiteFailure> failures_;
  uint64_t epilogs_ = 0;  // due so far
};

}  // namespace xce::worker

#endif  // XCE_WORKER_LIFECYCLE_PROLOGS_H_
