#include "controller/state/operations/site/certificates.h"

#include <algorithm>
#include <cstddef>
#include <iterator>
#include <vector>

#include "controller/state/tables/identity.h"
#include "model/access/certificate_record.h"
#include "model/access/roles.h"
#include "model/codes/access.h"

namespace xce::state {
namespace {

bool has_room_for(const CertificateTable& table, const std::vector<CertificateRecord>& records) {
  const size_t added = std::count_if(records.begin(), records.end(), [&table](const auto& one) {
    return table.count(one.serial) == 0;
  });
  return table.size() + added <= kMaxCertificateRecords;
}

// Only a full table loses records, so that a wrong clock does not undo revocations.
void drop_obsolete_certificates(ApplyContext& context) {
  CertificateTable& table = context.tables.certificates;
  for (auto it = table.begin(); it != table.end();) {
    context.count_progress();
    it = is_obsolete(it->second, context.now_ms / 1000) ? table.erase(it) : std::next(it);
  }
}

}  // namespace

Result record_certificates(ApplyContext& context, const Command& command,
                           const CertificateControl& control) {
  if (!has_right(command.who, authz::Right::kControllers))
    return refuse(authz::role_required(authz::Right::kControllers));
  const std::vector<CertificateRecord>& records = control.records;
  if (records.size() > kMaxRecordsPerWrite)
    return refuse(code::kTooManyCertificateRecords(kMaxRecordsPerWrite));
  if (const auto bad = std::find_if_not(records.begin(), records.end(), is_valid_record);
      bad != records.end())
    return refuse(code::kInvalidCertificateRecord(bad - records.begin() + 1));
  CertificateTable& table = context.tables.certificates;
  if (!has_room_for(table, records)) drop_obsolete_certificates(context);
  if (!has_room_for(table, records))
    return refuse(code::kCertificateTableFull(kMaxCertificateRecords));
  Result result;
  for (const CertificateRecord& record : records)
    if (merge_record(record, &table[record.serial])) ++result.count;
  return result;
}

}  // namespace xce::state
