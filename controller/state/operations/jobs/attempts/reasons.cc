#include "controller/state/operations/jobs/attempts/reasons.h"

#include <algorithm>
#include <cstddef>
#include <utility>
#include <vector>

#include "common/base/utf8.h"
#include "controller/state/tables/bounds.h"
#include "controller/state/tables/tables.h"

namespace xce::state {

CodedText extended(const CodedText& first, const CodedText& second) {
  if (first.text().empty()) return second;
  return first.with_text(first.text() + "; " + second.text());
}

CodedText bounded_reason(const Tables& tables, const CodedText& reason) {
  if (reason.text().empty()) return {};
  size_t argument_bytes = 0;
  for (const std::string& argument : reason.arguments()) argument_bytes += argument.size();
  if (std::max(reason.text().size(), argument_bytes) <= kMaxReasonBytes) return reason;
  std::vector<std::string> arguments;
  size_t left = kMaxReasonBytes;
  for (const std::string& argument : reason.arguments()) {
    arguments.push_back(utf8::cut(argument, left));
    left -= arguments.back().size();
  }
  return {cut_text(tables.version, reason.text(), kMaxReasonBytes), reason.code(),
          std::move(arguments)};
}

CodedText unless_empty(code::Code<1> reason, const std::string& text) {
  return text.empty() ? CodedText() : reason(text);
}

}  // namespace xce::state
