#include "libxce/files/output_streams.h"

#include <xce/config.h>

#include <algorithm>
#include <utility>

#include "common/base/status_macros.h"
#include "libxce/client/operations.h"
#include "model/codes/access.h"
#include "model/codes/coded_status.h"
#include "model/codes/files.h"
#include "model/codes/service.h"
#include "model/files/channel.h"
#include "model/types/job_output.h"

namespace xce::files {
namespace {

constexpr size_t kMaxIdleStreams = 32;
constexpr int kFirstContactMs = 1000;  // a firewall may drop the packets
constexpr int kSilenceMs = 5000;
constexpr int64_t kClockDifferenceMs = 60'000;  // between a file server and the cluster
constexpr std::chrono::seconds kRefusalTime(5), kUnreachableTime(60);

// The facts that OutputStreams::note() remembers.
constexpr char kAllBusy[] = "all busy";
constexpr char kNoMoreHosts[] = "no more hosts";
std::string no_stream_to(const std::string& host) { return "no stream " + host; }
std::string is_away(const std::string& host) { return "away " + host; }
std::string is_foreign(const Job& job) { return "foreign " + job.spec.user; }

// The request for output would fail in the same way, and perhaps take as long again.
bool is_final(const absl::Status& error) {
  return absl::IsUnavailable(error) || absl::IsCancelled(error) ||
         absl::IsDeadlineExceeded(error) ||
         coded_text_of(error).is(code::kOutputOfOtherUser, code::kHiddenJobDenied,
                                 code::kDaemonTimedOut);
}

}  // namespace

struct OutputStreams::Open {
  Open(Connected connected, JobId of_job)
      : host(connected.host),
        job(of_job),
        channel(std::move(connected.socket), connected.key, net::TlsSession::Side::kClient) {}

  const std::string host;
  const JobId job;  // whose end also ends a wait
  Channel channel;
};

struct OutputStreams::Reading {
  const CallCluster& call;
  const Job& job;
  const OutputRequest& request;
  const std::string& host;
  const std::string& path;
};

OutputStreams::OutputStreams() = default;
OutputStreams::~OutputStreams() = default;

absl::StatusOr<OutputChunk> OutputStreams::read(const CallCluster& call, const Job& job,
                                                const OutputRequest& request) {
  const OutputPlace place = output_place(job);
  const bool has_file = request.stream <= Stream::kStderr && place.host != nullptr &&
                        place.file(request.stream)[0] == '/' &&
                        place.file(request.stream) != "/dev/null";
  if (has_file && !is_noted(is_foreign(job))) {
    const Reading reading{call, job, request, *place.host, place.file(request.stream)};
    ASSIGN_OR_RETURN(std::optional<OutputChunk> chunk, read_from_own_host(reading));
    if (!chunk && !has_hosts(job.state) && is_noted(is_away(reading.host))) {
      ASSIGN_OR_RETURN(chunk, read_from_other_hosts(reading));
    }
    if (chunk) return *std::move(chunk);
  }
  OutputChunk chunk;
  RETURN_IF_ERROR(call([&](xcecli_ctx_t ctx) { return client::output(ctx, request, &chunk); }));
  return chunk;
}

OutputStreams::Outcome OutputStreams::read_from_own_host(const Reading& reading) {
  std::unique_ptr<Open> stream = take(reading.host);
  if (stream != nullptr && (reading.request.wait_ms == 0 || stream->job == reading.request.job)) {
    bool broken = false;
    std::optional<OutputChunk> chunk = read_on(std::move(stream), reading, &broken);
    if (!broken) return chunk;
  }
  if (is_noted(no_stream_to(reading.host)) || is_noted(kAllBusy) ||
      (!has_hosts(reading.job.state) && is_noted(is_away(reading.host))))
    return std::nullopt;
  std::string chosen;
  ASSIGN_OR_RETURN(stream, open(reading, {}, &chosen));
  if (!chosen.empty() && chosen != reading.host) note(is_away(reading.host), kRefusalTime);
  if (stream == nullptr) return std::nullopt;
  if (chosen == reading.host) return read_on(std::move(stream), reading);
  keep(std::move(stream));
  return std::nullopt;
}

OutputStreams::Outcome OutputStreams::read_from_other_hosts(const Reading& reading) {
  std::vector<std::string> tried = {reading.host};
  {
    const std::lock_guard<std::mutex> lock(mutex_);
    for (const auto& [host, stream] : idle_)
      if (tried.size() < kMaxHostsTried) tried.push_back(host);
  }
  for (size_t i = 1; i < tried.size();) {
    bool broken = true;
    if (std::unique_ptr<Open> stream = take(tried[i])) {
      if (auto chunk = read_on(std::move(stream), reading, &broken)) return chunk;
    }
    if (broken) {
      tried.erase(tried.begin() + static_cast<ptrdiff_t>(i));
    } else {
      ++i;
    }
  }
  while (tried.size() < kMaxHostsTried && !is_noted(kNoMoreHosts)) {
    std::string chosen;
    ASSIGN_OR_RETURN(std::unique_ptr<Open> stream, open(reading, tried, &chosen));
    if (chosen.empty()) break;
    tried.push_back(chosen);
    if (stream == nullptr) continue;
    if (auto chunk = read_on(std::move(stream), reading)) return chunk;
  }
  if (!is_noted(kNoMoreHosts)) note(kNoMoreHosts, kRefusalTime);
  return std::nullopt;
}

absl::StatusOr<std::unique_ptr<OutputStreams::Open>> OutputStreams::open(
    const Reading& reading, const std::vector<std::string>& tried, std::string* host) {
  const absl::StatusOr<OutputChunk> answer =
      request_stream(reading.call, {reading.request.job}, tried);
  if (!answer.ok() && is_final(answer.status())) return answer.status();
  if (!answer.ok() || answer->host.empty()) {
    if (answer.ok() && answer->message.is(code::kFilesOfOtherUser))
      note(is_foreign(reading.job), kUnreachableTime);
    // A worker that is away may be back in a moment.
    if (!absl::IsResourceExhausted(answer.status())) note(no_stream_to(reading.host), kRefusalTime);
    return nullptr;
  }
  *host = answer->host;
  absl::StatusOr<Connected> connected = connect(*answer, kFirstContactMs);
  if (connected.ok()) return std::make_unique<Open>(*std::move(connected), reading.request.job);
  note(no_stream_to(*host),
       absl::IsUnavailable(connected.status()) ? kUnreachableTime : kRefusalTime);
  return nullptr;
}

std::optional<OutputChunk> OutputStreams::read_on(std::unique_ptr<Open> stream,
                                                  const Reading& reading, bool* broken) {
  const OutputRequest& request = reading.request;
  const bool stands_in = stream->host != reading.host;
  const bool runs = has_hosts(reading.job.state);
  const uint32_t wait_ms = runs ? std::min<uint32_t>(request.wait_ms, XCE_MAX_LOG_WAIT_MS) : 0;
  const size_t limit =
      request.limit == 0 ? kMaxFrameBytes : std::min<size_t>(request.limit, kMaxFrameBytes);
  Channel& channel = stream->channel;
  channel.set_patience_ms(kSilenceMs + static_cast<int>(wait_ms));
  const absl::StatusOr<Fields> facts =
      channel.ask(Kind::kRead, Fields::of(reading.path, request.offset, limit, wait_ms));
  const auto bytes = facts.ok() ? channel.expect(Kind::kData) : facts.status();
  if (broken != nullptr) *broken = !bytes.ok();
  if (!bytes.ok()) return std::nullopt;
  OutputChunk chunk;
  chunk.offset = request.offset;
  chunk.data = *bytes;
  chunk.eof = is_ended(reading.job.state) && chunk.data.size() < limit;
  if (stands_in) chunk.host = stream->host;
  keep(std::move(stream));
  const auto state = static_cast<FileState>(facts->number(0));
  if (state == FileState::kUnreadable || (state == FileState::kMissing && !runs))
    return std::nullopt;
  // Another host may have an unrelated file of that name.
  const auto modified_ms = static_cast<int64_t>(facts->number(1));
  if (stands_in &&
      (state != FileState::kOwn || modified_ms < reading.job.submit_ms - kClockDifferenceMs))
    return std::nullopt;
  return chunk;
}

std::unique_ptr<OutputStreams::Open> OutputStreams::take(const std::string& host) {
  const std::lock_guard<std::mutex> lock(mutex_);
  const auto found = idle_.find(host);
  return found == idle_.end() ? nullptr : std::move(idle_.extract(found).mapped());
}

// With more hosts than that, replacing streams would start a process for each read.
void OutputStreams::keep(std::unique_ptr<Open> stream) {
  const std::lock_guard<std::mutex> lock(mutex_);
  if (idle_.size() >= kMaxIdleStreams) {
    idle_.erase(idle_.begin());
    notes_[kAllBusy] = Clock::now() + kRefusalTime;
  }
  const std::string host = stream->host;
  idle_.emplace(host, std::move(stream));
}

bool OutputStreams::is_noted(const std::string& fact) {
  const std::lock_guard<std::mutex> lock(mutex_);
  const auto found = notes_.find(fact);
  return found != notes_.end() && Clock::now() < found->second;
}

void OutputStreams::note(const std::string& fact, Clock::duration time) {
  const std::lock_guard<std::mutex> lock(mutex_);
  notes_[fact] = Clock::now() + time;
}

}  // namespace xce::files
