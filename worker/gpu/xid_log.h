// The cards for which the kernel log has shown a hardware error since the host booted.
//
// Each has a file in `dir`, which is named after the card and holds the evidence. The card returns
// to service when the driver withdraws its request, or when an administrator deletes the file. The
// file `.position` says how far the log has been read, so a restarted worker finds the errors that
// it has missed and repeats none. Without that file, the errors that are already in the log are
// skipped, because they may have been repaired. Not thread-safe.
#ifndef XCE_WORKER_GPU_XID_LOG_H_
#define XCE_WORKER_GPU_XID_LOG_H_

#include <chrono>
#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "common/base/unique_fd.h"
#include "worker/gpu/gpu_evidence.h"
#include "worker/gpu/xid_errors.h"

namespace xce::worker {

class XidLog {
 public:
  struct Options {
    std::string kernel_log;  // /dev/kmsg, or a file with lines in its format; "": none
    std::string dir;
    std::string boot_id;
  };

  explicit XidLog(Options options) : options_(std::move(options)) {}

  // Creates `.position`, so that the next XidLog applies all errors since the host booted.
  void begin_at_boot();
  // Reads what is new, and returns all evidence. It never waits for the log.
  CardFaults read();
  // Writes down what read() has found. What cannot be written is tried again by the next call.
  void save();

 private:
  void load();
  std::vector<XidRecord> read_new_records();
  void apply_new_records();
  void save_position();
  bool save_card(const std::string& card);
  std::string path_of(const std::string& name) const { return options_.dir + "/" + name; }
  bool write(const std::string& name, const std::string& line);

  const Options options_;
  UniqueFd log_;
  std::string partial_line_;
  std::map<std::string, CardErrors> cards_;
  // By card: until then, a new double-bit error may still turn out to be contained.
  std::map<std::string, std::chrono::steady_clock::time_point> undecided_until_;
  std::set<std::string> unsaved_;  // cards
  uint64_t next_sequence_ = 0;     // errors before it have been handled
  std::string saved_position_;     // "": there is no such file
  bool loaded_ = false, skips_old_errors_ = false;
  bool warned_of_log_ = false, warned_of_disk_ = false;
};

}  // namespace xce::worker

#endif  // XCE_WORKER_GPU_XID_LOG_H_
