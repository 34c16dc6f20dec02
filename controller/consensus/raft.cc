#include "controller/consensus/raft.h"

#include <spdlog/spdlog.h>

#include <algorithm>
#include <forward_list>

#include "absl/strings/str_cat.h"
#include "common/base/check.h"
#include "common/base/crash_point.h"

namespace xce::consensus {
namespace {

constexpr unsigned kMaxInflightEntries = 8192;       // unacknowledged, to one follower
constexpr size_t kMaxRecordBytes = size_t{4} << 20;  // of the log, at most
// One submission in 16 goes to all standbys at once, which shows whether a spare one is faster.
constexpr uint64_t kRaceEvery = 16;

}  // namespace

// ---- beginning and end --------------------------------------------------------------------------

void Raft::restore(const SnapshotMeta& snapshot, LogContents* contents) {
  commit_ = applied_ = snapshot.index;
  log_.restore(MemoryLog(std::move(contents->entries), std::max<uint64_t>(contents->first_index, 1),
                         snapshot.index, snapshot.term));
  configurations_.restore(snapshot.conf_index, snapshot.conf);
  const MemoryLog& log = log_.memory();
  for (uint64_t i = std::max(log.first_index(), snapshot.conf_index + 1); i <= log.last_index();
       i++)
    if (log.as_stored(i).type == XCE_ENTRY_CHANGE) configurations_.add(i, log.as_stored(i).data);
}

absl::Status Raft::start(uint64_t term, uint64_t vote, const SnapshotMeta& snapshot,
                         std::unique_ptr<LogStore> store, std::function<void()> wake) {
  core_.reset(xce_core_new(options_->self, absl::StrCat(options_->self).c_str(),
                           static_cast<unsigned>(options_->election_timeout_ms),
                           static_cast<unsigned>(options_->heartbeat_ms), kMaxInflightEntries,
                           static_cast<unsigned>(options_->seed ^ runtime_->random())));
  if (core_ == nullptr) return absl::ResourceExhaustedError("out of memory while starting Raft");
  const MemoryLog& log = log_.memory();
  std::vector<xce_core_entry> entries;
  for (uint64_t i = log.first_index(); i <= log.last_index(); i++) {
    const LogEntry& e = log.as_stored(i);  // nothing is compressed yet
    entries.push_back({e.term, e.type, e.data.data(), e.data.size()});
  }
  const size_t max_record = std::min(kMaxRecordBytes, LogStore::max_items(options_->segment_bytes));
  log_.open(runtime_->log_writer(std::move(store), max_record, std::move(wake)), max_record / 2);
  const xce_core_snapshot raw = core_snapshot(snapshot);
  xce_core_update update;
  const int rv = xce_core_start_from(
      core(), now_ms(), term, vote, snapshot.index == 0 ? nullptr : &raw, log.first_index(),
      entries.data(), static_cast<unsigned>(entries.size()), &update);
  if (rv != 0)
    return absl::InternalError(absl::StrCat("Raft cannot load the log: ", xce_core_strerror(rv)));
  carry_out(rv, update, "start");
  return absl::OkStatus();
}

void Raft::halt() {
  halted_ = true;
  role_ = RoleInfo{};
  outbox_.clear();
}

// ---- questions ----------------------------------------------------------------------------------

bool Raft::reaches_voter(NodeId id) const {
  return id != options_->self && xce_core_is_voter(core(), id) && outbox_.can_send(id);
}

bool Raft::is_majority(const std::set<NodeId>& others) const {
  unsigned n = xce_core_is_voter(core(), options_->self) ? 1 : 0;
  for (const NodeId id : others) n += xce_core_is_voter(core(), id) ? 1 : 0;
  return n > xce_core_voters(core()) / 2;
}

bool Raft::is_spare(NodeId id) const {
  const auto usable = [this](NodeId other) { return reaches_voter(other); };
  return usable(id) && order_.is_spare(id, xce_core_voters(core()) / 2, usable);
}

uint64_t Raft::timeout_at_ms() const { return std::min(core_timeout_at_ms(), deferred_until_ms_); }

uint64_t Raft::core_timeout_at_ms() const {
  const uint64_t at_ms = xce_core_timeout_at(core());
  if (knows_primary()) return at_ms;
  const uint64_t next_look_ms = now_ms() + static_cast<uint64_t>(options_->heartbeat_ms);
  return std::max(at_ms, pace_.storing() ? next_look_ms : pace_.not_before_ms());
}

// ---- updates ------------------------------------------------------------------------------------

void Raft::carry_out(int result, const xce_core_update& update, const char* event) {
  if (!running() || result == XCE_CORE_IGNORED) return;
  if (result != XCE_CORE_OK) {
    fail(absl::InternalError(
        absl::StrCat("Raft cannot continue after ", event, ": ", xce_core_strerror(result),
                     ". The log in ", options_->data_dir,
                     "/log conflicts with the cluster's log; move the directory aside and bring "
                     "this controller back with `xce cluster replace ",
                     options_->self, "`.")));
    return;
  }
  if ((update.flags & (XCE_UPDATE_TERM | XCE_UPDATE_VOTE)) != 0) {
    crash_point("vote.before_write");
    std::string items;
    append_term_vote_item(xce_core_term(core()), xce_core_vote(core()), &items);
    vote_ticket_ = log_.writer()->enqueue(std::move(items));
    outbox_.hold_until(vote_ticket_);
    pace_.on_storing(xce_core_term(core()), now_ms());
  }
  if ((update.flags & XCE_UPDATE_STATE) != 0) {
    own_first_ = 0;
    order_.clear();
  }
  if ((update.flags & XCE_UPDATE_ENTRIES) != 0) take_entries(update);
  if (!running()) return;
  send_messages(update);
  commit_ = std::max(commit_, xce_core_commit(core()));
}

void Raft::take_entries(const xce_core_update& update) {
  const uint64_t first = update.entries_index;
  const uint64_t last = log_.memory().last_index();
  if (first == 0 || first > last + 1 || first <= applied_) {
    fail(absl::InternalError(absl::StrCat(
        "internal error: Raft tried to write entries at index ", first, ", but the log ends at ",
        last, " and is applied up to ", applied_, ". Please report this.")));
    return;
  }
  bool changed = configurations_.truncate(first);
  log_.write(first, update.entries, update.n_entries, now_ms());
  for (unsigned i = 0; i < update.n_entries; i++) {
    const xce_core_entry& e = update.entries[i];
    if (e.type != XCE_ENTRY_CHANGE) continue;
    configurations_.add(first + i, std::string(static_cast<const char*>(e.data), e.len));
    changed = true;
  }
  if (leads() && own_first_ == 0) own_first_ = first;
  if (changed) events_->on_configuration();
}

void Raft::send_messages(const xce_core_update& update) {
  for (unsigned i = 0; i < update.n_messages; i++) {
    const xce_core_message& m = update.messages[i];
    if (!outbox_.can_send(m.peer)) continue;
    if (m.type == XCE_MSG_INSTALL_SNAPSHOT) {
      events_->on_snapshot_needed(m.peer);
    } else if (m.type == XCE_MSG_APPEND_ENTRIES) {
      // A joining member cannot stand for election. If it alone had an entry of this term, it would
      // refuse a candidate that holds its promotion from an earlier term and needs its vote.
      if (xce_core_is_voter(core(), m.peer) ||
          log_.memory().term_at(xce_core_commit(core())) == m.term)
        send_entries(m);
    } else {
      if (m.type == XCE_MSG_APPEND_ENTRIES_RESULT) last_result_ = m;
      std::string frame;
      append_raft_frame(m, &frame);
      if (!frame.empty()) outbox_.send(m.peer, std::move(frame));
    }
  }
}

// What the core sends as one message may be larger than a frame: it goes as several, each of which
// stands for itself.
void Raft::send_entries(const xce_core_message& message) {
  const MemoryLog& log = log_.memory();
  xce_core_message part = message;
  std::vector<xce_core_entry> entries;
  const uint64_t end = message.prev_log_index + message.n_entries;
  if (end > log.last_index()) {
    fail(absl::InternalError(
        "internal error: Raft tried to send entries that are not in the log. Please report this."));
    return;
  }
  const bool defer = may_defer_ && is_spare(message.peer);
  if (defer) deferred_until_ms_ = std::min(deferred_until_ms_, now_ms() + options_->spare_delay_ms);
  do {
    entries.clear();
    std::forward_list<LogEntry> expanded;
    size_t bytes = 0;
    while (part.prev_log_index + entries.size() < end && entries.size() < kMaxAppendEntries) {
      const uint64_t index = part.prev_log_index + entries.size() + 1;
      if (!entries.empty() && bytes + log.bytes_at(index) > kMaxAppendBytes) break;
      const LogEntry& e = log.as_stored(index).expanded_bytes == 0
                              ? log.as_stored(index)
                              : log_.entry(index, &expanded.emplace_front());
      bytes += e.data.size() + 32;
      entries.push_back({e.term, e.type, e.data.data(), e.data.size()});
    }
    part.entries = entries.data();
    part.n_entries = static_cast<unsigned>(entries.size());
    std::string frame;
    append_raft_frame(part, &frame);
    if (defer)
      outbox_.defer(part.peer, std::move(frame));
    else
      outbox_.send(part.peer, std::move(frame));
    part.prev_log_index += entries.size();
    part.prev_log_term = log.term_at(part.prev_log_index);
    // What does not fit is left out; the follower refuses what comes after the gap, and Raft fills
    // it.
  } while (part.prev_log_index < end && outbox_.can_send(part.peer));
}

// ---- events -------------------------------------------------------------------------------------

void Raft::submit(std::vector<LogEntry> entries) {
  std::vector<xce_core_entry> raw;
  raw.reserve(entries.size());
  for (const LogEntry& e : entries) raw.push_back({e.term, e.type, e.data.data(), e.data.size()});
  xce_core_update update;
  const int rv =
      xce_core_submit(core(), now_ms(), raw.data(), static_cast<unsigned>(raw.size()), &update);
  may_defer_ = options_->spare_delay_ms != 0 && !entries.empty() &&
               entries[0].type == XCE_ENTRY_COMMAND && ++submissions_ % kRaceEvery != 0;
  carry_out(rv, update, "a submission");
  may_defer_ = false;
}

int Raft::receive(const xce_core_message& message, const char* event) {
  if (message.type == XCE_MSG_REQUEST_VOTE_RESULT && !message.pre_vote &&
      message.term == xce_core_term(core()) && !knows_primary())
    pace_.on_answer(now_ms());
  xce_core_update update;
  const int rv = xce_core_receive(core(), now_ms(), &message, &update);
  if (rv != XCE_CORE_BAD_MESSAGE) carry_out(rv, update, event);
  if (message.type == XCE_MSG_APPEND_ENTRIES_RESULT && running() && leads())
    order_.acknowledged(message.peer, xce_core_match(core(), message.peer));
  return rv;
}

bool Raft::receive_entries(xce_core_message message) {
  skip_known(&message);
  const xce_core_entry* const entries = message.entries;
  const unsigned n = message.n_entries;
  unsigned at = 0;
  bool leads = false;
  do {
    // The core takes a change of configuration for the first entry of its batch, so make it that.
    unsigned end = at;
    while (end < n && (end == at || entries[end].type != XCE_ENTRY_CHANGE)) end++;
    message.entries = entries + at;
    message.n_entries = end - at;
    // A leader asks for one change at a time: what comes before this one is committed, though not
    // applied here yet, and must not be rolled back with this one.
    if (at < n && entries[at].type == XCE_ENTRY_CHANGE) settle_configurations(message);
    if (!running()) break;
    xce_core_update update;
    const int rv = xce_core_receive(core(), now_ms(), &message, &update);
    if (rv == XCE_CORE_BAD_MESSAGE || rv == XCE_CORE_IGNORED) {
      spdlog::warn("consensus: rejected log entries from controller {} in term {}: {}",
                   message.peer, message.term, xce_core_strerror(rv));
      break;
    }
    carry_out(rv, update, "entries from the primary");
    if (!running()) break;
    if (xce_core_term(core()) == message.term && xce_core_state(core()) == XCE_STATE_FOLLOWER) {
      leads = true;
      heard_leader_ = message.peer;
      heard_term_ = message.term;
    }
    if (message.n_entries > 0) {
      message.prev_log_term = entries[end - 1].term;
      message.prev_log_index += message.n_entries;
    }
    at = end;
    // This part may have been refused; then so would the next one be.
  } while (at < n && log_.memory().term_at(message.prev_log_index) == message.prev_log_term);
  return leads;
}

// What our newest snapshot holds is committed, so it is the same in the log of the leader of our
// term or a later one. But our log may no longer begin before it, and then the core would refuse
// what the primary sends from there, until the primary sent a snapshot that is older than ours, and
// so on for ever: leave out what we have.
void Raft::skip_known(xce_core_message* message) const {
  const MemoryLog& log = log_.memory();
  const uint64_t snapshot = log.snapshot_index();
  if (message->prev_log_index >= snapshot || log.has(message->prev_log_index) ||
      message->term < xce_core_term(core()))
    return;
  const uint64_t known = std::min<uint64_t>(snapshot - message->prev_log_index, message->n_entries);
  message->entries += known;
  message->n_entries -= static_cast<unsigned>(known);
  message->prev_log_index = snapshot;
  message->prev_log_term = log.term_at(snapshot);
}

// Tells the core that the configurations before these entries are committed.
void Raft::settle_configurations(const xce_core_message& append) {
  if (configurations_.all_applied() || configurations_.newest_index() > append.prev_log_index ||
      log_.memory().term_at(append.prev_log_index) != append.prev_log_term)
    return;
  const std::string& newest = configurations_.newest();
  xce_core_update update;
  const int rv = xce_core_configuration(core(), now_ms(), configurations_.newest_index(),
                                        newest.data(), newest.size(), &update);
  carry_out(rv, update, "a change of configuration");
}

void Raft::on_timeout() {
  const uint64_t now = now_ms();
  if (now >= deferred_until_ms_) {
    deferred_until_ms_ = UINT64_MAX;
    outbox_.send_deferred();
  }
  if (now < core_timeout_at_ms()) return;
  xce_core_update update;
  const int rv = xce_core_timeout(core(), now, &update);
  carry_out(rv, update, "timeout");
}

void Raft::on_disk_progress() {
  const LogWriter::Progress progress = log_.writer()->progress();
  outbox_.on_durable(progress.durable);
  if (pace_.storing() && progress.durable >= vote_ticket_)
    pace_.on_stored(options_->election_timeout_ms, now_ms(), runtime_->random());
  const uint64_t stored = log_.on_progress(progress, now_ms());
  if (stored != 0) {
    xce_core_update update;
    const int rv = xce_core_persisted(core(), now_ms(), stored, &update);
    carry_out(rv, update, "a write");
  }
  if (!progress.error.ok()) fail(progress.error);
}

void Raft::keep_alive() {
  if (!running() || now_ms() < next_keep_alive_ms_) return;
  next_keep_alive_ms_ = now_ms() + static_cast<uint64_t>(options_->heartbeat_ms);
  const uint64_t term = xce_core_term(core());
  if (!leads()) {
    if (last_result_.term != term || last_result_.rejected != 0) return;
    std::string frame;
    append_raft_frame(last_result_, &frame);
    return outbox_.send(last_result_.peer, std::move(frame));
  }
  for (const Member& peer : configurations_.members().all) {
    const uint64_t match = xce_core_match(core(), peer.id);
    // A follower that has no entry of this term may still have entries that must be replaced.
    if (!reaches_voter(peer.id) || log_.memory().term_at(match) != term) continue;
    xce_core_message heartbeat{};
    heartbeat.type = XCE_MSG_APPEND_ENTRIES;
    heartbeat.peer = peer.id;
    heartbeat.term = heartbeat.prev_log_term = term;
    heartbeat.prev_log_index = match;
    heartbeat.leader_commit = commit_;
    send_entries(heartbeat);
  }
}

void Raft::set_applied(uint64_t index) {
  // A controller that skips or repeats an entry gets another state than the others.
  XCE_CHECK(index == applied_ + 1);
  applied_ = index;
  log_.on_applied(index, options_->plain_log_bytes);
  const LogEntry& entry = log_.memory().as_stored(index);  // only commands are compressed
  if (entry.type != XCE_ENTRY_CHANGE) return;
  xce_core_update update;
  const int rv = xce_core_configuration(core(), now_ms(), index, entry.data.data(),
                                        entry.data.size(), &update);
  configurations_.apply(index);
  carry_out(rv, update, "a change of configuration");
  if (running()) events_->on_configuration();
}

void Raft::update_role() {
  RoleInfo now;
  now.term = xce_core_term(core());
  switch (xce_core_state(core())) {
    case XCE_STATE_LEADER:
      now.role = NodeRole::kLeader;
      now.leader = options_->self;
      break;
    case XCE_STATE_CANDIDATE: now.role = NodeRole::kCandidate; break;
    default:
      now.role = NodeRole::kFollower;
      if (heard_term_ == now.term) now.leader = heard_leader_;
  }
  if (now.role == NodeRole::kLeader && own_first_ == 0) {
    // The core adds an entry of the new term only if something is uncommitted; a leader needs one
    // in any case.
    submit({barrier_entry(now.term)});
    if (!running()) return;
  }
  now.ready =
      now.role == NodeRole::kLeader && own_first_ != 0 && applied_ >= own_first_ && !diverged_;
  role_ = now;
  if (commit_ != 0 && log_.memory().term_at(commit_) == now.term) pace_.on_settled();
}

// ---- an installed snapshot ----------------------------------------------------------------------

bool Raft::install(const SnapshotMeta& meta, NodeId from, uint64_t term) {
  const xce_core_snapshot snapshot = core_snapshot(meta);
  xce_core_message message{};
  message.type = XCE_MSG_INSTALL_SNAPSHOT;
  message.peer = from;
  message.term = term;
  message.snapshot = &snapshot;
  // It holds only what is committed, so it is good for a later primary, too.
  if (heard_term_ == xce_core_term(core()) && heard_term_ > term && heard_leader_ != 0) {
    message.peer = heard_leader_;
    message.term = heard_term_;
  }
  xce_core_update update;
  const int rv = xce_core_receive(core(), now_ms(), &message, &update);
  const bool taken = rv == XCE_CORE_OK && (update.flags & XCE_UPDATE_SNAPSHOT) != 0;
  if (rv != XCE_CORE_BAD_MESSAGE) carry_out(rv, update, "a snapshot");
  if (!taken || !running()) return false;
  if (meta.index <= applied_) {
    fail(absl::InternalError(absl::StrCat(
        "internal error: Raft tried to install a snapshot up to entry ", meta.index,
        ", but the log is already applied up to entry ", applied_, ". Please report this.")));
    return false;
  }
  return true;
}

void Raft::replace_log(const SnapshotMeta& meta, std::string checkpoint) {
  log_.replace(meta.index, meta.term, std::move(checkpoint));
  commit_ = std::max(commit_, meta.index);
  applied_ = meta.index;
  configurations_.restore(meta.conf_index, meta.conf);
  own_first_ = 0;
}

}  // namespace xce::consensus
