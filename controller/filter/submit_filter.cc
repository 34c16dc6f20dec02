#include "controller/filter/submit_filter.h"

#include <utility>

#include "common/base/site_program.h"
#include "controller/filter/judge.h"
#include "controller/filter/protocol.h"
#include "controller/state/state.h"
#include "spdlog/spdlog.h"

namespace xce::service {
namespace {

constexpr size_t kFilterThreads = 8;
constexpr size_t kMaxWaitingPerUser = 256;
constexpr size_t kMaxWaitingFilterBytes = size_t{64} << 20;

}  // namespace

SubmitFilter::SubmitFilter(FilterOptions options, Done done)
    : options_(std::move(options)), done_(std::move(done)) {}

void SubmitFilter::add(Request request) {
  std::unique_lock<std::mutex> lock(mutex_);
  if (stopped_) return;
  const auto own = waiting_.find(request.who->user);
  if (own != waiting_.end() && (own->second.size() >= kMaxWaitingPerUser ||
                                waiting_bytes_ + request.bytes > kMaxWaitingFilterBytes)) {
    lock.unlock();
    request.filter = FilterVerdict();
    request.filter->busy = true;
    return done_(std::move(request));
  }
  waiting_bytes_ += request.bytes;
  waiting_[request.who->user].push_back(std::move(request));
  if (threads_.size() < kFilterThreads) threads_.emplace_back([this] { work(); });
  added_.notify_one();
}

void SubmitFilter::stop() {
  {
    const std::lock_guard<std::mutex> lock(mutex_);
    stopped_ = true;
  }
  added_.notify_all();
  for (std::thread& thread : std::exchange(threads_, {})) thread.join();
}

std::optional<Request> SubmitFilter::next() {
  std::unique_lock<std::mutex> lock(mutex_);
  added_.wait(lock, [this] { return stopped_ || !waiting_.empty(); });
  if (stopped_) return std::nullopt;
  auto turn = waiting_.upper_bound(last_user_);
  if (turn == waiting_.end()) turn = waiting_.begin();
  last_user_ = turn->first;
  Request request = std::move(turn->second.front());
  turn->second.pop_front();
  if (turn->second.empty()) waiting_.erase(turn);
  waiting_bytes_ -= request.bytes;
  return request;
}

void SubmitFilter::work() {
  while (std::optional<Request> request = next()) {
    request->filter = judge(&*request);
    if (!stopped_) done_(*std::move(request));
  }
}

FilterVerdict SubmitFilter::judge(Request* request) const {
  return judge_request(request, [this, request](const std::string& input, Op* op) {
    return run(*request, input, op);
  });
}

FilterVerdict SubmitFilter::run(const Request& request, const std::string& input, Op* op) const {
  FilterVerdict verdict;
  const auto now = std::chrono::steady_clock::now().time_since_epoch();
  verdict.busy = stopped_ ||
                 (request.deadline_ms != 0 && now > std::chrono::milliseconds(request.deadline_ms));
  if (verdict.busy) return verdict;  // its caller has given up

  const ProgramEnd end = run_site_filter(options_.path, input + "\n",
                                         {"PATH=/usr/local/bin:/usr/bin:/bin", "LANG=C.UTF-8"},
                                         options_.timeout, &stopped_);
  std::string failure = end.failure;
  if (failure.empty()) {
    absl::StatusOr<FilterVerdict> given = apply_filter_output(end.output, op);
    if (given.ok()) return *std::move(given);
    failure = options_.path + ": " + std::string(given.status().message());
  }
  if (!stopped_) spdlog::error("the submit filter failed: {}", failure);
  if (std::optional<FilterVerdict> rejection = rejection_in(end.output)) return *rejection;
  verdict.rejected = options_.reject_on_failure &&
                     (request.who->role != Role::kUser || !state::is_exempt(*request.who));
  verdict.message = verdict.rejected
                        ? "the site's submit filter failed; ask an administrator"
                        : "the site's submit filter failed, so the request was accepted unchanged";
  return verdict;
}

}  // namespace xce::service
