// Decodes, measures and cuts UTF-8. All functions accept invalid text. The state machine uses them,
// so their results must stay the same in every release. PURE.
#ifndef XCE_COMMON_BASE_UTF8_H_
#define XCE_COMMON_BASE_UTF8_H_

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

namespace xce::utf8 {

struct Character {
  uint32_t code_point = 0;
  size_t bytes = 0;  // 0: the text is empty, or does not start with a valid character
};

// Decodes the first character. Overlong forms and surrogates are invalid.
Character decode(std::string_view text);

bool is_valid(std::string_view text);

// C0, DEL and C1.
bool is_control(uint32_t code_point);

// Embeddings, overrides and isolates, which reorder the rest of a line.
bool is_bidi_override(uint32_t code_point);

size_t count_characters(std::string_view text);

std::string first_characters(std::string_view text, size_t count);

// Returns the longest prefix of at most `max_bytes` that splits no character.
std::string cut(std::string_view text, size_t max_bytes);

}  // namespace xce::utf8

#endif  // XCE_COMMON_BASE_UTF8_H_
