// A job's port in the arguments of its command, where no shell would expand it. PURE.
#ifndef XCE_SUBMISSION_LAYOUT_PORT_ARGUMENT_H_
#define XCE_SUBMISSION_LAYOUT_PORT_ARGUMENT_H_

#include <cctype>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace xce {

// Replaces $PORT and ${PORT}, but not $PORTAL.
inline void expand_port(uint16_t port, std::vector<std::string>* args) {
  for (std::string& arg : *args) {
    for (const std::string_view name : {"${PORT}", "$PORT"}) {
      for (size_t at = arg.find(name); at != std::string::npos; at = arg.find(name, at + 1)) {
        const auto next = static_cast<unsigned char>(arg[at + name.size()]);
        if (name.back() == '}' || (std::isalnum(next) == 0 && next != '_'))
          arg.replace(at, name.size(), std::to_string(port));
      }
    }
  }
}

}  // namespace xce

#endif  // XCE_SUBMISSION_LAYOUT_PORT_ARGUMENT_H_
