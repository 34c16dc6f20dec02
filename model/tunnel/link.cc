#include "model/tunnel/link.h"

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "common/base/status_macros.h"
#include "common/net/digest.h"
#include "model/tunnel/login.h"
#include "model/tunnel/stream.h"

namespace xce::tunnel {

LinkName::LinkName(const std::string& key, uint32_t place)
    : number(net::digest128(absl::StrCat("link ", place, " ", key))[0]) {}

std::string LinkName::greeting() const { return absl::StrCat("xce-link ", number); }

std::string LinkName::request(const std::string& host, const std::vector<uint16_t>& ports) const {
  return absl::StrCat("link ", host, " ", number, " ", absl::StrJoin(ports, ","));
}

std::vector<uint16_t> LinkName::step_ports() const {
  constexpr uint64_t kChoices = 8, kStride = 127, kPorts = kLastStepPort - kFirstStepPort + 1;
  std::vector<uint16_t> ports;
  ports.reserve(kChoices);
  for (uint64_t i = 0; i < kChoices; ++i)
    ports.push_back(
        static_cast<uint16_t>(kFirstStepPort + (number % kPorts + i * kStride) % kPorts));
  return ports;
}

absl::StatusOr<UniqueFd> dial_link(const LinkName& name, const std::string& host, uint16_t port) {
  constexpr int kDialMs = 15'000;
  ASSIGN_OR_RETURN(UniqueFd fd, open_stream(login_folder(), name.request(host, {port})));
  RETURN_IF_ERROR(await_answer(fd.get(), net::deadline_in(kDialMs)).status());
  return fd;
}

}  // namespace xce::tunnel
