#include "slurm/json/table.h"

#include <algorithm>
#include <cmath>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"

namespace xce::slurm::json {
namespace {

bool is_in_versions(Versions versions, int version) {
  return versions.first <= version && version <= versions.last;
}

JsonRequest type_schema(const char* type) { return JsonRequest::object({{"type", type}}); }

JsonRequest list_schema(JsonRequest items) {
  JsonRequest list = type_schema("array");
  list["items"] = std::move(items);
  return list;
}

JsonRequest reference_to(const std::string& name) {
  return JsonRequest::object({{"$ref", "#/components/schemas/" + name}});
}

JsonRequest wrapped_schema(const char* name, Kind kind, int version, JsonRequest* named) {
  JsonRequest object = type_schema("object");
  object["properties"]["set"] = type_schema("boolean");
  object["properties"]["infinite"] = type_schema("boolean");
  object["properties"]["number"] = schema_of({kind}, version, named);
  (*named)[name] = std::move(object);
  return reference_to(name);
}

// The position of the quote that ends the string at `open`.
size_t end_of_string(std::string_view text, size_t open) {
  size_t at = open + 1;
  while (at < text.size() && text[at] != '"') at += text[at] == '\\' ? 2 : 1;
  return at;
}

}  // namespace

std::string version_name(int version) { return absl::StrCat("v0.0.", version); }

std::optional<int> find_version(std::string_view name) {
  for (int version = kFirstVersion; version <= kLastVersion; ++version) {
    if (name == version_name(version)) return version;
  }
  return std::nullopt;
}

void Writer::text(std::string_view value) {
  const auto is_plain = [](char c) { return c >= ' ' && c <= '~' && c != '"' && c != '\\'; };
  if (std::all_of(value.begin(), value.end(), is_plain)) {
    json.append(1, '"').append(value).push_back('"');
  } else {
    json += json_text(Json(std::string(value)));
  }
}

void Writer::texts(const std::vector<std::string>& values) {
  json += '[';
  for (const std::string& value : values) {
    separate();
    text(value);
  }
  json += ']';
}

void Writer::flag(std::string_view value) {
  json += '[';
  if (!value.empty()) text(value);
  json += ']';
}

void Writer::integer(int64_t value) { absl::StrAppend(&json, value); }

void Writer::number(double value) {
  // JSON has no infinity.
  json += JsonRequest(std::isfinite(value) ? value : std::numeric_limits<double>::max()).dump();
}

void Writer::boolean(bool value) { json += value ? "true" : "false"; }

void Writer::optional(Optional value) {
  const bool infinite = value == kInfinite;
  const bool set = value.has_value() && !infinite;
  absl::StrAppend(&json, R"({"set":)", set ? "true" : "false", R"(,"infinite":)",
                  infinite ? "true" : "false", R"(,"number":)", set ? *value : 0, "}");
}

void Writer::optional_number(std::optional<double> value) {
  if (!value || !std::isfinite(*value)) {
    absl::StrAppend(&json, R"({"set":false,"infinite":)", value ? "true" : "false",
                    R"(,"number":0.0})");
    return;
  }
  json += R"({"set":true,"infinite":false,"number":)";
  number(*value);
  json += '}';
}

void Writer::separate() {
  if (!json.empty() && json.back() != '[') json += ',';
}

JsonRequest schema_of(const Shape& shape, int version, JsonRequest* named) {
  const auto object = [&] {
    return shape.of == nullptr ? type_schema("object") : shape.of->schema(version, named);
  };
  switch (shape.kind) {
    case Kind::kText: return type_schema("string");
    case Kind::kTexts: return list_schema(type_schema("string"));
    case Kind::kInteger: return JsonRequest::object({{"type", "integer"}, {"format", "int64"}});
    case Kind::kNumber: return type_schema("number");
    case Kind::kBoolean: return type_schema("boolean");
    case Kind::kOptional: return wrapped_schema("optional_integer", Kind::kInteger, version, named);
    case Kind::kOptionalNumber:
      return wrapped_schema("optional_number", Kind::kNumber, version, named);
    case Kind::kObject: return object();
    case Kind::kList: return list_schema(object());
    case Kind::kObjectOrNull: break;
  }
  JsonRequest nullable = type_schema("object");
  nullable["nullable"] = true;
  nullable["allOf"].push_back(object());
  return nullable;
}

JsonRequest TableBase::schema(int version, JsonRequest* named) const {
  const std::string name = absl::StrCat(version_name(version), "_", name_);
  if (named->contains(name)) return reference_to(name);
  JsonRequest whole = type_schema("object");
  for (const Entry& entry : entries_) {
    if (!is_in_versions(entry.versions, version)) continue;
    JsonRequest* at = &whole;
    for (const absl::string_view part : absl::StrSplit(entry.path, '/')) {
      (*at)["type"] = "object";
      at = &(*at)["properties"][std::string(part)];
    }
    *at = schema_of(entry.shape, version, named);
  }
  (*named)[name] = std::move(whole);
  return reference_to(name);
}

void TableBase::add(const char* paths, const Shape& shape, Versions versions, size_t key) {
  for (const absl::string_view path : absl::StrSplit(paths, ' ')) {
    entries_.push_back({std::string(path), shape, versions, key});
  }
}

void TableBase::finish() {
  // The keys of an inner object become neighbors.
  std::stable_sort(entries_.begin(), entries_.end(),
                   [](const Entry& a, const Entry& b) { return a.path < b.path; });
  for (int version = kFirstVersion; version <= kLastVersion; ++version) {
    layouts_.at(version - kFirstVersion) = lay_out(version);
  }
}

TableBase::Layout TableBase::lay_out(int version) const {
  Layout out;
  std::string text = "{";
  std::vector<std::string> open;  // the objects around the previous key
  const char* comma = "";
  for (const Entry& entry : entries_) {
    if (!is_in_versions(entry.versions, version)) continue;
    std::vector<std::string> parts = absl::StrSplit(entry.path, '/');
    const std::string leaf = std::move(parts.back());
    parts.pop_back();
    const auto differ = std::mismatch(open.begin(), open.end(), parts.begin(), parts.end());
    text.append(open.end() - differ.first, '}').append(std::exchange(comma, ","));
    for (auto part = differ.second; part != parts.end(); ++part) text += "\"" + *part + "\":{";
    text += "\"" + leaf + "\":";
    open = std::move(parts);
    if (entry.shape.constant != nullptr) {
      text += entry.shape.constant;
    } else {
      out.pieces.emplace_back(std::exchange(text, ""), entry.key);
    }
  }
  out.end = text.append(open.size() + 1, '}');
  return out;
}

std::string indented(std::string_view compact, size_t* open) {
  std::string out;
  size_t own_depth = 0;
  size_t& depth = open != nullptr ? *open : own_depth;
  const auto new_line = [&] { out.append(1, '\n').append(2 * depth, ' '); };
  for (size_t at = 0; at < compact.size(); ++at) {
    const char c = compact[at];
    const std::string_view pair = compact.substr(at, 2);
    if (c == '"' || pair == "[]" || pair == "{}") {
      const size_t last = c == '"' ? end_of_string(compact, at) : at + 1;
      out += compact.substr(at, last + 1 - at);
      at = last;
      continue;
    }
    if (c == ']' || c == '}') {
      --depth;
      new_line();
    }
    out += c;
    if (c == ':') out += ' ';
    if (c == '[' || c == '{') ++depth;
    if (c == '[' || c == '{' || c == ',') new_line();
  }
  return out;
}

}  // namespace xce::slurm::json
