// The random choices of the generators. PURE.
#ifndef XCE_E2E_SIM_PLANNING_DICE_H_
#define XCE_E2E_SIM_PLANNING_DICE_H_

#include <cstdint>
#include <initializer_list>
#include <random>

namespace xce::planning {

class Dice {
 public:
  explicit Dice(uint64_t seed) : random_(seed) {}

  uint32_t between(uint32_t low, uint32_t high) { return low + below(high - low + 1); }
  uint32_t below(size_t count) { return random_() % count; }
  bool one_in(uint32_t n) { return below(n) == 0; }
  template <typename T>
  T pick(std::initializer_list<T> values) {
    return values.begin()[below(values.size())];
  }

 private:
  std::mt19937_64 random_;
};

}  // namespace xce::planning

#endif  // XCE_E2E_SIM_PLANNING_DICE_H_
