#include "worker/shepherd/shared_lease.h"

#include <sys/shm.h>

#include <atomic>
#include <cerrno>

namespace xce::worker {

// Shepherds outlive an upgrade of the worker, so this layout can only be extended.
struct SharedLease::Memory {
  std::atomic<uint64_t> cookie, epoch;
  std::atomic<int64_t> until_ms, confirmed_ms;
};
static_assert(std::atomic<int64_t>::is_always_lock_free);

std::unique_ptr<SharedLease> SharedLease::map(Name name, bool writable) {
  void* const address = shmat(static_cast<int>(name.segment), nullptr, writable ? 0 : SHM_RDONLY);
  if (reinterpret_cast<intptr_t>(address) == -1) return nullptr;
  return std::unique_ptr<SharedLease>(new SharedLease(name, static_cast<Memory*>(address)));
}

std::unique_ptr<SharedLease> SharedLease::create(uint64_t cookie, const Lease& lease) {
  const int segment = shmget(IPC_PRIVATE, sizeof(Memory), IPC_CREAT | 0600);
  if (segment < 0) return nullptr;
  std::unique_ptr<SharedLease> shared = map({segment, cookie}, /*writable=*/true);
  const int error = errno;
  shmctl(segment, IPC_RMID, nullptr);
  errno = error;
  if (shared == nullptr) return nullptr;
  shared->write(lease);
  shared->memory_->cookie = cookie;
  return shared;
}

std::unique_ptr<SharedLease> SharedLease::attach(Name name, bool writable) {
  if (name.cookie == 0) return nullptr;
  std::unique_ptr<SharedLease> shared = map(name, writable);
  if (shared == nullptr || shared->memory_->cookie != name.cookie) return nullptr;
  return shared;
}

SharedLease::~SharedLease() { shmdt(memory_); }

void SharedLease::write(const Lease& lease) {
  memory_->epoch = lease.epoch_of_0_7;
  memory_->until_ms = lease.until_ms;
  memory_->confirmed_ms = lease.confirmed_ms;
}

Lease SharedLease::read() const {
  Lease lease;
  lease.confirmed_ms = memory_->confirmed_ms;
  lease.until_ms = memory_->until_ms;
  lease.epoch_of_0_7 = memory_->epoch;
  return lease;
}

}  // namespace xce::worker
