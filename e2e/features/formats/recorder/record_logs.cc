// record_logs OUT [CAPTURED...]: writes logs of the cluster versions 0.1 to 0.7 to OUT/VERSION/, with
// the results and states that release 0.7 makes of them (replay.h). It is linked with that release.
//
// Without further arguments, these are long random logs. Otherwise, each file of capture.cc is
// recorded at each version, without the fields and commands that the version lacked.
#include <capnp/message.h>
#include <capnp/serialize.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <cstring>
#include <filesystem>
#include <fstream>
#include <optional>
#include <sstream>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "controller/saved_state/state_codec.h"
#include "controller/state/compat/release_0_1.h"
#include "controller/state/testing/chaos_testutil.h"
#include "e2e/features/formats/recorder/restores.h"
#include "e2e/features/formats/replay.h"
#include "model/schema/log.capnp.h"
#include "model/wire/codec.h"
#include "model/wire/since.h"

namespace xce::formats {
namespace {

using Path = std::filesystem::path;

// The entry as a primary of that version would have written it.
std::string encode_at(Entry entry, ClusterVersion version) {
  const ClusterVersion known = std::max(version, kFirstVersion);
  const auto is_unknown = [known](const Command& command) {
    return wire::version_needed(wire::without_newer(command.op, known)) > known;
  };
  entry.commands.erase(std::remove_if(entry.commands.begin(), entry.commands.end(), is_unknown),
                       entry.commands.end());
  entry.version = version == state::kVersion01 ? version : std::min(entry.version, version);
  const std::string bytes = wire::encode_entry(entry);
  auto words = kj::heapArray<capnp::word>(bytes.size() / sizeof(capnp::word));
  std::memcpy(words.asBytes().begin(), bytes.data(), bytes.size());
  capnp::FlatArrayMessageReader reader(words);
  capnp::MallocMessageBuilder message;
  message.setRoot(reader.getRoot<wire::Entry>());
  wire::clear_newer(message.getRoot<wire::Entry>(), known);
  const auto flat = capnp::messageToFlatArray(message);
  return {flat.asChars().begin(), flat.asChars().size()};
}

class Recording {
 public:
  const state::State& state() const { return state_; }

  void add(const Entry& entry, ClusterVersion version, bool with_snapshot) {
    const std::string bytes = encode_at(entry, version);
    write_text(out_, bytes);
    const bool restores = entry.cluster_id == kRestoreMark;
    if (restores) restore_in_place(&state_, state_.applied() + 1);
    write_text(
        out_, restores ? kRestored
                       : outcome_of(state_.apply(state_.applied() + 1, wire::decode_entry(bytes))));
    std::string snapshot;
    if (with_snapshot || restores) {
      service::save_state(state_, [&snapshot](std::string_view part) {
        snapshot += part;
        return true;
      });
    }
    write_text(out_, snapshot);
  }

  // Leaves out a log that did not reach the version, or whose state is invalid there.
  void save(const Path& out, ClusterVersion version, const std::string& name) const {
    if (state_.version() != version || !state_.check_invariants().empty()) return;
    const Path folder = out / version_text(version);
    std::filesystem::create_directories(folder);
    std::ofstream(folder / name, std::ios::binary) << out_.str();
  }

 private:
  state::State state_;
  std::ostringstream out_;
};

// The first third has the version before, and the last third follows the last but one snapshot.
void record_random_log(const Path& out, ClusterVersion version, BaseRelease base) {
  constexpr int kThird = 400;
  state::Chaos chaos((10U * version) + static_cast<uint32_t>(base));
  Recording recording;
  for (int round = 1; round <= 3 * kThird; ++round) {
    Entry entry;
    entry.version = round > kThird ? version : std::max<ClusterVersion>(kFirstVersion, version - 1);
    entry.time_ms = recording.state().now_ms() + 1 + static_cast<int64_t>(chaos.upto(500));
    for (uint64_t n = 1 + chaos.upto(3); n > 0; --n) {
      Command& command = entry.commands.emplace_back(chaos.command(recording.state()));
      auto* const change = std::get_if<ConfigChange>(&command.op);
      if (change != nullptr && round > 2 * kThird && base != BaseRelease::kUnset) {
        change->put.base_release = base;
        change->put.compatibility = Compatibility::kUnset;
      }
    }
    recording.add(entry, entry.version, round % kThird == 0);
  }
  const std::string of_base = "0." + std::to_string(3 + static_cast<int>(base));
  recording.save(out, version, base == BaseRelease::kUnset ? "random" : "random" + of_base);
}

// Only the reply to a command with a session is stored, and tests mostly send none.
void add_sessions(std::vector<Entry>* entries) {
  uint64_t sessions = 0;
  for (Index applied = 0; applied < entries->size(); ++applied) {
    for (Command& command : (*entries)[applied].commands) {
      if (command.who.role != Role::kUser || command.op_seq != 0) continue;
      command.client = {UINT64_MAX, ++sessions};
      command.op_seq = command.lowest_unanswered = 1;
      command.session_start_index = applied;
    }
  }
}

void record_captured_log(const Path& out, ClusterVersion version, const Path& file) {
  std::vector<Entry> entries;
  std::ifstream in(file, std::ios::binary);
  for (std::string bytes; read_text(in, &bytes);) entries.push_back(wire::decode_entry(bytes));
  add_sessions(&entries);
  Recording recording;
  const size_t interval = std::max<size_t>(4, entries.size() / 4);
  for (size_t i = 1; i <= entries.size(); ++i)
    recording.add(entries[i - 1], version, (entries.size() - i) % interval == 0);
  recording.save(out, version, file.filename());
}

}  // namespace
}  // namespace xce::formats

int main(int argc, char** argv) {
  using xce::BaseRelease;
  const xce::formats::Path out = argv[1];
  if (argc == 2) {
    for (xce::ClusterVersion version = xce::kFirstVersion; version < 7; ++version)
      xce::formats::record_random_log(out, version, BaseRelease::kUnset);
    for (const BaseRelease base : {BaseRelease::k04, BaseRelease::k05, BaseRelease::k06})
      xce::formats::record_random_log(out, 7, base);
  }
  // A test's commands need not be valid at another version, so each log gets its own process.
  constexpr unsigned kLimitS = 3;
  for (int i = 2; i < argc; ++i) {
    for (xce::ClusterVersion version = 1; version <= 7; ++version) {
      if (const pid_t child = fork(); child != 0) {
        waitpid(child, nullptr, 0);
        continue;
      }
      alarm(kLimitS);
      xce::formats::record_captured_log(out, version, argv[i]);
      _exit(0);
    }
  }
}
