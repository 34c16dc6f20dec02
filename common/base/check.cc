#include "common/base/check.h"

#include <atomic>
#include <cstdio>
#include <cstdlib>
#include <string>
#include <string_view>

namespace xce {
namespace {

void log_to_standard_error(const char* line) { (void)std::fprintf(stderr, "%s\n", line); }

std::atomic<void (*)(const char*)> check_logger{log_to_standard_error};
std::atomic<const char*> first_failure{nullptr};

std::atomic<bool>& aborts_on_failure() {
  static std::atomic<bool> aborts{[] {
    const char* const value = std::getenv("ABORT_ON_FAILED_XCE_CHECK");
    return value != nullptr && std::string_view(value) == "1";
  }()};
  return aborts;
}

bool is_power_of_ten(uint64_t number) {
  while (number >= 10 && number % 10 == 0) number /= 10;
  return number == 1;
}

}  // namespace

void fail_check(CheckSite* site) {
  const char* none = nullptr;
  first_failure.compare_exchange_strong(none, site->text);
  const uint64_t failures = __atomic_add_fetch(&site->failures, 1, __ATOMIC_RELAXED);
  const bool aborts = aborts_on_failure();
  if (!aborts && !is_power_of_ten(failures)) return;
  std::string line = std::string("internal check failed: ") + site->text;
  if (aborts) abort_because(line.c_str());
  if (failures > 1) line += " (" + std::to_string(failures) + " times)";
  check_logger.load()(line.c_str());
}

const char* first_failed_check() {
  const char* const text = first_failure;
  return text == nullptr ? "" : text;
}

void set_abort_on_failed_check(bool aborts) { aborts_on_failure() = aborts; }

void set_check_logger(void (*log)(const char* line)) { check_logger = log; }

// Not through the logger, which drops lines when its reader is slow.
void abort_because(const char* cause) {
  (void)std::fprintf(stderr, "fatal: %s\n", cause);
  std::abort();
}

}  // namespace xce
