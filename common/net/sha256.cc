#include "common/net/sha256.h"

#include <cstddef>
#include <string>

namespace xce::net {
namespace {

using HashWords = std::array<uint32_t, 8>;

constexpr size_t kBlockBytes = 64;
constexpr size_t kLengthBytes = 8;

// The fractions of the square roots of the first primes, and those of their cube roots.
constexpr HashWords kInitialHash = {0x6a09e667, 0xbb67ae85, 0x3c6ef372, 0xa54ff53a,
                                    0x510e527f, 0x9b05688c, 0x1f83d9ab, 0x5be0cd19};
constexpr std::array<uint32_t, 64> kRoundConstants = {
    0x428a2f98, 0x71374491, 0xb5c0fbcf, 0xe9b5dba5, 0x3956c25b, 0x59f111f1, 0x923f82a4, 0xab1c5ed5,
    0xd807aa98, 0x12835b01, 0x243185be, 0x550c7dc3, 0x72be5d74, 0x80deb1fe, 0x9bdc06a7, 0xc19bf174,
    0xe49b69c1, 0xefbe4786, 0x0fc19dc6, 0x240ca1cc, 0x2de92c6f, 0x4a7484aa, 0x5cb0a9dc, 0x76f988da,
    0x983e5152, 0xa831c66d, 0xb00327c8, 0xbf597fc7, 0xc6e00bf3, 0xd5a79147, 0x06ca6351, 0x14292967,
    0x27b70a85, 0x2e1b2138, 0x4d2c6dfc, 0x53380d13, 0x650a7354, 0x766a0abb, 0x81c2c92e, 0x92722c85,
    0xa2bfe8a1, 0xa81a664b, 0xc24b8b70, 0xc76c51a3, 0xd192e819, 0xd6990624, 0xf40e3585, 0x106aa070,
    0x19a4c116, 0x1e376c08, 0x2748774c, 0x34b0bcb5, 0x391c0cb3, 0x4ed8aa4a, 0x5b9cca4f, 0x682e6ff3,
    0x748f82ee, 0x78a5636f, 0x84c87814, 0x8cc70208, 0x90befffa, 0xa4506ceb, 0xbef9a3f7, 0xc67178f2};

uint32_t rotate_right(uint32_t word, unsigned bits) { return word >> bits | word << (32 - bits); }

std::array<uint32_t, 64> message_schedule(std::string_view block) {
  std::array<uint32_t, 64> words{};
  for (size_t i = 0; i < kBlockBytes; ++i)
    words[i / 4] = words[i / 4] << 8 | static_cast<uint8_t>(block[i]);
  for (size_t i = kBlockBytes / 4; i < words.size(); ++i) {
    const uint32_t early = words[i - 15];
    const uint32_t late = words[i - 2];
    words[i] = words[i - 16] + (rotate_right(early, 7) ^ rotate_right(early, 18) ^ early >> 3) +
               words[i - 7] + (rotate_right(late, 17) ^ rotate_right(late, 19) ^ late >> 10);
  }
  return words;
}

// Adds the whole blocks of `bytes` to the hash, and returns the rest.
std::string_view add_blocks(std::string_view bytes, HashWords* hash) {
  for (; bytes.size() >= kBlockBytes; bytes.remove_prefix(kBlockBytes)) {
    const std::array<uint32_t, 64> words = message_schedule(bytes);
    HashWords state = *hash;
    for (size_t i = 0; i < words.size(); ++i) {
      const auto [a, b, c, d, e, f, g, h] = state;
      const uint32_t first = h + (rotate_right(e, 6) ^ rotate_right(e, 11) ^ rotate_right(e, 25)) +
                             ((e & f) ^ (~e & g)) + kRoundConstants[i] + words[i];
      const uint32_t second = (rotate_right(a, 2) ^ rotate_right(a, 13) ^ rotate_right(a, 22)) +
                              ((a & b) ^ (a & c) ^ (b & c));
      state = {first + second, a, b, c, d + first, e, f, g};
    }
    for (size_t i = 0; i < state.size(); ++i) (*hash)[i] += state[i];
  }
  return bytes;
}

}  // namespace

std::array<uint8_t, 32> portable_sha256(std::string_view bytes) {
  HashWords hash = kInitialHash;
  std::string tail(add_blocks(bytes, &hash));
  tail += '\x80';
  tail.resize((tail.size() + kLengthBytes <= kBlockBytes ? 1 : 2) * kBlockBytes);
  const uint64_t bits = uint64_t{bytes.size()} * 8;
  for (size_t i = 0; i < kLengthBytes; ++i)
    tail[tail.size() - 1 - i] = static_cast<char>(bits >> (8 * i));
  add_blocks(tail, &hash);
  std::array<uint8_t, 32> out{};
  for (size_t i = 0; i < out.size(); ++i)
    out[i] = static_cast<uint8_t>(hash[i / 4] >> (24 - 8 * (i % 4)));
  return out;
}

}  // namespace xce::net
