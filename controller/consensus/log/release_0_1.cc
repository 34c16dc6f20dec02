#include "controller/consensus/log/release_0_1.h"

#include <fcntl.h>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "common/base/crash_point.h"
#include "controller/consensus/log/apply_mark.h"

namespace xce::consensus {
namespace {

constexpr char kTagName[] = "member-tag";

}  // namespace

absl::Status mark_as_newer_than_0_1(FileSystem* fs, const std::string& data_dir) {
  const std::string path = absl::StrCat(data_dir, "/", kApplyMarkName);
  const int fd = fs->open(path, O_RDWR | O_CREAT, 0600);
  if (fd < 0) return file_error(fd, "create", path);
  fs->close(fd);
  return absl::OkStatus();
}

absl::StatusOr<uint64_t> tag_from_0_1(FileSystem* fs, const std::string& data_dir,
                                      uint64_t own_tag) {
  const std::string path = absl::StrCat(data_dir, "/", kTagName);
  const absl::StatusOr<std::string> text = read_file(fs, path);
  if (text.ok()) {
    if (uint64_t tag = 0; absl::SimpleAtoi(*text, &tag) && tag != 0) return tag;
    return absl::DataLossError(
        absl::StrCat(path, " is damaged. Restore it from a copy, or move the data directory aside ",
                     "and run `xce cluster replace`."));
  }
  if (!absl::IsNotFound(text.status())) return text.status();
  if (own_tag == 0) return 0;

  const auto mark = read_file(fs, absl::StrCat(data_dir, "/", kApplyMarkName));
  if (mark.ok()) return 0;
  if (!absl::IsNotFound(mark.status())) return mark.status();
  crash_point("upgrade.before_tag");
  absl::Status written = replace_file(fs, data_dir, kTagName, absl::StrCat(own_tag, "\n"));
  if (!written.ok()) return written;
  crash_point("upgrade.after_tag");
  return own_tag;
}

}  // namespace xce::consensus
