// Lists of strings in the form that execve(2) takes. PURE.
#ifndef XCE_COMMON_BASE_ARGV_H_
#define XCE_COMMON_BASE_ARGV_H_

#include <string>
#include <vector>

namespace xce {

// A pointer to each string, then a null pointer. Valid while `texts` is not changed.
inline std::vector<char*> argv_of(std::vector<std::string>* texts) {
  std::vector<char*> out;
  out.reserve(texts->size() + 1);
  for (std::string& text : *texts) out.push_back(text.data());
  out.push_back(nullptr);
  return out;
}

}  // namespace xce

#endif  // XCE_COMMON_BASE_ARGV_H_
