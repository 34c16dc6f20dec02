// The condition of this controller: its role, address, disk and memory, and the elections it has
// seen. Only Service changes it; the other parts read it. Thread: the consensus thread.
#ifndef XCE_CONTROLLER_SERVICE_ADMIN_LOCAL_NODE_H_
#define XCE_CONTROLLER_SERVICE_ADMIN_LOCAL_NODE_H_

#include <cstdint>
#include <string>
#include <utility>

#include "controller/consensus/replica.h"
#include "controller/service/time/timekeeper.h"

namespace xce::service {

class LocalNode {
 public:
  struct Elections {
    uint64_t count = 0;        // how often a new primary became known
    int64_t last_ms = 0;       // cluster time of the latest one
    int64_t last_took_ms = 0;  // how long there was no primary before it
  };

  LocalNode(uint64_t id, const consensus::Replica* replica, const Timekeeper* time)
      : id_(id), replica_(replica), time_(time), leaderless_since_ms_(time->now_ms()) {}

  uint64_t id() const { return id_; }
  const consensus::RoleInfo& role() const { return role_; }
  // Whether this node is the primary, has caught up and has a working disk.
  bool serving() const {
    return role_.role == consensus::NodeRole::kLeader && role_.ready && disk_ok();
  }
  bool disk_ok() const { return disk_ == "ok"; }
  // "ok", or why the disk or the log failed.
  const std::string& disk() const { return disk_; }
  // Why memory is too short to accept jobs; empty if it is not.
  const std::string& shortage() const { return shortage_; }
  // The address that this node listens on. The port is 0 if it is not known.
  const std::string& host() const { return host_; }
  uint16_t port() const { return port_; }
  const Elections& elections() const { return elections_; }

  void set_role(const consensus::RoleInfo& role, uint64_t now_ms);
  void set_failed(std::string why);
  void set_shortage(std::string why);
  void set_address(std::string host, uint16_t port) {
    host_ = std::move(host);
    port_ = port;
  }

 private:
  uint64_t silence_ms(uint64_t leader) const;

  const uint64_t id_;
  const consensus::Replica* const replica_;
  const Timekeeper* const time_;
  consensus::RoleInfo role_;
  std::string disk_ = "ok";
  std::string shortage_;
  std::string host_;
  uint16_t port_ = 0;
  uint64_t leaderless_since_ms_;  // 0: a leader is known
  Elections elections_;
};

}  // namespace xce::service

#endif  // XCE_CONTROLLER_SERVICE_ADMIN_LOCAL_NODE_H_
