#include "worker/gpu/gpu_links.h"

#include <cstdint>
#include <set>

#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"

namespace xce::worker {
namespace {

constexpr size_t kUuidChars = 36;

std::vector<std::string> fields_in(absl::string_view line) {
  return absl::StrSplit(line, absl::ByAnyChar(" \t,:()"), absl::SkipEmpty());
}

}  // namespace

std::map<std::string, std::vector<std::string>> parse_nvlink_peers(const std::string& matrix,
                                                                   const std::string& listing) {
  std::map<std::string, std::string> uuids;  // by "GPU0"
  for (const absl::string_view line : absl::StrSplit(listing, '\n')) {
    const std::vector<std::string> words = fields_in(line);  // GPU 0 ... UUID GPU-...
    if (words.size() >= 4 && words[0] == "GPU" && words[words.size() - 2] == "UUID")
      uuids["GPU" + words[1]] = words.back();
  }
  std::vector<std::vector<std::string>> rows;  // of GPUs, which are in the order of the columns
  for (const absl::string_view line : absl::StrSplit(matrix, '\n'))
    if (absl::StartsWith(line, "GPU") && absl::StrContains(line, "X"))
      rows.push_back(fields_in(line));
  std::map<std::string, std::vector<std::string>> peers;
  for (const std::vector<std::string>& row : rows) {
    if (uuids.count(row[0]) == 0 || row.size() <= rows.size()) return {};
    std::vector<std::string>& own = peers[uuids[row[0]]];
    for (size_t column = 0; column < rows.size(); ++column) {
      const auto peer = uuids.find(rows[column][0]);
      if (peer != uuids.end() && absl::StartsWith(row[column + 1], "NV"))
        own.push_back(peer->second);
    }
  }
  return peers;
}

std::optional<std::string> parse_nvlink_domain(const std::string& output) {
  std::set<std::string> domains;
  bool any_gpu = false;
  for (const absl::string_view line : absl::StrSplit(output, '\n')) {
    const std::vector<std::string> words = fields_in(line);
    if (words.size() != 2 || !absl::StrContains(line, ",")) continue;
    any_gpu = true;
    uint32_t clique = 0;
    // A host whose NVSwitches connect only its own GPUs has a UUID of zeros.
    if (words[0].size() == kUuidChars && words[0].find_first_not_of("0-") != std::string::npos &&
        absl::SimpleAtoi(words[1], &clique))
      domains.insert(absl::StrCat(words[0], ".", clique));
  }
  if (!any_gpu) return std::nullopt;
  return domains.size() == 1 ? *domains.begin() : "";
}

}  // namespace xce::worker
