// Serves backups. A client reads its backup in order, piece by piece, on the connection that
// requested it. The caller checks permissions. Thread: the consensus thread.
#ifndef XCE_CONTROLLER_SERVICE_ADMIN_BACKUPS_H_
#define XCE_CONTROLLER_SERVICE_ADMIN_BACKUPS_H_

#include <cstdint>
#include <memory>
#include <unordered_map>

#include "absl/status/statusor.h"
#include "controller/consensus/replica.h"
#include "controller/service/admin/local_node.h"
#include "controller/service/connections.h"
#include "controller/service/replies.h"
#include "controller/service/request.h"

namespace xce::service {

class Backups {
 public:
  Backups(consensus::Replica* replica, const LocalNode* node, const Connections* connections,
          Replies* replies)
      : replica_(replica), node_(node), connections_(connections), replies_(replies) {}

  // Serves a backup request. The backup contains every write acknowledged before the request, and
  // replaces any that is open on the same connection.
  void begin(const Request& request);
  // Serves a backupRead request. Returns whether that was the backup's last piece.
  bool read(const Request& request);
  void on_closed(ConnId conn) { open_.erase(conn); }

 private:
  struct Download {
    uint64_t id = 0;
    std::unique_ptr<consensus::Backup> source;
    uint64_t offset = 0;
    uint32_t crc = 0;  // of the bytes before `offset`
  };

  // Closes the connection's open backup. Returns false, after answering, if too many are open.
  bool make_room(const Request& request);
  void on_ready(const Request& request, absl::StatusOr<std::unique_ptr<consensus::Backup>> source);

  consensus::Replica* const replica_;
  const LocalNode* const node_;
  const Connections* const connections_;
  Replies* const replies_;
  std::unordered_map<ConnId, Download> open_;
  uint64_t next_id_ = 1;
};

}  // namespace xce::service

#endif  // XCE_CONTROLLER_SERVICE_ADMIN_BACKUPS_H_
