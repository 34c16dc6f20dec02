#include "worker/files/progress_bar.h"

#include <sys/ioctl.h>
#include <unistd.h>

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "common/base/new_file.h"
#include "model/files/manifest.h"

namespace xce::files {

std::string progress_line(const std::string& name, uint64_t done, uint64_t total, double seconds,
                          size_t columns) {
  constexpr size_t kCells = 20;
  const auto bytes = static_cast<double>(done);
  const double part = done >= total ? 1 : bytes / static_cast<double>(total);
  const auto full = static_cast<size_t>(part * kCells);
  const std::string figures =
      absl::StrFormat(" [%s%s] %3d%% %s %s/s", std::string(full, '#'),
                      std::string(kCells - full, '-'), static_cast<int>(part * 100),
                      size_text(done), size_text(static_cast<uint64_t>(bytes / (seconds + 1e-3))));
  const size_t room = columns - std::min(columns, figures.size() + 1);
  return (name.substr(0, room) + figures).substr(0, columns - 1);
}

ProgressBar::~ProgressBar() {
  if (next_ != start_) write_all(STDERR_FILENO, "\n");
}

void ProgressBar::add(uint64_t bytes) {
  done_ += bytes;
  if (!name_.empty() && Clock::now() >= next_) draw();
}

void ProgressBar::finish() {
  total_ = done_;
  if (!name_.empty()) draw();
}

void ProgressBar::draw() {
  const Clock::time_point now = Clock::now();
  next_ = now + std::chrono::milliseconds(100);
  winsize size{};
  const size_t columns =
      ioctl(STDERR_FILENO, TIOCGWINSZ, &size) == 0 && size.ws_col != 0 ? size.ws_col : 80;
  const double seconds = std::chrono::duration<double>(now - start_).count();
  write_all(STDERR_FILENO,
            absl::StrCat("\r", progress_line(name_, done_, total_, seconds, columns), "\x1b[K"));
}

}  // namespace xce::files
