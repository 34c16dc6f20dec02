// The numbers in a host list's brackets, where "7" and "07" differ. PURE.
#ifndef XCE_MODEL_TYPES_NUMERALS_H_
#define XCE_MODEL_TYPES_NUMERALS_H_

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <vector>

namespace xce {

inline constexpr size_t kMostDigits = 18;

// The position of a string of digits in the order 0, ..., 9, 00, ..., 99, 000, ...
using Numeral = uint64_t;

struct NumeralSpan {
  Numeral first = 0, last = 0;
};

// `number` must fit into `digits` digits, of which there are 1 to kMostDigits.
Numeral numeral_of(uint64_t number, size_t digits);
std::string numeral_text(Numeral numeral);
// The numbers from `first` to `last`, padded with zeros to at least `digits` digits.
std::vector<NumeralSpan> spans_of(uint64_t first, uint64_t last, size_t digits);

class NumeralSet {
 public:
  bool contains(Numeral numeral) const;
  // Appends the parts of `span` that the set did not contain to `fresh`, which may be null.
  void add(NumeralSpan span, std::vector<NumeralSpan>* fresh);

 private:
  std::map<Numeral, Numeral> spans_;  // first by last; they do not overlap
};

}  // namespace xce

#endif  // XCE_MODEL_TYPES_NUMERALS_H_
