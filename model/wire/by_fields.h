// Encoding and decoding by the lists of model/types/fields.h: write_fields(value, builder),
// read_fields(reader, &value) and read<Value>(reader). For codecs only: it brings templates and
// generated code. What is read is never trusted: lists are bounded, enumerations checked; what is
// wrong throws CodecError.
#ifndef XCE_MODEL_WIRE_BY_FIELDS_H_
#define XCE_MODEL_WIRE_BY_FIELDS_H_

#include <capnp/any.h>
#include <capnp/schema.h>

#include <algorithm>
#include <cstdint>
#include <limits>
#include <memory>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>
#include <vector>

#include "model/types/fields.h"
#include "model/wire/codec.h"

namespace xce::wire {

// The longest list of T that is read; the size of the message bounds them all together.
template <typename T>
constexpr unsigned kMostItems = is_listed<T>::value ? 65536 : 100000;
template <>
inline constexpr unsigned kMostItems<xce::IndexRange> = 100000;
template <>
inline constexpr unsigned kMostItems<xce::Gres> = 1024;
template <>
inline constexpr unsigned kMostItems<xce::Dependency> = 100000;

template <typename List>
unsigned bounded(const List& list, unsigned most, const char* name) {
  if (list.size() > most)
    throw CodecError(std::string(name) + " has " + std::to_string(list.size()) +
                     " items, but at most " + std::to_string(most) + " are allowed");
  return list.size();
}

// ---- model to wire ------------------------------------------------------------------------------

struct Bytes {  // as the field wants it: a text or data
  const std::string& value;
  operator capnp::Text::Reader() const { return {value.c_str(), value.size()}; }  // NOLINT
  operator capnp::Data::Reader() const {                                          // NOLINT
    return {reinterpret_cast<const kj::byte*>(value.data()), value.size()};
  }
};
template <typename T>
struct Number {  // as the field wants it: an enumeration, or a number that may be narrower
  T value;
  template <typename To>
  operator To() const {  // NOLINT
    if constexpr (std::is_enum_v<To> || sizeof(To) >= sizeof(T))
      return static_cast<To>(value);
    else
      return static_cast<To>(std::min<T>(value, std::numeric_limits<To>::max()));
  }
};

#define XCE_WRITE_FIELD(member, Name)                                                            \
  {                                                                                              \
    const auto& value = plain(from.member);                                                      \
    using Value = std::decay_t<decltype(value)>;                                                 \
    if constexpr (is_vector<Value>::value) {                                                     \
      if (!value.empty()) write_list(value, to.init##Name(static_cast<unsigned>(value.size()))); \
    } else if constexpr (std::is_same_v<Value, std::string>) {                                   \
      if (!value.empty()) to.set##Name(Bytes{value});                                            \
    } else if constexpr (std::is_same_v<Value, CodedText>) {                                     \
      if (!value.text().empty()) to.set##Name(Bytes{value.text()});                              \
      if (!value.code().empty()) write_code(value, to.init##Name##Code());                       \
    } else if constexpr (std::is_same_v<Value, std::shared_ptr<const xce::Step>>) {              \
      if (value != nullptr) write_fields(*value, to.init##Name());                               \
    } else if constexpr (is_listed<Value>::value) {                                              \
      if (is_given(from.member)) write_fields(value, to.init##Name());                           \
    } else {                                                                                     \
      to.set##Name(Number<Value>{value});                                                        \
    }                                                                                            \
  }
#define XCE_DECLARE_WRITER(Struct, FIELDS) \
  template <typename From, typename To>    \
  std::enable_if_t<std::is_same_v<From, xce::Struct>> write_fields(const From& from, To to);
#define XCE_DEFINE_WRITER(Struct, FIELDS)                                                     \
  template <typename From, typename To>                                                       \
  std::enable_if_t<std::is_same_v<From, xce::Struct>> write_fields(const From& from, To to) { \
    FIELDS(XCE_WRITE_FIELD)                                                                   \
  }
XCE_LISTED_STRUCTS(XCE_DECLARE_WRITER)

template <typename T, typename To>
void write_list(const std::vector<T>& from, To to) {
  for (unsigned i = 0; i < from.size(); ++i) {
    if constexpr (is_listed<T>::value)
      write_fields(from[i], to[i]);
    else if constexpr (std::is_same_v<T, std::string>)
      to.set(i, Bytes{from[i]});
    else
      to.set(i, from[i]);
  }
}

XCE_LISTED_STRUCTS(XCE_DEFINE_WRITER)

// ---- wire to model ------------------------------------------------------------------------------

#define XCE_READ_FIELD(member, Name)                                         \
  if constexpr (std::is_same_v<decltype(to->member), CodedText>)             \
    to->member = read_coded_text(from.get##Name(), from.get##Name##Code());  \
  else                                                                       \
    read_value(from.get##Name(), &to->member, #member);
#define XCE_DECLARE_READER(Struct, FIELDS) \
  template <typename From, typename To>    \
  std::enable_if_t<std::is_same_v<To, xce::Struct>> read_fields(const From& from, To* to);
#define XCE_DEFINE_READER(Struct, FIELDS)                                                   \
  template <typename From, typename To>                                                     \
  std::enable_if_t<std::is_same_v<To, xce::Struct>> read_fields(const From& from, To* to) { \
    FIELDS(XCE_READ_FIELD)                                                                  \
  }
XCE_LISTED_STRUCTS(XCE_DECLARE_READER)
template <typename From, typename To>
void read_value(const From& from, To* to, const char* name);

inline void read_value(capnp::Text::Reader from, std::string* to, const char*) {
  if (from.size() != 0 || !to->empty()) *to = text(from);
}
inline void read_value(capnp::Data::Reader from, std::string* to, const char*) {
  to->assign(reinterpret_cast<const char*>(from.begin()), from.size());
}
template <typename From, typename T>
void read_value(const From& from, std::vector<T>* to, const char* name) {
  to->clear();
  to->reserve(bounded(from, kMostItems<T>, name));
  for (const auto item : from) read_value(item, &to->emplace_back(), name);
}
template <typename From, typename T>
void read_value(const From& from, Rare<T>* to, const char* name) {
  if constexpr (is_listed<T>::value) {
    const capnp::AnyStruct::Reader any(from);
    if (any.getDataSection().size() + any.getPointerSection().size() == 0) return to->clear();
  } else if (from.size() == 0) {
    return to->clear();
  }
  T value;
  read_value(from, &value, name);
  *to = std::move(value);
}
template <typename From>
void read_value(const From& from, SharedTexts* to, const char* name) {
  std::vector<std::string> texts;
  read_value(from, &texts, name);
  *to = SharedTexts(std::move(texts));
}
template <typename From>
void read_value(const From& from, Allocation* to, const char* name) {
  std::vector<xce::Alloc> places;
  read_value(from, &places, name);
  *to = std::move(places);
}
template <typename From>
void read_value(const From& from, std::shared_ptr<const xce::Step>* to, const char*) {
  if (from.getJobId() == 0) return;
  xce::Step step;
  read_fields(from, &step);
  *to = std::make_shared<const xce::Step>(std::move(step));
}
template <typename From, typename To>
void read_value(const From& from, To* to, const char* name) {
  if constexpr (is_listed<To>::value) {
    read_fields(from, to);
  } else if constexpr (std::is_enum_v<From>) {
    static const unsigned known = capnp::Schema::from<From>().getEnumerants().size();
    auto value = static_cast<unsigned>(from);
    if (value >= known && NewerPeer::expected())
      value = known - 1;
    else if (value >= known)
      throw CodecError(std::string("unknown ") + name + " " + std::to_string(value));
    *to = static_cast<To>(value);
  } else if constexpr (sizeof(To) >= sizeof(From)) {
    *to = from;
  } else {
    *to = static_cast<To>(std::min<From>(from, std::numeric_limits<To>::max()));
  }
}

XCE_LISTED_STRUCTS(XCE_DEFINE_READER)

template <typename Value, typename From>
Value read(const From& from) {
  Value to;
  read_fields(from, &to);
  return to;
}

// A value as a message of its own, as a file keeps it, and back. decode throws CodecError.
template <typename Struct, typename Value>
std::string encode(const Value& value) {
  capnp::MallocMessageBuilder message;
  write_fields(value, message.initRoot<Struct>());
  return flatten(message);
}
template <typename Struct, typename Value>
Value decode(std::string_view bytes) {
  Value value;
  read_message(bytes, [&value](capnp::MessageReader& message) {
    read_fields(message.getRoot<Struct>(), &value);
  });
  return value;
}

#undef XCE_DECLARE_WRITER
#undef XCE_DEFINE_WRITER
#undef XCE_DECLARE_READER
#undef XCE_DEFINE_READER

}  // namespace xce::wire

#endif  // XCE_MODEL_WIRE_BY_FIELDS_H_
