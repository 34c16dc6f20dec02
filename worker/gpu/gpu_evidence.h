// The evidence against GPUs, and how the site's health check reports it. PURE.
#ifndef XCE_WORKER_GPU_GPU_EVIDENCE_H_
#define XCE_WORKER_GPU_GPU_EVIDENCE_H_

#include <map>
#include <optional>
#include <string>
#include <string_view>

namespace xce::worker {

enum class GpuSeverity {
  kWarning,  // the card gets no new jobs
  kFault,    // its jobs are stopped too
};

struct CardEvidence {
  std::string fault, warning;  // as in GpuDevice

  // Keeps the first evidence of each severity.
  void add(GpuSeverity severity, const std::string& evidence);
  const std::string& worst() const { return fault.empty() ? warning : fault; }
  friend bool operator==(const CardEvidence& a, const CardEvidence& b) {
    return a.fault == b.fault && a.warning == b.warning;
  }
};
// By card_address().
using CardFaults = std::map<std::string, CardEvidence>;

// A PCI address without its function, as the kernel prints it: "00000000:3B:00.0" is "0000:3b:00".
// All MIG instances and partitions of a card share it. "" if the text is not an address.
std::string card_address(std::string_view pci_address);

// Parses the lines "GPU ADDRESS: EVIDENCE" and "GPU ADDRESS: warning: EVIDENCE". Returns nothing if
// the output has any other line.
std::optional<CardFaults> parse_gpu_findings(std::string_view output);

// The text as one line of printable ASCII, cut with "..." to kMaxDeviceTextBytes.
std::string device_text(std::string_view text);

}  // namespace xce::worker

#endif  // XCE_WORKER_GPU_GPU_EVIDENCE_H_
