#include "model/types/numerals.h"

#include <algorithm>
#include <array>

namespace xce {
namespace {

// By number of digits: the numeral that consists of that many zeros.
constexpr std::array<Numeral, kMostDigits + 2> kZeros = [] {
  std::array<Numeral, kMostDigits + 2> zeros{};
  for (size_t digits = 2; digits < zeros.size(); ++digits)
    zeros[digits] = 10 * zeros[digits - 1] + 10;
  return zeros;
}();

}  // namespace

Numeral numeral_of(uint64_t number, size_t digits) { return kZeros[digits] + number; }

std::string numeral_text(Numeral numeral) {
  size_t digits = 1;
  while (numeral >= kZeros[digits + 1]) ++digits;
  std::string text(digits, '0');
  for (uint64_t number = numeral - kZeros[digits]; number != 0; number /= 10)
    text[--digits] = static_cast<char>('0' + number % 10);
  return text;
}

std::vector<NumeralSpan> spans_of(uint64_t first, uint64_t last, size_t digits) {
  std::vector<NumeralSpan> spans;
  for (; first <= last; ++digits) {
    const uint64_t end = std::min(last + 1, kZeros[digits + 1] - kZeros[digits]);
    spans.push_back({numeral_of(first, digits), numeral_of(end - 1, digits)});
    first = end;
  }
  return spans;
}

bool NumeralSet::contains(Numeral numeral) const {
  const auto span = spans_.lower_bound(numeral);
  return span != spans_.end() && span->second <= numeral;
}

void NumeralSet::add(NumeralSpan span, std::vector<NumeralSpan>* fresh) {
  NumeralSpan merged = span;
  Numeral next = span.first;  // the first that may be fresh
  auto old = spans_.lower_bound(span.first);
  if (old != spans_.end() && old->second <= span.first && old->first >= span.last) return;
  for (; old != spans_.end() && old->second <= span.last; old = spans_.erase(old)) {
    const auto [last, first] = *old;
    if (fresh != nullptr && next < first) fresh->push_back({next, first - 1});
    next = last + 1;
    merged = {std::min(merged.first, first), std::max(merged.last, last)};
  }
  if (fresh != nullptr && next <= span.last) fresh->push_back({next, span.last});
  spans_.emplace_hint(old, merged.last, merged.first);
}

}  // namespace xce
