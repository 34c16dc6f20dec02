#include "model/json/object_text.h"

#include <algorithm>
#include <cstdint>

#include "absl/strings/str_cat.h"

namespace xce {

void ObjectText::begin_member(std::string_view name) {
  out_->append(has_members_ ? ",\"" : "{\"", 2).append(name).append("\":", 2);
  has_members_ = true;
}

void ObjectText::add_verbatim(std::string_view name, std::string_view text) {
  begin_member(name);
  out_->append(text);
}

void ObjectText::add_string(std::string_view name, const std::string& value) {
  const auto needs_no_escape = [](char c) { return c >= ' ' && c <= '~' && c != '"' && c != '\\'; };
  if (!std::all_of(value.begin(), value.end(), needs_no_escape))
    return add_verbatim(name, json_text(value));
  begin_member(name);
  out_->append(1, '"').append(value).append(1, '"');
}

// The library sets up a serializer for each call, which costs more than a simple value does.
void ObjectText::add(std::string_view name, const Json& value) {
  if (value.is_null()) return add_verbatim(name, "null");
  if (value.is_boolean()) return add_verbatim(name, value.get<bool>() ? "true" : "false");
  if (value.is_string()) return add_string(name, value.get_ref<const std::string&>());
  if (value.is_structured() && value.empty())
    return add_verbatim(name, value.is_array() ? "[]" : "{}");
  if (!value.is_number_integer()) return add_verbatim(name, json_text(value));
  begin_member(name);
  if (value.is_number_unsigned())
    absl::StrAppend(out_, value.get<uint64_t>());
  else
    absl::StrAppend(out_, value.get<int64_t>());
}

void ObjectText::close() { out_->append(has_members_ ? "}" : "{}"); }

}  // namespace xce
