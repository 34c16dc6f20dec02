#include "worker/gpu/gpu_evidence.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "model/types/gpu_devices.h"

namespace xce::worker {
namespace {

using Text = absl::string_view;

Text text_of(std::string_view text) { return {text.data(), text.size()}; }

bool is_hex(Text text, size_t min_digits, size_t max_digits) {
  return text.size() >= min_digits && text.size() <= max_digits &&
         std::all_of(text.begin(), text.end(), [](char c) { return absl::ascii_isxdigit(c); });
}

}  // namespace

void CardEvidence::add(GpuSeverity severity, const std::string& evidence) {
  std::string& kept = severity == GpuSeverity::kFault ? fault : warning;
  if (kept.empty()) kept = evidence;
}

std::string card_address(std::string_view pci_address) {
  const Text card = text_of(pci_address.substr(0, pci_address.find('.')));
  const std::vector<Text> parts = absl::StrSplit(card, ':');
  if (parts.size() != 3 || !is_hex(parts[0], 4, 8) || !is_hex(parts[1], 2, 2) ||
      !is_hex(parts[2], 2, 2))
    return "";
  const size_t zeros = std::min(parts[0].find_first_not_of('0'), parts[0].size() - 4);
  return absl::AsciiStrToLower(card.substr(zeros));
}

std::optional<CardFaults> parse_gpu_findings(std::string_view output) {
  CardFaults faults;
  for (Text line : absl::StrSplit(text_of(output), '\n', absl::SkipWhitespace())) {
    if (!absl::ConsumePrefix(&line, "GPU ")) return std::nullopt;
    std::pair<Text, Text> parts = absl::StrSplit(line, absl::MaxSplits(": ", 1));
    const std::string card = card_address(std::string(parts.first));
    const bool is_warning = absl::ConsumePrefix(&parts.second, "warning: ");
    if (card.empty() || parts.second.empty()) return std::nullopt;
    faults[card].add(is_warning ? GpuSeverity::kWarning : GpuSeverity::kFault,
                     device_text(absl::StrCat("health check: ", parts.second)));
  }
  return faults;
}

std::string device_text(std::string_view text) {
  std::string line(absl::StripAsciiWhitespace(text_of(text)));
  std::replace_if(
      line.begin(), line.end(), [](char c) { return !absl::ascii_isprint(c); }, '?');
  if (line.size() > kMaxDeviceTextBytes) line.replace(kMaxDeviceTextBytes - 3, line.npos, "...");
  return line;
}

}  // namespace xce::worker
