// A log entry: read and applied.
#include "fuzz/fuzz.h"
#include "fuzz/state_check.h"
#include "common/base/version.h"
#include "model/wire/codec.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  xce::Entry entry;
  try {
    entry = xce::wire::decode_entry(xce::fuzz::view(data, size));
  } catch (const xce::wire::CodecError&) {
    return 0;
  }
  for (const xce::ClusterVersion version : xce::fuzz::versions_for(entry)) {
    const auto state = xce::fuzz::small_state(version);
    const auto applied = state->apply(state->applied() + 1, entry);
    xce::fuzz::require(applied.results.size() == entry.commands.size(), "one result a command");
    // A controller stops at a newer version, and saves nothing any more.
    if (state->version() <= xce::own_version()) xce::fuzz::check_state(*state);
  }
  return 0;
}
