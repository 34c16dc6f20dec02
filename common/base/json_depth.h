// Limits the nesting of a JSON text before it is parsed. PURE.
//
// Use this instead of a callback of nlohmann's parser. With a callback, that parser searches a list
// again after each object in it, which takes quadratic time.
#ifndef XCE_COMMON_BASE_JSON_DEPTH_H_
#define XCE_COMMON_BASE_JSON_DEPTH_H_

#include <cstddef>
#include <string_view>

namespace xce {

// Whether more than `max_depth` lists and objects lie inside each other. The text may be invalid.
inline bool is_json_deeper_than(std::string_view text, int max_depth) {
  int depth = 0;
  bool in_string = false;
  for (size_t i = 0; i < text.size(); ++i) {
    const char c = text[i];
    if (c == '"') {
      in_string = !in_string;
    } else if (in_string) {
      if (c == '\\') ++i;
    } else if (c == '[' || c == '{') {
      if (++depth > max_depth) return true;
    } else if ((c == ']' || c == '}') && depth > 0) {
      --depth;
    }
  }
  return false;
}

}  // namespace xce

#endif  // XCE_COMMON_BASE_JSON_DEPTH_H_
