#include "controller/survivor_log.h"

#include <algorithm>
#include <chrono>
#include <iterator>
#include <memory>
#include <string_view>
#include <utility>

#include "absl/strings/str_cat.h"
#include "common/base/status_macros.h"
#include "controller/consensus/core/core.h"
#include "controller/consensus/log/apply_mark.h"
#include "controller/consensus/log/memory_log.h"
#include "controller/consensus/log/skipped_entries.h"
#include "controller/consensus/recovery.h"
#include "controller/saved_state/state_codec.h"
#include "controller/state/upgrade_0_1.h"
#include "model/wire/codec.h"

namespace xce {
namespace {

// Takes the snapshot from recovery, and then the entries after it.
class LogReplay final : public consensus::StateMachine {
 public:
  LogReplay(const ReadHistory* read_history, SurvivorLog* out)
      : read_history_(*read_history), out_(*out) {
    out_.contents.state = std::make_unique<state::State>();
  }

  absl::Status open(const std::string& /*data_dir*/) override {
    ASSIGN_OR_RETURN(history_index_, read_history_());
    return absl::OkStatus();
  }

  absl::StatusOr<std::unique_ptr<Restored>> load(
      const std::function<size_t(char*, size_t)>& read) override {
    auto loaded = std::make_unique<Loaded>();
    ASSIGN_OR_RETURN(loaded->state, service::load_state(read));
    if (loaded->state->applied() <= history_index_) return loaded;
    return absl::OutOfRangeError(absl::StrCat("the history of ended jobs ends at log entry ",
                                              history_index_, ", but the snapshot is at entry ",
                                              loaded->state->applied()));
  }

  void restore(uint64_t /*index*/, Restored* loaded) override {
    out_.contents.state = std::move(static_cast<Loaded*>(loaded)->state);
  }

  void apply(uint64_t index, uint64_t /*term*/, std::string_view entry) override {
    take(index, entry, /*skips=*/false);
  }
  void skip(uint64_t index, std::string_view entry) override { take(index, entry, /*skips=*/true); }

  const absl::Status& status() const { return status_; }

 private:
  struct Loaded : Restored {
    std::unique_ptr<state::State> state;
  };

  void take(Index index, std::string_view bytes, bool skips) {
    Entry entry;
    try {
      entry = wire::decode_entry(bytes);
    } catch (const wire::CodecError& error) {
      if (!skips)
        status_.Update(absl::DataLossError(
            absl::StrCat("log entry ", index, " cannot be read: ", error.what())));
      return;
    }
    if (entry.version > own_version()) {
      return status_.Update(absl::FailedPreconditionError(absl::StrCat(
          "log entry ", index, " needs release ", version_text(entry.version), " or later")));
    }
    state::State& state = *out_.contents.state;
    std::vector<Job> departed =
        (skips ? state.apply(index, entry, /*skip=*/true) : state.replay(index, entry)).departed;
    if (index > history_index_)
      std::move(departed.begin(), departed.end(), std::back_inserter(out_.archived));
  }

  const ReadHistory& read_history_;
  SurvivorLog& out_;
  Index history_index_ = 0;
  absl::Status status_;
};

absl::Status no_data_error(const consensus::Options& options) {
  return absl::FailedPreconditionError(
      absl::StrCat(options.data_dir, " has no cluster's data. Run this command on the controller ",
                   "that has kept its disk"));
}

// DataDir::open() would found a cluster in an empty directory.
absl::StatusOr<std::unique_ptr<consensus::DataDir>> open_used_dir(
    const consensus::Options& options) {
  std::vector<std::string> names;
  if (options.fs->list(options.data_dir, &names) < 0 ||
      std::find(names.begin(), names.end(), "identity") == names.end())
    return no_data_error(options);
  return consensus::DataDir::open(options.fs, options.data_dir, options.self, "",
                                  options.segment_bytes);
}

absl::Status check_not_diverged(const consensus::Options& options) {
  ASSIGN_OR_RETURN(const auto mark,
                   consensus::ApplyMark::open(
                       options.fs, absl::StrCat(options.data_dir, "/", consensus::kApplyMarkName)));
  if (!mark->diverged()) return absl::OkStatus();
  return absl::FailedPreconditionError(
      "this controller's state differed from the others', and was not repaired. Restore a backup");
}

absl::Status set_other_members(const consensus::Options& options, std::string_view configuration,
                               SurvivorLog* out) {
  ASSIGN_OR_RETURN(const consensus::Members members, consensus::decode_members(configuration));
  for (const consensus::Member& member : members.all)
    if (member.id != options.self) out->other_members.push_back(member.id);
  if (!out->other_members.empty()) return absl::OkStatus();
  return absl::FailedPreconditionError(
      "this controller is its cluster's only member, so it needs no other: just start it");
}

uint64_t monotonic_ns() {
  return std::chrono::steady_clock::now().time_since_epoch() / std::chrono::nanoseconds(1);
}

}  // namespace

absl::StatusOr<SurvivorLog> read_survivor_log(consensus::Options options,
                                              const ReadHistory& read_history) {
  if (options.fs == nullptr) options.fs = consensus::posix_file_system();
  ASSIGN_OR_RETURN(auto dir, open_used_dir(options));
  RETURN_IF_ERROR(check_not_diverged(options));
  ASSIGN_OR_RETURN(const auto skipped, consensus::read_skipped(options.fs, options.data_dir));
  SurvivorLog out;
  LogReplay replay(&read_history, &out);
  ASSIGN_OR_RETURN(const consensus::Recovered found,
                   consensus::recover_from(std::move(dir), options, monotonic_ns, &replay));
  std::string_view configuration = found.snapshot.conf;
  Index last = found.snapshot.index;
  for (size_t i = 0; i < found.log.entries.size() && replay.status().ok(); ++i) {
    if (found.log.first_index + i <= last) continue;
    last = found.log.first_index + i;
    const consensus::LogEntry& entry = found.log.entries[i];
    if (entry.type == XCE_ENTRY_CHANGE) configuration = entry.data;
    if (entry.type != XCE_ENTRY_COMMAND) continue;
    const std::string_view command = consensus::strip_padding(entry.data);
    skipped.count(last) != 0 ? replay.skip(last, command) : replay.apply(last, entry.term, command);
  }
  RETURN_IF_ERROR(replay.status());
  state::State& state = *out.contents.state;
  if (state.applied() == 0) return no_data_error(options);
  RETURN_IF_ERROR(set_other_members(options, configuration, &out));
  state::upgrade_from_0_1(&state);
  out.contents.header.cluster = found.dir->cluster();
  out.contents.header.index = last;
  out.contents.header.time_ms = state.now_ms();
  out.contents.term = std::max(found.log.term, found.snapshot.term);
  return out;
}

}  // namespace xce
