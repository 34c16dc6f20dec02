#include "model/files/manifest.h"

#include <algorithm>
#include <map>
#include <set>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "model/files/protocol.h"

namespace xce::files {
namespace {

constexpr size_t kFieldsPerEntry = 4;
constexpr size_t kHashDigits = 64;
constexpr size_t kMaxPathBytes = 4095;
constexpr uint64_t kMaxFileBytes = uint64_t{1} << 46;  // so that the sum cannot overflow

bool is_hex(std::string_view text, size_t digits) {
  return text.size() == digits && text.find_first_not_of("0123456789abcdef") == std::string::npos;
}

bool has_valid_content(const Entry& entry) {
  if (entry.type == Entry::kLink) return !entry.content.empty() && entry.size == 0;
  return (entry.type == Entry::kFile || entry.type == Entry::kExecutable) &&
         is_hex(entry.content, kHashDigits) && entry.size <= kMaxFileBytes;
}

bool is_below_one_of(std::string_view path, const std::set<std::string_view>& others) {
  for (size_t at = path.find('/'); at != std::string::npos; at = path.find('/', at + 1))
    if (others.count(path.substr(0, at)) != 0) return true;
  return false;
}

}  // namespace

bool is_snapshot_id(std::string_view text) { return is_hex(text, kSnapshotIdDigits); }

bool is_plain_path(std::string_view path) {
  if (path.size() > kMaxPathBytes) return false;
  while (true) {
    const std::string_view part = path.substr(0, path.find('/'));
    if (part.empty() || part == "." || part == "..") return false;
    if (part.size() == path.size()) return true;
    path.remove_prefix(part.size() + 1);
  }
}

std::string encode_manifest(const Manifest& manifest) {
  std::string bytes;
  for (const Entry& entry : manifest)
    bytes += Fields::of(std::string(1, entry.type), entry.size, entry.content, entry.path).encode();
  return bytes;
}

absl::StatusOr<Manifest> decode_manifest(std::string_view bytes) {
  if (bytes.empty()) return Manifest();  // Fields cannot split a view without data
  const auto count = static_cast<size_t>(std::count(bytes.begin(), bytes.end(), '\0'));
  if (count % kFieldsPerEntry != 0 || count > kFieldsPerEntry * kMaxSnapshotFiles)
    return absl::InvalidArgumentError("the list of files is invalid");
  const Fields fields = Fields::decode(bytes);
  Manifest manifest;
  std::set<std::string_view> paths;
  for (size_t at = 0; at < count; at += kFieldsPerEntry) {
    Entry entry{static_cast<Entry::Type>(fields.text(at)[0]), fields.number(at + 1),
                fields.text(at + 2), fields.text(at + 3)};
    if (!has_valid_content(entry) || !is_plain_path(entry.path) ||
        (!manifest.empty() && entry.path <= manifest.back().path) ||
        is_below_one_of(entry.path, paths))
      return absl::InvalidArgumentError("the list of files has an invalid entry: " + entry.path);
    paths.insert(fields.all[at + 3]);
    manifest.push_back(std::move(entry));
  }
  return manifest;
}

uint64_t total_bytes(const Manifest& manifest) {
  uint64_t bytes = 0;
  for (const Entry& entry : manifest) bytes += entry.size;
  return bytes;
}

absl::Status check_size(const Manifest& manifest, uint64_t max_bytes) {
  const uint64_t total = total_bytes(manifest);
  if (total <= max_bytes) return absl::OkStatus();
  std::map<std::string, uint64_t> parts;
  for (const Entry& entry : manifest)
    parts[entry.path.substr(0, entry.path.find('/'))] += entry.size;
  const auto largest = std::max_element(
      parts.begin(), parts.end(), [](const auto& a, const auto& b) { return a.second < b.second; });
  return absl::OutOfRangeError(
      absl::StrCat("the files have ", size_text(total), ", but the limit is ", size_text(max_bytes),
                   "; the largest part is ", largest->first, " with ", size_text(largest->second),
                   ". List it in .gitignore, and send it with 'xce cp' if jobs need it"));
}

std::string size_text(uint64_t bytes) {
  if (bytes < 1024) return absl::StrCat(bytes, " B");
  double value = static_cast<double>(bytes) / 1024;
  const char* unit = "KMGTPE";
  for (; value >= 1024; value /= 1024) ++unit;
  return absl::StrFormat("%.1f %ciB", value, *unit);
}

}  // namespace xce::files
