// Reads numbers from the text of a file in /proc. No I/O.
#ifndef XCE_WORKER_COMMON_PROC_FIELD_H_
#define XCE_WORKER_COMMON_PROC_FIELD_H_

#include <cstddef>
#include <cstdint>
#include <cstdlib>
#include <optional>
#include <string>

namespace xce::worker {

// The number after `label`, such as "Threads:", in the first line that begins with it.
inline std::optional<uint64_t> proc_field(const std::string& text, const std::string& label) {
  const size_t at = ("\n" + text).find("\n" + label);
  if (at == std::string::npos) return std::nullopt;
  return std::strtoull(text.c_str() + at + label.size(), nullptr, 10);
}

}  // namespace xce::worker

#endif  // XCE_WORKER_COMMON_PROC_FIELD_H_
