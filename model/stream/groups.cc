#include "model/stream/groups.h"

#include <utility>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"

namespace xce::stream {

std::string to_bytes(const GroupData& data) {
  return absl::StrCat(data.key, "\n", data.number, "\n", data.bytes);
}

std::optional<GroupData> parse_group_data(std::string_view bytes) {
  std::vector<std::string> fields = absl::StrSplit(std::string(bytes), absl::MaxSplits('\n', 2));
  uint32_t number = 0;
  if (fields.size() != 3 || !absl::SimpleAtoi(fields[1], &number)) return std::nullopt;
  return GroupData{std::move(fields[0]), number, std::move(fields[2])};
}

std::optional<GroupCollector::Result> GroupCollector::add(uint32_t host, const Message& piece) {
  incomplete_[host] += piece.bytes;
  held_bytes_ += piece.bytes.size();
  if (piece.value == 0) return std::nullopt;
  const std::string whole = std::exchange(incomplete_[host], "");
  std::optional<GroupData> part = parse_group_data(whole);
  if (!part) return std::nullopt;

  Operation& operation = operations_[part->key];
  operation.parts[host] = std::move(part->bytes);
  operation.received_bytes += whole.size();
  if (operation.parts.size() < part->number) return std::nullopt;

  Result result{{}, {part->key, ++last_id_, ""}};
  for (const auto& [member, bytes] : operation.parts) {
    result.hosts.push_back(member);
    result.data.bytes += bytes;
  }
  held_bytes_ -= operation.received_bytes;
  operations_.erase(part->key);
  return result;
}

}  // namespace xce::stream
