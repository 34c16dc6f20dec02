#include "controller/state/ledger/assumed_waste.h"

#include <algorithm>

#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"

namespace xce::state {
namespace {

// Snapshots store these names. The last two are followed by a resource's number, or a span's start.
constexpr char kWasteUse[] = "waste use", kWasteRate[] = "waste rate ",
               kWasteUntil[] = "waste until ";

}  // namespace

void append_waste(const LedgerWaste& waste, std::vector<TimeUsed>* amounts) {
  if (waste.spans.empty()) return;
  amounts->push_back({kWasteUse, waste.use});
  for (size_t resource = 0; resource < waste.rates.size(); ++resource)
    amounts->push_back({absl::StrCat(kWasteRate, resource), waste.rates[resource]});
  for (const LedgerSpan span : waste.spans)
    amounts->push_back({absl::StrCat(kWasteUntil, span.from), span.to});
}

LedgerWaste waste_in(const Tally& tally) {
  LedgerWaste waste;
  for (const auto& [name, column] : tally) {
    const uint64_t amount = column.series.empty() ? 0 : column.series[0].amount;
    absl::string_view rest = name;
    uint32_t number = 0;
    if (name == kWasteUse) {
      waste.use = amount == LedgerLine::kPreempted ? LedgerLine::kPreempted : LedgerLine::kFailed;
    } else if (absl::ConsumePrefix(&rest, kWasteRate) && absl::SimpleAtoi(rest, &number)) {
      waste.rates.resize(std::max<size_t>(waste.rates.size(), size_t{number} + 1));
      waste.rates[number] = amount;
    } else if (absl::ConsumePrefix(&rest, kWasteUntil) && absl::SimpleAtoi(rest, &number)) {
      waste.spans.push_back({number, static_cast<LedgerTime>(amount)});
    }
  }
  return waste;
}

bool is_waste_column(const std::string& name) { return absl::StartsWith(name, "waste "); }

}  // namespace xce::state
