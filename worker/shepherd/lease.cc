#include "worker/shepherd/lease.h"

#include <fcntl.h>
#include <time.h>
#include <unistd.h>

#include <vector>

#include "worker/common/process_tree.h"
#include "worker/common/record.h"

namespace xce::worker {

int64_t boot_ms() {
  timespec t{};
  clock_gettime(CLOCK_BOOTTIME, &t);
  return static_cast<int64_t>(t.tv_sec) * 1000 + t.tv_nsec / 1000000;
}

bool write_lease(const std::string& data_dir, const Lease& lease, SharedLease::Name shared) {
  Record record;
  record.add("boot_id", boot_id());
  record.add("until_ms", lease.until_ms);
  record.add("epoch", lease.epoch_of_0_7);
  record.add("confirmed_ms", lease.confirmed_ms);
  record.add("segment", shared.segment);
  record.add("cookie", shared.cookie);
  const std::string bytes = record.encode();
  const int fd = open((data_dir + "/" + kLeaseFile).c_str(), O_WRONLY | O_CREAT | O_CLOEXEC, 0600);
  if (fd < 0) return false;
  const bool ok = pwrite(fd, bytes.data(), bytes.size(), 0) == static_cast<ssize_t>(bytes.size());
  close(fd);
  return ok;
}

std::optional<Lease> read_lease(const std::string& data_dir, SharedLease::Name* shared) {
  std::vector<Record> records;
  decode_records(read_small_file(data_dir + "/" + kLeaseFile), &records);
  if (records.empty() || records.front().text("boot_id") != boot_id()) return std::nullopt;
  if (shared != nullptr)
    *shared = {records.front().number("segment"), records.front().unsigned_number("cookie")};
  return Lease{records.front().number("until_ms"), records.front().unsigned_number("epoch"),
               records.front().number("confirmed_ms")};
}

}  // namespace xce::worker
