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
#include "model/codes/ledger.h"
#include "model/codes/service.h"
#include "model/types/size.h"

namespace xce::service {
namespace {

constexpr size_t kMaxLedgerHostsBytes = 4096;

// Carries the first page's time to the later pages. These texts sort as their keys do.
std::string ledger_cursor(int64_t now_ms, const std::vector<std::string>& key) {
  std::string cursor = absl::StrCat(now_ms);
  for (const std::string& name : key) absl::StrAppend(&cursor, ",", absl::BytesToHexString(name));
  return cursor;
}

// Returns no names for an invalid cursor.
std::vector<std::string> parse_ledger_cursor(const std::string& cursor, int64_t* now_ms) {
  if (cursor.size() > 3 * state::kMaxTallyKeyBytes) return {};
  std::vector<std::string> key = absl::StrSplit(cursor, ',');
  if (!absl::SimpleAtoi(key[0], now_ms) || *now_ms < 0) return {};
  key.erase(key.begin());
  for (std::string& name : key) name = absl::HexStringToBytes(name);
  return key;
}

LedgerPage read_usage_page(const VisibleState& state, const LedgerQuery& query, int64_t now_ms,
                           std::vector<std::string>* key) {
  std::optional<state::LedgerKey> position;
  if (!key->empty()) position = {(*key)[0], (*key)[1], (*key)[2]};
  LedgerPage page = state.usage(query, now_ms, &position);
  key->clear();
  if (position) *key = {position->account, position->user, position->queue};
  return page;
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
  const bool of_usage = query.book == LedgerBook::kUsage;
  if (of_usage && query.corrections) return answer_corrections(state, query, request.after, answer);
  if (query.hosts.size() > kMaxLedgerHostsBytes)
    return answer->refuse(code::kLedgerHostsTooLong(kMaxLedgerHostsBytes));
  const absl::StatusOr<HostNames> hosts = HostNames::parse(query.hosts);
  if (!hosts.ok()) return answer->refuse(code::kLedgerHostsInvalid(hosts.status().message()));
  for (const auto* const list : {&query.accounts, &query.users, &query.queues})
    if (!std::is_sorted(list->begin(), list->end()))
      return answer->refuse(code::kLedgerNamesUnsorted());
  int64_t now_ms = std::max(time_ms, state.now_ms());
  std::vector<std::string> key;
  if (!request.after.empty()) {
    key = parse_ledger_cursor(request.after, &now_ms);
    if (key.size() != (query.book >= LedgerBook::kHostLosses ? 1 : 3))
      return answer->refuse(code::kLedgerCursorInvalid());
  }
  LedgerPage page = of_usage ? read_usage_page(state, query, now_ms, &key)
                             : state.book({query, *hosts, now_ms}, &key);
  if (!key.empty()) answer->next_after = ledger_cursor(now_ms, key);
  answer->bytes = static_cast<int64_t>(encoded_bytes(page));
  answer->body = std::move(page);
}

}  // namespace xce::service
