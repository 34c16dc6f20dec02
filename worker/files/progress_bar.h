// Shows how far a copy has come, on one line of a terminal. I/O.
#ifndef XCE_WORKER_FILES_PROGRESS_BAR_H_
#define XCE_WORKER_FILES_PROGRESS_BAR_H_

#include <chrono>
#include <cstdint>
#include <string>
#include <utility>

namespace xce::files {

// "model.pt [#####-----]  50% 512.0 MiB 120.0 MiB/s", in less than `columns` bytes.
std::string progress_line(const std::string& name, uint64_t done, uint64_t total, double seconds,
                          size_t columns);

// Writes to standard error, unless the name is empty.
class ProgressBar {
 public:
  ProgressBar(std::string name, uint64_t total) : name_(std::move(name)), total_(total) {}
  ~ProgressBar();
  ProgressBar(const ProgressBar&) = delete;
  ProgressBar& operator=(const ProgressBar&) = delete;

  void add(uint64_t bytes);
  void finish();

 private:
  using Clock = std::chrono::steady_clock;

  void draw();

  const std::string name_;
  uint64_t total_, done_ = 0;
  const Clock::time_point start_ = Clock::now();
  Clock::time_point next_ = start_;
};

}  // namespace xce::files

#endif  // XCE_WORKER_FILES_PROGRESS_BAR_H_
