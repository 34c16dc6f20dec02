#include "controller/service/reads/ledger_read.h"

#include <algorithm>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/escaping.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "model/codes/service.h"
#include "model/types/size.h"

namespace xce::service {
namespace {

// Carries the first page's time to the later pages. These texts sort as their keys do.
std::string ledger_cursor(int64_t now_ms, const state::LedgerKey& key) {
  return absl::StrCat(now_ms, ",", absl::BytesToHexString(key.account), ",",
                      absl::BytesToHexString(key.user), ",", absl::BytesToHexString(key.queue));
}

std::optional<state::LedgerKey> parse_ledger_cursor(const std::string& cursor, int64_t* now_ms) {
  if (cursor.size() > 3 * state::kMaxLedgerKeyBytes) return std::nullopt;
  const std::vector<std::string> parts = absl::StrSplit(cursor, ',');
  if (parts.size() != 4 || !absl::SimpleAtoi(parts[0], now_ms) || *now_ms < 0) return std::nullopt;
  return state::LedgerKey{absl::HexStringToBytes(parts[1]), absl::HexStringToBytes(parts[2]),
                          absl::HexStringToBytes(parts[3])};
}

// The position is the number of the last correction on the previous page.
void answer_corrections(const VisibleState& state, const LedgerQuery& query,
                        const std::string& position, Answer* answer) {
  constexpr size_t kPerPage = 500;
  uint64_t after = 0;
  if (!position.empty() && !absl::SimpleAtoi(position, &after))
    return answer->refuse(code::kLedgerCursorInvalid());
  LedgerPage page;
  state.visit_corrections([&](const LedgerCorrection& one) {
    if (one.number <= after || one.made_ms < query.since_ms ||
        (query.until_ms != 0 && one.made_ms >= query.until_ms) ||
        (!query.user.empty() && one.user != query.user) ||
        (!query.queue.empty() && one.queue != query.queue))
      return true;
    if (page.corrections.size() == kPerPage) {
      answer->next_after =
          absl::StrCat(absl::Dec(page.corrections.back().number, absl::kZeroPad20));
      return false;
    }
    page.corrections.push_back(one);
    return true;
  });
  answer->bytes = static_cast<int64_t>(encoded_bytes(page));
  answer->body = std::move(page);
}

}  // namespace

void answer_ledger(const VisibleState& state, int64_t time_ms, const Request& request,
                   Answer* answer) {
  const auto& query = std::get<LedgerQuery>(request.what);
  if (query.since_ms < 0 || (query.until_ms != 0 && query.until_ms < query.since_ms))
    return answer->refuse(code::kLedgerPeriodInvalid());
  if (query.corrections) return answer_corrections(state, query, request.after, answer);
  int64_t now_ms = std::max(time_ms, state.now_ms());
  std::optional<state::LedgerKey> position;
  if (!request.after.empty()) {
    position = parse_ledger_cursor(request.after, &now_ms);
    if (!position) return answer->refuse(code::kLedgerCursorInvalid());
  }
  LedgerPage page = state.usage(query, now_ms, &position);
  if (position) answer->next_after = ledger_cursor(now_ms, *position);
  answer->bytes = static_cast<int64_t>(encoded_bytes(page));
  answer->body = std::move(page);
}

}  // namespace xce::service
