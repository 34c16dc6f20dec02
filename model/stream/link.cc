#include "model/stream/link.h"

#include <cstring>
#include <utility>

namespace xce::stream {
namespace {

constexpr size_t kOutputAtOnce = 256 * 1024;

struct Header {
  uint64_t number, confirmed, size;
};
static_assert(__BYTE_ORDER__ == __ORDER_LITTLE_ENDIAN__, "headers are written in host order");

void append(const Header& header, std::string* out) {
  out->append(reinterpret_cast<const char*>(&header), sizeof header);
}

}  // namespace

void Link::send(Message message) {
  waiting_bytes_ += message->size();
  waiting_.push_back(std::move(message));
}

void Link::connected() {
  in_.clear();
  sent_ = 0;
  must_tell_ = true;
}

void Link::confirmed(uint64_t number) {
  for (; first_ <= number; ++first_) {
    waiting_bytes_ -= waiting_.front()->size();
    waiting_.pop_front();
    if (sent_ > 0) --sent_;
  }
}

absl::Status Link::feed(std::string_view bytes, std::vector<std::string>* messages) {
  in_.append(bytes);
  size_t at = 0;
  Header header;
  while (in_.size() - at >= sizeof header) {
    std::memcpy(&header, in_.data() + at, sizeof header);
    if (header.size > kMaxMessage || header.number > received_ + 1 ||
        header.confirmed >= first_ + waiting_.size())
      return absl::InvalidArgumentError("stream data arrived out of sequence");
    if (in_.size() - at - sizeof header < header.size) break;
    confirmed(header.confirmed);
    if (header.number == received_ + 1) {
      messages->emplace_back(in_, at + sizeof header, header.size);
      ++received_;
    }
    at += sizeof header + header.size;
  }
  in_.erase(0, at);
  return absl::OkStatus();
}

std::string Link::take_output() {
  std::string out;
  if (!held_ && told_ != received_) {
    told_ = received_;
    must_tell_ = true;
  }
  for (; sent_ < waiting_.size() && out.size() < kOutputAtOnce; ++sent_) {
    const std::string& message = *waiting_[sent_];
    append({first_ + sent_, told_, message.size()}, &out);
    out += message;
  }
  if (must_tell_ && out.empty()) append({0, told_, 0}, &out);
  must_tell_ = false;
  return out;
}

}  // namespace xce::stream
