// Linked into the tests of 0.7's state machine, in place of State::apply(). Writes the entries of
// each state that begins empty to a file in $XCE_CAPTURE_DIR, which is named after the test case.
#include <gtest/gtest.h>

#include <algorithm>
#include <cstddef>
#include <cstdlib>
#include <fstream>
#include <functional>
#include <map>
#include <string>

#include "controller/state/state.h"
#include "e2e/features/formats/replay.h"
#include "model/wire/codec.h"

namespace xce::formats {

// The linker's --wrap gives these names to the original function and to its replacement.
#define XCE_APPLY "_ZN3xce5state5State5applyEmRKNS_5EntryEbRKSt8functionIFvvEE"
state::Applied original_apply(state::State* state, Index index, const Entry& entry, bool skip,
                              const std::function<void()>& on_progress) asm("__real_" XCE_APPLY);
state::Applied capture_apply(state::State* state, Index index, const Entry& entry, bool skip,
                             const std::function<void()>& on_progress) asm("__wrap_" XCE_APPLY);

namespace {

constexpr size_t kMaxEntries = 700, kMaxBytes = size_t{4} << 20, kMaxLogsPerCase = 12;

struct Log {
  std::string path;
  size_t entries = 0, bytes = 0;
};

// Empty if the case has enough logs.
std::string next_path() {
  static std::map<std::string, size_t> counts;
  const testing::TestInfo* const test = testing::UnitTest::GetInstance()->current_test_info();
  if (test == nullptr) return "";
  std::string name = std::string(test->test_suite_name()) + "." + test->name();
  std::replace(name.begin(), name.end(), '/', '-');
  const size_t number = ++counts[name];
  if (number > kMaxLogsPerCase) return "";
  return std::string(std::getenv("XCE_CAPTURE_DIR")) + "/" + name + "." + std::to_string(number);
}

}  // namespace

state::Applied capture_apply(state::State* state, Index index, const Entry& entry, bool skip,
                             const std::function<void()>& on_progress) {
  static std::map<const state::State*, Log> logs;
  Log& log = logs[state];
  if (state->applied() == 0) log = {next_path()};
  if (skip || index != ++log.entries || log.entries > kMaxEntries) log.path.clear();
  if (!log.path.empty()) {
    const std::string bytes = wire::encode_entry(entry);
    std::ofstream out(log.path, std::ios::binary | std::ios::app);
    write_text(out, bytes);
    if ((log.bytes += bytes.size()) > kMaxBytes) log.path.clear();
  }
  return original_apply(state, index, entry, skip, on_progress);
}

}  // namespace xce::formats
