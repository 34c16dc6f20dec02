// The disk of a simulated compute host, with the worker's data directory on it.
#ifndef XCE_E2E_SIM_FAULT_SIM_HOSTS_HOST_DISK_H_
#define XCE_E2E_SIM_FAULT_SIM_HOSTS_HOST_DISK_H_

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "e2e/sim/fault_sim/random.h"
#include "e2e/sim/fault_sim/world.h"
#include "worker/agent/outbox_file.h"
#include "worker/lifecycle/job_host.h"

namespace xce::sim {

// A shepherd keeps its files open, so this can outlive its place in the data directory.
struct JobDirectory {
  std::optional<worker::ShepherdSpec> spec;
  bool launched = false;               // the status file exists
  std::vector<worker::Status> writes;  // to the status file
  size_t synced_writes = 0;
  int lock_holders = 0;
  bool listening = false;  // the shepherd has the control FIFO open
  std::string orders;      // in that FIFO

  worker::Status status() const;
};

struct DataDirectory {
  uint64_t id = 0;         // in the files worker_id and data_dir_id; 0: there are none
  std::string membership;  // the file cluster_id
  std::string outbox;
  size_t synced_outbox_bytes = 0;
  std::map<worker::Key, std::shared_ptr<JobDirectory>> jobs;
  struct Prolog {
    bool ended = false, script_is_elsewhere = false;
  };
  std::map<worker::Key, Prolog> prologs;

  // Null if there is none.
  std::shared_ptr<JobDirectory> find(worker::Key key) const;
};

class HostDisk {
 public:
  explicit HostDisk(Random random) : random_(random) {}

  DataDirectory& data() { return data_; }
  std::unique_ptr<worker::OutboxFile> open_outbox();

  // For a thread of a simulated process. Each waits as long as the call would, and returns false if
  // the process has ended meanwhile. Writes go to the page cache, so only a hung disk delays them.
  bool write();
  bool sync();
  // Makes the waiting threads check whether their process has ended.
  void interrupt_waits() const;

  void set_delay(uint64_t low, uint64_t high);
  // In half of the hangs, only syncs are affected.
  void set_hung(bool hung);
  // Keeps a random part of what was not synced.
  void lose_power();
  void wipe() { data_ = {}; }

 private:
  bool wait_while(const bool& hung);

  Random random_;
  DataDirectory data_;
  uint64_t low_delay_ = 100 * kUs, high_delay_ = 2 * kMs;
  bool syncs_hang_ = false, writes_hang_ = false;
};

}  // namespace xce::sim

#endif  // XCE_E2E_SIM_FAULT_SIM_HOSTS_HOST_DISK_H_
