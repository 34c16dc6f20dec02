#include "common/net/names.h"

#include <netdb.h>

#include <algorithm>
#include <cstring>
#include <mutex>

#include "common/base/detached.h"
#include "common/net/address.h"

namespace xce::net {
namespace {

// Callers ask only when they dial, which usually follows a failed or lost connection.
constexpr uint64_t kFreshMs = 1000;

}  // namespace

struct Names::Mailbox {
  std::mutex mutex;
  uv_async_t* wake = nullptr;  // null: nobody takes the answers any more
  std::vector<std::pair<Key, Addresses>> answers;
};

Names::Names(uv_loop_t* loop, LookUp look_up)
    : loop_(loop), look_up_(look_up), wake_(new uv_async_t), mailbox_(std::make_shared<Mailbox>()) {
  uv_async_init(loop, wake_, [](uv_async_t* h) { static_cast<Names*>(h->data)->take_answers(); });
  uv_unref(reinterpret_cast<uv_handle_t*>(wake_));
  wake_->data = this;
  mailbox_->wake = wake_;
}

Names::~Names() {
  {
    std::lock_guard<std::mutex> lock(mailbox_->mutex);
    mailbox_->wake = nullptr;
  }
  uv_close(reinterpret_cast<uv_handle_t*>(wake_),
           [](uv_handle_t* handle) { delete reinterpret_cast<uv_async_t*>(handle); });
}

Addresses Names::ask_system(const std::string& host, uint16_t port) {
  addrinfo hints{};
  hints.ai_socktype = SOCK_STREAM;
  addrinfo* found = nullptr;
  Addresses out;
  if (getaddrinfo(host.c_str(), std::to_string(port).c_str(), &hints, &found) != 0) return out;
  for (const addrinfo* a = found; a != nullptr; a = a->ai_next) {
    sockaddr_storage address{};
    std::memcpy(&address, a->ai_addr, a->ai_addrlen);
    out.push_back(address);
  }
  freeaddrinfo(found);
  return out;
}

Addresses Names::known(const std::string& host, uint16_t port) {
  sockaddr_storage address;
  if (numeric_address(host, port, &address)) return {address};
  const Key key{host, port};
  Name& name = names_[key];
  const uint64_t age_ms = uv_now(loop_) - name.asked_ms;
  if (!name.asking && (name.asked_ms == 0 || age_ms >= kFreshMs)) ask(key, &name);
  return name.addresses;
}

bool Names::wait(const std::string& host, uint16_t port, std::function<void()> done) {
  const auto name = names_.find({host, port});
  if (name == names_.end() || !name->second.asking) return false;
  name->second.waiting.push_back(std::move(done));
  return true;
}

void Names::ask(const Key& key, Name* name) {
  // Where no thread can be made the name is asked for again at the next need.
  name->asking = run_detached([mailbox = mailbox_, key, look_up = look_up_] {
    Addresses found = look_up(key.first, key.second);
    std::lock_guard<std::mutex> lock(mailbox->mutex);
    mailbox->answers.emplace_back(key, std::move(found));
    if (mailbox->wake != nullptr) uv_async_send(mailbox->wake);
  });
}

void Names::take_answers() {
  std::vector<std::pair<Key, Addresses>> answers;
  {
    std::lock_guard<std::mutex> lock(mailbox_->mutex);
    answers.swap(mailbox_->answers);
  }
  for (auto& [key, found] : answers) answered(key, std::move(found));
}

void Names::answered(const Key& key, Addresses found) {
  Name& name = names_[key];
  name.asking = false;
  name.asked_ms = std::max<uint64_t>(uv_now(loop_), 1);
  // A name server that is gone takes nothing away.
  if (!found.empty()) name.addresses = std::move(found);
  const std::vector<std::function<void()>> waiting = std::exchange(name.waiting, {});
  for (const auto& done : waiting) done();
}

}  // namespace xce::net
