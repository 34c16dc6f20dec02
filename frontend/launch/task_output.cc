#include "frontend/launch/task_output.h"

#include <fcntl.h>
#include <poll.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <utility>

#include "absl/strings/str_cat.h"

namespace xce::cli {
namespace {

constexpr size_t kSurePart =
    4096;  // that a pipe takes at once when poll(2) says that it takes some
constexpr size_t kMaxDigits = 10;

// The size of the next write to a pipe. It ends with a line, because the pipe may have other writers.
size_t pipe_part(std::string_view text) {
  if (text.size() <= kSurePart) return text.size();
  const size_t end = text.rfind('\n', kSurePart - 1);
  return end == std::string_view::npos ? kSurePart : end + 1;
}

}  // namespace

std::string file_name(std::string_view pattern, const NameParts& parts) {
  std::string out;
  for (size_t i = 0; i < pattern.size(); ++i) {
    size_t letter = i + 1, digits = 0;
    if (pattern[i] != '%') {
      out += pattern[i];
      continue;
    }
    for (; letter < pattern.size() && pattern[letter] >= '0' && pattern[letter] <= '9'; ++letter)
      digits = std::min(kMaxDigits, digits * 10 + static_cast<size_t>(pattern[letter] - '0'));
    const char what = letter < pattern.size() ? pattern[letter] : '\0';
    const auto part = parts.find(what);
    if (part == parts.end()) {
      out += '%';
      if (what == '%') ++i;
      continue;
    }
    const bool number = part->second.find_first_not_of("0123456789") == std::string::npos;
    if (number && part->second.size() < digits) out.append(digits - part->second.size(), '0');
    out += part->second;
    i = letter;
  }
  return out;
}

TaskOutput::TaskOutput(uint32_t tasks, stream::LineMode mode, bool append, PathOf path_of)
    : append_(append), path_of_(std::move(path_of)), lines_(tasks, mode) {}

TaskOutput::~TaskOutput() {
  for (auto& [path, sink] : sinks_)
    if (sink.fd > 2) close(sink.fd);
}

TaskOutput::Sink* TaskOutput::sink_of(uint32_t rank, uint32_t stream) {
  std::string path = path_of_(rank, stream);
  const bool own = path.empty();
  const auto [found, is_new] =
      sinks_.try_emplace(own ? std::string(1, static_cast<char>(stream)) : path);
  Sink& sink = found->second;
  if (!is_new) return &sink;
  sink.path = std::move(path);
  sink.fd = own ? static_cast<int>(stream)
                : ::open(sink.path.c_str(),
                         O_WRONLY | O_CREAT | O_CLOEXEC | O_NOCTTY | (append_ ? O_APPEND : O_TRUNC),
                         0666);
  struct stat about {};
  if (sink.fd < 0 && status_.ok())
    status_ = absl::InvalidArgumentError(
        absl::StrCat("cannot write ", sink.path, ": ", std::strerror(errno)));
  sink.is_file = sink.fd >= 0 && fstat(sink.fd, &about) == 0 && S_ISREG(about.st_mode);
  return &sink;
}

void TaskOutput::open(uint32_t rank) {
  for (const uint32_t stream : {1u, 2u}) sink_of(rank, stream);
}

void TaskOutput::take(uint32_t rank, uint32_t stream, std::string_view bytes) {
  put(sink_of(rank, stream), lines_.add(rank, stream, bytes));
}

void TaskOutput::ended(uint32_t rank) {
  for (const uint32_t stream : {1u, 2u})
    if (!lines_.passes_all()) put(sink_of(rank, stream), lines_.rest(rank, stream));
}

void TaskOutput::put(Sink* sink, std::string_view text) {
  if (sink->fd < 0) return;
  sink->waiting += text;
  waiting_ += text.size();
  write_some(sink);
}

void TaskOutput::write_some(Sink* sink) {
  pollfd ready{sink->fd, POLLOUT, 0};
  size_t done = 0;
  int error = 0;
  while (done < sink->waiting.size() && error == 0) {
    if (!sink->is_file && poll(&ready, 1, 0) <= 0) break;
    const std::string_view left = std::string_view(sink->waiting).substr(done);
    const ssize_t n = write(sink->fd, left.data(), sink->is_file ? left.size() : pipe_part(left));
    if (n >= 0)
      done += static_cast<size_t>(n);
    else if (errno == EAGAIN)
      break;
    else if (errno != EINTR)
      error = errno;
  }
  if (error != 0) {
    if (status_.ok())
      status_ = error == EPIPE
                    ? absl::CancelledError("cannot write the output: broken pipe")
                    : absl::InternalError(absl::StrCat(
                          "cannot write ", sink->path.empty() ? "the output" : sink->path, ": ",
                          std::strerror(error)));
    if (sink->fd > 2) close(sink->fd);
    sink->fd = -1;
    done = sink->waiting.size();
  }
  sink->waiting.erase(0, done);
  waiting_ -= done;
}

void TaskOutput::join(stream::Turn* turn) {
  for (auto& entry : sinks_) {
    Sink* sink = &entry.second;
    if (!sink->waiting.empty()) turn->add(sink->fd, POLLOUT, [this, sink] { write_some(sink); });
  }
}

}  // namespace xce::cli
