// Lists of hosts as people write them: "n[1-3,7],m5". PURE.
#ifndef XCE_MODEL_TYPES_HOST_NAMES_H_
#define XCE_MODEL_TYPES_HOST_NAMES_H_

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"

namespace xce {

// Is searched, never expanded as a whole: "n[0-999999999]" costs no more than "n1".
class HostNames {
 public:
  // Names, divided by commas. "[1-3,7]" stands for numbers, "[01-12]" for numbers of two digits at
  // least; a name may have three of these. InvalidArgument says what is wrong. "": no host.
  static absl::StatusOr<HostNames> parse(std::string_view text);

  bool empty() const { return list_ == nullptr; }
  bool contains(std::string_view host) const;
  // The names in the order in which they were written, each once; at most so many.
  std::vector<std::string> expand(size_t most) const;

  // An upper estimate of what contains() costs, in comparisons of a name.
  size_t search_work() const;
  // The same for expand(most), in short names. A name counts each time that the list repeats it.
  uint64_t expansion_work(size_t most) const;

 private:
  struct List;
  std::shared_ptr<const List> list_;  // null: no host
};

// "n[1-3,7]": the same names in the same order.
std::string fold(const std::vector<std::string>& hosts);
// "2(x3),1", of 2, 2, 2 and 1.
std::string fold(const std::vector<uint32_t>& counts);

}  // namespace xce

#endif  // XCE_MODEL_TYPES_HOST_NAMES_H_
