#include "e2e/sim/fault_sim/hosts/host_disk.h"

#include <iterator>

#include "e2e/sim/fault_sim/os/process.h"

namespace xce::sim {
namespace {

// A wait needs a timeout, or it would not return when its process ends.
constexpr int64_t kHangTimeoutNs = 1000 * kSecond;

class SimulatedOutboxFile final : public worker::OutboxFile {
 public:
  explicit SimulatedOutboxFile(HostDisk* disk) : disk_(disk), data_(disk->data()) {}

  std::string path() const override { return "outbox"; }
  absl::StatusOr<std::string> read() override { return data_.outbox; }

  absl::Status keep(size_t bytes) override {
    if (!disk_->sync()) return killed();
    data_.outbox.resize(bytes);
    data_.synced_outbox_bytes = bytes;
    return absl::OkStatus();
  }

  absl::Status append(const std::string& bytes, bool sync) override {
    if (!disk_->write()) return killed();
    data_.outbox += bytes;
    if (!sync) return absl::OkStatus();
    if (!disk_->sync()) return killed();
    data_.synced_outbox_bytes = data_.outbox.size();
    return absl::OkStatus();
  }

  absl::Status replace(const std::string& bytes) override {
    if (!disk_->sync()) return killed();
    data_.outbox = bytes;
    data_.synced_outbox_bytes = bytes.size();
    return absl::OkStatus();
  }

 private:
  static absl::Status killed() { return absl::CancelledError("the worker was killed"); }

  HostDisk* const disk_;
  DataDirectory& data_;
};

}  // namespace

worker::Status JobDirectory::status() const {
  worker::Status all;
  for (const worker::Status& write : writes) {
    if (write.started) all.started = write.started;
    all.changes.insert(all.changes.end(), write.changes.begin(), write.changes.end());
    all.stops.insert(all.stops.end(), write.stops.begin(), write.stops.end());
    if (write.lease_paused_s != 0) all.lease_paused_s = write.lease_paused_s;
    if (write.exit) all.exit = write.exit;
  }
  return all;
}

std::shared_ptr<JobDirectory> DataDirectory::find(worker::Key key) const {
  const auto found = jobs.find(key);
  return found == jobs.end() ? nullptr : found->second;
}

std::unique_ptr<worker::OutboxFile> HostDisk::open_outbox() {
  return std::make_unique<SimulatedOutboxFile>(this);
}

bool HostDisk::wait_while(const bool& hung) {
  const Process* const process = Process::current();
  while (hung && !process->ending()) Process::wait(this, kHangTimeoutNs);
  return !process->ending();
}

bool HostDisk::write() { return wait_while(writes_hang_); }

bool HostDisk::sync() {
  Process::sleep(random_.between(low_delay_, high_delay_));
  return wait_while(syncs_hang_);
}

void HostDisk::set_delay(uint64_t low, uint64_t high) {
  low_delay_ = low;
  high_delay_ = high;
}

void HostDisk::set_hung(bool hung) {
  if (hung == syncs_hang_) return;
  syncs_hang_ = hung;
  writes_hang_ = hung && random_.one_in(2);
  interrupt_waits();
}

void HostDisk::interrupt_waits() const { Process::wake(this, /*all=*/true); }

void HostDisk::lose_power() {
  if (random_.one_in(2))
    data_.outbox.resize(data_.synced_outbox_bytes);
  else
    data_.outbox.resize(random_.between(data_.synced_outbox_bytes, data_.outbox.size()));
  data_.synced_outbox_bytes = data_.outbox.size();
  for (auto& [job, prolog] : data_.prologs) prolog.ended = false;  // as worker::Site reads them
  for (auto it = data_.jobs.begin(); it != data_.jobs.end();) {
    JobDirectory& job = *it->second;
    job.writes.resize(random_.between(job.synced_writes, job.writes.size()));
    job.synced_writes = job.writes.size();
    job.lock_holders = 0;
    job.listening = false;
    job.orders.clear();
    if (random_.one_in(4)) job.spec.reset();
    if (job.writes.empty() && random_.one_in(2)) job.launched = false;
    it = !job.launched && random_.one_in(2) ? data_.jobs.erase(it) : std::next(it);
  }
}

}  // namespace xce::sim
