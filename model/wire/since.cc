#include "model/wire/since.h"

#include <capnp/message.h>

#include <algorithm>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "model/wire/codec.h"

namespace xce::wire {
namespace {

constexpr uint64_t kSince = 0xc2e5b3a1f4d60789;  // the id of the annotation

ClusterVersion version_in(capnp::List<capnp::schema::Annotation>::Reader annotations) {
  return version_of(absl::StrCat(since(annotations), ".0"));
}

ClusterVersion newest_of(const capnp::DynamicValue::Reader& value) {
  ClusterVersion newest = 0;
  switch (value.getType()) {
    case capnp::DynamicValue::STRUCT: return newest_in(value.as<capnp::DynamicStruct>());
    case capnp::DynamicValue::LIST:
      for (const auto item : value.as<capnp::DynamicList>())
        newest = std::max(newest, newest_of(item));
      return newest;
    case capnp::DynamicValue::ENUM:
      KJ_IF_MAYBE (enumerant, value.as<capnp::DynamicEnum>().getEnumerant())
        newest = version_in(enumerant->getProto().getAnnotations());
      return newest;
    default: return newest;
  }
}

std::string feature_name(kj::StringPtr camel_case) {
  std::string name;
  for (const char c : camel_case) {
    if (absl::ascii_isupper(c)) name += '_';
    name += absl::ascii_tolower(c);
  }
  return name;
}

// `inherited`: the version of the field that holds the value. The members of a struct are as new as
// the struct, and name the option more precisely.
std::optional<NewerFeature> first_newer_in(const capnp::DynamicValue::Reader& value,
                                           kj::StringPtr name, ClusterVersion inherited,
                                           ClusterVersion version) {
  switch (value.getType()) {
    case capnp::DynamicValue::STRUCT: {
      const auto message = value.as<capnp::DynamicStruct>();
      for (const auto field : message.getSchema().getFields()) {
        const auto proto = field.getProto();
        const bool chosen = proto.getDiscriminantValue() != capnp::schema::Field::NO_DISCRIMINANT;
        if (!message.has(field, chosen ? capnp::HasMode::NON_NULL : capnp::HasMode::NON_DEFAULT))
          continue;
        const ClusterVersion needed = std::max(inherited, version_in(proto.getAnnotations()));
        if (chosen && needed > version) return NewerFeature{feature_name(proto.getName()), needed};
        if (auto newer = first_newer_in(message.get(field), proto.getName(), needed, version))
          return newer;
      }
      return std::nullopt;
    }
    case capnp::DynamicValue::LIST:
      for (const auto item : value.as<capnp::DynamicList>())
        if (auto newer = first_newer_in(item, name, inherited, version)) return newer;
      return std::nullopt;
    case capnp::DynamicValue::TEXT:
      if (value.as<capnp::Text>().size() == 0) return std::nullopt;
      break;
    case capnp::DynamicValue::ENUM:
      KJ_IF_MAYBE (enumerant, value.as<capnp::DynamicEnum>().getEnumerant()) {
        const auto proto = enumerant->getProto();
        if (const ClusterVersion needed = version_in(proto.getAnnotations()); needed > version)
          return NewerFeature{feature_name(proto.getName()), needed};
      }
      break;
    default: break;
  }
  if (inherited <= version) return std::nullopt;
  return NewerFeature{feature_name(name), inherited};
}

}  // namespace

std::string since(capnp::List<capnp::schema::Annotation>::Reader annotations) {
  for (const auto annotation : annotations)
    if (annotation.getId() == kSince) return annotation.getValue().getText().cStr();
  return "";
}

ClusterVersion newest_in(capnp::DynamicStruct::Reader message) {
  ClusterVersion newest = 0;
  const auto look_at = [&](capnp::StructSchema::Field field) {
    newest = std::max(
        {newest, version_in(field.getProto().getAnnotations()), newest_of(message.get(field))});
  };
  for (const auto field : message.getSchema().getNonUnionFields()) {
    if (!message.has(field, capnp::HasMode::NON_DEFAULT)) continue;
    // Some structs are written even if they hold only defaults.
    const bool is_empty = field.getType().isStruct() &&
                          !first_newer_in(message.get(field), "", /*inherited=*/1, /*version=*/0);
    if (!is_empty) look_at(field);
  }
  KJ_IF_MAYBE (field, message.which()) look_at(*field);
  return newest;
}

ClusterVersion version_needed(const xce::Op& op) {
  capnp::MallocMessageBuilder message;
  const auto root = message.initRoot<Op>();
  write_op(op, root);
  return newest_in(root.asReader());
}

std::optional<NewerFeature> first_newer(capnp::DynamicStruct::Reader message,
                                        ClusterVersion version) {
  return first_newer_in(message, "", 0, version);
}

xce::Op without_newer(const xce::Op& op, ClusterVersion version) {
  capnp::MallocMessageBuilder message;
  auto root = message.initRoot<Op>();
  write_op(op, root);
  clear_newer(root, version);
  return read_op(root.asReader());
}

void clear_newer(capnp::DynamicStruct::Builder message, ClusterVersion version) {
  const auto look_in = [version](capnp::DynamicValue::Builder value) {
    if (value.getType() == capnp::DynamicValue::STRUCT)
      clear_newer(value.as<capnp::DynamicStruct>(), version);
    if (value.getType() != capnp::DynamicValue::LIST) return;
    auto list = value.as<capnp::DynamicList>();
    for (unsigned i = 0; i < list.size(); ++i)
      if (auto item = list[i]; item.getType() == capnp::DynamicValue::STRUCT)
        clear_newer(item.as<capnp::DynamicStruct>(), version);
  };
  for (const auto field : message.getSchema().getNonUnionFields()) {
    if (!message.has(field)) continue;
    if (version_in(field.getProto().getAnnotations()) > version)
      message.clear(field);
    else
      look_in(message.get(field));
  }
  KJ_IF_MAYBE (field, message.which()) look_in(message.get(*field));
}

void copy_newer(capnp::DynamicStruct::Reader from, ClusterVersion version,
                capnp::DynamicStruct::Builder to) {
  for (const auto field : from.getSchema().getNonUnionFields()) {
    if (!from.has(field)) continue;
    if (version_in(field.getProto().getAnnotations()) > version) {
      to.set(field, from.get(field));
    } else if (field.getType().isStruct()) {
      copy_newer(from.get(field).as<capnp::DynamicStruct>(), version,
                 to.get(field).as<capnp::DynamicStruct>());
    }
  }
}

}  // namespace xce::wire
