#include "worker/agent/identity.h"

#include <random>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "libxce/base/hash.h"
#include "libxce/base/new_file.h"
#include "worker/shepherd/process_tree.h"

namespace xce::worker {

absl::StatusOr<uint64_t> worker_id(const std::string& data_dir, const std::string& given) {
  if (!given.empty()) return fnv1a(given);
  const std::string path = absl::StrCat(data_dir, "/", kWorkerIdFile);
  std::string text = read_small_file(path);
  absl::StripAsciiWhitespace(&text);
  uint64_t id = 0;
  if (absl::SimpleHexAtoi(text, &id) && id != 0) return id;
  if (!text.empty())
    return absl::FailedPreconditionError(absl::StrCat(
        path,
        " does not contain a worker ID; restore the file, or delete it and run 'xce host remove' "
        "for this host so that the worker can join with a new ID"));
  std::random_device random;
  do id = (uint64_t{random()} << 32) | random();
  while (id == 0);
  const absl::Status written =
      write_new_file(path, absl::StrCat(absl::Hex(id, absl::kZeroPad16), "\n"), 0644);
  if (!written.ok()) return written;
  return id;
}

}  // namespace xce::worker
