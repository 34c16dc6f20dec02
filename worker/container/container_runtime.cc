#include "worker/container/container_runtime.h"

#include <fcntl.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstdio>
#include <optional>
#include <utility>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "common/base/argv.h"
#include "common/base/new_file.h"
#include "common/base/status_macros.h"
#include "common/base/unique_fd.h"
#include "model/container/container_options.h"
#include "model/container/container_store.h"
#include "worker/common/process_tree.h"
#include "worker/container/container_command.h"

namespace xce::worker {
namespace {

constexpr size_t kMaxRuntimeOutput = 4096;
constexpr char kWaitingNotice[] = "xce: waiting as process ";

// A child process whose standard input stays open, and empty, until finish().
class RuntimeProcess {
 public:
  absl::Status start(std::vector<std::string> words, std::vector<std::string> env) {
    name_ = words.front();
    UniqueFd child_input;
    UniqueFd child_output;
    if (!make_pipe(&child_input, &input_) || !make_pipe(&output_, &child_output))
      return container_error("cannot create a pipe", errno);
    pid_ = fork();
    if (pid_ < 0) return container_error("cannot start " + name_, errno);
    if (pid_ != 0) return absl::OkStatus();
    dup2(child_input.get(), 0);
    dup2(child_output.get(), 1);
    dup2(child_output.get(), 2);
    execvpe(name_.c_str(), argv_of(&words).data(), argv_of(&env).data());
    std::perror(name_.c_str());
    _exit(127);
  }

  // The process that has printed kWaitingNotice, or none if the output ends first.
  std::optional<pid_t> read_notice() {
    while (read_more()) {
      const size_t notice = text_.find(kWaitingNotice);
      const size_t end = text_.find('\n', notice);
      if (end == std::string::npos) continue;
      const size_t number = notice + sizeof kWaitingNotice - 1;
      pid_t pid = 0;
      if (absl::SimpleAtoi(text_.substr(number, end - number), &pid)) return pid;
    }
    return std::nullopt;
  }

  const std::string& output() const { return text_; }
  bool is_ancestor_of(pid_t pid) const { return pid == pid_ || descends_from(pid, pid_); }

  absl::Status finish() {
    input_.reset();
    while (read_more()) continue;
    int status = 0;
    if (waitpid(pid_, &status, 0) == pid_ && status == 0) return absl::OkStatus();
    write_all(2, text_);  // the job's error file gets the details
    const std::string reason = failure_reason(text_);
    return absl::FailedPreconditionError(reason.empty() ? name_ + " failed" : reason);
  }

 private:
  static bool make_pipe(UniqueFd* from, UniqueFd* to) {
    std::array<int, 2> ends{};
    if (pipe2(ends.data(), O_CLOEXEC) != 0) return false;
    from->reset(ends[0]);
    to->reset(ends[1]);
    return true;
  }

  bool read_more() {
    std::array<char, kMaxRuntimeOutput> buffer{};
    const ssize_t n = read(output_.get(), buffer.data(), buffer.size());
    if (n <= 0) return false;
    text_.append(buffer.data(), static_cast<size_t>(n));
    text_.erase(0, text_.size() - std::min(text_.size(), kMaxRuntimeOutput));
    return true;
  }

  std::string name_;
  pid_t pid_ = 0;
  UniqueFd input_, output_;
  std::string text_;  // the end of the output
};

}  // namespace

absl::Status run_to_end(std::vector<std::string> words, std::vector<std::string> env) {
  return output_of(std::move(words), std::move(env)).status();
}

absl::StatusOr<std::string> output_of(std::vector<std::string> words,
                                      std::vector<std::string> env) {
  RuntimeProcess process;
  RETURN_IF_ERROR(process.start(std::move(words), std::move(env)));
  RETURN_IF_ERROR(process.finish());
  return process.output();
}

absl::Status visit_container(std::vector<std::string> words, std::vector<std::string> env,
                             const std::function<absl::Status(pid_t)>& visit) {
  words.insert(words.end(),
               {"/bin/sh", "-c", absl::StrCat("echo \"", kWaitingNotice, "$$\"; read -r end; :")});
  RuntimeProcess process;
  RETURN_IF_ERROR(process.start(std::move(words), std::move(env)));
  const std::optional<pid_t> pid = process.read_notice();
  absl::Status visited = absl::FailedPreconditionError("the runtime did not start a shell");
  if (pid) {
    visited = process.is_ancestor_of(*pid)
                  ? visit(*pid)
                  : absl::UnimplementedError(
                        "steps cannot join a container with its own PID namespace; unset variables "
                        "such as APPTAINER_CONTAINALL");
  }
  RETURN_IF_ERROR(process.finish());
  return visited;
}

absl::Status check_image_file(const std::string& image) {
  if (!is_image_path(image) || access(image.c_str(), R_OK) == 0) return absl::OkStatus();
  return container_error("cannot read the image " + image, errno);
}

}  // namespace xce::worker
