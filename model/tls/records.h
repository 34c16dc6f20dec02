// The records of an authority's directory (ledger.h), in the form in which the controllers' log has
// them. Blocking; any thread or process.
#ifndef XCE_MODEL_TLS_RECORDS_H_
#define XCE_MODEL_TLS_RECORDS_H_

#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "model/types/access.h"

namespace xce::net {

// The record of a certificate in PEM. InvalidArgument: it is not one with an identity.
absl::StatusOr<CertificateRecord> pki_record_of(const std::string& certificate);

// All records of the directory, by serial number, without lines that a crash has cut short.
absl::StatusOr<std::vector<CertificateRecord>> pki_records(const std::string& dir);

// Adds the certificates and revocations that the directory lacks, and updates ca.crl.
absl::Status pki_add_records(const std::string& dir, const std::vector<CertificateRecord>& records);

// Records a certificate in PEM that another copy of the directory has issued. Returns false if this
// authority has not signed it, or if all known certificates of its holder were revoked.
absl::StatusOr<bool> pki_adopt(const std::string& dir, const std::string& certificate);

// The serial numbers of the authorities in DIR/ca.crt.
std::vector<std::string> pki_authority_serials(const std::string& dir);

}  // namespace xce::net

#endif  // XCE_MODEL_TLS_RECORDS_H_
