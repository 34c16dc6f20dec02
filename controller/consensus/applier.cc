#include "controller/consensus/applier.h"

#include <spdlog/spdlog.h>

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "controller/consensus/log/skipped_entries.h"
#include "common/base/check.h"
#include "common/base/crash_point.h"

namespace xce::consensus {
namespace {

// In one turn of the loop: who replays a long log still hears suspicions and votes within a few
// milliseconds, though it takes some turns until each of these has been read, decided and written.
constexpr uint64_t kShareNs = 1000000;
// Of the process, in a row, by one entry: an operator who kills a controller again and again may
// meet the same long entry twice.
constexpr uint64_t kMostEnds = 3;

}  // namespace

absl::Status Applier::open(const SnapshotMeta& snapshot) {
  const Options& options = raft_->options();
  auto mark = ApplyMark::open(options.fs, absl::StrCat(options.data_dir, "/", kApplyMarkName));
  if (!mark.ok()) return mark.status();
  mark_ = *std::move(mark);
  raft_->set_diverged(mark_->diverged());
  auto skipped = read_skipped(options.fs, options.data_dir);
  if (!skipped.ok()) return skipped.status();
  skipped_ = *std::move(skipped);
  absl::Status status = on_restored(snapshot);
  const uint64_t ended = mark_->ended();
  if (!status.ok() || ended == 0) return status;
  if (ended <= snapshot.index) {
    mark_->set_ended(0, 0);
  } else if (!stops_at(ended)) {
    spdlog::error("consensus: this controller crashed while applying {}; trying again",
                  describe(ended));
  }
  return status;
}

// Up to its last entry, a snapshot knows best what its state is made of.
absl::Status Applier::on_restored(const SnapshotMeta& snapshot) {
  SkippedEntries skipped = snapshot.skipped;
  skipped.insert(skipped_.upper_bound(snapshot.index), skipped_.end());
  if (skipped == skipped_) return absl::OkStatus();
  skipped_ = std::move(skipped);
  skips_changed_ = true;
  return write_skipped(raft_->options().fs, raft_->options().data_dir, skipped_);
}

// ---- applying -----------------------------------------------------------------------------------

// What a majority has may still be on its way to our own disk, and until then a truncation could
// reach it.
bool Applier::may_apply() const {
  return raft_->running() && raft_->applied() < std::min(raft_->commit(), raft_->log().stored()) &&
         !raft_->diverged() && state_machine_->can_apply();
}

uint64_t Applier::progress() const {
  const double share = state_machine_->loaded_share();
  if (share >= 1) return raft_->applied();
  return static_cast<uint64_t>(share * static_cast<double>(raft_->applied()));
}

void Applier::apply() {
  if (has_more_ || is_in_slice_) return;  // or each event of this turn would take its own share
  if (!share_ && !may_apply()) return;
  if (!share_) share_.emplace(&stack_, [this] { apply_share(); });
  run_slice(/*may_pause=*/true);
  has_more_ = is_applying() || may_apply();
}

void Applier::finish() {
  if (share_ && !is_in_slice_) run_slice(/*may_pause=*/false);
}

void Applier::run_slice(bool may_pause) {
  slice_began_ns_ = raft_->now_ns();
  may_pause_ = may_pause;
  is_in_slice_ = true;
  share_->resume();
  is_in_slice_ = false;
  if (share_->finished()) share_.reset();
}

void Applier::pause_if_due() {
  if (!is_in_slice_ || !may_pause_ || !is_applying() || !raft_->running()) return;
  if (raft_->now_ns() - slice_began_ns_ < raft_->options().apply_slice_ns) return;
  has_paused_ = true;
  mark_->begin(0);  // a crash during the pause is not this entry's fault
  share_->suspend();
  mark_->begin(applying_);
}

// A paused entry ends the share, so that whatever has waited for it runs before the next one.
void Applier::apply_share() {
  has_paused_ = false;
  while (!has_paused_ && may_apply()) {
    const uint64_t index = raft_->applied() + 1;
    if (stops_at(index)) {
      stop_at(index);
      return;
    }
    LogEntry expanded;
    const LogEntry& entry = raft_->log().entry(index, &expanded);
    const uint64_t term = entry.term;
    // An entry that nobody shared a record with takes a sector of the log.
    applied_bytes_ +=
        entry.type == XCE_ENTRY_BARRIER ? kSector : entry_item_size(entry.data.size());
    if (entry.type == XCE_ENTRY_COMMAND) apply_command(index, entry);
    raft_->set_applied(index);
    proposals_->on_applied(index, term);
    if (raft_->now_ns() - slice_began_ns_ > kShareNs) break;
  }
}

void Applier::apply_command(uint64_t index, const LogEntry& entry) {
  crash_point("apply.before");
  const std::string_view command = strip_padding(entry.data);
  const bool skipped = skipped_.count(index) != 0;
  if (skipped)
    spdlog::warn("consensus: skipping {}, which an administrator marked with --skip-entry",
                 describe(index));
  // An entry is atomic: none may start while another is paused halfway.
  XCE_CHECK(applying_ == 0);
  applying_ = index;
  mark_->begin(index);
  if (skipped)
    state_machine_->skip(index, command);
  else if (index <= mark_->applied())
    state_machine_->replay(index, entry.term, command);
  else
    state_machine_->apply(index, entry.term, command);
  mark_->end(index);
  applying_ = 0;
}

// To describe an entry may end the process as well; the next time it goes without a description.
std::string Applier::describe(uint64_t index) {
  const MemoryLog& log = raft_->log().memory();
  std::string out = absl::StrCat("log entry ", index);
  if (!log.has(index) || (mark_->ended() == index && mark_->times() > kMostEnds)) return out;
  mark_->begin(index);
  LogEntry expanded;
  const std::string_view command = strip_padding(raft_->log().entry(index, &expanded).data);
  absl::StrAppend(&out, " (", state_machine_->describe(command), ")");
  mark_->begin(0);
  return out;
}

bool Applier::stops_at(uint64_t index) const {
  return skipped_.count(index) == 0 && mark_->ended() == index && mark_->times() >= kMostEnds;
}

void Applier::stop_at(uint64_t index) {
  const std::string what = describe(index);
  // An operator who starts this controller again wants it tried again.
  mark_->set_ended(index, kMostEnds - 1);
  raft_->fail(absl::AbortedError(absl::StrCat(
      what, " has crashed this controller ", kMostEnds,
      " times and will not be retried. If the other controllers keep running, the cause is on this "
      "machine (for example, too little memory); fix the cause and restart the controller. If all "
      "controllers crash on this entry, skip the entry: stop each controller, run `xce_controller "
      "--skip-entry ",
      index, " --data-dir ", raft_->options().data_dir,
      "` as its user, and start it again. The requests in that entry are lost; do not repeat them")));
}

// ---- the same on all controllers ----------------------------------------------------------------

SkipView Applier::skips() const {
  if (mark_ == nullptr) return {};
  return {skipped_, std::max({raft_->applied(), mark_->applied(), applying_})};
}

std::string Applier::compare_skips(NodeId peer, const SkipView& skips) {
  const Options& options = raft_->options();
  const SkipComparison found = compare_skipped(this->skips(), skips);
  const auto differ = [](uint64_t index, NodeId applied, NodeId skips) {
    return absl::StrCat("controller ", applied, " has applied log entry ", index,
                        " but controller ", skips,
                        " skips it, so their states differ. Rebuild each controller that disagrees "
                        "with the majority: stop the controller, move its data directory aside, "
                        "start it with an empty directory, and run `xce cluster replace ID`");
  };
  if (found.applied_here != 0) return differ(found.applied_here, options.self, peer);
  if (found.applied_there != 0) return differ(found.applied_there, peer, options.self);
  if (found.take_over.empty()) return "";
  skipped_.insert(found.take_over.begin(), found.take_over.end());
  const absl::Status status = write_skipped(options.fs, options.data_dir, skipped_);
  if (!status.ok()) {
    raft_->fail(status);
    return std::string(status.message());
  }
  spdlog::warn(
      "consensus: controller {} skips log entry {} because of --skip-entry; this controller will "
      "skip that entry too",
      peer, absl::StrJoin(found.take_over, ", "));
  skips_changed_ = true;
  return "";
}

}  // namespace xce::consensus
