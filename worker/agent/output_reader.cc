#include "worker/agent/output_reader.h"

#include <fcntl.h>
#include <linux/magic.h>
#include <linux/openat2.h>
#include <spdlog/spdlog.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/vfs.h>
#include <unistd.h>
#include <xce/errnox.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <system_error>

#include "model/codes/worker.h"
#include "model/types/job_output.h"
#include "worker/agent/clock.h"

namespace xce::worker {
namespace {
constexpr size_t kMaxWaiting = 1000;
constexpr int64_t kFirstLookMs = 2;  // a short job's end is near
constexpr int64_t kLookAgainMs = 20;
constexpr int kMostThreads = 256;
constexpr int kPlaces = 2;  // of them for the files of one user
constexpr int64_t kStopMs = 1000;

// Links of /proc lead into this process; an older kernel cannot be told not to follow them.
int open_output(const std::string& file) {
  open_how how{};
  how.flags = O_RDONLY | O_NONBLOCK | O_CLOEXEC | O_NOCTTY;
  how.resolve = RESOLVE_NO_MAGICLINKS;
  const long fd = syscall(SYS_openat2, AT_FDCWD, file.c_str(), &how, sizeof how);
  if (fd >= 0 || (errno != ENOSYS && errno != EPERM)) return static_cast<int>(fd);
  return open(file.c_str(), static_cast<int>(how.flags));
}

// A file with content of its own: no device, no FIFO, nothing that the kernel tells of this
// process.
bool holds_output(int fd) {
  struct stat st;
  struct statfs fs;
  return fstat(fd, &st) == 0 && S_ISREG(st.st_mode) && fstatfs(fd, &fs) == 0 &&
         fs.f_type != PROC_SUPER_MAGIC;
}

}  // namespace

OutputChunk read_output(const std::string& file, uint64_t offset, uint32_t limit, bool ended) {
  OutputChunk chunk;
  chunk.offset = offset;
  const int fd = open_output(file);
  if (fd < 0) {
    if (errno == ENOENT && !ended) return chunk;
    chunk.status = E_XCE_NOENT;
    chunk.message = code::kOutputUnreadable(file, std::strerror(errno));
    chunk.eof = true;
    return chunk;
  }
  if (!holds_output(fd)) {
    chunk.eof = true;  // nothing to show
    close(fd);
    return chunk;
  }
  const size_t want = std::min(limit == 0 ? kMaxLogBytes : limit, kMaxLogBytes);
  chunk.data.resize(want);
  size_t got = 0;
  while (got < want) {
    const ssize_t n = pread(fd, &chunk.data[got], want - got, static_cast<off_t>(offset + got));
    if (n < 0 && errno == EINTR) continue;
    if (n <= 0) break;
    got += static_cast<size_t>(n);
  }
  close(fd);
  chunk.data.resize(got);
  chunk.eof = ended && got < want;
  return chunk;
}

OutputReader::~OutputReader() {
  stop();
  for (std::thread& thread : threads_) thread.join();
}

void OutputReader::start() {
  sampler_.start(supervisor_, jobs_.gpus.get());
  absl::MutexLock lock(&mutex_);
  add_thread();
}

void OutputReader::add_thread() {
  try {
    threads_.emplace_back([this] { run(); });
    ++running_;
  } catch (const std::system_error& error) {
    spdlog::warn("cannot start another thread to read job output: {}", error.what());
  }
}

void OutputReader::ask(OutputQuery query) {
  const int64_t now = monotonic_ms();
  absl::MutexLock lock(&mutex_);
  if (questions_.size() >= kMaxWaiting) return;
  questions_.push_back({query, now + query.wait_ms, now, kFirstLookMs, std::nullopt});
  asked_.Signal();
  due_.Signal();  // all others may be busy
}

bool OutputReader::stop() {
  absl::MutexLock lock(&mutex_);
  stopping_ = true;
  asked_.SignalAll();
  due_.SignalAll();
  const auto ended = [this]() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_) { return running_ == 0; };
  return mutex_.AwaitWithTimeout(absl::Condition(&ended), absl::Milliseconds(kStopMs));
}

std::optional<OutputReader::Question> OutputReader::next() {
  absl::MutexLock lock(&mutex_);
  while (!stopping_) {
    const auto first = std::min_element(
        questions_.begin(), questions_.end(),
        [](const Question& a, const Question& b) { return a.look_at_ms < b.look_at_ms; });
    const int64_t now = monotonic_ms();
    if (first == questions_.end() || (first->look_at_ms > now && watched_)) {
      asked_.Wait(&mutex_);
    } else if (first->look_at_ms > now) {
      watched_ = true;
      due_.WaitWithTimeout(&mutex_, absl::Milliseconds(first->look_at_ms - now));
      watched_ = false;
    } else {
      Question question = std::move(*first);
      questions_.erase(first);
      if (++busy_ == running_ && running_ < kMostThreads) add_thread();
      if (!questions_.empty()) asked_.Signal();  // somebody else sees to the others
      return question;
    }
  }
  return std::nullopt;
}

void OutputReader::run() {
  while (std::optional<Question> question = next()) {
    look(*std::move(question));
    absl::MutexLock lock(&mutex_);
    --busy_;
  }
  absl::MutexLock lock(&mutex_);
  --running_;
}

void OutputReader::look(Question question) {
  const bool usage = question.query.stream >= Stream::kUsage;
  const bool opens = question.query.opens_stream && open_stream_ != nullptr;
  Reading reading = opens   ? Reading{open_stream_(question.query)}
                    : usage ? read_usage(question.query)
                            : read(&question);
  if (reading.again && monotonic_ms() < question.until_ms) {
    keep(std::move(question));
    return;
  }
  const int status = link_->answer_output(reading.chunk);
  if (status < 0)
    spdlog::debug("the output of job {} could not be sent: {}", question.query.job, status);
}

void OutputReader::keep(Question question) {
  absl::MutexLock lock(&mutex_);
  question.look_at_ms = monotonic_ms() + question.pause_ms;
  // Less often after a while, and when many are kept.
  question.pause_ms =
      std::max(std::min(kLookAgainMs, question.pause_ms + question.pause_ms / 2 + 1),
               static_cast<int64_t>(questions_.size() / 10));
  questions_.push_back(std::move(question));
  due_.Signal();
}

bool OutputReader::take_place(uint64_t whose) {
  absl::MutexLock lock(&mutex_);
  int& taken = places_[whose];
  if (taken >= kPlaces) return false;
  ++taken;
  return true;
}

void OutputReader::leave_place(uint64_t whose) {
  absl::MutexLock lock(&mutex_);
  if (--places_[whose] == 0) places_.erase(whose);
}

OutputReader::Reading OutputReader::read_usage(const OutputQuery& query) const {
  Reading out;
  out.chunk.query_id = query.query_id;
  out.chunk.data =
      query.stream == Stream::kSamples ? sampler_.lines(query.job) : supervisor_->usage(query.job);
  out.chunk.eof = true;
  if (out.chunk.data.empty() && query.stream == Stream::kUsage) {
    out.chunk.status = E_XCE_NOENT;
    out.chunk.message = code::kJobNotRunningOnWorker(query.job);
  }
  return out;
}

OutputReader::Reading OutputReader::read(Question* question) {
  const OutputQuery& query = question->query;
  auto files = supervisor_->output_files(query.job);
  Reading out;
  const bool runs = files && !files->ended;
  std::optional<Job>& job = question->owner;
  const bool whose_matters = jobs_.submitters != nullptr;
  if (!job && (!runs || whose_matters)) {
    client::JobPage found;
    if (link_->job(query.job, &found) >= 0 && !found.jobs.empty()) job = std::move(found.jobs[0]);
  }
  const bool runs_again = !runs && job && is_waiting(job->state);
  const OutputPlace place = job ? output_place(*job) : OutputPlace();
  if (!runs && place.is_earlier)
    files = Supervisor::OutputFiles{{}, *place.stdout_file, *place.stderr_file, true};
  if (!files && job)
    files = Supervisor::OutputFiles{{}, job->stdout_file, job->stderr_file, is_ended(job->state)};
  if (whose_matters && !job) files.reset();  // whose it is must be known
  OutputChunk& chunk = out.chunk;
  chunk.offset = query.offset;
  if (!files) {
    chunk.status = E_XCE_NOENT;
    chunk.message = code::kJobUnknownToWorker(query.job);
  } else {
    const std::string& file =
        query.stream == Stream::kStdout ? files->stdout_file : files->stderr_file;
    if (!file.empty()) {
      const uint64_t whose = whose_matters ? job->spec.uid : query.job;
      if (take_place(whose)) {
        read_file(*question, file, files->ended, &out);
        leave_place(whose);
      } else {
        out.again = true;
      }
    } else {
      chunk.eof = files->ended;  // it has not started yet, or never did
    }
  }
  chunk.query_id = query.query_id;
  if (runs_again && chunk.status == 0) chunk.eof = false;
  out.again = out.again ||
              ((runs || runs_again) && chunk.status == 0 && chunk.data.empty() && !chunk.eof);
  return out;
}

// With the rights of the user that the job runs as.
void OutputReader::read_file(const Question& question, const std::string& file, bool ended,
                             Reading* out) {
  const OutputQuery& query = question.query;
  const auto read = [&] { out->chunk = read_output(file, query.offset, query.limit, ended); };
  std::optional<UserOnHost> user = jobs_.all_as;
  if (jobs_.submitters != nullptr) {
    const JobSpec& spec = question.owner->spec;
    const auto found = jobs_.submitters->wait(spec.uid, spec.gid);
    if (found.ok()) user = *found;
  } else if (!user) {
    return read();
  }
  if (user && as_user(*user, read)) return;
  out->chunk.status = E_XCE_PERM;
  out->chunk.message = code::kOutputUnreadableAsUser(file);
  out->chunk.eof = true;
}

}  // namespace xce::worker
