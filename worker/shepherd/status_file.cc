#include "worker/shepherd/status_file.h"

#include <fcntl.h>
#include <unistd.h>

#include <cerrno>
#include <system_error>
#include <tuple>
#include <utility>

#include "common/base/unique_fd.h"
#include "worker/common/job_files.h"

namespace xce::worker {

StatusFile::StatusFile(int fd, const std::string& data_dir, const std::string& dir_name)
    : fd_(fd), events_fifo_(data_dir + "/" + kEventsFifo), event_line_(dir_name + "\n") {}

void StatusFile::append(const std::string& bytes) {
  finish_background_writes();
  write_at_end(bytes);
}

void StatusFile::publish_in_background(std::string bytes) {
  auto publish = [this, earlier = last_background_write_, bytes = std::move(bytes)]() mutable {
    if (earlier.valid()) std::exchange(earlier, {}).wait();
    write_at_end(bytes);
    notify_worker();
  };
  try {
    last_background_write_ = std::async(std::launch::async, publish);
  } catch (const std::system_error&) {  // the host has no more threads
    publish();
  }
}

void StatusFile::sync() const { fdatasync(fd_); }

// If no worker runs or the pipe is full, the worker finds the records when it next looks at all jobs.
void StatusFile::notify_worker() const {
  const UniqueFd fifo(open(events_fifo_.c_str(), O_WRONLY | O_NONBLOCK | O_CLOEXEC));
  if (fifo) std::ignore = write(fifo.get(), event_line_.data(), event_line_.size());
}

void StatusFile::write_at_end(const std::string& bytes) {
  for (size_t done = 0; done < bytes.size();) {
    const ssize_t written =
        pwrite(fd_, bytes.data() + done, bytes.size() - done, end_ + static_cast<off_t>(done));
    if (written < 0 && errno == EINTR) continue;
    if (written <= 0) return;
    done += static_cast<size_t>(written);
  }
  end_ += static_cast<off_t>(bytes.size());
}

void StatusFile::finish_background_writes() {
  if (last_background_write_.valid()) std::exchange(last_background_write_, {}).wait();
}

}  // namespace xce::worker
