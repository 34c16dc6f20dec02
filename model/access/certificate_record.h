// Rules for the records of certificates, which the log and the authority's directory share. PURE.
#ifndef XCE_MODEL_ACCESS_CERTIFICATE_RECORD_H_
#define XCE_MODEL_ACCESS_CERTIFICATE_RECORD_H_

#include <cstddef>
#include <cstdint>

#include "model/types/access.h"

namespace xce {

inline constexpr size_t kMaxCertificateRecords = 200'000, kMaxRecordsPerWrite = 1000;

// Whether every field is within its bounds, and can be a word in the authority's files.
bool is_valid_record(const CertificateRecord& record);

// Whether the certificate expired so long ago that no host accepts it, even with a slow clock.
bool is_obsolete(const CertificateRecord& record, int64_t now_s);

// Adds to a record what another one of the same certificate knows, and returns whether it changed.
// Nothing is overwritten, so a revocation is final.
bool merge_record(const CertificateRecord& from, CertificateRecord* to);

}  // namespace xce

#endif  // XCE_MODEL_ACCESS_CERTIFICATE_RECORD_H_
