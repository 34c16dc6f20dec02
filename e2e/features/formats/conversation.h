// What clients and a controller said to one another, as bytes: recorded with one release, and said
// again to the next. Thread: one.
#ifndef XCE_E2E_FEATURES_FORMATS_CONVERSATION_H_
#define XCE_E2E_FEATURES_FORMATS_CONVERSATION_H_

#include <cstdint>
#include <map>
#include <string>
#include <utility>
#include <vector>

namespace xce::formats {

struct Message {
  uint64_t connection = 0;
  bool answer = false;  // of the controller
  std::string bytes;    // the preamble of a connection, or a frame with its header
};

class Tape {
 public:
  // Takes in what came on a connection, in pieces of any size.
  void add(uint64_t connection, bool answer, const std::string& bytes);
  const std::vector<Message>& messages() const { return messages_; }
  bool save(const std::string& path) const;

 private:
  std::vector<Message> messages_;
  std::map<std::pair<uint64_t, bool>, std::string> parts_;  // of messages that are not whole yet
  std::map<uint64_t, bool> begun_;                          // connections whose preamble was heard
};

std::vector<Message> load_messages(const std::string& path);

// The words of a frame's payload.
std::vector<uint64_t> payload_of(const Message& message);

}  // namespace xce::formats

#endif  // XCE_E2E_FEATURES_FORMATS_CONVERSATION_H_
