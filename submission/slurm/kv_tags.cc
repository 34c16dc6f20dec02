#include "submission/slurm/kv_tags.h"

#include <cstddef>
#include <nlohmann/json.hpp>

#include "absl/strings/str_cat.h"
#include "common/base/json_parse.h"
#include "model/tags/tags.h"

namespace xce::slurm {
namespace {

constexpr size_t kMaxKvBytes = 64 << 10;

// The bound on keys also bounds the depth.
void add_kv_leaves(const std::string& key, const nlohmann::json& value,
                   std::vector<std::string>* tags) {
  if (value.is_primitive() || value.empty() || key.size() > kMaxTagKeyBytes) {
    const std::string text = value.is_string()                         ? value.get<std::string>()
                             : value.is_number() || value.is_boolean() ? value.dump()
                                                                       : "";
    tags->push_back(absl::StrCat(key, "=", text));
    return;
  }
  for (const auto& member : value.items()) {
    add_kv_leaves(absl::StrCat(key, ".", member.key()), member.value(), tags);
  }
}

}  // namespace

absl::StatusOr<std::vector<std::string>> tags_of_kv(const std::string& json) {
  std::vector<std::string> tags;
  if (json.empty()) return tags;
  if (json.size() > kMaxKvBytes) {
    return absl::InvalidArgumentError(absl::StrCat("it can have at most ", kMaxKvBytes, " bytes"));
  }
  const auto document = try_parse_json<nlohmann::json>(json);
  if (!document.is_object()) {
    return absl::InvalidArgumentError(R"(it must be a JSON object, such as '{"run":"rna7"}')");
  }
  for (const auto& member : document.items()) add_kv_leaves(member.key(), member.value(), &tags);
  if (const CodedText why = check_tags(tags); !why.empty()) {
    return absl::InvalidArgumentError(why.text());
  }
  return tags;
}

}  // namespace xce::slurm
