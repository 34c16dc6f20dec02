#include "bench/report.h"

#include <unistd.h>

#include <cmath>
#include <thread>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "nlohmann/json.hpp"

namespace xce::bench {
namespace {

// About three digits, without an exponent.
std::string number(double value) {
  const double size = std::fabs(value);
  return absl::StrFormat("%.*f", size >= 100 ? 0 : size >= 10 ? 1 : 2, value);
}

std::string lines_of(const Row& row) {
  const bool measured = !row.unit.empty();
  std::string out = absl::StrFormat(
      "%-61s %s", row.what, measured ? absl::StrCat(number(row.value), " ", row.unit) : "skipped");
  if (!row.detail.empty()) absl::StrAppend(&out, "  (", row.detail, ")");
  if (!row.beside_is_target && (row.ratio || !row.beside.empty())) {
    absl::StrAppendFormat(&out, "\n%61s ", "");
    if (row.ratio) absl::StrAppend(&out, number(*row.ratio), " x ");
    absl::StrAppend(&out, row.beside);
  }
  if (!row.bound.empty())
    absl::StrAppendFormat(&out, "\n%61s %s%s", "", measured ? "bound by " : "", row.bound);
  return out + "\n";
}

}  // namespace

void Report::add(Row row) {
  if (rows_.empty()) show_(absl::StrCat("\n", title_, "\n\n"));
  show_(lines_of(row));
  rows_.push_back(std::move(row));
}

void Report::skip(const std::string& id, const std::string& what, const std::string& why) {
  Row row;
  row.id = id;
  row.what = what;
  row.bound = why;
  add(std::move(row));
}

std::string Report::json() const {
  nlohmann::json rows = nlohmann::json::array();
  for (const Row& row : rows_) {
    nlohmann::json out = {{"id", row.id}, {"what", row.what}};
    if (row.unit.empty()) {
      out["skipped"] = row.bound;
      rows.push_back(std::move(out));
      continue;
    }
    out["value"] = row.value;
    out["unit"] = row.unit;
    if (!row.detail.empty()) out["detail"] = row.detail;
    if (!row.beside.empty()) out["beside"] = row.beside;
    if (row.ratio) out["ratio"] = *row.ratio;
    if (!row.target.empty()) out["target"] = row.target;
    if (row.met) out["met"] = *row.met;
    if (!row.bound.empty()) out["bound"] = row.bound;
    rows.push_back(std::move(out));
  }
  nlohmann::json all = {
      {"title", title_}, {"cores", std::thread::hardware_concurrency()}, {"rows", rows}};
  return all.dump(2) + "\n";
}

}  // namespace xce::bench
