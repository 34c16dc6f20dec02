// Joins the output of a step's tasks, so that no line mixes the text of two tasks. PURE.
#ifndef XCE_MODEL_STREAM_LINES_H_
#define XCE_MODEL_STREAM_LINES_H_

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <utility>

namespace xce::stream {

inline constexpr size_t kMaxLine = size_t{64} << 10;  // bytes; a longer line passes in pieces

enum class LineMode {
  kUnbuffered,  // bytes pass at once
  kWhole,       // a line passes when it is complete, unless the step has only one task
  kLabeled,     // complete lines, each after its rank: "07: "
};

class Lines {
 public:
  Lines(uint32_t tasks, LineMode mode);

  // Whether add() only returns its bytes.
  bool passes_all() const { return mode_ == LineMode::kUnbuffered; }

  // Takes what a task wrote to a stream, and returns what may be written now.
  std::string add(uint32_t rank, uint32_t stream, std::string_view bytes);
  // Returns the incomplete line of a task that has ended. Later output of the processes that it has
  // left behind is not held back.
  std::string rest(uint32_t rank, uint32_t stream);

 private:
  struct Source {
    std::string held;
    bool ended = false;
  };
  // Removes the first `size` bytes that are held, and returns them in the mode's format.
  std::string release(uint32_t rank, size_t size, Source* source) const;

  const LineMode mode_;
  const size_t width_;                                       // of a label's number
  std::map<std::pair<uint32_t, uint32_t>, Source> sources_;  // by rank and stream
};

}  // namespace xce::stream

#endif  // XCE_MODEL_STREAM_LINES_H_
