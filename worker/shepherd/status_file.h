// The shepherd's side of a job's status file, and of the FIFO that tells the worker to read it.
#ifndef XCE_WORKER_SHEPHERD_STATUS_FILE_H_
#define XCE_WORKER_SHEPHERD_STATUS_FILE_H_

#include <sys/types.h>

#include <future>
#include <string>

namespace xce::worker {

class StatusFile {
 public:
  // `fd` stays open for as long as this object lives.
  StatusFile(int fd, const std::string& data_dir, const std::string& dir_name);
  StatusFile(const StatusFile&) = delete;
  StatusFile& operator=(const StatusFile&) = delete;
  ~StatusFile() { finish_background_writes(); }

  // Writes appear in the order of these calls. If one fails, the worker sees a job without a result.
  void append(const std::string& bytes);
  // Appends and notifies the worker in another thread, because a write can block for as long as
  // the disk hangs or its file system is frozen.
  void publish_in_background(std::string bytes);

  void sync() const;
  void notify_worker() const;

 private:
  void write_at_end(const std::string& bytes);
  void finish_background_writes();

  const int fd_;
  const std::string events_fifo_, event_line_;
  off_t end_ = 0;
  std::shared_future<void> last_background_write_;
};

}  // namespace xce::worker

#endif  // XCE_WORKER_SHEPHERD_STATUS_FILE_H_
