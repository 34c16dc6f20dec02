// Tests of nested fields, for the code that generate_releases.py writes. PURE.
#ifndef XCE_MODEL_TYPES_FIELD_TESTS_H_
#define XCE_MODEL_TYPES_FIELD_TESTS_H_

#include <algorithm>
#include <memory>
#include <type_traits>
#include <vector>

#include "model/types/rare.h"

namespace xce::field_tests {

template <typename T>
bool is_set(const T& value) {
  if constexpr (std::is_scalar_v<T>)
    return value != T();
  else
    return !value.empty();
}

// Whether the struct in a member, or any struct of a list, passes the test.
template <typename T, typename Test>
bool any_in(const T& member, const Test& test) {
  return test(member);
}

template <typename T, typename Test>
bool any_in(const std::vector<T>& member, const Test& test) {
  return std::any_of(member.begin(), member.end(), test);
}

template <typename T, typename Test>
bool any_in(const std::shared_ptr<T>& member, const Test& test) {
  return member != nullptr && test(*member);
}

template <typename T, typename Test>
bool any_in(const Rare<T>& member, const Test& test) {
  return !member.empty() && any_in(member.get(), test);
}

}  // namespace xce::field_tests

#endif  // XCE_MODEL_TYPES_FIELD_TESTS_H_
