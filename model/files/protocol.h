// A file stream connects a user's program with xce_files, which a worker has started with that
// user's rights. The controllers authorize it and pass on its key, but see none of its bytes. PURE.
//
// A frame is a Kind, a size of 4 bytes in little endian, and that many bytes. The user's end sends
// a request and waits for its answer. A `body` is any number of kData and then kEnd.
//
//   request   its fields                  then
//   kRead     path, offset, limit, wait   < kAnswer {FileState, mtime in ms}, < kData
//   kPack     directory, path, measure    < kAnswer {expected size}, < body: a tar archive
//   kUnpack   directory, target, name,    < kAnswer {is_new}, > body: a tar archive, < kAnswer
//             is_new
//   kLimits                               < kAnswer {bytes, days, user}
//   kUpload                               > body: a manifest, < kData: '1' for each entry that is
//                                         wanted and else '0', > a body for each, < kAnswer {ID}
//   kCopy     cluster, snapshot's ID      < kAnswer {the new copy's path}
//   kExpired  cluster                     < kAnswer {paths of copies that have expired}
//   kDelete   cluster, some of those      < kAnswer {a message that names the deletions}
//
// Either end may send kError {absl::StatusCode, text} instead, which ends the stream. Every request
// may be repeated on a new stream, so a lost connection needs no other recovery.
#ifndef XCE_MODEL_FILES_PROTOCOL_H_
#define XCE_MODEL_FILES_PROTOCOL_H_

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"

namespace xce::files {

// In this order on the wire: new ones go to the end.
enum class Kind : uint8_t {
  kData,
  kEnd,
  kAnswer,
  kError,
  kRead,
  kPack,
  kUnpack,
  kLimits,
  kUpload,
  kCopy,
  kExpired,
  kDelete,
};

enum class FileState : uint8_t { kOwn, kForeign, kMissing, kUnreadable };

inline constexpr size_t kMaxFrameBytes = size_t{1} << 20;
inline constexpr size_t kPieceBytes = size_t{256} << 10;  // in which files are read
inline constexpr size_t kKeyBytes = 32;

// Texts without zero bytes. A missing one reads as "" or 0.
struct Fields {
  std::vector<std::string> all;

  static Fields decode(std::string_view bytes) {
    Fields fields{absl::StrSplit(absl::string_view(bytes.data(), bytes.size()), '\0')};
    fields.all.pop_back();
    return fields;
  }
  template <typename... Values>
  static Fields of(const Values&... values) {
    return {{absl::StrCat(values)...}};
  }
  std::string encode() const {
    std::string bytes;
    for (const std::string& field : all) bytes.append(field).push_back('\0');
    return bytes;
  }
  std::string text(size_t index) const { return index < all.size() ? all[index] : ""; }
  uint64_t number(size_t index) const {
    uint64_t value = 0;
    return absl::SimpleAtoi(text(index), &value) ? value : 0;
  }
};

// xce_files gets its socket as this descriptor, and its settings as fields on standard input.
inline constexpr int kSocketFd = 3;

// The settings of `xce_files serve`, which are one packet. Each later packet is '1' or '0', and
// says whether the stream's job runs on this host.
enum ServeField : uint8_t {
  kServeKey,  // in hexadecimal
  kServeCaller,
  kServeHome,
  kServeUploadDir,
  kServeUploadBytes,
  kServeUploadDays,
  kServeUid,  // this and the rest are missing if the user does not change
  kServeGid,
  kServeGroups,  // any number
};

// The exit codes of `xce_files get` and `put`, beside 0. Standard output has the error.
inline constexpr int kCopyFailed = 1, kCopyNotFound = 3, kCopyDisconnected = 5;
// Disconnected too, and the target did not exist before. The next try must be told so with is_new,
// or it would take the directory that this one has made for the place of the copy.
inline constexpr int kCopyOfNewDisconnected = 6;

}  // namespace xce::files

#endif  // XCE_MODEL_FILES_PROTOCOL_H_
