// Runs the site's submit filter on threads of its own, so that a slow one delays only the requests
// that it has to judge. Only the primary runs it, and the log holds its result: replicas never run
// it again.
#ifndef XCE_CONTROLLER_FILTER_SUBMIT_FILTER_H_
#define XCE_CONTROLLER_FILTER_SUBMIT_FILTER_H_

#include <atomic>
#include <chrono>
#include <condition_variable>
#include <cstddef>
#include <deque>
#include <functional>
#include <map>
#include <mutex>
#include <optional>
#include <string>
#include <thread>
#include <vector>

#include "controller/service/request.h"

namespace xce::service {

struct FilterOptions {
  std::string path;  // empty: there is no filter
  std::chrono::seconds timeout{5};
  bool reject_on_failure = false;  // root's requests are accepted in any case
};

class SubmitFilter {
 public:
  // Receives each request back, with Request::filter set. Called on any thread.
  using Done = std::function<void(Request)>;

  SubmitFilter(FilterOptions options, Done done);
  ~SubmitFilter() { stop(); }
  SubmitFilter(const SubmitFilter&) = delete;
  SubmitFilter& operator=(const SubmitFilter&) = delete;

  // Queues a submission, requeue or modification. Never waits: if the queue is full, the request is
  // returned at once as busy. Consensus thread.
  void add(Request request);
  // Kills the running filters and drops the queue. `done` is not called afterwards.
  void stop();

 private:
  std::optional<Request> next();
  void work();
  FilterVerdict judge(Request* request) const;
  FilterVerdict run(const Request& request, const std::string& input, Op* op) const;

  const FilterOptions options_;
  const Done done_;
  std::atomic<bool> stopped_{false};
  std::mutex mutex_;  // guards the next four members
  std::condition_variable added_;
  std::map<std::string, std::deque<Request>> waiting_;  // by user; users take turns
  std::string last_user_;
  size_t waiting_bytes_ = 0;
  std::vector<std::thread> threads_;
};

}  // namespace xce::service

#endif  // XCE_CONTROLLER_FILTER_SUBMIT_FILTER_H_
