#include "controller/service/writes/writes.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "model/types/size.h"
#include "model/wire/codec.h"

namespace xce::service {
namespace {

using consensus::ProposalResult;

constexpr size_t kMaxEntryBytes = 512 * 1024;  // unless a single command has more
constexpr uint64_t kMaxEntryUs = 2000;         // to apply; the same
constexpr size_t kMaxUnderWayBytes = 64 * 1024 * 1024;
constexpr uint64_t kMaxUnderWayUs = 4000;  // to apply: everybody's next write waits for it
constexpr size_t kMaxWaitingBytes = 16 * 1024 * 1024;   // of one sender
constexpr size_t kMaxWaitingInAll = 256 * 1024 * 1024;  // the more wait, the less each may have

}  // namespace

Writes::Writes(consensus::Replica* replica, Done done, const AppliedEntry* applied)
    : replica_(replica), done_(std::move(done)), applied_(applied) {}

void Writes::add(Command command, Waiter waiter, uint64_t work_us) {
  const size_t bytes = encoded_bytes(command);
  const Sender sender = sender_of(command.who);
  const size_t waiting = added_.bytes(sender);
  const size_t share = std::min(kMaxWaitingBytes, kMaxWaitingInAll / (1 + added_.senders()));
  if (waiter.conn != 0 && waiting > 0 && waiting + bytes > share) {
    Fate fate;
    fate.kind = Fate::kBusy;
    done_(waiter, fate);
    return;
  }
  added_.add(sender, {std::move(command), waiter, bytes, work_us}, bytes);
}

void Writes::propose(uint64_t now_ms, int64_t wall_ms, ClusterVersion version) {
  now_ms_ = now_ms;
  if (std::exchange(has_decided_, false) || under_way_ == 0) moved_ms_ = now_ms;
  wall_ms_ = wall_ms;
  version_ = version;
  propose_more();
}

void Writes::propose_more() {
  // Long commands go one at a time, because a short one must wait for all that were proposed.
  const auto has_room = [this] {
    const uint64_t work_us = added_.next().work_us;
    return work_us > kMaxEntryUs ? under_way_us_ <= kMaxEntryUs
                                 : under_way_us_ + work_us <= kMaxUnderWayUs;
  };
  while (!added_.empty() && has_room() && under_way_bytes_ < kMaxUnderWayBytes) propose_entry();
}

void Writes::propose_entry() {
  Entry entry;
  entry.time_ms = wall_ms_;
  entry.clock_offset_ms = clock_offset_ms_;
  entry.serving_since_ms = serving_since_ms_;
  entry.version = version_;
  entry.cluster_id = cluster_id_;
  auto proposal = std::make_shared<Proposal>();
  while (!added_.empty()) {
    const Added& next = added_.next();
    const bool late = next.waiter.deadline_ms != 0 && now_ms_ > next.waiter.deadline_ms;
    if (!late && !entry.commands.empty() &&
        (proposal->bytes + next.bytes > kMaxEntryBytes ||
         proposal->work_us + next.work_us > kMaxEntryUs))
      break;
    auto [sender, added] = added_.take(late ? 0 : next.work_us);
    if (late) {
      Fate fate;
      fate.kind = Fate::kTooLate;
      done_(added.waiter, fate);
      continue;
    }
    proposal->bytes += added.bytes;
    proposal->work_us += added.work_us;
    proposal->waiters.push_back(added.waiter);
    proposal->charged.emplace_back(std::move(sender), added.work_us);
    entry.commands.push_back(std::move(added.command));
  }
  if (entry.commands.empty()) return;
  entry.backup_taken = std::exchange(backup_taken_, false);
  commands_.add(static_cast<double>(entry.commands.size()));
  ++under_way_;
  under_way_bytes_ += proposal->bytes;
  under_way_us_ += proposal->work_us;
  replica_->propose(wire::encode_entry(entry), [this, proposal](const ProposalResult& result) {
    --under_way_;
    has_decided_ = true;
    under_way_bytes_ -= proposal->bytes;
    under_way_us_ -= proposal->work_us;
    done(*proposal, result);
    propose_more();
  });
}

void Writes::done(const Proposal& proposal, const ProposalResult& result) {
  Fate fate;
  fate.index = result.index;
  // Another number of results: not the entry that we proposed, whose fate is unknown.
  const bool applied = result.kind == ProposalResult::kApplied && applied_->index == result.index &&
                       applied_->results->size() == proposal.waiters.size();
  fate.kind = applied                                      ? Fate::kResult
              : result.kind == ProposalResult::kNotApplied ? Fate::kNotApplied
                                                           : Fate::kUnknown;
  for (size_t i = 0; i < proposal.waiters.size(); ++i) {
    fate.result = applied ? &(*applied_->results)[i] : nullptr;
    done_(proposal.waiters[i], fate);
  }
  // What took longer than was thought is paid for by those whose work it was.
  if (!applied || applied_->took_us <= proposal.work_us) return;
  const uint64_t more = applied_->took_us - proposal.work_us;
  for (const auto& [sender, us] : proposal.charged)
    added_.charge(sender, more * us / proposal.work_us);
}

void Writes::refuse_added() {
  Fate fate;
  fate.kind = Fate::kNotApplied;
  backup_taken_ = false;
  while (!added_.empty()) done_(added_.take(0).second.waiter, fate);
}

}  // namespace xce::service
