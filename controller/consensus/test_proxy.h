// A TCP proxy that a test can cut (connections end, the port refuses) or freeze (nothing passes,
// nothing ends).
#ifndef XCE_CONTROLLER_CONSENSUS_TEST_PROXY_H_
#define XCE_CONTROLLER_CONSENSUS_TEST_PROXY_H_

#include <cstdint>

#include "libxce/client/testing/proxy.h"

namespace xce::consensus {

class TestProxy {
 public:
  explicit TestProxy(uint16_t target) : port_(proxy_.add_link(0, 1, target)) {}

  uint16_t port() const { return port_; }

  void cut() { set(e2e::LinkMode::kRefusing); }
  void heal() { set(e2e::LinkMode::kOpen); }
  void freeze() {
    if (mode_ != e2e::LinkMode::kRefusing) set(e2e::LinkMode::kFrozen);
  }

 private:
  void set(e2e::LinkMode mode) { proxy_.set_link(0, 1, mode_ = mode); }

  e2e::Proxy proxy_;
  const uint16_t port_;
  e2e::LinkMode mode_ = e2e::LinkMode::kOpen;
};

}  // namespace xce::consensus

#endif  // XCE_CONTROLLER_CONSENSUS_TEST_PROXY_H_
