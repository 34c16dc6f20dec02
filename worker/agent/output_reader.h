// Answers the controller's questions for jobs' output and for what they use, on threads of its own:
// a slow file system must delay neither the jobs nor the connection, and a file that hangs must
// delay nobody else's questions: there is always one more thread than questions being answered.
// Where a job writes is known here while it lives; afterwards the controller's record tells. A
// question for output that is not there yet is kept, and the file looked at again every few
// milliseconds, until there is some or its time is over.
#ifndef XCE_WORKER_AGENT_OUTPUT_READER_H_
#define XCE_WORKER_AGENT_OUTPUT_READER_H_

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/synchronization/mutex.h"
#include "libxce/client/link.h"
#include "worker/agent/sampler.h"
#include "worker/agent/supervisor.h"

namespace xce::worker {

inline constexpr uint32_t kMaxLogBytes = 1 << 20;  // of one answer

// Reads up to min(limit, kMaxLogBytes) bytes of `file` from `offset` on. `ended`: nothing will be
// added any more, so that the file's end is the end. A missing file of a job that has not ended is
// empty so far. I/O; thread safe.
OutputChunk read_output(const std::string& file, uint64_t offset, uint32_t limit, bool ended);

class OutputReader {
 public:
  // Answers a question for a file stream. It may wait.
  using OpenStream = std::function<OutputChunk(const OutputQuery&)>;

  // `jobs`: as whom they run. Their output is read with the rights of the same user, who may have
  // put anything in its place.
  OutputReader(client::Link* link, Supervisor* supervisor, JobSettings jobs = {},
               OpenStream open_stream = nullptr)
      : link_(link),
        supervisor_(supervisor),
        jobs_(std::move(jobs)),
        open_stream_(std::move(open_stream)) {}
  ~OutputReader();

  void start();
  // From any thread. Questions beyond the first thousand waiting are dropped: their askers ask
  // again.
  void ask(OutputQuery query);
  // False: some threads are still waiting for a file that hangs. The destructor would wait for
  // them; end the process without it.
  bool stop();

 private:
  struct Question {
    OutputQuery query;
    int64_t until_ms = 0;      // on the steady clock, as the others: to be answered by then
    int64_t look_at_ms = 0;    // not before
    int64_t pause_ms = 0;      // between the last look and the next
    std::optional<Job> owner;  // as the controllers know it, once they were asked
  };
  struct Reading {
    OutputChunk chunk;
    bool again = false;  // later: there was nothing and the job runs, or too many of its user hang
  };

  void run();
  void add_thread() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  void look(Question question);
  // Waits for a question that is due. nullopt: stopped.
  std::optional<Question> next();
  void keep(Question question);
  Reading read(Question* question);
  Reading read_usage(const OutputQuery& query) const;
  void read_file(const Question& question, const std::string& file, bool ended, Reading* out);
  // Of all threads only some may be busy with the files of one user (or job, where all run as the
  // same user).
  bool take_place(uint64_t whose);
  void leave_place(uint64_t whose);

  client::Link* const link_;
  Supervisor* const supervisor_;
  const JobSettings jobs_;
  const OpenStream open_stream_;
  Sampler sampler_;
  std::vector<std::thread> threads_;
  absl::Mutex mutex_;
  absl::CondVar asked_;  // for threads that wait for a question
  absl::CondVar due_;    // for the one that waits until a question that was kept is due
  bool watched_ ABSL_GUARDED_BY(mutex_) = false;  // there is such a one
  std::deque<Question> questions_ ABSL_GUARDED_BY(mutex_);
  std::map<uint64_t, int> places_ ABSL_GUARDED_BY(mutex_);
  int running_ ABSL_GUARDED_BY(mutex_) = 0;  // threads
  int busy_ ABSL_GUARDED_BY(mutex_) = 0;     // of these
  bool stopping_ ABSL_GUARDED_BY(mutex_) = false;
};

}  // namespace xce::worker

#endif  // XCE_WORKER_AGENT_OUTPUT_READER_H_
