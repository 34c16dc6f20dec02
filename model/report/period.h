// The period of a usage report. All dates are in UTC, like the ledger's days and months. PURE.
#ifndef XCE_MODEL_REPORT_PERIOD_H_
#define XCE_MODEL_REPORT_PERIOD_H_

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>

#include "absl/status/statusor.h"
#include "model/types/coded_text.h"

namespace xce::report {

struct Period {  // [since_ms, until_ms)
  int64_t since_ms = 0, until_ms = 0;
};

struct PeriodOptions {  // "": not given
  std::string month = {}, year = {}, since = {}, until = {};
};

// The default is the current month. Errors are InvalidArgument, with a code.
absl::StatusOr<Period> parse_period(const PeriodOptions& options, int64_t now_ms);

// The same, but the default is all time, and an end of 0 means that there is none.
absl::StatusOr<Period> parse_open_period(const PeriodOptions& options, int64_t now_ms);

// Whether a report that ends at this time is to include the current hour.
bool means_present(int64_t until_ms, int64_t now_ms);

// Says so if the ledger has had to move the ends of the period that was asked for.
std::optional<CodedText> period_notice(Period asked, Period covered, int64_t now_ms);

// 1 to 12 for an English month, or at least its first three letters, in any case.
std::optional<int> month_named(const std::string& name);

std::string utc_text(int64_t time_ms);  // "2026-03-01T00:00:00Z"

}  // namespace xce::report

#endif  // XCE_MODEL_REPORT_PERIOD_H_
