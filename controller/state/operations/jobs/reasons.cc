#include "controller/state/operations/jobs/reasons.h"

#include <algorithm>
#include <cstddef>
#include <utility>
#include <vector>

#include "controller/state/tables/bounds.h"

namespace xce::state {

CodedText extended(const CodedText& first, const CodedText& second) {
  if (first.text().empty()) return second;
  return first.with_text(first.text() + "; " + second.text());
}

CodedText bounded_reason(const CodedText& reason) {
  if (reason.text().empty()) return {};
  size_t argument_bytes = 0;
  for (const std::string& argument : reason.arguments()) argument_bytes += argument.size();
  if (std::max(reason.text().size(), argument_bytes) <= kMaxReasonBytes) return reason;
  std::vector<std::string> arguments;
  size_t left = kMaxReasonBytes;
  for (const std::string& argument : reason.arguments()) {
    size_t end = std::min(argument.size(), left);
    // Do not split a UTF-8 character.
    while (end > 0 && (static_cast<unsigned char>(argument[end]) & 0xc0) == 0x80) --end;
    arguments.push_back(argument.substr(0, end));
    left -= end;
  }
  return {reason.text().substr(0, kMaxReasonBytes), reason.code(), std::move(arguments)};
}

CodedText unless_empty(code::Code<1> reason, const std::string& text) {
  return text.empty() ? CodedText() : reason(text);
}

}  // namespace xce::state
