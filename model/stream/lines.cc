#include "model/stream/lines.h"

#include <algorithm>

namespace xce::stream {

Lines::Lines(uint32_t tasks, LineMode mode)
    : mode_(mode == LineMode::kWhole && tasks <= 1 ? LineMode::kUnbuffered : mode),
      width_(std::to_string(std::max(tasks, 1U) - 1).size()) {}

std::string Lines::add(uint32_t rank, uint32_t stream, std::string_view bytes) {
  if (passes_all()) return std::string(bytes);
  Source& source = sources_[{rank, stream}];
  const std::string_view held = source.held += bytes;
  size_t size = held.rfind('\n') + 1;  // 0 if there is none
  // A progress bar ends its lines with a carriage return. A last one may be half of "\r\n".
  if (mode_ == LineMode::kWhole && !held.empty())
    size = std::max(size, held.substr(0, held.size() - 1).rfind('\r') + 1);
  size += (held.size() - size) / kMaxLine * kMaxLine;
  return release(rank, source.ended ? held.size() : size, &source);
}

std::string Lines::rest(uint32_t rank, uint32_t stream) {
  if (passes_all()) return "";
  Source& source = sources_[{rank, stream}];
  source.ended = true;
  return release(rank, source.held.size(), &source);
}

std::string Lines::release(uint32_t rank, size_t size, Source* source) const {
  if (size == 0) return "";
  std::string text = std::exchange(source->held, source->held.substr(size));
  text.resize(size);
  if (mode_ != LineMode::kLabeled) return text;
  std::string label = std::to_string(rank), labeled;
  label.insert(0, width_ - std::min(width_, label.size()), '0');
  for (std::string_view left = text; !left.empty();) {
    const std::string_view line = left.substr(0, left.find('\n'));
    labeled.append(label).append(": ").append(line).append("\n");
    left.remove_prefix(std::min(line.size() + 1, left.size()));
  }
  return labeled;
}

}  // namespace xce::stream
