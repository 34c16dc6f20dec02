#include "model/wire/testing/fill.h"

#include <algorithm>
#include <string>

#include "model/types/coded_text.h"

namespace xce::wire {
namespace {

constexpr int kDeepest = 6;

// Of "Struct.field", or else of "field".
template <typename T>
const std::vector<T>* find(const std::map<std::string, std::vector<T>>& in,
                           const std::string& name) {
  auto it = in.find(name);
  if (it == in.end()) it = in.find(name.substr(name.rfind('.') + 1));
  return it == in.end() || it->second.empty() ? nullptr : &it->second;
}

// Of an item in a list, without what it points to.
size_t bytes_of(capnp::Type element) {
  if (element.isText()) return 16;
  if (!element.isStruct()) return 8;
  const auto node = element.asStruct().getProto().getStruct();
  return 8 * (size_t{node.getDataWordCount()} + node.getPointerCount());
}

std::string name_of(capnp::StructSchema::Field field) {
  return std::string(field.getContainingStruct().getShortDisplayName().cStr()) + "." +
         field.getProto().getName().cStr();
}

}  // namespace

const std::vector<uint64_t>* Filler::numbers_for(const std::string& name) const {
  return words_ == nullptr ? nullptr : find(words_->numbers, name);
}
const std::vector<std::string>* Filler::texts_for(const std::string& name) const {
  return words_ == nullptr ? nullptr : find(words_->texts, name);
}

size_t Filler::length(size_t most, size_t size) {
  size_t n = 0;
  switch (upto(8)) {
    case 0: n = 0; break;
    case 1: n = most; break;
    case 2: n = upto(most + 1); break;
    default: n = upto(most < 4 ? most + 1 : 4);
  }
  n = std::min(n, left_ / std::max<size_t>(size, 1));
  left_ -= n * size;
  return n;
}

std::string Filler::text() {
  std::string out(length(text_bytes_, 1), 'x');
  for (size_t i = 0; i < out.size() && i < 16; ++i) out[i] = static_cast<char>('a' + upto(26));
  return out;
}

capnp::DynamicValue::Reader Filler::number(capnp::Type type, uint64_t bits) {
  switch (type.which()) {
    case capnp::schema::Type::BOOL: return bits % 2 == 1;
    case capnp::schema::Type::INT8: return static_cast<int8_t>(bits);
    case capnp::schema::Type::INT16: return static_cast<int16_t>(bits);
    case capnp::schema::Type::INT32: return static_cast<int32_t>(bits);
    case capnp::schema::Type::INT64: return static_cast<int64_t>(bits);
    case capnp::schema::Type::UINT8: return static_cast<uint8_t>(bits);
    case capnp::schema::Type::UINT16: return static_cast<uint16_t>(bits);
    case capnp::schema::Type::UINT32: return static_cast<uint32_t>(bits);
    case capnp::schema::Type::UINT64: return bits;
    case capnp::schema::Type::ENUM: {
      const auto enumerants = type.asEnum().getEnumerants();
      return capnp::DynamicEnum(enumerants[static_cast<unsigned>(bits % enumerants.size())]);
    }
    default: return capnp::VOID;
  }
}

// Numbers rise, are all the same, or are any.
void Filler::fill(capnp::DynamicList::Builder to, capnp::Type element, const std::string& name) {
  const auto* const numbers = numbers_for(name);
  const auto* const texts = texts_for(name);
  const uint64_t pattern = words_ == nullptr ? 3 : upto(4);
  uint64_t start = numbers == nullptr ? upto(3) : (*numbers)[upto(numbers->size())];
  for (unsigned i = 0; i < to.size(); ++i) {
    if (element.isStruct())
      fill(to[i].as<capnp::DynamicStruct>());
    else if (element.isText())
      to.set(i, capnp::Text::Reader(texts == nullptr ? text().c_str()
                                                     : (*texts)[upto(texts->size())].c_str()));
    else if (pattern < 3)
      to.set(i, number(element, pattern < 2 ? start++ : start));
    else
      to.set(i, number(element));
  }
}

void Filler::fill(capnp::DynamicStruct::Builder to, capnp::StructSchema::Field field) {
  const capnp::Type type = field.getType();
  const std::string name = name_of(field);
  const bool odd = words_ == nullptr || upto(odd_) == 0;
  const auto* const numbers = numbers_for(name);
  const auto* const texts = texts_for(name);
  if (field.getProto().isGroup()) {
    fill(to.get(field).as<capnp::DynamicStruct>());
  } else if (type.isStruct()) {
    const bool wanted = odd || numbers == nullptr || (*numbers)[upto(numbers->size())] != 0;
    if (depth_ < kDeepest && wanted) fill(to.init(field).as<capnp::DynamicStruct>());
  } else if (type.isList()) {
    const capnp::Type element = type.asList().getElementType();
    const bool known = numbers != nullptr || texts != nullptr;
    if (!odd && !known && (depth_ > 2 || upto(2) == 0)) return;
    size_t n = odd                  ? length(depth_ > 3 ? items_ / 16 : items_, bytes_of(element))
               : element.isStruct() ? 1
                                    : 1 + upto(3);
    if (words_ == nullptr && name == "Code.arguments") n = std::min(n, kMaxCodeArguments);
    fill(to.init(field, static_cast<unsigned>(n)).as<capnp::DynamicList>(), element, name);
  } else if (type.isText() || type.isData()) {
    if (!odd && texts == nullptr) return;
    std::string value = odd ? text() : (*texts)[upto(texts->size())];
    if (words_ == nullptr && name == "Code.name") value = value.substr(0, kMaxCodeBytes);
    if (type.isText())
      to.set(field, capnp::Text::Reader(value.c_str()));
    else
      to.set(field,
             capnp::Data::Reader(reinterpret_cast<const kj::byte*>(value.data()), value.size()));
  } else if (odd) {
    to.set(field, number(type));
  } else if (numbers != nullptr) {
    to.set(field, number(type, (*numbers)[upto(numbers->size())]));
  }
}

void Filler::fill(capnp::DynamicStruct::Builder to) {
  ++depth_;
  for (auto field : to.getSchema().getNonUnionFields()) fill(to, field);
  const auto members = to.getSchema().getUnionFields();
  if (members.size() > 0) fill(to, members[static_cast<unsigned>(upto(members.size()))]);
  --depth_;
}

void Filler::fill(capnp::DynamicStruct::Builder to, const char* member) {
  const auto field = to.getSchema().getFieldByName(member);
  ++depth_;
  if (field.getType().isStruct())
    fill(to.init(field).as<capnp::DynamicStruct>());
  else
    fill(to, field);
  --depth_;
}

}  // namespace xce::wire
