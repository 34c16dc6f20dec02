// TCP links that a test can cut, freeze or slow down: between each two controllers there is one for
// each direction of dialling. One thread carries all links. I/O; the public functions may be called
// from any thread.
#ifndef XCE_LIBXCE_CLIENT_TESTING_PROXY_H_
#define XCE_LIBXCE_CLIENT_TESTING_PROXY_H_

#include <netinet/in.h>
#include <poll.h>

#include <chrono>
#include <cstdint>
#include <deque>
#include <functional>
#include <list>
#include <mutex>
#include <string>
#include <thread>
#include <vector>

namespace xce::e2e {

using Clock = std::chrono::steady_clock;
using std::chrono::milliseconds;

enum class LinkMode {
  kOpen,
  kCut,     // connections end, new ones are closed at once: as when a process is gone
  kFrozen,  // nothing passes and nothing ends: as when packets are dropped
  kMute,    // what the dialling side sends does not pass, what it gets does
  kDeaf,    // the other way round
  kRefusing,  // connections end, and the port refuses new ones
};

class Proxy {
 public:
  Proxy();
  ~Proxy();
  Proxy(const Proxy&) = delete;
  Proxy& operator=(const Proxy&) = delete;

  // Listens on a free port of 127.0.0.1 for connections to that port of `host` (an IPv4 address).
  // The port, or 0.
  uint16_t add_link(int from, int to, uint16_t target, const std::string& host = "127.0.0.1");
  // Every link from or to this node. kMute: nothing that it sends passes; kDeaf: nothing reaches
  // it.
  void set_node(int node, LinkMode mode);
  // The links that `from` dials to `to`, alone.
  void set_link(int from, int to, LinkMode mode);
  // All links: each byte arrives so much later.
  void set_delay(milliseconds delay);
  // All links open, no delay.
  void heal();
  // Gets all bytes that pass from now on: the number of their connection, and whether they come from
  // the side that was dialled. Called on the proxy's thread; must not call the proxy.
  using Tap = std::function<void(uint64_t connection, bool answer, const std::string& bytes)>;
  void set_tap(Tap tap);
  // Ends a connection when more than `bytes` further bytes would pass in that direction. Once.
  void cut_after(bool answer, size_t bytes);
  // Whether the last cut_after() has ended a connection.
  bool was_cut() const;

 private:
  struct Chunk {
    Clock::time_point due;
    std::string bytes;
  };
  struct Link {
    int from, to;
    sockaddr_in target;
    int listener;
    LinkMode mode = LinkMode::kOpen;
  };
  struct Pair {
    // Whether what `side` sends passes now.
    bool passes(int side) const {
      return link->mode == LinkMode::kOpen ||
             link->mode == (side == 0 ? LinkMode::kDeaf : LinkMode::kMute);
    }
    Link* link;
    int fd[2];                   // dialled by the node, dialled by us
    std::deque<Chunk> queue[2];  // what goes to fd[i]
    uint64_t number = 0;
    bool broken = false;
  };

  template <class F>
  void change(F what);
  void set_mode(Link* link, LinkMode mode);
  void run();
  void turn(std::vector<pollfd>* waiting, int* timeout_ms);
  void accept_on(Link* link);
  void pull(Pair* pair, int side);
  void push(Pair* pair, int side);
  void drop(Pair* pair);

  mutable std::mutex mutex_;
  std::list<Link> links_;
  std::list<Pair> pairs_;
  milliseconds delay_{0};
  Tap tap_;
  int cut_side_ = -1;  // whose bytes cut_after() counts; -1: nobody's
  size_t bytes_until_cut_ = 0;
  bool was_cut_ = false;
  uint64_t last_pair_ = 0;
  bool stopping_ = false;
  int wake_[2] = {-1, -1};
  std::thread thread_;
};

}  // namespace xce::e2e

#endif  // XCE_LIBXCE_CLIENT_TESTING_PROXY_H_
