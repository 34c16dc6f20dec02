#include "bench/year_of_hosts.h"

#include <map>
#include <random>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "controller/state/ledger/host_capacity.h"

namespace xce::bench {

uint64_t record_year(uint32_t hosts, state::LedgerSpan year, state::Books* books,
                     state::HostHistory* history) {
  constexpr uint32_t kYearQueues = 20, kCpusPerHost = 64, kGpusPerHost = 8, kChangesPerHour = 3;
  std::map<std::string, Queue> queues;
  for (uint32_t i = 0; i < kYearQueues; ++i) {
    Queue& queue = queues[absl::StrCat("queue", i)];
    queue.name = absl::StrCat("queue", i);
    queue.hosts = absl::StrCat("q", i, "n[0-", hosts, "]");
  }
  state::HostCapacity capacity(queues);
  std::mt19937 random(hosts);
  const auto change = [&](uint32_t number, state::LedgerTime now) {
    Host host;
    host.attrs.name = absl::StrCat("q", number % kYearQueues, "n", number);
    host.attrs.cpus = kCpusPerHost;
    host.attrs.memory_mb = uint64_t{4096} * kCpusPerHost;
    host.attrs.gres = std::vector<Gres>{{"gpu:a100", kGpusPerHost}};
    host.running_jobs = random() % (kGpusPerHost + 1);
    host.used_cpus = host.running_jobs * (kCpusPerHost / kGpusPerHost);
    host.used_memory_mb = uint64_t{4096} * host.used_cpus;
    host.used_gres = std::vector<Gres>{{"gpu:a100", host.running_jobs}};
    const uint32_t luck = random() % 10;
    host.state = luck == 0   ? HostState::kUnreachable
                 : luck == 1 ? HostState::kDrained
                             : HostState::kUp;
    capacity.count(host, /*exclusive=*/false);
    history->record(host, int64_t{now} * 1000);
  };
  for (uint32_t number = 0; number < hosts; ++number) change(number, year.from);
  for (state::LedgerTime now = year.from; now <= year.to; now += state::kMaxSilenceS) {
    books->advance(now, 0);
    for (uint32_t i = 0; now % 3600 == 0 && i < kChangesPerHour * kYearQueues; ++i)
      change(random() % (hosts / kYearQueues) * kYearQueues + i % kYearQueues, now);
    books->change_capacity(capacity.take_changes());
    books->compact();
  }
  return uint64_t{hosts} * kCpusPerHost * (year.to - year.from);
}

}  // namespace xce::bench
