// Looks up host names for a libuv loop. The last answer serves while a new look-up is under way, so
// that a slow or dead name server delays only the first connection to a name. Each look-up has a
// thread of its own, which nobody waits for at the end: a dead name server may take it half a
// minute. Everything else runs on the loop's thread.
#ifndef XCE_COMMON_NET_NAMES_H_
#define XCE_COMMON_NET_NAMES_H_

#include <sys/socket.h>
#include <uv.h>

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

namespace xce::net {

using Addresses = std::vector<sockaddr_storage>;

class Names {
 public:
  // Blocks; empty: there is no such name, or no name server answers.
  using LookUp = Addresses (*)(const std::string& host, uint16_t port);
  static Addresses ask_system(const std::string& host, uint16_t port);

  explicit Names(uv_loop_t* loop, LookUp look_up = &ask_system);
  ~Names();  // before the loop's last turn

  // What is known of a name or a numeric address. Begins a look-up when the answer is a second old
  // or missing.
  Addresses known(const std::string& host, uint16_t port);
  // Calls `done` from a later turn of the loop, when the look-up under way has ended. False: none
  // is under way.
  bool wait(const std::string& host, uint16_t port, std::function<void()> done);

 private:
  struct Name {
    Addresses addresses;
    uint64_t asked_ms = 0;  // loop time; 0: never
    bool asking = false;
    std::vector<std::function<void()>> waiting;
  };
  struct Mailbox;
  using Key = std::pair<std::string, uint16_t>;
  void ask(const Key& key, Name* name);
  void take_answers();
  void answered(const Key& key, Addresses found);

  uv_loop_t* const loop_;
  const LookUp look_up_;
  std::map<Key, Name> names_;
  uv_async_t* const wake_;
  const std::shared_ptr<Mailbox> mailbox_;  // with the look-ups' threads, which may outlive this
};

}  // namespace xce::net

#endif  // XCE_COMMON_NET_NAMES_H_
