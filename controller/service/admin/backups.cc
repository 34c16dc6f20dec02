#include "controller/service/admin/backups.h"

#include <string>
#include <utility>

#include "common/base/crc32c.h"
#include "model/codes/coded_status.h"
#include "model/codes/service.h"
#include "spdlog/spdlog.h"

namespace xce::service {
namespace {

constexpr size_t kPieceBytes = 256 * 1024;  // read from the file in one turn of the event loop
constexpr size_t kMaxOpenBackups = 4;

}  // namespace

bool Backups::make_room(const Request& request) {
  open_.erase(request.conn);
  if (open_.size() < kMaxOpenBackups) return true;
  replies_->fail(request, code::kTooManyBackups(kMaxOpenBackups));
  return false;
}

void Backups::begin(const Request& request) {
  if (!make_room(request)) return;
  spdlog::info("taking a backup requested by {}", request.who->user);
  replica_->barrier([this, request](bool leader) {
    if (leader && node_->serving())
      replica_->backup([this, request](auto source) { on_ready(request, std::move(source)); });
    else
      replies_->send(request, replies_->refusal_to(request));
  });
}

void Backups::on_ready(const Request& request,
                       absl::StatusOr<std::unique_ptr<consensus::Backup>> source) {
  if (connections_->find(request.conn) == nullptr) return;
  if (!source.ok()) {
    replies_->fail(request, code::kBackupFailed(source.status().message()));
    return;
  }
  if (!make_room(request)) return;  // others may have waited for the same snapshot
  replies_->audit(request, "");
  Download& download = open_[request.conn];
  download.id = next_id_++;
  download.source = *std::move(source);
  BackupPart body;
  body.id = download.id;
  body.index = download.source->index();
  body.total = download.source->total();
  Answer reply = replies_->answer_to(request);
  reply.body = std::move(body);
  replies_->send(request, std::move(reply));
}

bool Backups::read(const Request& request) {
  const auto& position = std::get<BackupPosition>(request.what);
  const auto found = open_.find(request.conn);
  if (found == open_.end() || found->second.id != position.id ||
      found->second.offset != position.offset) {
    replies_->fail(request, code::kBackupGone());
    return false;
  }
  Download& download = found->second;
  auto data = download.source->read(download.offset, kPieceBytes);
  if (!data.ok()) {
    replies_->fail(request, coded_text_of(data.status(), code::kBackupReadFailed));
    open_.erase(found);
    return false;
  }
  download.crc = crc32c(download.crc, *data);
  BackupPart body;
  body.id = download.id;
  body.index = download.source->index();
  body.total = download.source->total();
  body.offset = download.offset;
  body.crc = download.crc;
  download.offset += data->size();
  body.data = *std::move(data);
  const bool is_last = download.offset >= body.total;
  if (is_last) open_.erase(found);
  Answer reply = replies_->answer_to(request);
  reply.body = std::move(body);
  replies_->send(request, std::move(reply));
  return is_last;
}

}  // namespace xce::service
