#include "controller/consensus/snapshots/snapshot_format.h"

#include <algorithm>
#include <cstddef>
#include <cstring>

#include "absl/strings/str_cat.h"
#include "common/base/crc32c.h"

namespace xce::consensus {
namespace {

constexpr uint32_t kMagic = 0x50414e53;  // "SNAP"
constexpr size_t kMaxConf = size_t{64} << 10;

struct RawChunk {
  uint32_t magic;
  uint8_t kind;
  uint8_t reserved[3];
  uint32_t length;
  uint32_t crc;  // of this struct up to here and the bytes, seeded with the chunk's before
};
static_assert(sizeof(RawChunk) == kSnapshotChunkHeader);

struct RawMeta {
  uint32_t version;
  uint32_t conf_length;
  uint64_t index;
  uint64_t term;
  uint64_t conf_index;
  uint64_t cluster;
};

uint32_t crc_of(const RawChunk& chunk, std::string_view bytes, uint32_t chain) {
  const std::string_view head(reinterpret_cast<const char*>(&chunk), offsetof(RawChunk, crc));
  return crc32c(crc32c(chain, head), bytes);
}

}  // namespace

size_t next_chunk_bytes(uint64_t written) {
  return std::clamp<uint64_t>(written / 16, 256, kSnapshotChunk);
}

bool begins_like_chunk(std::string_view bytes) {
  return bytes.size() >= sizeof kMagic && std::memcmp(bytes.data(), &kMagic, sizeof kMagic) == 0;
}

void append_chunk(ChunkKind kind, std::string_view bytes, uint32_t* chain, std::string* out) {
  RawChunk chunk{};
  chunk.magic = kMagic;
  chunk.kind = static_cast<uint8_t>(kind);
  chunk.length = static_cast<uint32_t>(bytes.size());
  chunk.crc = crc_of(chunk, bytes, *chain);
  *chain = chunk.crc;
  out->append(reinterpret_cast<const char*>(&chunk), sizeof chunk);
  out->append(bytes.data(), bytes.size());
}

absl::StatusOr<ChunkHeader> read_chunk_header(std::string_view bytes) {
  RawChunk chunk;
  if (bytes.size() < sizeof chunk)
    return absl::InvalidArgumentError("the file ends in the middle of a chunk");
  std::memcpy(&chunk, bytes.data(), sizeof chunk);
  const bool clean = chunk.reserved[0] == 0 && chunk.reserved[1] == 0 && chunk.reserved[2] == 0;
  if (chunk.magic != kMagic || !clean || chunk.kind < 1 || chunk.kind > 3 ||
      chunk.length > kSnapshotChunk)
    return absl::InvalidArgumentError("a chunk's header cannot be read");
  return ChunkHeader{static_cast<ChunkKind>(chunk.kind), chunk.length, chunk.crc};
}

bool chunk_holds(const ChunkHeader& header, std::string_view bytes, uint32_t* chain) {
  RawChunk chunk{};
  chunk.magic = kMagic;
  chunk.kind = static_cast<uint8_t>(header.kind);
  chunk.length = header.length;
  const bool holds = bytes.size() == header.length && crc_of(chunk, bytes, *chain) == header.crc;
  *chain = header.crc;
  return holds;
}

bool ChunkCheck::feed(std::string_view bytes) {
  while (!bytes.empty()) {
    if (ended_) return false;
    if (left_ == 0) {
      const size_t n = std::min(bytes.size(), kSnapshotChunkHeader - head_.size());
      head_.append(bytes.data(), n);
      bytes.remove_prefix(n);
      if (head_.size() < kSnapshotChunkHeader) return true;
      const auto header = read_chunk_header(head_);
      if (!header.ok()) return false;
      header_ = *header;
      left_ = header_.length;
      crc_ = crc32c(crc_, std::string_view(head_).substr(0, offsetof(RawChunk, crc)));
      head_.clear();
    }
    const size_t n = std::min<size_t>(bytes.size(), left_);
    crc_ = crc32c(crc_, bytes.substr(0, n));
    bytes.remove_prefix(n);
    left_ -= static_cast<uint32_t>(n);
    if (left_ > 0) continue;
    if (crc_ != header_.crc) return false;
    ended_ = header_.kind == ChunkKind::kTrailer;
  }
  return true;
}

std::string encode_snapshot_meta(const SnapshotMeta& meta) {
  RawMeta raw{};
  raw.version = kSnapshotVersion;
  raw.conf_length = static_cast<uint32_t>(meta.conf.size());
  raw.index = meta.index;
  raw.term = meta.term;
  raw.conf_index = meta.conf_index;
  raw.cluster = meta.cluster;
  std::string out(reinterpret_cast<const char*>(&raw), sizeof raw);
  out += meta.conf;
  for (const uint64_t index : meta.skipped)
    out.append(reinterpret_cast<const char*>(&index), sizeof index);
  return out;
}

absl::StatusOr<SnapshotMeta> decode_snapshot_meta(std::string_view bytes) {
  RawMeta raw;
  if (bytes.size() < sizeof raw)
    return absl::InvalidArgumentError("the snapshot header is too short");
  std::memcpy(&raw, bytes.data(), sizeof raw);
  if (raw.version > kSnapshotVersion)
    return absl::FailedPreconditionError(absl::StrCat(
        "the snapshot was written by a newer version of XCE (snapshot format ", raw.version,
        "; this version supports ", kSnapshotVersion, "). Start the newer version"));
  if (raw.conf_length > kMaxConf || bytes.size() < sizeof raw + raw.conf_length ||
      (bytes.size() - sizeof raw - raw.conf_length) % sizeof(uint64_t) != 0 || raw.index == 0 ||
      raw.term == 0)
    return absl::InvalidArgumentError("the snapshot header is invalid");
  SnapshotMeta meta;
  meta.index = raw.index;
  meta.term = raw.term;
  meta.conf_index = raw.conf_index;
  meta.cluster = raw.cluster;
  meta.conf = std::string(bytes.substr(sizeof raw, raw.conf_length));
  for (size_t at = sizeof raw + raw.conf_length; at < bytes.size(); at += sizeof(uint64_t)) {
    uint64_t index;
    std::memcpy(&index, bytes.data() + at, sizeof index);
    meta.skipped.insert(index);
  }
  return meta;
}

}  // namespace xce::consensus
