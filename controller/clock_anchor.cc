#include "controller/clock_anchor.h"

#include <fstream>

#include "absl/strings/numbers.h"
#include "absl/strings/strip.h"
#include "common/base/files.h"
#include "spdlog/spdlog.h"

namespace xce::service {
namespace {

constexpr size_t kMaxAnchorFileBytes = 256;
constexpr char kAnchorFile[] = "/clock-anchor";

// With its line end. Empty if it cannot be read.
std::string boot_id_line() {
  return read_whole_file("/proc/sys/kernel/random/boot_id", kMaxAnchorFileBytes).value_or("");
}

}  // namespace

std::optional<int64_t> load_clock_anchor(const std::string& data_dir) {
  const std::string boot = boot_id_line();
  const std::string text =
      read_whole_file(data_dir + kAnchorFile, kMaxAnchorFileBytes).value_or("");
  absl::string_view number = text;
  int64_t anchor_ms = 0;
  // The boot ID comes last, so a file that was cut short does not match.
  if (boot.empty() || !absl::ConsumeSuffix(&number, boot) ||
      !absl::SimpleAtoi(number, &anchor_ms)) {
    return std::nullopt;
  }
  return anchor_ms;
}

void save_clock_anchor(const std::string& data_dir, int64_t anchor_ms) {
  std::ofstream file(data_dir + kAnchorFile);
  file << anchor_ms << ' ' << boot_id_line() << std::flush;
  if (!file) spdlog::warn("cannot write {}{}", data_dir, kAnchorFile);
}

}  // namespace xce::service
