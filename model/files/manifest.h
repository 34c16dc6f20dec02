// The list of a snapshot's files. Its hash is the snapshot's ID. PURE.
#ifndef XCE_MODEL_FILES_MANIFEST_H_
#define XCE_MODEL_FILES_MANIFEST_H_

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"

namespace xce::files {

inline constexpr size_t kMaxSnapshotFiles = 200'000;
inline constexpr size_t kMaxManifestBytes = size_t{64} << 20;
inline constexpr size_t kSnapshotIdDigits = 16;

struct Entry {
  enum Type : char { kFile = 'f', kExecutable = 'x', kLink = 'l' };
  Type type = kFile;
  uint64_t size = 0;
  std::string content;  // the SHA-256 in hexadecimal, or a link's target
  std::string path;     // relative
};

// Sorted by path.
using Manifest = std::vector<Entry>;

std::string encode_manifest(const Manifest& manifest);
// InvalidArgument unless every path stays inside the snapshot, also by way of its links.
absl::StatusOr<Manifest> decode_manifest(std::string_view bytes);

uint64_t total_bytes(const Manifest& manifest);
// OutOfRange names the limit and the largest part.
absl::Status check_size(const Manifest& manifest, uint64_t max_bytes);

bool is_snapshot_id(std::string_view text);
// Whether the path is relative, and has no part that is empty, "." or "..".
bool is_plain_path(std::string_view path);
// "3 B", "1.5 MiB"
std::string size_text(uint64_t bytes);

}  // namespace xce::files

#endif  // XCE_MODEL_FILES_MANIFEST_H_
