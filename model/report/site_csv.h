// The reports about the site, and the history of hosts, as CSV (RFC 4180). PURE.
#ifndef XCE_MODEL_REPORT_SITE_CSV_H_
#define XCE_MODEL_REPORT_SITE_CSV_H_

#include <string>
#include <vector>

#include "model/report/site_report.h"

namespace xce::report {

// One line per row and resource. The column `kind` is group, total, interval or host.
std::string csv_of(const SiteReport& report);

std::string csv_of(const std::vector<HostPeriod>& periods);

}  // namespace xce::report

#endif  // XCE_MODEL_REPORT_SITE_CSV_H_
