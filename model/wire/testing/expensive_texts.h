// Valid texts of the small languages that are expensive to evaluate. Each generator fills about the
// given number of bytes. The hosts that they speak of are named PREFIX1, PREFIX2 and so on.
#ifndef XCE_MODEL_WIRE_TESTING_EXPENSIVE_TEXTS_H_
#define XCE_MODEL_WIRE_TESTING_EXPENSIVE_TEXTS_H_

#include <cstddef>
#include <functional>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"

namespace xce::wire {

// Joins item(0), item(1) and so on, as many as fit but at least one.
inline std::string filled(size_t bytes, const char* separator,
                          const std::function<std::string(size_t)>& item) {
  std::string text = item(0);
  for (size_t i = 1;; ++i) {
    const std::string next = separator + item(i);
    if (text.size() + next.size() > bytes) return text;
    text += next;
  }
}

inline std::string repeated(size_t bytes, const char* separator, const std::string& item) {
  return filled(bytes, separator, [&item](size_t) { return item; });
}

inline std::vector<std::string> expensive_host_lists(size_t bytes, const std::string& prefix) {
  using absl::StrCat;
  const size_t third = (bytes - prefix.size()) / 3 - 3;
  const std::string same = repeated(third, ",", "1-20");
  const std::string shifted =
      filled(third, ",", [](size_t i) { return StrCat(1 + i % 10, "-", 20 - i % 7); });
  const std::string zeros =
      filled(third, ",", [](size_t i) { return std::string(1 + i % 18, '0'); });
  const auto list = [bytes](const std::function<std::string(size_t)>& item) {
    return filled(bytes, ",", item);
  };
  return {
      StrCat(prefix, "[", same, "]a[", same, "]b[", same, "]"),
      StrCat(prefix, "[", shifted, "][", shifted, "][", shifted, "]"),
      StrCat(prefix, "[", zeros, "][", zeros, "][", zeros, "]"),  // many readings of one name
      StrCat(prefix, "[", filled(3 * third, ",", [](size_t i) { return StrCat(1 + 2 * i); }), "]"),
      StrCat(std::string(bytes - 9, 'x'), "[1-10000]"),
      StrCat(prefix, "[1-10000]"),
      StrCat(prefix, "[0-999999999999999999][0-999999999999999999]"),
      repeated(bytes, ",", prefix + "[1-9999]"),
      list([&](size_t i) { return StrCat(prefix, "[", 1 + i, "-", 9999 - i % 999, "]"); }),
      list([&](size_t i) { return StrCat(prefix, "[", 1 + 3 * i, "-", 2 + 3 * i, "]"); }),
      list([&](size_t i) { return StrCat(prefix, 1 + i); }),
      list([&](size_t i) { return StrCat(prefix, "[1-999][", i % 10, ",", i / 10, "]"); }),
      // As many patterns as the primary accepts, each of which is tried for every host.
      list([&](size_t i) { return StrCat(prefix, "[1-99][0-9][0-9]x", i % 120); }),
  };
}

// The hosts have the feature "a", and one of "f0" to "f63".
inline std::vector<std::string> expensive_feature_rules(size_t bytes) {
  using absl::StrCat;
  const auto numbered = [](size_t i) { return StrCat("f", i); };
  const std::string ways = StrCat("[", filled(245, "|", numbered), "]");  // 64 of them
  const std::string pairs = "[a|a]&[a|a]&[a|a]&[a|a]&[a|a]&[a|a]";
  return {
      repeated(bytes, "&", "a"),
      repeated(bytes, "|", "z"),
      filled(bytes, "|", [](size_t i) { return StrCat("g", i); }),
      StrCat(repeated(bytes - ways.size() - 1, "&", "a"), "&", ways),
      StrCat(repeated(bytes - pairs.size() - 1, "&", "(z|a)"), "&", pairs),
      repeated(bytes, "&", std::string(15, '(') + "z|a" + std::string(15, ')')),
  };
}

inline std::vector<std::string> expensive_array_ranges(size_t bytes) {
  return {"0-99999", "0-4294967295:42950", repeated(bytes, ",", "0-99999"),
          filled(bytes, ",", [](size_t i) { return absl::StrCat(i * 7919 % 1000003); })};
}

// The limit is 256 bytes. The first two match one day in 28 years.
inline std::vector<std::string> expensive_calendars() {
  return {"59 23 29 2 */7", repeated(230, ",", "*") + " 23 29 2 */7", "0 0 31 2,4,6,9,11,12 *"};
}

// Tasks per host, as a worker gets them.
inline std::vector<std::string> expensive_task_counts(size_t bytes) {
  return {"16384,1(x9999)", "100(x10000)", repeated(bytes, ",", "0(x1000000)"),
          filled(bytes, ",", [](size_t i) { return absl::StrCat(1 + i % 9); })};
}

inline std::vector<std::string> expensive_bindings(size_t bytes) {
  return {"map_cpu:" + repeated(bytes, ",", "0*1000"), "map_gpu:" + repeated(bytes, ",", "1"),
          "mask_cpu:0x" + std::string(bytes, 'f') + "*1000"};
}

}  // namespace xce::wire

#endif  // XCE_MODEL_WIRE_TESTING_EXPENSIVE_TEXTS_H_
