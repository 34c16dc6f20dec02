// Arithmetic that stops at the largest number instead of overflowing. PURE.
#ifndef XCE_MODEL_TYPES_SATURATING_H_
#define XCE_MODEL_TYPES_SATURATING_H_

#include <cstdint>

namespace xce {

inline uint64_t saturating_add(uint64_t a, uint64_t b) {
  return a > UINT64_MAX - b ? UINT64_MAX : a + b;
}
inline uint64_t saturating_multiply(uint64_t a, uint64_t b) {
  return b != 0 && a > UINT64_MAX / b ? UINT64_MAX : a * b;
}

}  // namespace xce

#endif  // XCE_MODEL_TYPES_SATURATING_H_
