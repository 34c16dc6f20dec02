#include "controller/state/operations/jobs/attempts/site_hosts.h"

#include <algorithm>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "controller/state/operations/jobs/attempts/attempt_log.h"
#include "controller/state/operations/site/pools.h"
#include "submission/layout/job_hosts.h"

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

// A machine that keeps its disk and its name, as with power saving, is in the site's DNS.
bool is_named_by_pool(const Host& host) {
  const auto first_label = [](const std::string& name) { return name.substr(0, name.find('.')); };
  return !host.instance_of_pool.empty() &&
         (host.instance_of_pool->host_key != kOwnCertificate ||
          first_label(host.attrs.name) != first_label(host.attrs.address));
}

bool is_loopback(const std::string& address) {
  return absl::StartsWith(address, "127.") || address == "::1";
}

// Empty unless a pool has named one of the hosts. Programs such as torchrun also pass their
// machine's own name to their peers, which is of use only if no other machine has it.
std::string addresses_of(const Tables& tables, const Allocation& allocs) {
  if (!tables.policies.has(PolicyKind::kPool)) return "";
  std::vector<const HostAttrs*> hosts;
  std::map<std::string, size_t> uses;  // of each machine name
  bool is_needed = false, has_network = false;
  for (const Alloc& alloc : allocs) {
    tables.count_progress();
    const Host& host = *tables.hosts.find(alloc.host);
    is_needed = is_needed || is_named_by_pool(host);
    if (!is_one_name(host.attrs.ip_address) || !is_one_name(alloc.host)) continue;
    hosts.push_back(&host.attrs);
    has_network = has_network || !is_loopback(host.attrs.ip_address);
    ++uses[host.attrs.address];
  }
  std::string lines;
  for (size_t i = 0; is_needed && i < hosts.size(); ++i) {
    const HostAttrs& host = *hosts[i];
    if (has_network && is_loopback(host.ip_address)) continue;
    const bool has_alias = host.address != host.name && uses[host.address] == 1 &&
                           is_one_name(host.address) &&
                           !absl::StartsWith(host.address, "localhost");
    absl::StrAppend(&lines, host.ip_address, " ", host.name, has_alias ? " " : "",
                    has_alias ? host.address : "", "\n");
  }
  return lines.size() <= layout::kMaxJobHostsBytes ? lines : "";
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
