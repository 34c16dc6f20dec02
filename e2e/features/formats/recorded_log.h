// Reads the recordings of replay.h, and compares a replay by this release with them.
#ifndef XCE_E2E_FEATURES_FORMATS_RECORDED_LOG_H_
#define XCE_E2E_FEATURES_FORMATS_RECORDED_LOG_H_

#include <filesystem>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "controller/state/state.h"

namespace xce::formats {

struct Recorded {
  Entry entry;
  std::string outcome, snapshot;
};
using RecordedLog = std::vector<Recorded>;

RecordedLog read_log(const std::filesystem::path& file);

// Throws if the snapshot is malformed.
std::unique_ptr<state::State> load(std::string_view snapshot);
std::unique_ptr<state::State> save_and_load(const state::State& state);

// Applies the entries that `state` lacks. Describes the first result or state that differs from the
// recorded one, or returns an empty text.
std::string replay(const RecordedLog& log, state::State* state);

}  // namespace xce::formats

#endif  // XCE_E2E_FEATURES_FORMATS_RECORDED_LOG_H_
