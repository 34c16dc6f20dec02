// Measures how busy the whole machine is, for the worker's heartbeats. Not thread safe.
#ifndef XCE_WORKER_AGENT_LOAD_METER_H_
#define XCE_WORKER_AGENT_LOAD_METER_H_

#include <cstdint>
#include <optional>
#include <string>
#include <utility>

#include "libxce/model/host.h"

namespace xce::worker {

class LoadMeter {
 public:
  static constexpr int64_t kIntervalMs = 5000;

  explicit LoadMeter(std::string proc = "/proc") : proc_(std::move(proc)) {}

  // The load between the last two readings, which are kIntervalMs apart once there is a value.
  // Empty at the first call, and while the files cannot be read. `now_ms` is monotonic.
  HostLoad load(int64_t now_ms);
  HostLoad load();  // by the system's clock

 private:
  struct CpuTicks {
    uint64_t busy = 0, all = 0;
  };

  std::optional<CpuTicks> read_ticks() const;
  HostLoad read_memory() const;

  std::string proc_;
  std::optional<CpuTicks> ticks_;
  int64_t read_ms_ = 0;
  HostLoad load_;
};

}  // namespace xce::worker

#endif  // XCE_WORKER_AGENT_LOAD_METER_H_
