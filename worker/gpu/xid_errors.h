// What NVIDIA's Xid errors in the kernel log mean for a card. The classes follow NVIDIA's Xid
// catalog and its description of the recovery actions. PURE.
#ifndef XCE_WORKER_GPU_XID_ERRORS_H_
#define XCE_WORKER_GPU_XID_ERRORS_H_

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "worker/gpu/gpu_evidence.h"

namespace xce::worker {

inline constexpr uint32_t kDoubleBitXid = 48;

struct XidError {
  uint32_t number = 0;
  GpuSeverity severity = GpuSeverity::kFault;
  std::string evidence;  // without the name of the process, because every user can read it
};

struct XidRecord {
  enum class Kind {
    kError,
    kContained,       // the card has retired the memory that had an error
    kLinksRecovered,  // the driver withdraws a request that was about the card's links
    kCardRecovered,   // it withdraws a request for a reset or reboot
  };
  uint64_t sequence = 0;  // of the kernel's record, counted from the boot
  std::string card;
  Kind kind = Kind::kError;
  XidError error;  // of kError
};
// Parses a line in the format of /dev/kmsg. Returns nothing unless the kernel itself reports that a
// card needs attention, or no longer does. A program's own errors, such as Xid 31, do not count.
std::optional<XidRecord> parse_xid_record(std::string_view line);

// The errors that keep one card out of service, oldest first. Each number occurs once.
class CardErrors {
 public:
  // Takes the result of encode(). Any other text is the evidence of a fault, as in release 0.5.
  static CardErrors decode(std::string_view text);
  std::string encode() const;

  void apply(const XidRecord& record);
  bool empty() const { return errors_.empty(); }
  CardEvidence evidence() const;

 private:
  std::vector<XidError> errors_;
};

}  // namespace xce::worker

#endif  // XCE_WORKER_GPU_XID_ERRORS_H_
