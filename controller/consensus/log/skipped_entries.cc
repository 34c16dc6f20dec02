#include "controller/consensus/log/skipped_entries.h"

#include <algorithm>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "controller/consensus/log/apply_mark.h"
#include "controller/consensus/log/data_dir.h"
#include "common/base/crc32c.h"

namespace xce::consensus {
namespace {

constexpr char kName[] = "skipped";

std::string encode(const SkippedEntries& skipped) {
  std::string text = "xce-skipped 1\n";
  for (const uint64_t index : skipped) absl::StrAppend(&text, index, "\n");
  return absl::StrCat(text, "crc ", absl::Hex(crc32c(0, text), absl::kZeroPad8), "\n");
}

}  // namespace

absl::StatusOr<SkippedEntries> read_skipped(FileSystem* fs, const std::string& data_dir) {
  const std::string path = absl::StrCat(data_dir, "/", kName);
  const auto text = read_file(fs, path);
  if (absl::IsNotFound(text.status())) return SkippedEntries();
  if (!text.ok()) return text.status();
  SkippedEntries skipped;
  for (const auto line : absl::StrSplit(*text, '\n')) {
    uint64_t index = 0;
    if (absl::SimpleAtoi(line, &index)) skipped.insert(index);
  }
  if (encode(skipped) != *text)
    return absl::DataLossError(absl::StrCat(
        path, " is damaged or was edited. Copy the file from another controller's data directory"));
  return skipped;
}

absl::Status write_skipped(FileSystem* fs, const std::string& data_dir,
                           const SkippedEntries& skipped) {
  return replace_file(fs, data_dir, kName, encode(skipped));
}

absl::Status skip_entry(FileSystem* fs, const std::string& data_dir, uint64_t index) {
  if (fs == nullptr) fs = posix_file_system();
  const auto held = DataDir::hold(fs, data_dir);
  if (!held.ok()) return held.status();
  auto skipped = read_skipped(fs, data_dir);
  if (!skipped.ok()) return skipped.status();
  if (skipped->count(index) != 0) return absl::OkStatus();
  const auto mark = ApplyMark::open(fs, absl::StrCat(data_dir, "/", kApplyMarkName));
  if (!mark.ok()) return mark.status();
  const uint64_t ended = (*mark)->ended();
  if (index == 0 || ended != index)
    return absl::FailedPreconditionError(absl::StrCat(
        "cannot skip log entry ", index, " in ", data_dir, ": ",
        ended == 0 ? "no entry has crashed this controller; start it without --skip-entry"
                   : absl::StrCat("only entry ", ended,
                                  ", which crashed this controller, can be skipped")));
  skipped->insert(index);
  const absl::Status status = write_skipped(fs, data_dir, *skipped);
  if (!status.ok()) return status;
  (*mark)->set_ended(0, 0);
  // It may have been applied once, by a process with more memory: the operator has decided anew.
  (*mark)->set_applied(std::min((*mark)->applied(), index - 1));
  return absl::OkStatus();
}

}  // namespace xce::consensus
