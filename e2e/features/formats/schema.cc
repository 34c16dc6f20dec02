#include "e2e/features/formats/schema.h"

#include <capnp/schema.h>

#include <set>

#include "absl/strings/str_cat.h"
#include "model/schema/client.capnp.h"
#include "model/schema/log.capnp.h"
#include "model/schema/peer.capnp.h"
#include "model/schema/snapshot.capnp.h"
#include "model/wire/since.h"

namespace xce::formats {
namespace {

class Lister {
 public:
  void add(capnp::Schema schema) {
    if (!seen_.insert(schema.getProto().getId()).second) return;
    const std::string name = name_of(schema);
    if (schema.getProto().isEnum()) {
      for (const auto each : schema.asEnum().getEnumerants())
        put(absl::StrCat(name, ".", each.getProto().getName().cStr(), " = ", each.getOrdinal()),
            each.getProto().getAnnotations());
      return;
    }
    for (const auto field : schema.asStruct().getFields()) {
      const auto proto = field.getProto();
      std::string line = absl::StrCat(name, ".", proto.getName().cStr(), ": ");
      if (proto.isSlot())
        absl::StrAppend(&line, word_for(field.getType()), " at ", proto.getSlot().getOffset());
      else
        absl::StrAppend(&line, word_for(field.getType()));
      if (proto.getDiscriminantValue() != capnp::schema::Field::NO_DISCRIMINANT)
        absl::StrAppend(&line, " if ", proto.getDiscriminantValue());
      put(std::move(line), proto.getAnnotations());
    }
  }
  std::map<std::string, std::string> take() { return std::move(lines_); }

 private:
  // "client.capnp:JobSpec", wherever the file lies.
  static std::string name_of(capnp::Schema schema) {
    const std::string path = schema.getProto().getDisplayName().cStr();
    return path.substr(path.rfind('/') + 1);
  }
  std::string word_for(capnp::Type type) {
    if (type.isList()) return absl::StrCat("list of ", word_for(type.asList().getElementType()));
    if (type.isStruct()) return named(type.asStruct());
    if (type.isEnum()) return named(type.asEnum());
    return kj::str(type.which()).cStr();
  }
  std::string named(capnp::Schema schema) {
    add(schema);
    return name_of(schema);
  }
  void put(std::string line, capnp::List<capnp::schema::Annotation>::Reader annotations) {
    lines_[std::move(line)] = wire::since(annotations);
  }

  std::set<uint64_t> seen_;
  std::map<std::string, std::string> lines_;
};

}  // namespace

std::map<std::string, std::string> schema_lines() {
  Lister lister;
  lister.add(capnp::Schema::from<wire::Request>());
  lister.add(capnp::Schema::from<wire::ServerMessage>());
  lister.add(capnp::Schema::from<wire::Entry>());
  lister.add(capnp::Schema::from<wire::PeerMessage>());
  lister.add(capnp::Schema::from<wire::StateRecord>());
  return lister.take();
}

}  // namespace xce::formats
