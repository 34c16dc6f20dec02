// Corrections of the usage ledger, as `xce ledger` and the JSON interface make and list them.
#ifndef XCE_LIBXCE_CLIENT_CORRECTIONS_H_
#define XCE_LIBXCE_CLIENT_CORRECTIONS_H_

#include <cstdint>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "model/json/json.h"
#include "model/report/period.h"
#include "xce/client.h"

namespace xce::client {

// Without options, the period is all time until now. Errors are InvalidArgument, with a code.
absl::Status set_correction_period(const report::PeriodOptions& options, int64_t now_ms,
                                   LedgerCorrection* correction);

struct CorrectionFilter {  // "": any
  std::string account, user, queue;
};
// Oldest first.
int corrections(xcecli_ctx_t ctx, const CorrectionFilter& filter,
                std::vector<LedgerCorrection>* out);

// These two throw BadRequest.
LedgerCorrection read_correction(const JsonRequest& from, int64_t now_ms);
CorrectionFilter read_correction_filter(const JsonRequest& from);
// {"corrections": [...]}
Json corrections_json(const std::vector<LedgerCorrection>& list);

}  // namespace xce::client

#endif  // XCE_LIBXCE_CLIENT_CORRECTIONS_H_
