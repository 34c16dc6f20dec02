// A usage report as CSV (RFC 4180). PURE.
#ifndef XCE_MODEL_REPORT_CSV_H_
#define XCE_MODEL_REPORT_CSV_H_

#include <string>

#include "model/report/report.h"

namespace xce::report {

// A name as a field. It gets a leading apostrophe if a spreadsheet could read it as a formula,
// number, date or truth value. Removing one leading apostrophe always restores the name.
std::string csv_name(std::string name);

std::string csv_of(const Report& report);

}  // namespace xce::report

#endif  // XCE_MODEL_REPORT_CSV_H_
