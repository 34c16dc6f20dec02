// Writes the members of one JSON object straight into a text. For long lists, a tree of every
// member would cost several times as much. PURE.
#ifndef XCE_MODEL_JSON_OBJECT_TEXT_H_
#define XCE_MODEL_JSON_OBJECT_TEXT_H_

#include <string>
#include <string_view>

#include "model/json/json.h"

namespace xce {

// The result equals json_text() of the same object. Names must need no escapes.
class ObjectText {
 public:
  // Appends to `*out`, which must outlive this object.
  explicit ObjectText(std::string* out) : out_(out) {}

  void add(std::string_view name, const Json& value);
  void add_string(std::string_view name, const std::string& value);
  // `text` is already JSON.
  void add_verbatim(std::string_view name, std::string_view text);
  void close();

 private:
  void begin_member(std::string_view name);

  std::string* out_;
  bool has_members_ = false;
};

inline void append(ObjectText* to, std::string_view name, const Json& value) {
  to->add(name, value);
}

}  // namespace xce

#endif  // XCE_MODEL_JSON_OBJECT_TEXT_H_
