// The site's own programs on this host: a prolog and an epilog around each job (prologs.h tells
// when), and a health check now and then. They run as this process's user, off its threads and for
// a limited time.
//
// A job has a file in DATA/site from the beginning of its prolog to the end of its epilog, called
// 17.2.prolog until that has ended well. So a worker that starts anew knows what is owed; what was
// running then is killed (site_runs.h) and runs again, and so does a prolog from before a reboot.
// 17.2.result has the job's result for the epilog.
// Thread safe.
#ifndef XCE_WORKER_AGENT_SITE_H_
#define XCE_WORKER_AGENT_SITE_H_

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "worker/gpu/gpu_evidence.h"
#include "worker/lifecycle/lifecycle.h"
#include "worker/lifecycle/prologs.h"
#include "worker/lifecycle/site_programs.h"
#include "worker/common/job_files.h"

namespace xce::worker {

class Site {
 public:
  struct Settings {
    std::string prolog, epilog, health_check;  // paths; "": none
    int64_t limit_ms = 300 * 1000;             // of one run
    int64_t check_every_ms = 60 * 1000;
    // Takes the faults of single GPUs after each health check that finds nothing else, on any thread.
    std::function<void(CardFaults)> on_gpu_findings = nullptr;
    // Why evidence against GPUs concerns the whole host, or "". Called by fault().
    std::function<std::string()> gpu_illness = nullptr;
    std::string boot_id = {};  // of this boot; "": as the kernel says
    bool prolog_at_placement = false;
    // "": the cluster has no name.
    std::function<std::string()> cluster_name = [] { return ""; };
  };
  Site(Settings settings, const std::string& data_dir);
  ~Site();

  // To be called, on any thread, when a program has ended; not any more once it was replaced by
  // nullptr.
  void set_news_handler(std::function<void()> handler);

  // See SitePrograms.
  bool has_programs() const;
  bool runs_prolog_at_placement() const;
  void describe(Key job, ShepherdSpec spec);
  bool begin_prolog(Key job);
  void owe_epilog(Key job);
  void note_result(Key job, const SiteResult& result);

  // Whether processes of the job can start here; if not, ask again after news. `spec`: of the job,
  // or of a step of it. It is used if the job has no description.
  bool prepare(Key job, const ShepherdSpec& spec);
  // Nothing of the job runs here any more.
  void leave(Key job);
  // See Prologs.
  bool owes_epilog(Key job);
  std::vector<SiteFailure> take_failures();
  // Why the host is unhealthy, or "". To be called now and then: it also begins the health check.
  std::string fault();

  // Before all else: jobs that an earlier process prepared this host for, and has not left.
  struct Left {
    Key job;
    std::string first_host;  // where its script runs
  };
  std::vector<Left> restore();

 private:
  // With `updates`, it replaces the description of a job whose prolog has not begun.
  void remember(Key job, ShepherdSpec spec, bool updates);

  struct State;  // outlives this object while a program runs
  static void run(const std::shared_ptr<State>& state, Key job, bool epilog);
  const std::shared_ptr<State> state_;
};

}  // namespace xce::worker

#endif  // XCE_WORKER_AGENT_SITE_H_
