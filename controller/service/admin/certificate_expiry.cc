#include "controller/service/admin/certificate_expiry.h"

#include <algorithm>

namespace xce::service {

void CertificateExpiry::scan(const state::CertificateTable& certificates,
                             const std::map<std::string, Host>& hosts) {
  constexpr size_t kRecordsPerScan = 1000;
  auto it = certificates.lower_bound(next_serial_);
  for (size_t read = 0; it != certificates.end() && read < kRecordsPerScan; ++it, ++read) {
    const CertificateRecord& record = it->second;
    if (record.revoked_s != 0 || record.expires_s == 0 ||
        (record.role == Role::kWorker && hosts.count(record.name) == 0))
      continue;
    int64_t& latest_s = latest_s_[{record.role, record.name}];
    latest_s = std::max(latest_s, record.expires_s);
  }
  next_serial_ = it == certificates.end() ? "" : it->first;
  if (it != certificates.end()) return;
  earliest_s_.clear();
  for (const auto& [holder, end_s] : std::exchange(latest_s_, {})) {
    int64_t& earliest_s = earliest_s_.try_emplace(holder.first, end_s).first->second;
    earliest_s = std::min(earliest_s, end_s);
  }
}

}  // namespace xce::service
