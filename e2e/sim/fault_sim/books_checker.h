// Checks the ledger's books of capacity and losses after each entry: against what the hosts had
// since the entry before, against the usage, and against what was read of earlier hours.
#ifndef XCE_E2E_SIM_FAULT_SIM_BOOKS_CHECKER_H_
#define XCE_E2E_SIM_FAULT_SIM_BOOKS_CHECKER_H_

#include <cstdint>
#include <map>
#include <string>

#include "controller/state/state.h"
#include "e2e/sim/fault_sim/world.h"

namespace xce::sim {

class BooksChecker {
 public:
  explicit BooksChecker(World* world) : world_(world) {}

  // The log continues from this state, as after a restore.
  void begin_with(const state::State& state);
  // After the state has applied the entry.
  void applied(const Entry& entry, const state::State& state);

 private:
  using Sums = std::map<std::string, int64_t>;  // by names such as "idle cpu"
  struct Reading {
    int64_t now_s = 0, clock_offset_ms = 0;
    bool has_books = false;
    bool is_present = false;  // the books are not waiting for a clock that has gone back
    Sums rates, capacity, losses;
  };

  static Reading reading_of(const state::State& state);
  void check_capacity(const Reading& now) const;
  void check_losses(const Reading& now) const;
  void check_past(const state::State& state, const Reading& now);

  World* const world_;
  Reading before_;
  bool is_corrected_ = false;  // the usage, since that reading
  int64_t past_until_s_ = 0;   // the latest whole hour, and the capacity before it
  Sums past_;
};

}  // namespace xce::sim

#endif  // XCE_E2E_SIM_FAULT_SIM_BOOKS_CHECKER_H_
