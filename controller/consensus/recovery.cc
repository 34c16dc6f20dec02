// A large snapshot takes time to load. A starting controller therefore joins Raft as soon as it has
// verified the checksums, so that it can vote while it loads. Replaying the log afterwards produces
// no events, so subscribers must read the state again.
//
// A controller never starts from damaged data, because its state would differ from the others'. To
// salvage such data, `--accept-loss` searches the snapshot for the parts that are still well
// formed.
#include "controller/consensus/recovery.h"

#include <spdlog/spdlog.h>

#include <algorithm>
#include <cstdlib>
#include <set>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "controller/consensus/core/core.h"
#include "controller/consensus/snapshots/snapshot_file.h"
#include "common/base/host_port.h"

namespace xce::consensus {
namespace {

// The configuration entry that founds the cluster.
std::string first_entry_of(const std::vector<Peer>& peers) {
  std::vector<uint64_t> ids;
  std::vector<std::string> addresses;
  std::vector<const char*> raw;
  for (const Peer& peer : peers) {
    ids.push_back(peer.id);
    // Without brackets, as release 0.2 writes it: all founders must write the same.
    addresses.push_back(absl::StrCat(peer.host, ":", peer.port));
  }
  raw.reserve(addresses.size());
  for (const std::string& address : addresses) raw.push_back(address.c_str());
  size_t length = 0;
  void* const bytes = xce_core_encode_configuration(ids.data(), raw.data(),
                                                    static_cast<unsigned>(ids.size()), &length);
  if (bytes == nullptr) return {};
  std::string out(static_cast<const char*>(bytes), length);
  std::free(bytes);
  return out;
}

absl::Status with_way_out(const absl::Status& status, NodeId self) {
  if (!absl::IsDataLoss(status)) return status;
  return absl::DataLossError(
      absl::StrCat(std::string(status.message()),
                   ". The entries that this snapshot covers are no longer in the log. Restore the "
                   "file from a copy of the directory, or move the data directory aside and let "
                   "the other controllers rebuild this one with `xce cluster replace ",
                   self, "`."));
}

absl::Status read_snapshot(const Options& options, uint64_t cluster, uint64_t index,
                           StateMachine* state_machine, SnapshotMeta* meta,
                           std::unique_ptr<StateMachine::Restored>* state) {
  const std::string path = snapshot_path(snapshots_directory(options.data_dir), index);
  auto reader = SnapshotReader::open(options.fs, path);
  if (!reader.ok()) return reader.status();
  *meta = (*reader)->meta();
  if (meta->index != index || meta->cluster != cluster ||
      !xce_core_valid_configuration(meta->conf.data(), meta->conf.size()))
    return absl::DataLossError(
        absl::StrCat("snapshot ", path,
                     " belongs to another cluster, or its contents do not match its file name"));
  auto loaded = state_machine->load([&](char* to, size_t n) { return (*reader)->read(to, n); });
  absl::Status status = (*reader)->finish();
  if (!status.ok()) return status;
  if (!loaded.ok())
    return absl::Status(
        loaded.status().code(),
        absl::StrCat("snapshot ", path, ": ", std::string(loaded.status().message())));
  *state = *std::move(loaded);
  return absl::OkStatus();
}

// Reads the newest snapshot that is whole into the state machine.
absl::Status load_snapshot(const Options& options, const std::function<uint64_t()>& now_ns,
                           StateMachine* state_machine, Recovered* out) {
  const LogContents* const log = &out->log;
  const std::string directory = snapshots_directory(options.data_dir);
  const auto found = open_snapshots(options.fs, directory);
  if (!found.ok()) return found.status();
  const uint64_t newest = found->empty() ? 0 : found->front();
  const uint64_t log_last = log->entries.empty() ? 0 : log->first_index + log->entries.size() - 1;
  absl::Status problem, behind;
  for (const uint64_t index : *found) {
    // An older one will do if the log goes on from it to what the newest stood for.
    if (index != newest &&
        (log->entries.empty() || log->first_index > index + 1 || log_last < newest))
      continue;
    const uint64_t begin = now_ns();
    std::unique_ptr<StateMachine::Restored> state;
    absl::Status status =
        read_snapshot(options, out->dir->cluster(), index, state_machine, &out->snapshot, &state);
    if (status.ok()) {
      if (!problem.ok())
        spdlog::error(
            "consensus: {}. Using an older snapshot (up to entry {}) instead. Remove the damaged "
            "file",
            std::string(problem.message()), index);
      state_machine->restore(index, state.get());
      spdlog::info("consensus: read the snapshot up to entry {} in {} ms", index,
                   (now_ns() - begin) / 1000000);
      return absl::OkStatus();
    }
    if (absl::IsOutOfRange(status)) {
      // A crash came between the snapshot and the history that goes with it.
      spdlog::info("consensus: {}. Continuing without that snapshot",
                   std::string(status.message()));
      status = absl::DataLossError(status.message());
      if (behind.ok()) behind = status;
      continue;
    }
    if (!absl::IsDataLoss(status)) return status;
    if (problem.ok()) problem = status;
  }
  out->snapshot = SnapshotMeta();
  // One that has still to join has nothing.
  if (newest == 0 && out->dir->joins() && log->entries.empty() && log->first_index <= 1)
    return absl::OkStatus();
  const bool whole_log = log->first_index == 1 && !log->entries.empty();
  if (whole_log && log_last >= newest) {
    if (!problem.ok())
      spdlog::error(
          "consensus: {}. The log is complete, so no data is lost; remove the damaged file",
          std::string(problem.message()));
    return absl::OkStatus();
  }
  if (problem.ok()) problem = behind;
  if (!problem.ok()) return with_way_out(problem, options.self);
  return absl::DataLossError(
      absl::StrCat(directory, " has no snapshot, but the log in ", options.data_dir,
                   "/log begins at entry ", log->first_index,
                   ". Restore the snapshot from a copy of the directory, or move the data "
                   "directory aside and bring this controller back with `xce cluster replace ",
                   options.self, "`."));
}

// Makes the log go on from the snapshot. After a crash between the two, the log may still be one
// that the snapshot has replaced: then it starts anew.
absl::Status reconcile(const Options& options, Recovered* out) {
  const SnapshotMeta& meta = out->snapshot;
  LogContents* const log = &out->log;
  if (meta.index == 0) return absl::OkStatus();
  bool fits = !log->entries.empty();
  if (fits) {
    const uint64_t last = log->first_index + log->entries.size() - 1;
    if (log->first_index > meta.index + 1)
      return absl::DataLossError(
          absl::StrCat(options.data_dir, "/log begins at entry ", log->first_index,
                       ", but the snapshot ends at ", meta.index,
                       ". Restore the missing files from a copy of the data directory, or move the "
                       "directory aside and bring this controller back with `xce cluster replace ",
                       options.self, "`."));
    fits = last >= meta.index && (log->first_index > meta.index ||
                                  log->entries[meta.index - log->first_index].term == meta.term);
  }
  if (fits || log->first_index == meta.index + 1) {
    if (!fits) log->entries.clear();
    return absl::OkStatus();
  }
  log->entries.clear();
  log->first_index = meta.index + 1;
  std::string items;
  if (log->term < meta.term) {
    log->term = meta.term;
    log->vote = 0;
    append_term_vote_item(log->term, log->vote, &items);
  }
  append_reset_item(meta.index, &items);
  return out->dir->log()->append(items);
}

}  // namespace

absl::Status check_options(Options* options) {
  std::sort(options->peers.begin(), options->peers.end(),
            [](const Peer& a, const Peer& b) { return a.id < b.id; });
  std::set<uint64_t> ids;
  std::set<std::string> addresses;
  for (const Peer& peer : options->peers) {
    if (peer.id == 0 || peer.host.empty())
      return absl::InvalidArgumentError("each peer needs a node ID above 0 and a host name");
    if (!ids.insert(peer.id).second)
      return absl::InvalidArgumentError(absl::StrCat("two peers have the same node ID, ", peer.id));
    const std::string address = address_text(peer.host, peer.port);
    if (!addresses.insert(address).second)
      return absl::InvalidArgumentError(absl::StrCat("two peers have the same address, ", address));
  }
  if (options->self == 0) return absl::InvalidArgumentError("this controller's ID is not set");
  if (ids.count(options->self) == 0 && !options->join)
    return absl::InvalidArgumentError(
        absl::StrCat("this controller's ID (", options->self, ") is not among the peers"));
  if (options->peers.size() > 9) return absl::InvalidArgumentError("more than 9 peers");
  if (options->heartbeat_ms < 1 || options->election_timeout_ms < 2 * options->heartbeat_ms)
    return absl::InvalidArgumentError(
        "the election timeout must be at least twice the heartbeat interval");
  return absl::OkStatus();
}

absl::StatusOr<Recovered> recover(const Options& options, Runtime* runtime,
                                  StateMachine* state_machine) {
  const std::string first_entry = options.join ? "" : first_entry_of(options.peers);
  if (first_entry.empty() && !options.join)
    return absl::InvalidArgumentError("the list of peer addresses is invalid");
  auto dir = DataDir::open(options.fs, options.data_dir, options.self, first_entry,
                           options.segment_bytes, [runtime] { return runtime->random(); });
  if (!dir.ok()) return dir.status();
  return recover_from(
      *std::move(dir), options, [runtime] { return runtime->now_ns(); }, state_machine);
}

absl::StatusOr<Recovered> recover_from(std::unique_ptr<DataDir> dir, const Options& options,
                                       const std::function<uint64_t()>& now_ns,
                                       StateMachine* state_machine) {
  Recovered out;
  out.dir = std::move(dir);
  out.log = std::move(out.dir->log()->contents());
  if (out.dir->log()->had_torn_tail())
    spdlog::info(
        "consensus: dropped the last write to the log, which a crash left incomplete; the write "
        "had not been acknowledged");
  absl::Status status = state_machine->open(options.data_dir);
  if (status.ok()) status = load_snapshot(options, now_ns, state_machine, &out);
  if (status.ok()) status = reconcile(options, &out);
  if (!status.ok()) return status;
  return out;
}

absl::Status check_founders(const Options& options, const Members& members, uint64_t cluster) {
  if (options.join || members.all.empty()) return absl::OkStatus();
  if (cluster_id_of(first_entry_of(options.peers)) == cluster) return absl::OkStatus();
  std::string addresses;
  for (const Peer& peer : options.peers) {
    const Member* const member = members.find(peer.id);
    if (member != nullptr && member->host == peer.host && member->port == peer.port)
      return absl::OkStatus();
  }
  for (const Member& member : members.all)
    absl::StrAppend(&addresses, addresses.empty() ? "" : ",", member.id, "=",
                    address_text(member.host, member.port));
  return absl::FailedPreconditionError(
      absl::StrCat(options.data_dir, " belongs to cluster ", absl::Hex(cluster, absl::kZeroPad16),
                   ", whose members are ", addresses,
                   ", but none of them is in --peers. List those members in --peers, or use "
                   "another data directory."));
}

}  // namespace xce::consensus
