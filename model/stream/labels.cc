#include "model/stream/labels.h"

#include <algorithm>

namespace xce::stream {

Labels::Labels(uint32_t tasks) : width_(std::to_string(std::max(tasks, 1u) - 1).size()) {}

void Labels::put(uint32_t rank, std::string_view line, std::string* out) const {
  const std::string number = std::to_string(rank);
  out->append(width_ - std::min(width_, number.size()), '0');
  *out += number + ": ";
  *out += line;
  *out += '\n';
}

std::string Labels::add(uint32_t rank, uint32_t stream, std::string_view bytes) {
  std::string out;
  std::string& begun = begun_[{rank, stream}];
  for (size_t end; (end = bytes.find('\n')) != std::string_view::npos;) {
    begun += bytes.substr(0, end);
    bytes.remove_prefix(end + 1);
    put(rank, begun, &out);
    begun.clear();
  }
  begun += bytes;
  while (begun.size() >= kMaxLine) {
    put(rank, std::string_view(begun).substr(0, kMaxLine), &out);
    begun.erase(0, kMaxLine);
  }
  return out;
}

std::string Labels::rest(uint32_t rank, uint32_t stream) {
  std::string out;
  const auto found = begun_.find({rank, stream});
  if (found == begun_.end()) return out;
  if (!found->second.empty()) put(rank, found->second, &out);
  begun_.erase(found);
  return out;
}

}  // namespace xce::stream
