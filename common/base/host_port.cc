#include "common/base/host_port.h"

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"

namespace xce {

std::string address_text(std::string_view host, uint16_t port) {
  const bool v6 = host.find(':') != std::string_view::npos;
  return absl::StrCat(v6 ? "[" : "", std::string(host), v6 ? "]:" : ":", port);
}

bool parse_host_port(std::string_view text, std::string* host, uint16_t* port) {
  const size_t colon = text.rfind(':');
  if (colon == std::string_view::npos) return false;
  const std::string digits(text.substr(colon + 1));
  uint32_t number = 0;
  if (digits.find_first_not_of("0123456789") != std::string::npos ||
      !absl::SimpleAtoi(digits, &number) || number > 65535)
    return false;
  std::string_view name = text.substr(0, colon);
  if (name.size() > 2 && name.front() == '[' && name.back() == ']')
    name = name.substr(1, name.size() - 2);
  if (name.empty() || name.find_first_of("[]") != std::string_view::npos) return false;
  *host = std::string(name);
  *port = static_cast<uint16_t>(number);
  return true;
}

}  // namespace xce
