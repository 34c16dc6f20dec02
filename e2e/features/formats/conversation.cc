#include "e2e/features/formats/conversation.h"

#include <cstring>
#include <fstream>

#include "e2e/framework/process.h"
#include "common/net/frame.h"

namespace xce::formats {
namespace {

constexpr size_t kLengthAt = 8;  // of a frame's payload, in its header

uint32_t number_at(const std::string& bytes, size_t at) {
  uint32_t number = 0;
  std::memcpy(&number, bytes.data() + at, sizeof number);
  return number;
}

}  // namespace

void Tape::add(uint64_t connection, bool answer, const std::string& bytes) {
  std::string& part = parts_[{connection, answer}];
  part += bytes;
  for (;;) {
    size_t length = net::kPreambleSize;
    if (answer || begun_[connection]) {
      if (part.size() < net::kFrameHeaderSize) return;
      length = net::kFrameHeaderSize + number_at(part, kLengthAt);
    }
    if (part.size() < length) return;
    if (!answer) begun_[connection] = true;
    messages_.push_back({connection, answer, part.substr(0, length)});
    part.erase(0, length);
  }
}

// A message: its connection, whether it is an answer, its length, its bytes.
bool Tape::save(const std::string& path) const {
  std::ofstream file(path, std::ios::binary);
  for (const Message& message : messages_) {
    const uint32_t head[] = {static_cast<uint32_t>(message.connection), message.answer,
                             static_cast<uint32_t>(message.bytes.size())};
    file.write(reinterpret_cast<const char*>(head), sizeof head);
    file << message.bytes;
  }
  return file.flush().good();
}

std::vector<Message> load_messages(const std::string& path) {
  const std::string all = e2e::read_file(path);
  std::vector<Message> messages;
  for (size_t at = 0; at + 12 <= all.size(); at += 12 + messages.back().bytes.size())
    messages.push_back({number_at(all, at), number_at(all, at + 4) != 0,
                        all.substr(at + 12, number_at(all, at + 8))});
  return messages;
}

std::vector<uint64_t> payload_of(const Message& message) {
  const size_t bytes = message.bytes.size() - net::kFrameHeaderSize;
  std::vector<uint64_t> words(bytes / 8);
  std::memcpy(words.data(), message.bytes.data() + net::kFrameHeaderSize, bytes);
  return words;
}

}  // namespace xce::formats
