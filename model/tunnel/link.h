// How a command outside the cluster reaches a process on a host. That process listens, and greets
// each connection with a name that comes from their common key. The API server passes bytes only to
// a listener that has given the requested name. Any thread.
#ifndef XCE_MODEL_TUNNEL_LINK_H_
#define XCE_MODEL_TUNNEL_LINK_H_

#include <cstdint>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "common/base/unique_fd.h"

namespace xce::tunnel {

inline constexpr uint16_t kFirstStepPort = 61000, kLastStepPort = 61999;

// Tells apart the listeners that share a key, such as the hosts of a step.
struct LinkName {
  LinkName(const std::string& key, uint32_t place);
  // The line that the listener sends first, without its end.
  std::string greeting() const;
  // The request for a stream to it, at one of at most eight ports.
  std::string request(const std::string& host, const std::vector<uint16_t>& ports) const;
  // xce_step listens on the first of these that is free, so that it need not report its port.
  std::vector<uint16_t> step_ports() const;

  uint64_t number;
};

// Connects through this process's login. The greeting has been read. Errors as in stream.h. I/O.
absl::StatusOr<UniqueFd> dial_link(const LinkName& name, const std::string& host, uint16_t port);

}  // namespace xce::tunnel

#endif  // XCE_MODEL_TUNNEL_LINK_H_
