// Reads of the usage ledger. client.capnp documents the fields. PURE.
#ifndef XCE_LIBXCE_MODEL_LEDGER_H_
#define XCE_LIBXCE_MODEL_LEDGER_H_

#include <cstdint>
#include <string>
#include <vector>

#include "libxce/model/policy.h"

namespace xce {

struct LedgerQuery {
  int64_t since_ms = 0, until_ms = 0;
  std::string user, queue;
  uint32_t half_life_s = 0;
};
#define XCE_LEDGER_QUERY_FIELDS(F) \
  F(since_ms, SinceMs) F(until_ms, UntilMs) F(user, User) F(queue, Queue) F(half_life_s, HalfLifeS)

struct LedgerRow {
  std::string account, user, queue;
  std::vector<TimeUsed> used, failed, preempted;
  uint64_t jobs = 0, attempts = 0, wait_s = 0, max_wait_s = 0;
};
#define XCE_LEDGER_ROW_FIELDS(F) \
  F(account, Account)            \
  F(user, User)                  \
  F(queue, Queue)                \
  F(used, Used)                  \
  F(failed, Failed)              \
  F(preempted, Preempted)        \
  F(jobs, Jobs)                  \
  F(attempts, Attempts)          \
  F(wait_s, WaitS)               \
  F(max_wait_s, MaxWaitS)

struct LedgerPage {
  std::vector<LedgerRow> rows;
  int64_t since_ms = 0, until_ms = 0, began_ms = 0, now_ms = 0;
};
#define XCE_LEDGER_PAGE_FIELDS(F) \
  F(rows, Rows) F(since_ms, SinceMs) F(until_ms, UntilMs) F(began_ms, BeganMs) F(now_ms, NowMs)

}  // namespace xce

#endif  // XCE_LIBXCE_MODEL_LEDGER_H_
