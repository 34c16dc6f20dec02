#include "cli/commands/setup/record_merge.h"

#include <algorithm>
#include <map>
#include <string>
#include <utility>

#include "model/access/certificate_record.h"

namespace xce::cli {
namespace {

using BySerial = std::map<std::string, CertificateRecord>;

BySerial by_serial(const std::vector<CertificateRecord>& records) {
  BySerial table;
  for (const CertificateRecord& record : records) table.emplace(record.serial, record);
  return table;
}

bool lacks(const BySerial& table, const CertificateRecord& record) {
  const auto own = table.find(record.serial);
  return own == table.end() || (own->second.revoked_s == 0 && record.revoked_s != 0) ||
         (own->second.role == Role::kNone && record.role != Role::kNone);
}

// A revocation covers all certificates of its holder so far. The log lacks obsolete records anyway.
void complete_revocations(const BySerial& directory, const BySerial& log, int64_t now_s,
                          BySerial* all) {
  std::map<std::pair<Role, std::string>, int64_t> revoked_s;
  for (const auto& [serial, record] : directory) {
    if (record.revoked_s == 0 || record.role == Role::kNone || is_obsolete(record, now_s)) continue;
    const auto logged = log.find(serial);
    if (logged == log.end() || logged->second.revoked_s == 0)
      revoked_s[{record.role, record.name}] = record.revoked_s;
  }
  for (auto& [serial, record] : *all) {
    const auto holder = revoked_s.find({record.role, record.name});
    if (holder != revoked_s.end() && record.revoked_s == 0 && directory.count(serial) == 0)
      record.revoked_s = holder->second;
  }
}

void revoke_renewals(BySerial* all) {
  std::multimap<std::string, CertificateRecord*> renewals;  // that are not revoked
  std::vector<const CertificateRecord*> revoked;
  for (auto& [serial, record] : *all) {
    if (record.revoked_s != 0)
      revoked.push_back(&record);
    else
      renewals.emplace(record.renews, &record);
  }
  for (size_t i = 0; i < revoked.size(); ++i) {
    const auto [first, last] = renewals.equal_range(revoked[i]->serial);
    for (auto it = first; it != last; ++it) {
      it->second->revoked_s = revoked[i]->revoked_s;
      revoked.push_back(it->second);
    }
  }
}

}  // namespace

MissingRecords missing_records(const std::vector<CertificateRecord>& directory,
                               const std::vector<CertificateRecord>& log, int64_t now_s) {
  const BySerial of_directory = by_serial(directory), of_log = by_serial(log);
  BySerial all = of_log;
  for (const CertificateRecord& record : directory) merge_record(record, &all[record.serial]);
  complete_revocations(of_directory, of_log, now_s, &all);
  revoke_renewals(&all);
  MissingRecords missing;
  for (const auto& [serial, record] : all) {
    if (lacks(of_directory, record)) missing.in_directory.push_back(record);
    if (lacks(of_log, record) && !is_obsolete(record, now_s)) missing.in_log.push_back(record);
  }
  // If the writes are interrupted, no certificate is in the log without the revocations before it.
  std::stable_partition(missing.in_log.begin(), missing.in_log.end(),
                        [](const CertificateRecord& record) { return record.revoked_s != 0; });
  return missing;
}

}  // namespace xce::cli
