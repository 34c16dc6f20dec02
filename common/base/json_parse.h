// Parses JSON. Use these instead of nlohmann's parse(), which compiles the whole parser into each
// file that calls it. `Value` is nlohmann::json or nlohmann::ordered_json.
#ifndef XCE_COMMON_BASE_JSON_PARSE_H_
#define XCE_COMMON_BASE_JSON_PARSE_H_

#include <string_view>

namespace xce {

// Throws Value::exception if the text is invalid.
template <typename Value>
Value parse_json(std::string_view text);

// The result is_discarded() if the text is invalid.
template <typename Value>
Value try_parse_json(std::string_view text);

}  // namespace xce

#endif  // XCE_COMMON_BASE_JSON_PARSE_H_
