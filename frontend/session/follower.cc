#include "frontend/session/follower.h"

#include <unistd.h>
#include <xce/client.h>
#include <xce/errnox.h>

#include <algorithm>
#include <optional>
#include <string>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "frontend/session/caller.h"
#include "frontend/session/exit_code.h"
#include "frontend/session/own_script.h"
#include "frontend/session/terminal.h"
#include "frontend/text/labels.h"
#include "common/base/status_macros.h"
#include "model/types/job_output.h"
#include "model/text/words.h"

namespace xce::cli {
namespace {

constexpr int kLogPauseMs = 200;           // when output cannot be waited for
constexpr uint32_t kLogWaitMs = 500;       // that a worker keeps a question; Ctrl-C waits as long
constexpr int kLogPatienceMs = 10000;      // for a worker that looks for the new primary
constexpr int kLogPatienceEndedMs = 2000;  // for the output of a job that has ended
constexpr uint32_t kOutputChunkBytes = 256 * 1024;
constexpr size_t kComparedBytes = 1024;  // to recognize an output file

}  // namespace

absl::Status OutputReader::pump(Session& session, bool follow, uint32_t wait_ms) {
  const std::string what = absl::StrCat("cannot read the output of job ", job_id_);
  while (interrupted() == 0) {
    OutputChunk chunk;
    bool away = false;  // the worker, not the controllers: the job may end without it
    const size_t overlap = fallback_offset_ ? last_bytes_.size() : 0;
    const OutputRequest request{job_id_, stream_, offset_ - overlap, kOutputChunkBytes,
                                overlap == 0 ? wait_ms : 0};
    const auto op = [&](xcecli_ctx_t ctx) {
      const int rc = client::output(ctx, request, &chunk);
      away = rc == -E_XCE_BUSY;
      return away ? 0 : rc;
    };
    RETURN_IF_ERROR((follow ? session.follow(what, 0, op) : session.call(what, op)).status());
    if (away) return session.error(what, -E_XCE_BUSY);
    if (chunk.status != 0) {
      const std::string detail =
          chunk.message.empty() ? xce_strerror(chunk.status) : printable(chunk.message.text());
      return absl::Status(code_of(chunk.status), absl::StrCat(what, ": ", detail));
    }
    const std::optional<uint64_t> fallback = std::exchange(fallback_offset_, std::nullopt);
    if (fallback && !absl::StartsWith(chunk.data, last_bytes_)) {
      offset_ = *fallback;
      last_bytes_.clear();
      continue;
    }
    chunk.data.erase(0, overlap);
    last_bytes_ += chunk.data;
    last_bytes_.erase(0, last_bytes_.size() - std::min(last_bytes_.size(), kComparedBytes));
    if (fd_ == 1)
      print(chunk.data);
    else
      write_all(fd_, chunk.data);  // nobody reads our standard error: not worth dying of
    offset_ += chunk.data.size();
    // A short piece ends where the output ends now.
    if (overlap + chunk.data.size() < kOutputChunkBytes || chunk.eof) return absl::OkStatus();
  }
  return absl::OkStatus();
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
absl::Status pump_all(Session& session, std::vector<OutputReader>* readers, uint32_t wait_ms) {
  absl::Status first;
  for (OutputReader& reader : *readers) {
    const absl::Status status = reader.pump(session, true, wait_ms);
    if (first.ok()) first = status;
  }
  return first;
}

// One of the jobs that are followed.
class Follower {
 public:
  Follower(FollowedJob job, FollowOptions options) : job_(std::move(job)), options_(options) {}

  uint64_t id() const { return job_.id; }
  bool has_output() const { return has_output_; }
  void look_again() { look_again_ = true; }
  // Reads how the job stands, if that may have changed, and copies its output: what there is, or,
  // of a job that runs, what comes within wait_ms. True: there was some.
  absl::StatusOr<bool> go_on(Session& session, uint32_t wait_ms);
  // How it ended, once all was copied.
  std::optional<EndedJob> end() const;

 private:
  absl::Status look(Session& session);
  void copy_earlier_output(Session& session, const std::string& host);
  absl::StatusOr<bool> copy(Session& session, uint32_t wait_ms);
  uint64_t copied() const;

  FollowedJob job_;
  const FollowOptions options_;
  std::optional<Job> seen_;  // the job, as last read
  uint32_t attempt_ = 0;  // whose output is being read
  std::string host_;      // of that attempt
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
void Follower::copy_earlier_output(Session& session, const std::string& host) {
  if (!host_.empty() && host != host_) return;  // the offsets belong to another host's file
  host_ = host;
  pump_all(session, &job_.readers, 0).IgnoreError();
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
  if (place.is_earlier) copy_earlier_output(session, *place.host);
  if (options_.explain_waiting && !told_stuck_ && is_stuck(job)) {
    complain(stuck_words(job));
    told_stuck_ = true;
  }
  return absl::OkStatus();
}

absl::StatusOr<bool> Follower::copy(Session& session, uint32_t wait_ms) {
  const bool ended = is_ended(seen_->state);
  const long long before_ms = steady_ms();
  const uint64_t before = copied();
  const absl::Status status = pump_all(session, &job_.readers, ended ? 0 : wait_ms);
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
  return copy(session, wait_ms);
}

std::optional<EndedJob> Follower::end() const {
  if (!seen_ || look_again_ || !is_ended(seen_->state)) return std::nullopt;
  if (has_output_ && !all_read_) return std::nullopt;
  return ended_job(*seen_);
}

}  // namespace

absl::StatusOr<std::vector<EndedJob>> follow_jobs(Session& session, std::vector<FollowedJob> jobs,
                                                  FollowOptions options) {
  std::vector<Follower> followers;
  std::vector<JobId> ids;
  size_t readers = 0;
  for (FollowedJob& job : jobs) {
    ids.push_back(job.id);
    readers += job.readers.size();
    followers.emplace_back(std::move(job), options);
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

}  // namespace xce::cli
