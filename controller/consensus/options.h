// What a node is told when it is started.
#ifndef XCE_CONTROLLER_CONSENSUS_OPTIONS_H_
#define XCE_CONTROLLER_CONSENSUS_OPTIONS_H_

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "controller/consensus/core/state_machine.h"
#include "controller/consensus/replica.h"

namespace xce::net {
class TlsCredentials;
}  // namespace xce::net

namespace xce::consensus {

class FileSystem;

struct Peer {
  NodeId id = 0;
  std::string host;
  uint16_t port = 0;
};

struct Options {
  NodeId self = 0;
  // Of a new data directory: all founders, this node included, at most 9; they make the cluster's
  // id. With `join`: controllers of the cluster that this node is to join, itself or not. Later the
  // log says who the members are, and this is only looked at to find that a directory is another
  // cluster's.
  std::vector<Peer> peers;
  bool join = false;  // a new data directory begins empty, and waits for change_members()
  // Where the others find this node, if it is not among the peers; the only member of a cluster
  // changes its address to this.
  std::string advertise_host;
  uint16_t advertise_port = 0;
  // Where to dial a peer instead of its own address.
  std::map<NodeId, std::pair<std::string, uint16_t>> dial;
  std::string data_dir;
  int heartbeat_ms = 30;
  // A follower stands after 1 to 2 times this without a word from the leader.
  int election_timeout_ms = 300;
  // How long entries may wait for a standby that their commit does not need (core/standby_order.h).
  uint64_t spare_delay_ms = 4;
  // A long entry is paused at the first Replica::keep_alive() after this time in one turn.
  uint64_t apply_slice_ns = 4'000'000;
  FileSystem* fs = nullptr;  // nullptr: the operating system's
  uint64_t seed = 0;         // of election timers and pauses; give each node another one
  // For connections between the nodes; null: without TLS. Each node's certificate names its id.
  std::shared_ptr<net::TlsCredentials> tls;
  // Of a log segment; must stay the same for a data directory.
  size_t segment_bytes = size_t{8} << 20;
  // Of entries applied since the last snapshot, until the next one is taken; 0: none ever.
  size_t snapshot_log_bytes = size_t{64} << 20;
  // A small state gets one earlier (snapshot_interval.h), but not before this many bytes.
  size_t min_early_snapshot_bytes = size_t{8} << 20;
  // Entries before a snapshot that stay for followers that are behind; and their bytes, at most,
  // which are in memory.
  uint64_t snapshot_trailing = 8192;
  size_t snapshot_trailing_bytes = size_t{16} << 20;
  // Applied entries are compressed in memory, except for the newest ones of this size in all.
  size_t plain_log_bytes = size_t{1} << 20;
  uint64_t snapshot_retry_ms = 30000;  // after one that failed
  // For tests: returns 0, or the errno to fail with.
  std::function<int(SnapshotStep)> snapshot_hook;
};

}  // namespace xce::consensus

#endif  // XCE_CONTROLLER_CONSENSUS_OPTIONS_H_
