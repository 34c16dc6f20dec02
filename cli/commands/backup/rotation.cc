#include "cli/commands/backup/rotation.h"

#include <algorithm>
#include <tuple>

#include "absl/strings/ascii.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "common/base/hash.h"

namespace xce::cli {

uint32_t backup_series(const std::string& host, const std::string& cluster) {
  return static_cast<uint32_t>(hash128(host + "/" + cluster).a);
}

std::string file_name_of(const BackupName& name) {
  return absl::StrFormat("xce-%s-%08x-%d-%08x.backup", name.time, name.series, name.index,
                         name.crc);
}

std::optional<BackupName> parse_backup_name(const std::string& file_name) {
  const std::vector<std::string> parts =
      absl::StrSplit(absl::StripSuffix(file_name, ".backup"), '-');
  BackupName name;
  if (parts.size() != 5 || !absl::SimpleHexAtoi(parts[2], &name.series) ||
      !absl::SimpleAtoi(parts[3], &name.index) || !absl::SimpleHexAtoi(parts[4], &name.crc))
    return std::nullopt;
  name.time = parts[1];
  std::string shape = name.time;
  std::replace_if(shape.begin(), shape.end(), absl::ascii_isdigit, '0');
  if (shape != "00000000T000000.000Z" || file_name_of(name) != file_name) return std::nullopt;
  return name;
}

Rotation plan_rotation(const std::vector<std::string>& file_names, const BackupName& latest,
                       uint32_t keep, const std::function<bool(const BackupName&)>& is_intact) {
  Rotation rotation;
  std::vector<BackupName> earlier;
  for (const std::string& file_name : file_names) {
    const std::optional<BackupName> name = parse_backup_name(file_name);
    if (!name || file_name == file_name_of(latest)) continue;
    if (name->series != latest.series) {
      ++rotation.other_series;
    } else if (name->index <= latest.index) {  // a backup never displaces one that knows more
      earlier.push_back(*name);
    }
  }
  std::sort(earlier.begin(), earlier.end(), [](const BackupName& a, const BackupName& b) {
    return std::tie(a.index, a.time) > std::tie(b.index, b.time);
  });
  uint32_t kept = 1;
  for (const BackupName& name : earlier) {
    if (!is_intact(name)) {
      rotation.damaged.push_back(file_name_of(name));
    } else if (++kept > keep) {
      rotation.expired.push_back(file_name_of(name));
    }
  }
  return rotation;
}

}  // namespace xce::cli
