#include "worker/agent/load_meter.h"

#include <algorithm>
#include <chrono>
#include <cmath>
#include <fstream>
#include <limits>

namespace xce::worker {

HostLoad LoadMeter::load() {
  const auto now = std::chrono::steady_clock::now().time_since_epoch();
  return load(std::chrono::duration_cast<std::chrono::milliseconds>(now).count());
}

HostLoad LoadMeter::load(int64_t now_ms) {
  if (!load_.empty() && now_ms < next_reading_ms_) return load_;
  next_reading_ms_ = now_ms + (load_.empty() ? kFirstIntervalMs : kIntervalMs);
  const std::optional<CpuTicks> ticks = read_ticks();
  load_ = ticks ? read_memory() : HostLoad();
  if (!ticks || load_.empty()) return load_;
  const CpuTicks before = std::exchange(ticks_, *ticks);
  // The counters go back when a CPU is taken offline.
  if (ticks_.all > before.all && ticks_.busy >= before.busy) {
    const uint64_t all = ticks_.all - before.all;
    const uint64_t busy = std::min(ticks_.busy - before.busy, all);
    cpu_percent_ = static_cast<uint32_t>((100 * busy + all / 2) / all);
  }
  load_.cpu_percent = cpu_percent_;
  load_.load_average_percent = read_load_average_percent();
  load_.boot_ms = read_boot_ms();
  return load_;
}

// The first line has the ticks of all CPUs: user, nice, system, idle, iowait, irq, softirq and
// steal. The guests' ticks, which follow, are already part of user and nice.
std::optional<LoadMeter::CpuTicks> LoadMeter::read_ticks() const {
  constexpr int kIdleColumn = 3, kIoWaitColumn = 4, kColumns = 8;
  std::ifstream file(proc_ + "/stat");
  std::string label;
  if (!(file >> label) || label != "cpu") return std::nullopt;
  CpuTicks sum;
  for (int column = 0; column < kColumns; ++column) {
    uint64_t ticks = 0;
    if (!(file >> ticks)) return std::nullopt;
    sum.all += ticks;
    if (column != kIdleColumn && column != kIoWaitColumn) sum.busy += ticks;
  }
  return sum;
}

HostLoad LoadMeter::read_memory() const {
  std::ifstream file(proc_ + "/meminfo");
  std::string label;
  uint64_t kb = 0, total_kb = 0;
  while (file >> label >> kb) {
    if (label == "MemTotal:") total_kb = kb;
    if (label == "MemAvailable:")
      return {0, (total_kb - std::min(kb, total_kb)) >> 10, total_kb >> 10};
    file.ignore(std::numeric_limits<std::streamsize>::max(), '\n');
  }
  return {};
}

uint32_t LoadMeter::read_load_average_percent() const {
  std::ifstream file(proc_ + "/loadavg");
  double average = 0;
  file >> average;
  return static_cast<uint32_t>(std::lround(average * 100));
}

int64_t LoadMeter::read_boot_ms() const {
  std::ifstream file(proc_ + "/stat");
  std::string label;
  while (file >> label) {
    if (int64_t boot_s = 0; label == "btime" && file >> boot_s) return boot_s * 1000;
    file.ignore(std::numeric_limits<std::streamsize>::max(), '\n');
  }
  return 0;
}

}  // namespace xce::worker
