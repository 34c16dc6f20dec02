// A TCP relay on the loopback interface that ends the first connection it is told to cut after an
// exact number of bytes in one direction, and relays all others whole. For tests that cut a
// protocol at every byte. Threads: its own; every member may be called from any thread.
#ifndef XCE_LIBXCE_CLIENT_TESTING_CUTTING_PROXY_H_
#define XCE_LIBXCE_CLIENT_TESTING_CUTTING_PROXY_H_

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <string>

#include "libxce/client/testing/proxy.h"

namespace xce::client {

class CuttingProxy {
 public:
  enum class Way { kToMaster, kToClient };

  explicit CuttingProxy(uint16_t master_port) : port_(proxy_.add_link(0, 1, master_port)) {
    proxy_.set_tap([this](uint64_t, bool answer, const std::string& bytes) {
      (answer ? to_client_ : to_master_) += bytes.size();
    });
  }

  uint16_t port() const { return port_; }
  // From now on the connection that stands is let through `bytes` more bytes in that direction,
  // then both of its ends are closed (with 0: as soon as the next byte comes). Once.
  void cut_after(Way way, size_t bytes) { proxy_.cut_after(way == Way::kToClient, bytes); }
  // Whether that has happened.
  bool was_cut() const { return proxy_.was_cut(); }
  // Bytes relayed in that direction, ever.
  size_t relayed(Way way) const { return way == Way::kToMaster ? to_master_ : to_client_; }

 private:
  std::atomic<size_t> to_master_{0}, to_client_{0};
  e2e::Proxy proxy_;
  const uint16_t port_;
};

}  // namespace xce::client

#endif  // XCE_LIBXCE_CLIENT_TESTING_CUTTING_PROXY_H_
