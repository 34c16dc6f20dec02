#include "common/base/json_parse.h"

#include <nlohmann/json.hpp>

namespace xce {

template <typename Value>
Value parse_json(std::string_view text) {
  return Value::parse(text);
}

template <typename Value>
Value try_parse_json(std::string_view text) {
  return Value::parse(text, nullptr, /*allow_exceptions=*/false);
}

template nlohmann::json parse_json(std::string_view);
template nlohmann::ordered_json parse_json(std::string_view);
template nlohmann::json try_parse_json(std::string_view);
template nlohmann::ordered_json try_parse_json(std::string_view);

}  // namespace xce
