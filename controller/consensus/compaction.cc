#include "controller/consensus/compaction.h"

#include <spdlog/spdlog.h>

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "controller/consensus/snapshot_interval.h"
#include "controller/consensus/snapshots/snapshot_file.h"
#include "common/base/crash_point.h"

namespace xce::consensus {
namespace {

constexpr uint64_t kPollMs = 20;
// Kept for connected followers, at most: times snapshot_trailing, times snapshot_trailing_bytes.
constexpr uint64_t kMostTrailing = 16;
constexpr size_t kMostTrailingBytes = 4;

}  // namespace

// ---- taking one ---------------------------------------------------------------------------------

bool Compaction::due() {
  const Options& options = env_.raft->options();
  if (env_.raft->diverged()) return false;
  if (env_.backups->waiting()) return true;
  if (wanted_ > env_.raft->log().memory().snapshot_index() && env_.raft->applied() >= wanted_)
    return true;
  const uint64_t bytes = env_.applier->applied_bytes() - bytes_before_;
  if (options.snapshot_log_bytes == 0 || bytes < snapshot_interval_bytes(options, 0)) return false;
  const uint64_t interval_bytes = snapshot_interval_bytes(options, newest_snapshot_bytes());
  return bytes >= interval_bytes + nodes_before() * (interval_bytes / 8);
}

// Nodes take their snapshots one after another, because a fork stops the loop for a moment.
uint64_t Compaction::nodes_before() const {
  uint64_t nodes = 0;
  for (const Member& peer : env_.raft->configurations().members().all)
    nodes += peer.id < env_.raft->options().self ? 1 : 0;
  return nodes;
}

// 0 if there is none, or its size is unknown. Opens each snapshot once.
uint64_t Compaction::newest_snapshot_bytes() {
  const uint64_t index = env_.raft->log().memory().snapshot_index();
  if (std::exchange(measured_index_, index) != index) {
    const auto file =
        SnapshotReader::open(env_.raft->options().fs, snapshot_path(env_.directory, index));
    measured_bytes_ = file.ok() ? (*file)->file_bytes() : 0;
  }
  return measured_bytes_;
}

void Compaction::step() {
  Raft* const raft = env_.raft;
  const MemoryLog& log = raft->log().memory();
  const Configurations& configurations = raft->configurations();
  if (busy() || !due()) return;
  // Only automatic snapshots pause after a failure. A backup gets an attempt of its own at once.
  if (raft->now_ms() < not_before_ms_ && !env_.backups->waiting()) return;
  // The log after a snapshot that is on its way must stay until it has arrived.
  if (env_.sender->busy() || raft->applied() <= log.snapshot_index() ||
      configurations.applied().empty())
    return;
  SnapshotMeta meta;
  meta.index = raft->applied();
  meta.term = log.term_at(meta.index);
  meta.conf_index = configurations.applied_index();
  meta.conf = configurations.applied();
  meta.cluster = env_.registry->cluster();
  meta.skipped = env_.applier->skipped_to(meta.index);
  if (taker_ == nullptr)
    taker_ = env_.runtime->snapshot_taker(env_.directory, raft->options().snapshot_hook);
  const uint64_t begin = raft->now_ns();
  const absl::Status status = taker_->start(
      meta,
      [this](const std::function<bool(std::string_view)>& write) {
        return env_.state_machine->save(write);
      },
      [this](const std::function<size_t(char*, size_t)>& read) {
        return env_.state_machine->check_saved(read);
      });
  if (!status.ok()) {
    on_failed(status);
    return;
  }
  spdlog::info(
      "consensus: taking a snapshot of everything up to entry {}; starting the snapshot process "
      "took {} ms",
      meta.index, (raft->now_ns() - begin) / 1000000);
  env_.state_machine->flush_to(meta.index);
  begun_ms_ = raft->now_ms();
  bytes_at_begin_ = env_.applier->applied_bytes();
  if (timer_ == nullptr) timer_ = env_.runtime->timer([this] { look_after_taker(); });
  timer_->start(kPollMs);
}

void Compaction::look_after_taker() {
  if (!env_.raft->running() || !busy()) return;
  if (taker_->busy()) {
    const std::optional<absl::Status> ended = taker_->poll();
    if (ended && !ended->ok()) {
      on_failed(*ended);
      return;
    }
    if (ended) unflushed_ = taker_->meta();
  }
  // The file alone is not the state: what it leaves out must be safe as well.
  if (!unflushed_ || env_.state_machine->flushed_index() < unflushed_->index) {
    timer_->start(kPollMs);
    return;
  }
  on_taken(*std::exchange(unflushed_, std::nullopt));
  env_.taken();
}

void Compaction::cancel() {
  if (taker_ != nullptr) taker_->cancel();
  unflushed_.reset();
}

void Compaction::stop() {
  cancel();
  timer_.reset();
}

void Compaction::on_installed() {
  cancel();
  bytes_before_ = env_.applier->applied_bytes();
}

void Compaction::on_repaired(const SnapshotMeta& meta) {
  begun_ms_ = env_.raft->now_ms();
  bytes_at_begin_ = env_.applier->applied_bytes();
  on_taken(meta, /*keep_previous=*/false);  // earlier snapshots may hold the wrong state
}

void Compaction::on_failed(const absl::Status& status) {
  const Options& options = env_.raft->options();
  not_before_ms_ = env_.raft->now_ms() + options.snapshot_retry_ms;
  trouble_ = absl::StrCat("snapshots are failing (the last good one ends at log entry ",
                          env_.raft->log().memory().snapshot_index(),
                          "): ", std::string(status.message()));
  env_.backups->refuse(status);
  spdlog::error(
      "consensus: snapshot failed: {}. No data is lost, but the log grows until a snapshot "
      "succeeds; retrying in {} s",
      std::string(status.message()), options.snapshot_retry_ms / 1000);
}

// ---- shortening the log -------------------------------------------------------------------------

void Compaction::on_taken(const SnapshotMeta& meta, bool keep_previous) {
  Raft* const raft = env_.raft;
  const MemoryLog& log = raft->log().memory();
  trouble_.clear();
  const auto& hook = raft->options().snapshot_hook;
  if (hook && hook(SnapshotStep::kTakeDone) != 0) return;
  if (meta.index <= log.snapshot_index() || log.term_at(meta.index) != meta.term)
    return;  // one was installed meanwhile
  const uint64_t trailing = entries_to_keep(meta.index);
  const uint64_t forget =
      meta.index > trailing && log.has(meta.index - trailing) ? meta.index - trailing : 0;
  const xce_core_snapshot snapshot = core_snapshot(meta);
  xce_core_update update;
  const int rv = xce_core_snapshot_taken(raft->core(), raft->now_ms(), &snapshot,
                                         static_cast<unsigned>(trailing), &update);
  if (rv == XCE_CORE_IGNORED) return;
  const uint64_t before = log.snapshot_index();
  raft->log().snapshot_taken(meta.index, forget);
  raft->carry_out(rv, update, "a snapshot");
  if (!raft->running()) return;
  bytes_before_ = bytes_at_begin_;
  spdlog::info(
      "consensus: wrote the snapshot up to log entry {} in {} ms; the log now begins at entry {}",
      meta.index, raft->now_ms() - begun_ms_, log.first_index());
  crash_point("snapshot.before_shortening");
  // The one before stays if the log goes on from it: something to fall back on.
  const uint64_t keep =
      keep_previous && before != 0 && before + 1 >= log.first_index() ? before : meta.index;
  if (forget > 0)
    raft->log().writer()->enqueue_compaction(env_.registry->checkpoint(), std::min(forget, keep));
  env_.runtime->in_background([fs = raft->options().fs, directory = env_.directory, keep] {
    remove_snapshots_below(fs, directory, keep);
  });
}

// How many entries before a snapshot at `index` to keep: enough for every connected follower to go
// on from its own log, within reason, and for those to whom a snapshot is on its way.
uint64_t Compaction::entries_to_keep(uint64_t index) const {
  Raft& raft = *env_.raft;
  const Options& options = raft.options();
  uint64_t trailing =
      entries_within(index, options.snapshot_trailing, options.snapshot_trailing_bytes);
  const uint64_t most = entries_within(index, kMostTrailing * options.snapshot_trailing,
                                       kMostTrailingBytes * options.snapshot_trailing_bytes);
  for (const Member& peer : raft.configurations().members().all) {
    if (peer.id == options.self || raft.role().role != NodeRole::kLeader ||
        !raft.outbox().can_send(peer.id))
      continue;
    const uint64_t match = xce_core_match(raft.core(), peer.id);
    if (match > 0 && match < index && index - match <= most)
      trailing = std::max(trailing, index - match);
  }
  const uint64_t sending = env_.sender->oldest_index();
  if (sending < index) trailing = std::max(trailing, index - sending);
  return std::min<uint64_t>(trailing, UINT32_MAX / 2);
}

// How many entries up to `index` take at most so many bytes; `entries` of them at most.
uint64_t Compaction::entries_within(uint64_t index, uint64_t entries, size_t bytes) const {
  const MemoryLog& log = env_.raft->log().memory();
  uint64_t n = 0;
  for (size_t sum = 0; n < entries && n < index && log.has(index - n); ++n) {
    sum += entry_item_size(log.bytes_at(index - n));
    if (sum > bytes) break;
  }
  return n;
}

}  // namespace xce::consensus
