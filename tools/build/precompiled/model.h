// What every C++ unit of the development build starts with. See development.bzl.
//
// Nothing calls the functions below. They instantiate the templates that most units need, so that
// those are compiled once, with optimization.
#ifndef XCE_TOOLS_BUILD_PRECOMPILED_MODEL_H_
#define XCE_TOOLS_BUILD_PRECOMPILED_MODEL_H_

#include <capnp/message.h>
#include <spdlog/spdlog.h>

#include <nlohmann/json.hpp>

#include "model/codes/code.h"
#include "model/schema/client.capnp.h"
#include "model/types/fields.h"
#include "tools/build/precompiled.h"

namespace xce_precompiled {

template <typename T>
void use_value() {
  T value{};
  T copy = value;
  T moved = std::move(copy);
  copy = value;
  value = std::move(moved);
}

template <typename T>
void use_vector() {
  use_value<std::vector<T>>();
  std::vector<T> values = {T{}};
  values.push_back(values.back());
  values.push_back(T{});
  values.emplace_back();
  values.reserve(values.size());
  if (values.empty()) values.resize(1);
  for (T& value : values) value = values[0];
  for (const T& value : std::as_const(values)) values.front() = value;
  values.erase(values.begin(), values.end());
  values.clear();
}

template <typename Key, typename Value>
void use_map() {
  use_value<std::map<Key, Value>>();
  std::map<Key, Value> map;
  const Key key{};
  map[key] = map[Key{}];
  for (const auto& entry : std::as_const(map))
    map.at(key) = std::as_const(map).find(entry.first)->second;
  if (map.count(key) != 0) map.erase(map.find(key));
  map.erase(key);
}

template <typename T>
void use_scalar() {
  use_vector<T>();
  use_map<std::string, T>();
  use_value<std::set<T>>();
  use_value<std::optional<T>>();
  use_value<absl::StatusOr<T>>();
  absl::StatusOr<T> value = absl::UnknownError("");
  value = absl::StatusOr<T>(T{});
  std::vector<T> values = {*std::optional<T>(T{})};
  std::sort(values.begin(), values.end());
  std::vector<T> more;
  more.insert(more.end(), values.begin(), values.end());
  more.erase(std::find(more.begin(), more.end(), *value));
  std::set<T> set(values.begin(), values.end());
  set.insert(*value);
  set.insert(T{});
  if (set.count(*value) != 0) set.erase(*set.find(*value));
}

template <typename Json>
void use_json(const Json& in, const std::string& key) {
  use_value<Json>();
  Json out = {key, 1, 1U, 1L, 1UL, 1.0, true, nullptr, std::string(), std::vector{key}, in};
  out[key] = Json::array();
  out[""] = Json::object();
  out.push_back(in[key]);
  out.push_back(Json(in.dump()));
  out.erase(key);
  out.update(in.at(key));
  out = in.contains(key) && in == out && in.find(key) != in.end();
  for (const auto& item : in.items()) out[item.key()] = item.value();
  for (Json& item : out) item = in.template get<std::string>();
  out = {in.template get<int64_t>(), in.template get<uint64_t>(), in.template get<double>(),
         in.template get<bool>()};
}

inline std::vector<absl::string_view> use_all(const std::string& text) {
#define XCE_USE_VALUE(Struct, FIELDS) use_value<xce::Struct>();
  XCE_LISTED_STRUCTS(XCE_USE_VALUE)
#undef XCE_USE_VALUE
  use_value<xce::Op>();
  use_value<xce::Push>();
  use_vector<xce::Event>();
  use_vector<xce::Host>();
  use_vector<xce::Job>();
  use_scalar<std::string>();
  use_scalar<int>();
  use_scalar<uint32_t>();
  use_scalar<int64_t>();
  use_scalar<uint64_t>();
  const std::vector<std::string> parts = absl::StrSplit(text, ',');
  use_json(nlohmann::json(), absl::StrJoin(parts, ""));
  use_json(nlohmann::ordered_json(), text);
  return absl::StrSplit(text, ',', absl::SkipEmpty());
}

}  // namespace xce_precompiled

#endif  // XCE_TOOLS_BUILD_PRECOMPILED_MODEL_H_
