// Where a command listens for the hosts of its step: a link to each that outlives connections. A
// command outside the cluster dials them instead. I/O; for a poll loop of one thread.
#ifndef XCE_FRONTEND_LAUNCH_TASK_HUB_H_
#define XCE_FRONTEND_LAUNCH_TASK_HUB_H_

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "frontend/launch/link_dialer.h"
#include "model/stream/link.h"
#include "model/stream/messages.h"
#include "model/stream/socket.h"
#include "model/stream/turn.h"

namespace xce::cli {

class Session;

struct Ports {
  uint16_t first = 0, last = 0;  // 0: any
};

class TaskHub {
 public:
  // towards: "host:port" of a controller. The address by which this machine reaches it is the first
  // that hosts try. Unavailable: no port is free.
  static absl::StatusOr<std::unique_ptr<TaskHub>> open(size_t hosts, Ports ports,
                                                       const std::string& towards);
  // For a command outside the cluster.
  static absl::StatusOr<std::unique_ptr<TaskHub>> open_outside(size_t hosts);
  ~TaskHub();
  TaskHub(const TaskHub&) = delete;
  TaskHub& operator=(const TaskHub&) = delete;

  const stream::Meeting& meeting() const { return meeting_; }

  // The controllers have placed the step on this host. Only a command outside the cluster cares.
  void reach(uint32_t place, const std::string& host);
  // It need not be reached again. Not while a turn runs.
  void leave(uint32_t place);
  // An error once the API server has refused for good, as it does after a token's revocation.
  absl::Status refusal() const;

  // Continues a sentence about a host that gave up before it was ever connected.
  std::string unreached_text() const;

  // Has `turn` wait for the hosts. `each` is called for what they say while the turn runs.
  using Hear = std::function<void(uint32_t host, stream::Message message)>;
  void join(stream::Turn* turn, const Hear& each);

  void send(uint32_t host, stream::Link::Message message) { hosts_[host].link.send(message); }
  void send_all(const stream::Link::Message& message);
  // More than can wait was sent to one of the hosts, or to this one.
  bool full() const;
  bool full(uint32_t host) const { return hosts_[host].link.full(); }
  // While held, hosts soon stop to send.
  void hold(bool held);
  bool connected(uint32_t host) const { return hosts_[host].socket != nullptr; }
  bool ever_connected(uint32_t host) const { return hosts_[host].met; }
  // It has all that was sent to it.
  bool has_all(uint32_t host) const { return hosts_[host].link.all_confirmed(); }

 private:
  struct Host {
    explicit Host(size_t window) : link(window) {}
    stream::Link link;
    std::unique_ptr<stream::Socket> socket;
    bool met = false;
    std::unique_ptr<LinkDialer> dialer;
  };
  struct Caller {  // it has not said yet which host it is
    std::unique_ptr<stream::Socket> socket;
    std::string said;
    int64_t since_ms;
    const Host* dialed = nullptr;
  };
  explicit TaskHub(size_t hosts);
  static absl::StatusOr<std::unique_ptr<TaskHub>> with_new_key(size_t hosts);
  void add_caller(int fd, const Host* dialed);
  void join_dialers(stream::Turn* turn);
  absl::Status listen(Ports ports);
  void find_addresses(const std::string& towards);
  void accept_all();
  void hear_caller(Caller* caller, const Hear& each);
  void hear_host(uint32_t place, const Hear& each);
  void feed(uint32_t place, std::string_view bytes, const Hear& each);

  int fd_ = -1;
  std::shared_ptr<const net::TlsContext> context_;
  stream::Meeting meeting_;
  int64_t next_notice_ms_ = 0;
  std::vector<Host> hosts_;
  std::vector<std::unique_ptr<Caller>> callers_;
};

// The hub of a command that uses this session, on a port that xce.toml allows.
absl::StatusOr<std::unique_ptr<TaskHub>> open_hub(Session& session, size_t hosts);

}  // namespace xce::cli

#endif  // XCE_FRONTEND_LAUNCH_TASK_HUB_H_
