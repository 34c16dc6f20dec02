#include "worker/gpu/xid_errors.h"

#include <algorithm>
#include <array>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"

namespace xce::worker {
namespace {

constexpr uint32_t kFirstUserPriority = 8;  // of a record; only the kernel can use lower ones
constexpr uint32_t kFirstLinkXid = 144, kLastLinkXid = 150, kRecoveryActionXid = 154;
constexpr uint32_t kMemoryRetiredXid = 63, kContainedErrorXid = 94;
constexpr GpuSeverity kFault = GpuSeverity::kFault, kWarning = GpuSeverity::kWarning;

struct Meaning {
  uint32_t number;
  GpuSeverity severity;
  const char* text;
  bool of_links = false;
};

// After a warning the card needs a reset too, but the driver itself ends the programs that it hit.
constexpr std::array<Meaning, 21> kHardwareXids = {{
    {46, kFault, "the GPU has stopped processing"},
    {48, kFault, "double-bit ECC error"},
    {62, kFault, "an internal microcontroller has halted"},
    {64, kFault, "faulty memory could not be remapped"},
    {74, kFault, "NVLink error", /*of_links=*/true},
    {79, kFault, "the GPU has fallen off the bus"},
    {95, kFault, "uncontained memory error"},
    {109, kWarning, "a context switch timed out"},
    {110, kFault, "security fault"},
    {119, kFault, "the GPU's firmware does not respond"},
    {120, kFault, "error in the GPU's firmware"},
    {136, kFault, "link training failed"},
    {140, kFault, "unrecovered ECC error"},
    {143, kFault, "the GPU could not be initialized"},
    {151, kWarning, "key rotation failed"},
    {155, kWarning, "software has taken an NVLink down", /*of_links=*/true},
    {156, kWarning, "a part of the GPU will be retired at the next reset"},
    {158, kFault, "fatal timeout"},
    {167, kFault, "fatal PCIe timeout"},
    {169, kFault, "the security microcontroller has halted"},
    {173, kFault, "the link to the CPU has failed"},
}};

// By the values of nvmlDeviceGpuRecoveryAction_t. 0 is no action.
constexpr std::array<Meaning, 7> kRecoveryActions = {{
    {1, kFault, "the driver asks for a reset"},
    {2, kFault, "the driver asks for a reboot"},
    {3, kFault, "the driver asks to stop peer-to-peer traffic", /*of_links=*/true},
    {4, kWarning, "the driver asks for a reset once the GPU is idle"},
    {5, kWarning, "the driver asks to recover the IMEX domain", /*of_links=*/true},
    {6, kFault, "the driver asks for a bus reset"},
    {7, kFault, "the driver asks for a reboot"},
}};
constexpr Meaning kUnknownAction = {0, kWarning, "the driver asks for a recovery action", true};
constexpr Meaning kFatalLinkError = {0, kFault, "fatal NVLink error", true};

template <size_t kSize>
const Meaning* find_meaning(const std::array<Meaning, kSize>& table, uint32_t number) {
  const auto found = std::find_if(table.begin(), table.end(),
                                  [number](const Meaning& each) { return each.number == number; });
  return found == table.end() ? nullptr : &*found;
}

bool is_link_xid(uint32_t xid) { return xid >= kFirstLinkXid && xid <= kLastLinkXid; }

bool is_about_links(uint32_t xid) {
  const Meaning* const meaning = find_meaning(kHardwareXids, xid);
  return is_link_xid(xid) || (meaning != nullptr && meaning->of_links);
}

// The action after `prefix` in "... changed from 0x0 (None) to 0x1 (GPU Reset Required)", or null
// for "None". The last match counts, because the name of a process may come first.
const Meaning* action_after(absl::string_view prefix, absl::string_view details) {
  const size_t at = details.rfind(prefix);
  if (at == absl::string_view::npos) return &kUnknownAction;
  details.remove_prefix(at + prefix.size());
  uint32_t action = 0;
  if (!absl::SimpleHexAtoi(details.substr(0, details.find(' ')), &action)) return &kUnknownAction;
  if (action == 0) return nullptr;
  const Meaning* const known = find_meaning(kRecoveryActions, action);
  return known == nullptr ? &kUnknownAction : known;
}

// Null if the card can stay in service.
const Meaning* meaning_of(uint32_t xid, absl::string_view details) {
  if (xid == kRecoveryActionXid) return action_after(" to 0x", details);
  if (!is_link_xid(xid)) return find_meaning(kHardwareXids, xid);
  const bool fatal =
      absl::StrContains(details, " Fatal ") && !absl::StrContains(details, " Nonfatal ");
  return fatal ? &kFatalLinkError : nullptr;
}

const char* word_for(GpuSeverity severity) { return severity == kFault ? "fault" : "warning"; }

}  // namespace

// "4,1802,7315023,-;NVRM: Xid (PCI:0000:3b:00): 79, pid=1234, GPU has fallen off the bus."
std::optional<XidRecord> parse_xid_record(std::string_view line) {
  using Text = absl::string_view;
  const std::pair<Text, Text> parts =
      absl::StrSplit(Text(line.data(), line.size()), absl::MaxSplits(';', 1));
  Text message = parts.second;
  if (!absl::ConsumePrefix(&message, "NVRM: Xid (")) return std::nullopt;
  absl::ConsumePrefix(&message, "PCI:");
  const std::vector<Text> header = absl::StrSplit(parts.first, ',');
  const std::pair<Text, Text> place = absl::StrSplit(message, absl::MaxSplits("): ", 1));
  const std::pair<Text, Text> error = absl::StrSplit(place.second, absl::MaxSplits(',', 1));
  XidRecord record;
  // The MIG instance may follow the address.
  record.card = card_address(std::string(place.first.substr(0, place.first.find(' '))));
  uint32_t priority = 0, xid = 0;
  if (header.size() < 2 || !absl::SimpleAtoi(header[0], &priority) ||
      priority >= kFirstUserPriority || !absl::SimpleAtoi(header[1], &record.sequence) ||
      record.card.empty() || !absl::SimpleAtoi(error.first, &xid))
    return std::nullopt;
  if (const Meaning* const meaning = meaning_of(xid, error.second); meaning != nullptr) {
    record.error = {xid, meaning->severity, absl::StrCat("Xid ", xid, " (", meaning->text, ")")};
    // The driver ends that instance's programs, and the other instances have their own memory.
    if (xid == kDoubleBitXid && absl::StrContains(place.first, " GPU-I:"))
      record.error.severity = kWarning;
    return record;
  }
  if (xid == kMemoryRetiredXid || xid == kContainedErrorXid) {
    record.kind = XidRecord::Kind::kContained;
    return record;
  }
  if (xid != kRecoveryActionXid) return std::nullopt;
  const Meaning* const withdrawn = action_after(" from 0x", error.second);
  if (withdrawn == nullptr) return std::nullopt;
  record.kind =
      withdrawn->of_links ? XidRecord::Kind::kLinksRecovered : XidRecord::Kind::kCardRecovered;
  return record;
}

// Each line is like "48 fault Xid 48 (double-bit ECC error)".
CardErrors CardErrors::decode(std::string_view text) {
  CardErrors card;
  for (const absl::string_view line :
       absl::StrSplit(absl::string_view(text.data(), text.size()), '\n', absl::SkipWhitespace())) {
    const std::vector<std::string> words = absl::StrSplit(line, absl::MaxSplits(' ', 2));
    XidError error;
    if (words.size() == 3 && absl::SimpleAtoi(words[0], &error.number) && !words[2].empty()) {
      error.severity = words[1] == word_for(kWarning) ? kWarning : kFault;
      error.evidence = device_text(words[2]);
    } else {
      error = {0, kFault, device_text(std::string(line))};
    }
    card.errors_.push_back(std::move(error));
  }
  if (card.empty()) card.errors_.push_back({0, kFault, "an earlier Xid error"});
  return card;
}

std::string CardErrors::encode() const {
  std::string text;
  for (const XidError& error : errors_)
    absl::StrAppend(&text, error.number, " ", word_for(error.severity), " ", error.evidence, "\n");
  return text;
}

void CardErrors::apply(const XidRecord& record) {
  if (record.kind == XidRecord::Kind::kCardRecovered) return errors_.clear();
  if (record.kind == XidRecord::Kind::kContained) {
    for (XidError& error : errors_)
      if (error.number == kDoubleBitXid) error.severity = kWarning;
    return;
  }
  if (record.kind == XidRecord::Kind::kLinksRecovered) {
    const auto is_over = [](const XidError& error) {
      return error.number == kRecoveryActionXid || is_about_links(error.number);
    };
    errors_.erase(std::remove_if(errors_.begin(), errors_.end(), is_over), errors_.end());
    return;
  }
  const auto same = std::find_if(errors_.begin(), errors_.end(), [&record](const XidError& error) {
    return error.number == record.error.number;
  });
  if (same == errors_.end())
    errors_.push_back(record.error);
  else
    *same = record.error;  // a new recovery action replaces the last one
}

CardEvidence CardErrors::evidence() const {
  CardEvidence evidence;
  for (const XidError& error : errors_) evidence.add(error.severity, error.evidence);
  return evidence;
}

}  // namespace xce::worker
