#include "controller/state/operations/jobs/site_hosts.h"

#include <algorithm>

#include "controller/state/operations/jobs/attempt_log.h"
#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "controller/state/operations/site/pools.h"
#include "libxce/layout/job_hosts.h"

namespace xce::state {

namespace {

// A worker's words must not add lines to the file of another host.
bool is_one_name(const std::string& text) {
  constexpr size_t kMaxNameBytes = 253;
  return !text.empty() && text.size() <= kMaxNameBytes &&
         std::all_of(text.begin(), text.end(), [](unsigned char c) {
           return absl::ascii_isalnum(c) || c == '.' || c == '-' || c == '_' || c == ':';
         });
}

// Empty unless a pool has named one of the hosts. Programs such as torchrun also pass their
// machine's own name to their peers.
std::string addresses_of(const Tables& tables, const Allocation& allocs) {
  if (!tables.follows(rule::kHostAddresses) || !tables.policies.has(PolicyKind::kPool)) return "";
  std::string lines;
  bool is_needed = false;
  for (const Alloc& alloc : allocs) {
    tables.count_progress();
    const Host& host = *tables.hosts.find(alloc.host);
    const std::string& key = host.instance_of_pool->host_key;
    is_needed = is_needed || (!key.empty() && key != kOwnCertificate);
    if (!is_one_name(host.attrs.ip_address) || !is_one_name(alloc.host)) continue;
    const std::string& own_name = host.attrs.address;
    const bool has_alias = own_name != alloc.host && is_one_name(own_name);
    absl::StrAppend(&lines, host.attrs.ip_address, " ", alloc.host, has_alias ? " " : "",
                    has_alias ? own_name : "", "\n");
  }
  return is_needed && lines.size() <= layout::kMaxJobHostsBytes ? lines : "";
}

}  // namespace

void list_hosts_for_site(const Tables& tables, Job& job) {
  if (job.allocs.size() < 2 || !tables.follows(rule::kPrologsOnEveryHost)) return;
  const bool needed = std::any_of(job.allocs.begin(), job.allocs.end(), [&](const Alloc& alloc) {
    tables.count_progress();
    const HostAttrs& attrs = tables.hosts.find(alloc.host)->attrs;
    return attrs.has_prolog || attrs.has_epilog;
  });
  std::string addresses = addresses_of(tables, job.allocs);
  if (!needed && addresses.empty()) return;
  JobHosts hosts = layout::fold_hosts(job.allocs);
  hosts.addresses = std::move(addresses);
  edit_attempts(job, [&hosts](AttemptLog& log) { log.job_hosts = std::move(hosts); });
  tables.count_progress(job.allocs.size());
}

}  // namespace xce::state
