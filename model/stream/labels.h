// Puts the rank of its task before each line of output. PURE.
#ifndef XCE_MODEL_STREAM_LABELS_H_
#define XCE_MODEL_STREAM_LABELS_H_

#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <utility>

namespace xce::stream {

inline constexpr size_t kMaxLine = 64 * 1024;  // bytes; a longer line is cut into several

class Labels {
 public:
  // All ranks are as wide as the last one: "07: ".
  explicit Labels(uint32_t tasks);

  // The lines that `bytes` complete, with their rank. A line that is not whole yet is kept.
  std::string add(uint32_t rank, uint32_t stream, std::string_view bytes);
  // What is left of a task that has ended, as a line.
  std::string rest(uint32_t rank, uint32_t stream);

 private:
  void put(uint32_t rank, std::string_view line, std::string* out) const;

  const size_t width_;
  std::map<std::pair<uint32_t, uint32_t>, std::string> begun_;  // lines, by rank and stream
};

}  // namespace xce::stream

#endif  // XCE_MODEL_STREAM_LABELS_H_
