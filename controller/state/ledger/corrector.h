// Adds usage to one line of the ledger, or takes some away. PURE.
#ifndef XCE_CONTROLLER_STATE_LEDGER_CORRECTOR_H_
#define XCE_CONTROLLER_STATE_LEDGER_CORRECTOR_H_

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "controller/state/ledger/ledger.h"

namespace xce::state {

class LedgerCorrector {
 public:
  // The period's ends are moved to boundaries, as those of a report are.
  LedgerCorrector(Ledger* ledger, const LedgerCorrection& correction, LedgerTime now);

  bool has_period() const { return period_.from < period_.to; }
  // The number of the resource in the line, such as "cpu" or "gres/gpu:h100".
  std::optional<size_t> resource_named(const std::string& name) const;
  // What finished attempts have used within the period. Running attempts may still take back time.
  uint64_t creditable(size_t resource) const;
  // Whether a charge counts against the budgets. The line must exist.
  bool ends_after_reset() const { return end() >= ledger_.lines().at(key_).reset; }

  // Both return how much of the change lies after the line's last reset.
  uint64_t credit(size_t resource, uint64_t seconds);  // at most creditable()
  uint64_t charge(size_t resource, uint64_t seconds);

  // Appends to LedgerHead::corrections, and keeps the newest `most`.
  void record(LedgerCorrection correction, size_t most);

 private:
  LedgerSeries finished_usage(size_t resource) const;
  uint64_t finished_total(size_t resource) const;
  std::optional<size_t> part_of(size_t resource) const;
  uint64_t credit_column(size_t resource, uint64_t seconds);
  LedgerTime end() const;

  Ledger& ledger_;
  const LedgerKey key_;
  const LedgerTime now_;
  LedgerSpan period_;
  std::vector<const LedgerMeter*> meters_;  // of the line
};

}  // namespace xce::state

#endif  // XCE_CONTROLLER_STATE_LEDGER_CORRECTOR_H_
