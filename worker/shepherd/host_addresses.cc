#include "worker/shepherd/host_addresses.h"

#include <utility>

#include "absl/strings/str_split.h"

namespace xce::worker {

const std::string& host_addresses_of(const Job& job) {
  return job.spec.step != nullptr ? job.spec.step->host_addresses.get()
                                  : job.attempts->job_hosts->addresses;
}

std::string address_of_host(const Job& job, const std::string& host) {
  for (const absl::string_view line : absl::StrSplit(host_addresses_of(job), '\n')) {
    const std::pair<absl::string_view, absl::string_view> words = absl::StrSplit(line, ' ');
    if (words.second == host) return std::string(words.first);
  }
  return host;
}

}  // namespace xce::worker
