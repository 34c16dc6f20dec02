#include "controller/service/reads/read_queue.h"

#include <memory>

#include "model/codes/service.h"
#include "xce/errnox.h"

namespace xce::service {
namespace {

constexpr uint64_t kBarriersPerSpread = 250;  // for renewals: one per 20 ms with 10,000 hosts

}  // namespace

void ReadQueue::start_barrier(uint64_t now_us, uint32_t spread_ms) {
  if (now_us - renewed_us_ >= uint64_t{spread_ms} * 1000 / kBarriersPerSpread) {
    renewed_us_ = now_us;
    for (Request& hello : renewals_) add(std::move(hello));
    renewals_.clear();
  }
  if (queued_.empty()) return;
  auto reads = std::make_shared<std::vector<Request>>(std::exchange(queued_, {}));
  in_flight_ += reads->size();
  replica_->barrier([this, reads](bool leader) {
    in_flight_ -= reads->size();
    finish(std::move(*reads), leader);
  });
}

void ReadQueue::finish(std::vector<Request> reads, bool leader) {
  for (Request& request : reads) {
    if (leader && node_->serving()) {
      on_ready_(std::move(request));
      continue;
    }
    Answer refusal = replies_->refusal_to(request);
    if (node_->disk_ok() && refusal.status != E_XCE_NOT_READY)
      refusal.refuse(code::kPrimaryRoleLost(refusal.message));
    replies_->send(request, std::move(refusal));
  }
}

}  // namespace xce::service
