#include "controller/consensus/node.h"

#include <signal.h>
#include <spdlog/spdlog.h>

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "controller/consensus/log/release_0_1.h"
#include "controller/consensus/recovery.h"
#include "controller/consensus/snapshots/snapshot_file.h"
#include "common/base/supported_releases.h"
#include "model/codes/coded_status.h"
#include "model/codes/service.h"

namespace xce::consensus {
namespace {

constexpr size_t kMaxBacklogBytes = size_t{256} << 20;  // of the log, not yet on disk
constexpr uint64_t kAlarmsLifetimeMs = 3000;            // of the alarms that a standby reports
constexpr uint64_t kCutOffLifetimeMs = 1000;            // of what a standby says of cut off hosts

Options complete(Options options) {
  if (options.fs == nullptr) options.fs = posix_file_system();
  return options;
}

const char* word(NodeRole role) {
  return role == NodeRole::kLeader      ? "leader"
         : role == NodeRole::kCandidate ? "candidate"
                                        : "follower";
}

}  // namespace

// ---- beginning and end --------------------------------------------------------------------------

Node::Node(std::unique_ptr<Runtime> runtime, Options options, StateMachine* state_machine,
           Listener* listener)
    : runtime_(std::move(runtime)),
      options_(complete(std::move(options))),
      state_machine_(state_machine),
      listener_(listener),
      boot_(runtime_->random() | 1),
      raft_(new Raft(runtime_.get(), &options_, this)),
      reads_(2 * static_cast<uint64_t>(options_.heartbeat_ms)),
      applier_(raft_.get(), state_machine, &proposals_),
      sender_({options_.fs, snapshots_directory(options_.data_dir), state_machine, &raft_->outbox(),
               [this] { return raft_->now_ms(); }, [this] { return runtime_->random(); }}),
      receiver_({&raft_->outbox(), [this] { return raft_->now_ms(); },
                 [this](const SnapshotInstaller::Source& source) {
                   return runtime_->snapshot_installer(
                       {options_.fs, snapshots_directory(options_.data_dir), dir_->cluster(),
                        state_machine_, options_.snapshot_hook,
                        [waker = disk_waker_.get()] { waker->wake(); }, nullptr},
                       source);
                 }}),
      registry_(raft_.get(), &sender_),
      hand_over_(raft_.get()),
      takeover_(raft_.get(), &applier_),
      member_changes_(raft_.get(), &registry_, &hand_over_),
      backups_(options_.fs, snapshots_directory(options_.data_dir), state_machine),
      compaction_({runtime_.get(), raft_.get(), state_machine, &applier_, &registry_, &sender_,
                   &backups_, snapshots_directory(options_.data_dir), [this] { advance(); }}),
      watch_(raft_.get()),
      repair_({runtime_.get(), raft_.get(), state_machine, &applier_, &compaction_, &sender_,
               &receiver_}) {}

Node::~Node() { stop(); }

absl::Status Node::start() {
  absl::Status status = check_options(&options_);
  if (!status.ok()) return status;
  // A connection may end while we write to it; libuv reports that, unless the signal kills us
  // first.
  struct sigaction action;
  if (::sigaction(SIGPIPE, nullptr, &action) == 0 && action.sa_handler == SIG_DFL)
    ::signal(SIGPIPE, SIG_IGN);
  disk_waker_ = runtime_->waker([this] {
    if (!raft_->running()) return;
    raft_->on_disk_progress();
    install_received();
    advance();
  });
  status = open();
  if (!status.ok()) {
    stop();
    return status;
  }
  timer_ = std::make_unique<ElectionTimer>(runtime_.get(), [this] {
    if (raft_->running()) raft_->on_timeout();
    if (raft_->running())
      sender_.check(raft_->leads() ? xce_core_term(raft_->core()) : 0,
                    [this](NodeId peer) { return xce_core_match(raft_->core(), peer); });
    if (raft_->running()) hand_over_.leave_to_a_faster_disk();
    advance();
  });
  loop_hook_ = runtime_->loop_hook([this] { submit_waiting(); },
                                   [this] {
                                     applier_.begin_turn();
                                     advance();
                                   });
  const unsigned user_timeout_ms =
      static_cast<unsigned>(std::max(1000, 4 * options_.election_timeout_ms));
  raft_->outbox().open(
      runtime_->transport(this, user_timeout_ms, options_.seed ^ boot_, options_.tls));
  registry_.connect();
  advance();
  return absl::OkStatus();
}

absl::Status Node::open() {
  auto recovered = recover(options_, runtime_.get(), state_machine_);
  if (!recovered.ok()) return recovered.status();
  LogContents& log = recovered->log;
  dir_ = std::move(recovered->dir);
  raft_->restore(recovered->snapshot, &log);
  const Member* const self = members().find(options_.self);
  const auto tag = tag_from_0_1(options_.fs, options_.data_dir, self == nullptr ? 0 : self->tag);
  if (!tag.ok()) return tag.status();
  instance_ = {dir_->instance().hi, *tag != 0 ? *tag : dir_->instance().lo};
  absl::Status status = applier_.open(recovered->snapshot);
  if (status.ok()) status = check_founders(options_, members(), dir_->cluster());
  if (!status.ok()) return status;
  registry_.open(dir_.get(), std::move(log.instances));
  if (self != nullptr && self->voter && members().voters() == 1) {
    // A single node elects itself without a new term. Give each run one, so that a term tells runs
    // apart.
    log.term++;
    log.vote = options_.self;
    std::string items;
    append_term_vote_item(log.term, log.vote, &items);
    status = dir_->log()->append(items);
    if (!status.ok()) return status;
  }
  return raft_->start(log.term, log.vote, recovered->snapshot, std::move(dir_->log()),
                      [waker = disk_waker_.get()] { waker->wake(); });
}

void Node::stop() {
  if (life_ == kStopped) return;
  life_ = kStopped;
  raft_->halt();
  applier_.finish();
  if (raft_->outbox().net() != nullptr) raft_->outbox().net()->close();
  timer_.reset();
  loop_hook_.reset();
  compaction_.stop();
  receiver_.stop();
  sender_.end_all();
  raft_->log().close();
  disk_waker_.reset();
  refuse_all();
  dir_.reset();
}

void Node::fail(absl::Status status) {
  if (life_ != kAlive) return;
  life_ = kFailed;
  spdlog::critical("consensus: this controller is going out of service: {}", status.ToString());
  raft_->halt();
  applier_.finish();
  if (raft_->outbox().net() != nullptr) raft_->outbox().net()->hang_up();
  if (timer_ != nullptr) timer_->stop();
  if (loop_hook_ != nullptr) loop_hook_->set_busy(false);
  compaction_.cancel();
  receiver_.give_up();
  sender_.end_all();
  listener_->on_role(role());
  refuse_all();
  if (life_ != kStopped) listener_->on_fatal(std::move(status));
}

void Node::refuse_all() {
  const absl::Status stopped =
      coded_status(absl::StatusCode::kUnavailable, code::kHandoverControllerStopped());
  proposals_.refuse_new();
  proposals_.give_up();
  reads_.refuse_all();
  hand_over_.refuse(stopped);
  backups_.refuse(stopped);
  member_changes_.give_up(absl::CancelledError(stopped.message()));
}

// ---- what the service asks for ------------------------------------------------------------------

void Node::propose(std::string entry, std::function<void(const ProposalResult&)> done) {
  proposals_.add(std::move(entry), std::move(done));
  submit_soon();
}

void Node::barrier(std::function<void(bool)> done) {
  reads_.add(std::move(done));
  submit_soon();
}

// Sees to it that submit_waiting() runs before the loop blocks again: the caller may itself be a
// prepare handle that runs after ours.
void Node::submit_soon() {
  if (loop_hook_ != nullptr)
    loop_hook_->set_busy(true);
  else
    refuse_all();  // no loop will come round for it
}

// Once before and once after every poll: everything that has been proposed since is one submission.
void Node::submit_waiting() {
  if (!proposals_.has_new() && !reads_.waiting()) return;
  if (!raft_->running() || !raft_->leads()) {
    proposals_.refuse_new();
    reads_.refuse_new();
    return;
  }
  // While leadership is being handed over the core takes nothing: wait for how that ends.
  if (xce_core_transferee(raft_->core()) != 0) return;
  const MemoryLog& log = raft_->log().memory();
  if (proposals_.has_new()) {
    const size_t max_entry =
        std::min(kMaxEntryBytes, LogStore::max_items(options_.segment_bytes) / 2) - 8;
    if (raft_->log().writer()->backlog() <= kMaxBacklogBytes) {
      auto entries =
          proposals_.take_new(xce_core_term(raft_->core()), log.last_index() + 1, max_entry);
      if (!entries.empty()) raft_->submit(std::move(entries));
    }
    proposals_.refuse_new();
    advance();
  }
  if (!raft_->running() || !raft_->leads()) return;
  const uint64_t term = xce_core_term(raft_->core());
  const bool ready = role().ready && role().term == term;
  switch (reads_.next(term, ready, raft_->commit(), log.last_index() + 1, raft_->now_ms())) {
    case Reads::Next::kNothing: return;
    case Reads::Next::kAsk:
      for (const Member& peer : members().all) {
        if (!raft_->reaches_voter(peer.id)) continue;
        std::string frame;
        append_still_leading_frame(reads_.question(), &frame);
        raft_->outbox().send(peer.id, std::move(frame));
      }
      break;  // a cluster of one needs nobody's answer
    case Reads::Next::kBarrier: raft_->submit({barrier_entry(term)}); break;
  }
  advance();
}

void Node::transfer(NodeId to, std::function<void(const absl::Status&)> done) {
  hand_over_.begin(to, std::move(done));
  advance();
}

void Node::tell_cut_off(uint32_t hosts) {
  if (role().role != NodeRole::kFollower || role().leader == 0) return;
  std::string frame;
  append_cut_off_frame({role().term, hosts}, &frame);
  raft_->outbox().send(role().leader, std::move(frame));
}

void Node::confirm_cut_off(NodeId to) {
  if (role().role != NodeRole::kLeader) return;
  std::string frame;
  append_cut_off_frame({role().term, 0}, &frame);
  raft_->outbox().send(to, std::move(frame));
}

bool Node::is_cut_off_confirmed() const {
  return cut_off_term_ != 0 && cut_off_term_ + 1 == role().term;
}

void Node::report_alarms(const std::vector<Alarm>& alarms) {
  if (alarms.empty() || role().role != NodeRole::kFollower || role().leader == 0) return;
  std::string frame;
  append_alarms_frame(alarms, &frame);
  raft_->outbox().send(role().leader, std::move(frame));
}

void Node::keep_alive() {
  raft_->keep_alive();
  applier_.pause_if_due();
}

void Node::change_members(const MemberChange& request,
                          std::function<void(const absl::Status&)> done) {
  member_changes_.request(request, std::move(done));
  advance();
}

void Node::backup(BackupReady ready) {
  if (!raft_->running() || raft_->configurations().applied().empty()) {
    ready(absl::UnavailableError("this controller has nothing to back up yet"));
    return;
  }
  backups_.add(raft_->applied(), std::move(ready));
  advance();
}

void Node::adopt_peer(int fd, std::string already_read, std::shared_ptr<net::TlsSession> tls) {
  Transport* const net = raft_->outbox().net();
  if (net != nullptr) net->adopt(fd, already_read, std::move(tls));
}

std::vector<NodeStatus> Node::nodes() const {
  std::vector<NodeStatus> out;
  const uint64_t now = raft_->now_ms();
  std::vector<Member> all = members().all;
  if (all.empty())  // it waits to be taken in
    all.push_back({options_.self, options_.advertise_host, options_.advertise_port, 0, false});
  for (const Member& member : all) {
    NodeStatus status;
    status.id = member.id;
    status.host = member.host;
    status.port = member.port;
    status.voter = member.voter;
    const auto report = reports_.find(member.id);
    if (member.id == options_.self) {
      status.connected = true;
      status.release = kRelease;
      status.match_index = raft_->log().memory().last_index();
      status.last_contact_ms = 0;
    } else {
      status.connected = raft_->outbox().can_send(member.id);
      if (role().role == NodeRole::kLeader)
        status.match_index = xce_core_match(raft_->core(), member.id);
      if (const auto release = releases_.find(member.id); release != releases_.end())
        status.release = release->second;
    }
    if (report != reports_.end()) {
      status.last_contact_ms = static_cast<int64_t>(now - report->second.heard_ms);
      if (now - report->second.cut_off_ms <= kCutOffLifetimeMs)
        status.cut_off = report->second.cut_off_hosts;
      if (now - report->second.alarms_ms <= kAlarmsLifetimeMs)
        status.alarms = report->second.alarms;
      if (status.connected && report->second.clock_offset)
        status.clock_ms = *report->second.clock_offset + static_cast<int64_t>(now);
    }
    out.push_back(std::move(status));
  }
  return out;
}

LogStatus Node::log() const {
  const MemoryLog& log = raft_->log().memory();
  return {log.first_index(),     log.last_index(),
          raft_->commit(),       raft_->applied(),
          log.snapshot_index(),  compaction_.trouble(),
          options_.heartbeat_ms, options_.election_timeout_ms,
          watch_.alarm(),        watch_.mismatches(),
          raft_->diverged()};
}

DiskStatus Node::disk() const {
  const LogWriter* const writer = raft_->log().writer();
  return writer == nullptr ? DiskStatus() : DiskStatus{writer->write_times(), writer->backlog()};
}

// ---- what the peers say -------------------------------------------------------------------------

Hello Node::own_hello() {
  Hello hello;
  hello.node = options_.self;
  hello.cluster = dir_->cluster();
  hello.instance = instance_;
  hello.boot = boot_;
  hello.advertise = registry_.own_address();
  hello.serving = raft_->running();
  // After a restart, a node does not know which entries are committed until there is a primary.
  hello.conf_index = raft_->configurations().newest_index();
  hello.history = state_machine_->stored_index();
  hello.skips = applier_.skips();
  hello.release = kRelease;
  hello.was_led = raft_->log().memory().last_term() > 1;  // founders write their members in term 1
  return hello;
}

Greeting Node::check_hello(const Hello& hello, bool dialled) {
  if (!raft_->running()) return {};
  const std::string release = hello.release.empty() ? "0.1.0" : hello.release;  // 0.1 sends none
  if (is_unsupported(version_of(release)))
    return {absl::StrCat("controller ", hello.node, " runs release ", release,
                         ", which cannot share a cluster with release ", kRelease,
                         "; upgrade that controller too, or first upgrade the whole cluster to ",
                         version_text(oldest_supported_version()))};
  Greeting greeting = registry_.check(hello, dialled);
  if (greeting.refused.empty()) greeting.refused = applier_.compare_skips(hello.node, hello.skips);
  if (greeting.refused.empty()) releases_[hello.node] = hello.release;
  return greeting;
}

void Node::on_refused(uint64_t peer, const Hello& hello, const std::string& why) {
  if (!raft_->running()) return;
  registry_.on_refused(peer, hello, why);
  advance();
}

void Node::on_connected(uint64_t peer) {
  if (!raft_->running()) return;
  takeover_.on_connected();
  sender_.end(peer);  // it was on the connection before
}

void Node::on_gone(uint64_t peer) {
  if (raft_->running() && takeover_.on_gone(peer)) advance();
}

void Node::on_message(uint64_t from, PeerMessage& message) {
  if (!raft_->running()) return;
  const uint64_t now = raft_->now_ms();
  PeerReport& report = reports_[from];
  report.heard_ms = now;
  takeover_.on_heard(from);
  switch (message.kind) {
    case PeerMessage::kRaft:
      message.raft.peer = from;
      if (message.raft.type == XCE_MSG_APPEND_ENTRIES) {
        if (raft_->receive_entries(message.raft))
          takeover_.on_primary_heard(from, message.raft.term);
        registry_.on_entries(message.raft.leader_commit);
      } else if (raft_->receive(message.raft, "a message") == XCE_CORE_BAD_MESSAGE) {
        spdlog::warn(
            "consensus: controller {} sent a message of type {} that violates the Raft protocol",
            from, message.raft.type);
      } else if (message.raft.type == XCE_MSG_TIMEOUT_NOW) {
        takeover_.on_handed_over(message.raft);
      }
      install_received();
      advance();
      break;
    case PeerMessage::kSnapshotPiece:
      if (message.piece.term >= xce_core_term(raft_->core()) && !raft_->leads())
        receiver_.on_piece(from, message.piece);
      break;
    case PeerMessage::kSnapshotAck: sender_.on_ack(from, message.ack); break;
    case PeerMessage::kStillLeading:
      // A primary asks whether we are in its term. Who is not says nothing: it may have voted for
      // another.
      if (xce_core_term(raft_->core()) == message.question.term &&
          xce_core_state(raft_->core()) == XCE_STATE_FOLLOWER) {
        std::string frame;
        append_still_following_frame(message.question, &frame);
        raft_->outbox().send(from, std::move(frame));
      }
      break;
    case PeerMessage::kStillFollowing:
      if (reads_.on_answer(from, message.question)) advance();
      break;
    case PeerMessage::kCutOff:
      if (message.cut_off.term != role().term) break;
      if (from == role().leader) cut_off_term_ = role().term;
      if (role().role != NodeRole::kLeader) break;
      report.cut_off_hosts = message.cut_off.hosts;
      report.cut_off_ms = now;
      break;
    case PeerMessage::kAlarms:
      report.alarms = std::move(message.alarms);
      report.alarms_ms = now;
      break;
    case PeerMessage::kSuspect:
      if (!xce_core_is_voter(raft_->core(), from)) break;
      takeover_.on_suspect(from, message.suspect);
      report.applied = message.suspect.applied;
      report.applied_ms = now;
      advance();
      break;
    case PeerMessage::kDigest:
      watch_.on_digest(from, message.digest);
      advance();
      break;
    case PeerMessage::kRepair:
      repair_.on_request(from, message.repair);
      advance();
      break;
    case PeerMessage::kPing:
      report.clock_offset = message.clock_ms - static_cast<int64_t>(now);
      break;
    default: break;
  }
}

// ---- snapshots from the primary -----------------------------------------------------------------

void Node::on_snapshot_needed(NodeId follower) {
  if (raft_->diverged()) return;  // the next primary sends a good one
  sender_.send(follower, raft_->log().memory().snapshot_index(), xce_core_term(raft_->core()),
               registry_.history_of(follower));
}

// A snapshot that is on disk and loaded takes the place of the log and the state, if the core still
// wants it.
void Node::install_received() {
  auto received = receiver_.check();
  if (received) applier_.finish();
  if (!received || !raft_->running()) return;
  if (raft_->diverged()) receiver_.confirm(received->source);
  if (repair_.take(&received->result)) return;
  const SnapshotMeta& meta = received->result.meta;
  std::shared_ptr<StateMachine::Restored> state = std::move(received->result.state);
  const bool wanted = raft_->install(meta, received->source.from, received->source.term);
  if (!raft_->running()) return;
  if (wanted) {
    compaction_.on_installed();
    raft_->replace_log(meta, registry_.checkpoint());
    spdlog::info("consensus: installed the snapshot up to entry {}", meta.index);
    state_machine_->restore(meta.index, state.get());
    repair_.on_replaced(meta.index);
  } else if (meta.index != raft_->log().memory().snapshot_index()) {
    spdlog::info("consensus: the snapshot up to entry {} is no longer needed", meta.index);
    (void)options_.fs->unlink(snapshot_path(snapshots_directory(options_.data_dir), meta.index));
  }
  // What is left in it may take long to destroy.
  if (state != nullptr)
    runtime_->in_background([state = std::move(state)]() mutable { state.reset(); });
  if (!wanted) return;
  const absl::Status status = applier_.on_restored(meta);
  if (!status.ok()) return fail(status);
  registry_.on_configuration();
  if (options_.snapshot_hook && options_.snapshot_hook(SnapshotStep::kInstallTaken) != 0) return;
  xce_core_update update;
  const int rv = xce_core_snapshot_installed(raft_->core(), raft_->now_ms(), &update);
  raft_->carry_out(rv, update, "an installed snapshot");
  runtime_->in_background([fs = options_.fs, directory = snapshots_directory(options_.data_dir),
                           keep = meta.index] { remove_snapshots_below(fs, directory, keep); });
  // What was proposed here while this node led: the snapshot may hold it, or not.
  proposals_.give_up();
}

// ---- after every event --------------------------------------------------------------------------

void Node::advance() {
  if (loop_hook_ == nullptr) return;  // not started yet, or stopped
  if (advancing_ != kIdle) {
    advancing_ = kOnceMore;
    return;
  }
  const auto once_more_if = [this](bool more) {
    if (more) advancing_ = kOnceMore;
  };
  const auto running = [this] { return raft_->running(); };
  do {
    advancing_ = kAdvancing;
    if (running() && applier_.take_skips_changed()) registry_.reconnect();
    if (running()) applier_.apply();
    if (running()) loop_hook_->set_busy(applier_.has_more());
    const bool is_state_whole = !applier_.is_applying();
    if (running() && is_state_whole) check_state();
    if (running()) once_more_if(repair_.step());
    if (running()) update_role();
    if (running()) tell_role();
    if (running())
      reads_.answer(role(), raft_->applied(),
                    [this](const std::set<NodeId>& yes) { return raft_->is_majority(yes); });
    if (running()) hand_over_.check();
    if (running()) once_more_if(member_changes_.step());
    if (running()) once_more_if(takeover_.step());
    if (running() && applier_.has_more())
      once_more_if(hand_over_.leave_to_who_has_applied(reports_));
    if (running() && (raft_->diverged() || !state_machine_->can_apply()))
      once_more_if(hand_over_.leave_until_loaded(reports_, applier_.progress()));
    if (running() && backups_.waiting())
      backups_.answer(raft_->log().memory().snapshot_index(), dir_->cluster());
    if (running() && is_state_whole && !receiver_.busy()) compaction_.step();
  } while (advancing_ == kOnceMore && running());
  advancing_ = kIdle;
  if (running()) timer_->start(std::min(raft_->timeout_at_ms(), takeover_.due_ms()));
}

void Node::check_state() {
  if (const auto digest = state_machine_->take_digest()) watch_.on_own_digest(*digest);
  if (!repair_.begin_if_outvoted(watch_.outvoted_at())) return;
  update_role();
  tell_role();
  proposals_.give_up();  // this node will not apply them
  backups_.refuse(absl::UnavailableError("this controller is repairing its state"));
}

void Node::update_role() {
  const RoleInfo before = role();
  raft_->update_role();
  if (!raft_->running()) return;
  const RoleInfo now = role();
  takeover_.on_role(now);
  if (now == before) {
    // A node that has lost its role may learn what became of its proposals, but they need not wait
    // for ever.
    if (now.role != NodeRole::kLeader &&
        raft_->now_ms() - lost_role_ms_ >= 2 * static_cast<uint64_t>(options_.election_timeout_ms))
      proposals_.give_up();
    return;
  }
  if (before.term != now.term)
    for (auto& [peer, report] : reports_) report.cut_off_hosts = 0;
  if (before.role == NodeRole::kLeader &&
      (now.role != NodeRole::kLeader || now.term != before.term)) {
    lost_role_ms_ = raft_->now_ms();
    reads_.refuse_barrier();
  }
  if (before.role != now.role || before.leader != now.leader)
    spdlog::info("consensus: node {} is a {} in term {} (leader ID: {})", options_.self,
                 word(now.role), now.term, now.leader);
  is_role_untold_ = true;
  advancing_ = kOnceMore;
}

void Node::tell_role() {
  if (!raft_->running() || applier_.is_applying()) return;
  if (std::exchange(is_role_untold_, false)) listener_->on_role(role());
}

}  // namespace xce::consensus
