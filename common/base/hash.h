// Hashes that are the same on every machine and in every version. None is meant against an
// adversary. PURE.
#ifndef XCE_COMMON_BASE_HASH_H_
#define XCE_COMMON_BASE_HASH_H_

#include <cstdint>
#include <string_view>
#include <tuple>

namespace xce {

// 64-bit FNV-1a; going on from `seed`, the hash of what came before. Never 0.
constexpr uint64_t fnv1a(std::string_view bytes, uint64_t seed = 0xcbf29ce484222325u) {
  for (const char c : bytes) seed = (seed ^ static_cast<unsigned char>(c)) * 0x100000001b3u;
  return seed == 0 ? 1 : seed;
}

// Two independent 64-bit multiplicative hashes of the same words.
struct Hash128 {
  uint64_t a = 0, b = 0;  // both 0: of nothing

  void add(uint64_t word) {
    a = mix(a ^ word, 0x9e3779b97f4a7c15u);
    b = mix(b + word, 0xc2b2ae3d27d4eb4fu);
  }
  void add(std::string_view bytes) {
    add(~uint64_t{bytes.size()});
    for (size_t at = 0; at < bytes.size(); at += 8) {
      uint64_t word = 0;
      for (const char c : bytes.substr(at, 8)) word = word << 8 | static_cast<unsigned char>(c);
      add(word);
    }
  }

  friend bool operator<(const Hash128& x, const Hash128& y) {
    return std::tie(x.a, x.b) < std::tie(y.a, y.b);
  }
  friend bool operator==(const Hash128& x, const Hash128& y) { return x.a == y.a && x.b == y.b; }

 private:
  static uint64_t mix(uint64_t value, uint64_t factor) {
    value *= factor;
    value ^= value >> 32;
    value *= factor;
    return value ^ value >> 29;
  }
};
inline Hash128 hash128(std::string_view bytes) {
  Hash128 hash;
  hash.add(bytes);
  return hash;
}

}  // namespace xce

#endif  // XCE_COMMON_BASE_HASH_H_
