// Collective operations among some of a step's hosts, such as the construction of a PMIx group.
// Each host sends its part to the command (kGroupPart), which returns all parts to those hosts
// (kGroupDone). Operations with different keys may overlap. PURE.
#ifndef XCE_MODEL_STREAM_GROUPS_H_
#define XCE_MODEL_STREAM_GROUPS_H_

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "model/stream/messages.h"

namespace xce::stream {

// Set for xce_step by a command that serves groups. Only xce_step of release 0.7 reads it.
inline constexpr char kServesGroups[] = "XCE_STEP_GROUPS";

struct GroupData {
  std::string key;      // names the operation; contains no newline
  uint32_t number = 0;  // in a part, the number of hosts; in a result, an ID unique in the step
  std::string bytes;
};
std::string to_bytes(const GroupData& data);
std::optional<GroupData> parse_group_data(std::string_view bytes);

// The command's side.
class GroupCollector {
 public:
  struct Result {
    std::vector<uint32_t> hosts;
    GroupData data;  // the parts, joined in the order of `hosts`
  };

  // Takes a kGroupPart message. Returns the result if that completes an operation.
  std::optional<Result> add(uint32_t host, const Message& piece);
  // The size of all parts that are waiting for others.
  size_t held_bytes() const { return held_bytes_; }

 private:
  struct Operation {
    std::map<uint32_t, std::string> parts;  // by host
    size_t received_bytes = 0;
  };

  std::map<uint32_t, std::string> incomplete_;  // by host
  std::map<std::string, Operation> operations_;
  size_t held_bytes_ = 0;
  uint32_t last_id_ = 0;
};

}  // namespace xce::stream

#endif  // XCE_MODEL_STREAM_GROUPS_H_
