#include "common/base/log.h"

#include <fcntl.h>
#include <limits.h>
#include <poll.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <chrono>
#include <memory>
#include <mutex>
#include <nlohmann/json.hpp>
#include <string_view>
#include <utility>

#include "common/base/check.h"
#include "common/base/standard_files.h"
#include "common/base/systemd.h"
#include "spdlog/pattern_formatter.h"
#include "spdlog/sinks/base_sink.h"
#include "spdlog/spdlog.h"

namespace xce::log {
namespace {

constexpr char kTextPattern[] = "%Y-%m-%dT%H:%M:%S.%eZ %l %n: %v";
constexpr char kJsonPattern[] =
    R"({"time":"%Y-%m-%dT%H:%M:%S.%eZ","level":"%l","daemon":"%n","pid":%P,"message":"%*"})";

// %*: the message, fit for a JSON string.
class EscapedMessage final : public spdlog::custom_flag_formatter {
 public:
  void format(const spdlog::details::log_msg& message, const std::tm&,
              spdlog::memory_buf_t& out) override {
    const std::string text =
        json_escaped(std::string(message.payload.data(), message.payload.size()));
    out.append(text.data(), text.data() + text.size());
  }
  std::unique_ptr<custom_flag_formatter> clone() const override {
    return std::make_unique<EscapedMessage>();
  }
};

// The syslog priority of a level, as the journal reads it at the start of a line.
std::string_view priority_prefix(spdlog::level::level_enum level) {
  switch (level) {
    case spdlog::level::critical: return "<2>";
    case spdlog::level::err: return "<3>";
    case spdlog::level::warn: return "<4>";
    case spdlog::level::info: return "<6>";
    default: return "<7>";
  }
}

// Standard error. A pipe that nobody reads, or a terminal that was stopped, must not stop the
// daemon: lines that find no room are left out, and the next one that does says how many.
class StderrSink final : public spdlog::sinks::base_sink<std::mutex> {
 public:
  StderrSink() {
    // Others may have the same pipe: what we set on it must hold for us alone.
    struct stat st;
    if (fstat(STDERR_FILENO, &st) == 0 && S_ISFIFO(st.st_mode))
      own_pipe_ = open("/proc/self/fd/2", O_WRONLY | O_NONBLOCK | O_CLOEXEC);
  }
  ~StderrSink() override {
    if (own_pipe_ >= 0) close(own_pipe_);
  }

 protected:
  void sink_it_(const spdlog::details::log_msg& message) override {
    if (left_out_ > 0) {
      const std::string words =
          std::to_string(left_out_) + " log lines were dropped because the log was not being read";
      if (!write(spdlog::details::log_msg(message.time, {}, message.logger_name,
                                          spdlog::level::warn, words))) {
        ++left_out_;
        return;
      }
      left_out_ = 0;
    }
    if (!write(message)) ++left_out_;
  }
  void flush_() override {}

 private:
  static constexpr std::chrono::milliseconds kPatience{20};
  static constexpr std::chrono::seconds kImpatience{1};

  // Whether a piece of PIPE_BUF bytes can be written at once. A reader who is merely slow gets a
  // moment, now and then.
  bool has_room(int fd) {
    pollfd out = {fd, POLLOUT, 0};
    if (poll(&out, 1, 0) != 0) return true;
    const auto now = std::chrono::steady_clock::now();
    if (now < patient_again_) return false;
    patient_again_ = now + kImpatience;
    return poll(&out, 1, kPatience.count()) != 0;
  }

  bool write(const spdlog::details::log_msg& message) {
    spdlog::memory_buf_t line;
    if (std::exchange(broken_off_, false)) line.push_back('\n');
    if (journal_) line.append(priority_prefix(message.level));
    formatter_->format(message, line);
    const int fd = own_pipe_ >= 0 ? own_pipe_ : STDERR_FILENO;
    size_t done = 0;
    while (done < line.size() && has_room(fd)) {
      const ssize_t n =
          ::write(fd, line.data() + done, std::min<size_t>(line.size() - done, PIPE_BUF));
      if (n < 0 && errno == EINTR) continue;
      if (n <= 0) break;
      done += static_cast<size_t>(n);
    }
    broken_off_ = done > 0 && done < line.size();
    return done == line.size();
  }

  const bool journal_ = stderr_is_journal();
  int own_pipe_ = -1;
  uint64_t left_out_ = 0;    // lines
  bool broken_off_ = false;  // the last line has no end
  std::chrono::steady_clock::time_point patient_again_;
};

}  // namespace

std::string json_escaped(const std::string& text) {
  using nlohmann::json;
  const std::string quoted = json(text).dump(-1, ' ', false, json::error_handler_t::replace);
  return quoted.substr(1, quoted.size() - 2);
}

std::string init(const std::string& name, const std::string& level, const std::string& format) {
  open_standard_files();
  const std::string word = level == "warning" ? "warn" : level == "error" ? "err" : level;
  const auto parsed = spdlog::level::from_str(word);
  if (parsed == spdlog::level::off &&
      word != "off")  // from_str gives off for what it does not know
    return "--log-level '" + level + "' must be trace, debug, info, warn, error or off";
  if (format != "auto" && format != "text" && format != "json")
    return "--log-format '" + format + "' must be auto, text or json";
  const bool json = format == "json" || (format == "auto" && isatty(STDERR_FILENO) == 0);
  auto formatter = std::make_unique<spdlog::pattern_formatter>(spdlog::pattern_time_type::utc);
  formatter->add_flag<EscapedMessage>('*').set_pattern(json ? kJsonPattern : kTextPattern);
  auto logger = std::make_shared<spdlog::logger>(name, std::make_shared<StderrSink>());
  logger->set_formatter(std::move(formatter));
  logger->set_level(parsed);
  logger->flush_on(spdlog::level::trace);
  spdlog::set_default_logger(std::move(logger));
  set_check_logger([](const char* line) { spdlog::error("{}", line); });
  return "";
}

void write(xce_log_level_t level, const std::string& line) {
  switch (level) {
    case XCE_LOG_DEBUG: return spdlog::debug("{}", line);
    case XCE_LOG_INFO: return spdlog::info("{}", line);
    case XCE_LOG_WARN: return spdlog::warn("{}", line);
    case XCE_LOG_ERROR: return spdlog::error("{}", line);
  }
}

void write_of_libxce(xce_log_level_t level, const char* line, void*) {
  write(level, std::string("libxce: ") + line);
}

}  // namespace xce::log
