// Compares the records of an authority's directory with those of the controllers' log. Either may
// be the older one: the directory can be an old copy, and the log can come from a backup. PURE.
#ifndef XCE_CLI_COMMANDS_SETUP_RECORD_MERGE_H_
#define XCE_CLI_COMMANDS_SETUP_RECORD_MERGE_H_

#include <cstdint>
#include <vector>

#include "model/types/access.h"

namespace xce::cli {

struct MissingRecords {
  std::vector<CertificateRecord> in_directory;
  std::vector<CertificateRecord> in_log;  // the revoked ones first; none that is obsolete
};

// A copy that has acted without the log has not known all of its records. The result therefore also
// revokes each renewal of a revoked certificate, and the unknown certificates of a holder whom only
// the directory has revoked.
MissingRecords missing_records(const std::vector<CertificateRecord>& directory,
                               const std::vector<CertificateRecord>& log, int64_t now_s);

}  // namespace xce::cli

#endif  // XCE_CLI_COMMANDS_SETUP_RECORD_MERGE_H_
