#include "worker/agent/identity.h"

#include <random>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "common/base/hash.h"
#include "common/base/new_file.h"
#include "worker/common/process_tree.h"

namespace xce::worker {
namespace {

// Reads the ID in a file, or creates the file. `if_damaged` is the end of that error's message.
absl::StatusOr<uint64_t> stored_id(const std::string& path, const char* if_damaged) {
  std::string text = read_small_file(path);
  absl::StripAsciiWhitespace(&text);
  uint64_t id = 0;
  if (absl::SimpleHexAtoi(text, &id) && id != 0) return id;
  if (!text.empty()) return absl::FailedPreconditionError(absl::StrCat(path, if_damaged));
  std::random_device random;
  do id = (uint64_t{random()} << 32) | random();
  while (id == 0);
  const absl::Status written =
      write_new_file(path, absl::StrCat(absl::Hex(id, absl::kZeroPad16), "\n"), 0644);
  if (!written.ok()) return written;
  return id;
}

}  // namespace

absl::StatusOr<uint64_t> worker_id(const std::string& data_dir, const std::string& given) {
  if (!given.empty()) return fnv1a(given);
  return stored_id(
      absl::StrCat(data_dir, "/", kWorkerIdFile),
      " does not contain a worker ID; restore the file, or delete it and run 'xce host remove' "
      "for this host so that the worker can join with a new ID");
}

absl::StatusOr<uint64_t> data_dir_id(const std::string& data_dir) {
  return stored_id(data_dir + "/data_dir_id",
                   " does not contain an ID; restore the file, or delete it, which ends this "
                   "host's jobs as LOST");
}

}  // namespace xce::worker
