// Where xce_step waits for a command that is outside the cluster, and connects through an API
// server (model/tunnel/link.h). For a poll loop of one thread.
#ifndef XCE_WORKER_STEP_LINK_LISTENER_H_
#define XCE_WORKER_STEP_LINK_LISTENER_H_

#include <cstdint>
#include <functional>
#include <list>
#include <memory>

#include "common/base/unique_fd.h"
#include "model/stream/socket.h"
#include "model/stream/turn.h"
#include "model/tunnel/link.h"

namespace xce::worker {

class LinkListener {
 public:
  // Gets each connection whose other end knows the key. That end has sent nothing else yet.
  using Take = std::function<void(std::unique_ptr<stream::Socket>)>;

  LinkListener(tunnel::LinkName name, std::shared_ptr<const net::TlsContext> context, Take take);
  void join(stream::Turn* turn);

 private:
  void accept_one();
  void shake_hands(std::unique_ptr<stream::Socket>* caller);

  const tunnel::LinkName name_;
  const std::shared_ptr<const net::TlsContext> context_;
  const Take take_;
  UniqueFd listener_;
  std::list<std::unique_ptr<stream::Socket>> callers_;  // oldest first; null when done
};

}  // namespace xce::worker

#endif  // XCE_WORKER_STEP_LINK_LISTENER_H_
