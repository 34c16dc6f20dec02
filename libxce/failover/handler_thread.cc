#include "libxce/failover/handler_thread.h"

#include <capnp/message.h>
#include <pthread.h>

#include <chrono>
#include <csignal>
#include <cstring>
#include <memory>
#include <string>
#include <utility>

#include "common/base/check.h"
#include "model/schema/client.capnp.h"
#include "model/wire/codec.h"

namespace xce::client {
namespace {

thread_local const HandlerThread* current_handler_thread = nullptr;

int64_t queue_time_ms() {
  return std::chrono::steady_clock::now().time_since_epoch() / std::chrono::milliseconds(1);
}

// A gap as a controller would send it.
Words gap_message(uint64_t revision) {
  capnp::MallocMessageBuilder message;
  auto push = message.initRoot<wire::ServerMessage>().initPush();
  push.setRevision(revision);
  push.initEvents(1)[0].setGap(revision);
  const std::string flat = wire::flatten(message);
  Words words(flat.size() / sizeof(uint64_t));
  std::memcpy(words.data(), flat.data(), flat.size());
  return words;
}

}  // namespace

std::thread start_library_thread(const char* name, std::function<void()> main) {
  sigset_t all, before;
  sigfillset(&all);
  pthread_sigmask(SIG_SETMASK, &all, &before);
  std::thread thread([name, main = std::move(main)] {
    pthread_setname_np(pthread_self(), name);
    main();
  });
  pthread_sigmask(SIG_SETMASK, &before, nullptr);
  return thread;
}

bool changes_subscription(Driver::Call* call) {
  const auto op = call->message.getRoot<wire::Request>().asReader().getOp();
  return op.isJoin() || op.isSubscribe() || op.isUnsubscribe();
}

HandlerThread::HandlerThread(const PushLimits& limits, Driver::HandlePush push,
                             std::function<void()> after_gap)
    : push_(std::move(push)), after_gap_(std::move(after_gap)), queue_(limits) {}

void HandlerThread::add_batch(Words batch, uint64_t revision) {
  std::unique_lock<std::mutex> lock(mutex_);
  queue_.add_batch(std::move(batch), revision, queue_time_ms());
  wake(std::move(lock));
}

void HandlerThread::add_urgent_action(PushQueue::Action action) {
  std::unique_lock<std::mutex> lock(mutex_);
  queue_.add_urgent_action(std::move(action));
  wake(std::move(lock));
}

void HandlerThread::await_pushes() {
  const auto waiter = std::make_shared<Driver::Call>();
  std::unique_lock<std::mutex> lock(mutex_);
  if (stopped_) return;
  queue_.add_action([waiter] { waiter->tell(Driver::Call::News::kOver); });
  wake(std::move(lock));
  waiter->wait();
}

void HandlerThread::stop() {
  const std::lock_guard<std::mutex> lock(mutex_);
  stopped_ = true;
  queue_.stop();
  changed_.notify_one();
}

void HandlerThread::join() {
  stop();
  if (thread_.joinable()) thread_.join();
}

bool HandlerThread::is_current() const { return current_handler_thread == this; }

void HandlerThread::wake(std::unique_lock<std::mutex> lock) {
  // The thread may have ended, and a caller would wait forever for its action.
  XCE_CHECK(!stopped_);
  if (!thread_.joinable()) thread_ = start_library_thread("xce-handlers", [this] { run(); });
  lock.unlock();
  changed_.notify_one();
}

void HandlerThread::run() {
  current_handler_thread = this;
  while (true) {
    std::unique_lock<std::mutex> lock(mutex_);
    changed_.wait(lock, [this] { return stopped_ || !queue_.empty(); });
    if (queue_.empty()) return;
    const PushQueue::Item item = queue_.take(queue_time_ms());
    lock.unlock();
    handle(item);
  }
}

void HandlerThread::handle(const PushQueue::Item& item) {
  const auto is_interrupted = [this] {
    const std::lock_guard<std::mutex> lock(mutex_);
    return queue_.interrupt_batch(queue_time_ms());
  };
  switch (item.kind) {
    case PushQueue::Item::Kind::kAction: item.action(); break;
    case PushQueue::Item::Kind::kBatch: push_(item.batch, is_interrupted); break;
    case PushQueue::Item::Kind::kGap:
      push_(gap_message(item.revision), is_interrupted);
      after_gap_();
      break;
  }
}

}  // namespace xce::client
