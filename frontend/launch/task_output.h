// What the tasks of a step write, put where the person wants it: this process's output, or files.
// Never waits for a slow reader. I/O; for a poll loop of one thread.
#ifndef XCE_FRONTEND_LAUNCH_TASK_OUTPUT_H_
#define XCE_FRONTEND_LAUNCH_TASK_OUTPUT_H_

#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <string_view>

#include "absl/status/status.h"
#include "model/stream/lines.h"
#include "model/stream/turn.h"

namespace xce::cli {

// What stands for % and a letter in a file's name. PURE.
using NameParts = std::map<char, std::string>;
// "out-%4t.%%" is "out-0007.%". A letter that has no part stays as it is.
std::string file_name(std::string_view pattern, const NameParts& parts);

class TaskOutput {
 public:
  // Where a task's output (1) or errors (2) go; "": to this process's own.
  using PathOf = std::function<std::string(uint32_t rank, uint32_t stream)>;
  TaskOutput(uint32_t tasks, stream::LineMode mode, bool append, PathOf path_of);
  ~TaskOutput();
  TaskOutput(const TaskOutput&) = delete;
  TaskOutput& operator=(const TaskOutput&) = delete;

  // Makes the file, also when nothing will be written.
  void open(uint32_t rank);
  void take(uint32_t rank, uint32_t stream, std::string_view bytes);
  void ended(uint32_t rank);

  void join(stream::Turn* turn);  // writes what waits
  bool full() const { return waiting_ > kMostWaiting; }
  bool empty() const { return waiting_ == 0; }
  // Cancelled: nobody reads it any more; else a file cannot be written. What comes later is dropped.
  const absl::Status& status() const { return status_; }

 private:
  static constexpr size_t kMostWaiting = 1024 * 1024;
  struct Sink {
    std::string path;
    int fd = -1;
    bool is_file = false;  // takes all at once
    std::string waiting;
  };
  Sink* sink_of(uint32_t rank, uint32_t stream);
  void put(Sink* sink, std::string_view text);
  void write_some(Sink* sink);

  const bool append_;
  const PathOf path_of_;
  stream::Lines lines_;
  std::map<std::string, Sink> sinks_;  // by path, or by stream
  size_t waiting_ = 0;                 // bytes
  absl::Status status_;
};

}  // namespace xce::cli

#endif  // XCE_FRONTEND_LAUNCH_TASK_OUTPUT_H_
