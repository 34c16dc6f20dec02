// Checks and salvages what Store::export_to() wrote, which is the history in a backup. Works on
// bytes in memory; thread safe.
#ifndef XCE_CONTROLLER_HISTORY_EXPORT_FILE_H_
#define XCE_CONTROLLER_HISTORY_EXPORT_FILE_H_

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "controller/history/store.h"

namespace xce::history {

struct ExportContents {
  uint64_t jobs = 0;              // with steps, and with each task of an array
  JobId next_id = 1;              // above every ID that the file mentions
  std::vector<std::string> lost;  // descriptions for users; only from salvage_export()
};

// Verifies every checksum and decodes every row. DataLoss: the file is damaged.
absl::StatusOr<ExportContents> check_export(std::string_view file);

// Passes the rows before the first damaged block and after the last one to `take`, in batches.
// RocksDB finds blocks through the file's end, so without that there are none. Fails only if `take`
// fails.
using TakeRows = std::function<absl::Status(const std::vector<Row>&)>;
absl::StatusOr<ExportContents> salvage_export(std::string_view file, const TakeRows& take);

}  // namespace xce::history

#endif  // XCE_CONTROLLER_HISTORY_EXPORT_FILE_H_
