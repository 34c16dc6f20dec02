// Measures how busy the whole machine is, for the worker's heartbeats. Not thread safe.
#ifndef XCE_WORKER_AGENT_LOAD_METER_H_
#define XCE_WORKER_AGENT_LOAD_METER_H_

#include <cstdint>
#include <optional>
#include <string>
#include <utility>

#include "model/types/host.h"

namespace xce::worker {

class LoadMeter {
 public:
  static constexpr int64_t kFirstIntervalMs = 500, kIntervalMs = 5000;

  explicit LoadMeter(std::string proc = "/proc") : proc_(std::move(proc)) {}

  // The newest reading; empty while the files cannot be read. Its cpu_percent covers the time since
  // the previous reading, or at first since the boot. `now_ms` is monotonic.
  HostLoad load(int64_t now_ms);
  HostLoad load();  // by the system's clock

 private:
  struct CpuTicks {
    uint64_t busy = 0, all = 0;
  };

  std::optional<CpuTicks> read_ticks() const;
  HostLoad read_memory() const;
  uint32_t read_load_average_percent() const;
  int64_t read_boot_ms() const;

  std::string proc_;
  CpuTicks ticks_;
  uint32_t cpu_percent_ = 0;
  int64_t next_reading_ms_ = 0;
  HostLoad load_;
};

}  // namespace xce::worker

#endif  // XCE_WORKER_AGENT_LOAD_METER_H_
