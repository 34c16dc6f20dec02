#include "e2e/features/formats/recorded_log.h"

#include <cstddef>
#include <fstream>
#include <stdexcept>
#include <utility>

#include "absl/strings/str_cat.h"
#include "controller/saved_state/state_codec.h"
#include "e2e/features/formats/replay.h"
#include "model/wire/codec.h"

namespace xce::formats {

RecordedLog read_log(const std::filesystem::path& file) {
  std::ifstream in(file, std::ios::binary);
  RecordedLog log;
  for (std::string bytes; read_text(in, &bytes);) {
    Recorded& each = log.emplace_back();
    each.entry = wire::decode_entry(bytes);
    if (!read_text(in, &each.outcome) || !read_text(in, &each.snapshot))
      throw std::runtime_error(file.string() + " is truncated");
  }
  if (log.empty()) throw std::runtime_error(file.string() + " has no entries");
  return log;
}

std::unique_ptr<state::State> load(std::string_view snapshot) {
  auto loaded = service::load_state([&snapshot](char* to, size_t n) {
    n = snapshot.copy(to, n);
    snapshot.remove_prefix(n);
    return n;
  });
  if (!loaded.ok()) throw std::runtime_error(loaded.status().ToString());
  return *std::move(loaded);
}

std::unique_ptr<state::State> save_and_load(const state::State& state) {
  std::string bytes;
  service::save_state(state, [&bytes](std::string_view part) {
    bytes += part;
    return true;
  });
  return load(bytes);
}

std::string replay(const RecordedLog& log, state::State* state) {
  for (Index index = state->applied() + 1; index <= log.size(); ++index) {
    const Recorded& each = log[index - 1];
    if (each.outcome == kRestored) {
      state->swap(*load(each.snapshot));
      continue;
    }
    if (const std::string outcome = outcome_of(state->replay(index, each.entry));
        outcome != each.outcome)
      return absl::StrCat("entry ", index, " gave ", outcome, " instead of ", each.outcome);
    if (!each.snapshot.empty() && state->fingerprint() != load(each.snapshot)->fingerprint())
      return absl::StrCat("the state differs after entry ", index);
  }
  return "";
}

}  // namespace xce::formats
