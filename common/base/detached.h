// Calls that may hang: files of a file server, name services, a person's directory. Such a call has
// a thread of its own, and whoever needs its answer waits for a limited time
// (docs/internals/requests.md). Standard library only. Thread safe.
#ifndef XCE_COMMON_BASE_DETACHED_H_
#define XCE_COMMON_BASE_DETACHED_H_

#include <chrono>
#include <condition_variable>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <type_traits>
#include <utility>

namespace xce {

// Runs `call` on a thread of its own, which nobody waits for and which takes no signals. `call`
// must own all that it uses: it may outlive its caller. False: no thread can be made now.
bool run_detached(std::function<void()> call);

// What `call` returns, or nullopt when that takes longer than `limit` or no thread can be made.
template <typename Call, typename Answer = std::invoke_result_t<Call>>
std::optional<Answer> call_within(std::chrono::milliseconds limit, Call call) {
  struct Shared {
    std::mutex mutex;
    std::condition_variable changed;
    std::optional<Answer> answer;
  };
  const auto shared = std::make_shared<Shared>();
  const bool runs = run_detached([shared, call = std::move(call)] {
    Answer answer = call();
    std::lock_guard<std::mutex> lock(shared->mutex);
    shared->answer = std::move(answer);
    shared->changed.notify_all();
  });
  if (!runs) return std::nullopt;
  std::unique_lock<std::mutex> lock(shared->mutex);
  shared->changed.wait_for(lock, limit, [&] { return shared->answer.has_value(); });
  return std::move(shared->answer);
}

}  // namespace xce

#endif  // XCE_COMMON_BASE_DETACHED_H_
