#include "frontend/session/follower.h"

#include <unistd.h>
#include <xce/client.h>
#include <xce/errnox.h>

#include <algorithm>
#include <map>
#include <optional>
#include <string>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "common/base/status_macros.h"
#include "frontend/session/caller.h"
#include "frontend/session/exit_code.h"
#include "frontend/session/own_script.h"
#include "frontend/session/terminal.h"
#include "frontend/text/labels.h"
#include "model/text/words.h"
#include "model/types/job_output.h"

namespace xce::cli {
namespace {

constexpr int kLogPauseMs = 200;           // when output cannot be waited for
constexpr uint32_t kLogWaitMs = 500;       // that a worker keeps a question; Ctrl-C waits as long
constexpr int kLogPatienceMs = 10000;      // for a worker that looks for the new primary
constexpr int kLogPatienceEndedMs = 2000;  // for the output of a job that has ended
constexpr uint32_t kOutputChunkBytes = 1024 * 1024;
constexpr size_t kComparedBytes = 1024;          // to recognize an output file
constexpr size_t kLongestLineBytes = 64 * 1024;  // behind one label
constexpr int kArrayPauseMs = 250;
constexpr int64_t kLateEndMs = 5000;  // a task whose end is reported later is found at the very end

}  // namespace

absl::Status OutputReader::pump(JobOutput& output, const Job& job, bool follow, uint32_t wait_ms) {
  for (int pieces = 0; interrupted() == 0; ++pieces) {
    const size_t overlap = fallback_offset_ ? last_bytes_.size() : 0;
    const OutputRequest request{job_id_, stream_, offset_ - overlap, kOutputChunkBytes,
                                overlap == 0 && pieces == 0 ? wait_ms : 0};
    ASSIGN_OR_RETURN(OutputChunk chunk, output.read(job, request, follow));
    const std::optional<uint64_t> fallback = std::exchange(fallback_offset_, std::nullopt);
    if (fallback && !absl::StartsWith(chunk.data, last_bytes_)) {
      offset_ = *fallback;
      last_bytes_.clear();
      continue;
    }
    chunk.data.erase(0, overlap);
    last_bytes_.append(chunk.data, chunk.data.size() - std::min(chunk.data.size(), kComparedBytes));
    last_bytes_.erase(0, last_bytes_.size() - std::min(last_bytes_.size(), kComparedBytes));
    copy(chunk.data);
    offset_ += chunk.data.size();
    // A short piece ends where the output ends now.
    if (overlap + chunk.data.size() < kOutputChunkBytes || chunk.eof) return absl::OkStatus();
  }
  return absl::OkStatus();
}

void OutputReader::copy(std::string_view bytes) {
  std::string lines;
  while (!label_.empty() && !bytes.empty()) {
    const std::string_view piece = bytes.substr(0, kLongestLineBytes - open_line_.size());
    const size_t end = piece.find('\n');
    open_line_.append(piece.substr(0, end));
    bytes.remove_prefix(end == std::string::npos ? piece.size() : end + 1);
    if (end != std::string::npos || open_line_.size() == kLongestLineBytes)
      absl::StrAppend(&lines, label_, std::exchange(open_line_, ""), "\n");
  }
  if (!label_.empty()) bytes = lines;
  if (fd_ == 1)
    print(bytes);
  else
    write_all(fd_, bytes);  // nobody reads our standard error: not worth dying of
}

void OutputReader::finish() {
  if (!open_line_.empty()) copy("\n");
}

// A later attempt appends to the same file, unless that was removed or its host has another one.
// The last read may already have returned some of its output, so sizes alone do not show which.
void OutputReader::continue_with(const Job& job, bool same_host) {
  const OutputStart& start = job.attempts->output_start;
  const uint64_t start_bytes = stream_ == Stream::kStderr ? start.stderr_bytes : start.stdout_bytes;
  if (start.known && start_bytes == 0 && !same_host) {
    offset_ = 0;
    last_bytes_.clear();
  }
  fallback_offset_ = start_bytes;
}

namespace {

// The first error; the other readers are served all the same.
absl::Status pump_all(JobOutput& output, const Job& job, std::vector<OutputReader>* readers,
                      uint32_t wait_ms) {
  absl::Status first;
  for (OutputReader& reader : *readers) {
    const absl::Status status = reader.pump(output, job, true, wait_ms);
    if (first.ok()) first = status;
  }
  return first;
}

// One of the jobs that are followed.
class Follower {
 public:
  Follower(FollowedJob job, FollowOptions options, JobOutput* output)
      : job_(std::move(job)), options_(options), output_(output) {}

  uint64_t id() const { return job_.id; }
  bool has_output() const { return has_output_; }
  bool has_ended() const { return seen_ && is_ended(seen_->state); }
  void look_again() { look_again_ = true; }
  // Takes a record of the job that the caller has read.
  void see(Job now);
  void finish() {
    for (OutputReader& reader : job_.readers) reader.finish();
  }
  // Reads how the job stands, if that may have changed, and copies its output: what there is, or,
  // of a job that runs, what comes within wait_ms. True: there was some.
  absl::StatusOr<bool> go_on(Session& session, uint32_t wait_ms);
  // How it ended, once all was copied.
  std::optional<EndedJob> end() const;

 private:
  absl::Status look(Session& session);
  void copy_earlier_output(const std::string& host);
  absl::StatusOr<bool> copy(uint32_t wait_ms);
  uint64_t copied() const;

  FollowedJob job_;
  const FollowOptions options_;
  JobOutput* const output_;
  std::optional<Job> seen_;  // the job, as last read
  uint32_t attempt_ = 0;     // whose output is being read
  std::string host_;         // of that attempt
  bool look_again_ = true, has_output_ = false, all_read_ = false;
  bool complained_ = false, told_stuck_ = false;
  long long failing_since_ = 0;  // 0: the output could be read
};

uint64_t Follower::copied() const {
  uint64_t bytes = 0;
  for (const OutputReader& reader : job_.readers) bytes += reader.offset();
  return bytes;
}

// The job waits to run again, or its last attempt did not start. The earlier host may well be gone,
// so its output is tried only once for each change of the job.
void Follower::copy_earlier_output(const std::string& host) {
  if (!host_.empty() && host != host_) return;  // the offsets belong to another host's file
  host_ = host;
  pump_all(*output_, *seen_, &job_.readers, 0).IgnoreError();
}

absl::Status Follower::look(Session& session) {
  JobFilter filter;
  filter.ids = {job_.id};
  std::optional<Job> now;
  RETURN_IF_ERROR(session.follow_all_jobs(filter, 0, [&](const Job& job) {
    now = job;
    return false;
  }));
  if (!now && seen_) stop_job_of_missing_step(session, *seen_);
  if (!now) return forgotten(session, absl::StrCat("job ", job_.id));
  if (is_ended(now->state)) await_verdict_after(session, *now);
  see(*std::move(now));
  return absl::OkStatus();
}

void Follower::see(Job now) {
  seen_ = std::move(now);
  look_again_ = all_read_ = false;
  const Job& job = *seen_;
  const OutputPlace place = output_place(job);
  const bool has_started =
      job.start_ms != 0 && !is_waiting(job.state) && job.state != JobState::kStarting;
  if (has_started && job.attempt != attempt_) {
    const std::string host = job.allocs.empty() ? "" : job.allocs.front().host;
    if (!host_.empty())
      for (OutputReader& reader : job_.readers) reader.continue_with(job, host == host_);
    attempt_ = job.attempt;
    host_ = host;
  }
  has_output_ = has_started;
  if (place.is_earlier) copy_earlier_output(*place.host);
  if (options_.explain_waiting && !told_stuck_ && is_stuck(job)) {
    complain(stuck_words(job));
    told_stuck_ = true;
  }
}

absl::StatusOr<bool> Follower::copy(uint32_t wait_ms) {
  const bool ended = is_ended(seen_->state);
  const long long before_ms = steady_ms();
  const uint64_t before = copied();
  const absl::Status status = pump_all(*output_, *seen_, &job_.readers, ended ? 0 : wait_ms);
  all_read_ = status.ok();
  if (status.ok()) {
    failing_since_ = 0;
  } else if (failing_since_ == 0) {
    failing_since_ = before_ms;
  }
  const int patience_ms = ended ? kLogPatienceEndedMs : kLogPatienceMs;
  if (!status.ok() && steady_ms() - failing_since_ > patience_ms) {
    const bool goes_on = !ended && absl::IsResourceExhausted(status);  // until its worker is back
    if (options_.fail_on_error && !goes_on) return status;
    if (!complained_) complain(std::string(status.message()));
    complained_ = true;
    all_read_ = !goes_on;
  }
  return copied() != before;
}

absl::StatusOr<bool> Follower::go_on(Session& session, uint32_t wait_ms) {
  if (look_again_) {
    RETURN_IF_ERROR(look(session));
  }
  if (!has_output_ || end().has_value()) return false;
  return copy(wait_ms);
}

std::optional<EndedJob> Follower::end() const {
  if (!seen_ || look_again_ || !is_ended(seen_->state)) return std::nullopt;
  if (has_output_ && !all_read_) return std::nullopt;
  return ended_job(*seen_);
}

}  // namespace

absl::StatusOr<std::vector<EndedJob>> follow_jobs(Session& session, std::vector<FollowedJob> jobs,
                                                  FollowOptions options) {
  JobOutput job_output(&session);
  std::vector<Follower> followers;
  std::vector<JobId> ids;
  size_t readers = 0;
  for (FollowedJob& job : jobs) {
    ids.push_back(job.id);
    readers += job.readers.size();
    followers.emplace_back(std::move(job), options, &job_output);
  }
  // Only one can be waited for at a time; several are asked in turn.
  const uint32_t output_wait_ms = readers == 1 ? kLogWaitMs : 0;
  int wait_ms = 0;  // for a change of a job
  while (true) {
    ASSIGN_OR_RETURN(const auto changed, session.changed_jobs(ids, 0, wait_ms));
    const long long began = steady_ms();
    bool some = false, output = false;
    std::vector<EndedJob> ends;
    for (Follower& follower : followers) {
      if (std::find(changed.begin(), changed.end(), follower.id()) != changed.end())
        follower.look_again();
      ASSIGN_OR_RETURN(const auto got, follower.go_on(session, output_wait_ms));
      some = some || got;
      if (auto end = follower.end())
        ends.push_back(*std::move(end));
      else
        output = output || follower.has_output();
    }
    if (ends.size() == followers.size()) return ends;
    const bool waited = output_wait_ms != 0 && steady_ms() - began >= output_wait_ms / 2;
    wait_ms = !output ? Session::kLookAnywayMs : some || waited ? 0 : kLogPauseMs;
  }
}

absl::Status follow_group(Session& session, const JobFilter& group, const std::set<JobId>& only,
                          const std::function<OutputReader(JobOutput&, const Job&)>& reader_of) {
  JobOutput output(&session);
  std::map<JobId, Follower> followers;
  std::set<JobId> finished;
  bool any_alive = true;
  const auto take = [&](const Job& task) {
    const auto wanted = only.lower_bound(task.id);
    if (!only.empty() && (wanted == only.end() || *wanted >= task.id + task.tasks)) return true;
    if (!is_ended(task.state)) {
      any_alive = true;
    } else if (finished.count(task.id) != 0) {
      return true;
    }
    if (followers.count(task.id) == 0) {
      if (task.start_ms == 0 && !output_place(task).is_earlier) return true;
      followers.try_emplace(task.id, FollowedJob{task.id, {reader_of(output, task)}},
                            FollowOptions{false, false}, &output);
    }
    followers.at(task.id).see(task);
    return true;
  };
  JobFilter alive = group, ended = group;
  alive.states = kAliveStates;
  ended.states = kEndedStates;
  while (true) {
    if (std::exchange(any_alive, false)) {
      const int64_t now_ms = session.now_ms().value_or(0);
      RETURN_IF_ERROR(session.follow_all_jobs(alive, 0, take));
      if (!any_alive) ended.since_ms = 0;
      RETURN_IF_ERROR(session.follow_all_jobs(ended, 0, take));
      ended.since_ms = std::max(ended.since_ms, now_ms - kLateEndMs);
    }
    for (auto next = followers.begin(); next != followers.end();) {
      const auto one = next++;
      RETURN_IF_ERROR(one->second.go_on(session, 0).status());
      if (!one->second.end() && (any_alive || one->second.has_ended())) continue;
      one->second.finish();
      finished.insert(one->first);
      followers.erase(one);
    }
    if (!any_alive && followers.empty()) return absl::OkStatus();
    session.pause(kArrayPauseMs + static_cast<int>(followers.size()));
  }
}

}  // namespace xce::cli
