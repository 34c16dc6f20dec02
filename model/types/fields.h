// The structs whose fields are listed, and functions that go through the fields of one. PURE.
//
// A list has one F(member, Name) per field: the member's name, and the field's name in the Cap'n
// Proto schema, which says what it means. generate_model.py writes the lists into members.h.
#ifndef XCE_MODEL_TYPES_FIELDS_H_
#define XCE_MODEL_TYPES_FIELDS_H_

#include <string>
#include <type_traits>
#include <vector>

#include "model/types/command.h"
#include "model/types/event.h"
#include "model/types/ledger.h"
#include "model/types/push.h"
#include "model/types/reply.h"
#include "model/types/request.h"

// S(type, its list). The last four are not copies of one struct of client.capnp, so their lists
// stand under their definitions.
#define XCE_LISTED_STRUCTS(S)       \
  XCE_GENERATED_STRUCTS(S)          \
  S(HostPort, XCE_HOST_PORT_FIELDS) \
  S(Identity, XCE_IDENTITY_FIELDS)  \
  S(Command, XCE_COMMAND_FIELDS)    \
  S(Result, XCE_RESULT_FIELDS)

namespace xce {

// Calls visit(name, value) for each field of the list.
#define XCE_VISIT_FIELD(member, Name) visit(#member, of.member);
#define XCE_EACH_FIELD(Struct, FIELDS)                    \
  template <typename Visit>                               \
  void each_field(const Struct& of, const Visit& visit) { \
    FIELDS(XCE_VISIT_FIELD)                               \
  }
XCE_LISTED_STRUCTS(XCE_EACH_FIELD)
#undef XCE_EACH_FIELD
#undef XCE_VISIT_FIELD

// Whether T has a list.
template <typename T>
struct is_listed : std::false_type {};
#define XCE_IS_LISTED(Struct, FIELDS) \
  template <>                         \
  struct is_listed<Struct> : std::true_type {};
XCE_LISTED_STRUCTS(XCE_IS_LISTED)
#undef XCE_IS_LISTED

// What a member holds, without the wrapper that saves memory.
template <typename T>
const T& plain(const T& value) {
  return value;
}
template <typename T>
const T& plain(const Rare<T>& value) {
  return value.get();
}
inline const std::vector<std::string>& plain(const SharedTexts& value) { return value.list(); }
inline const std::vector<Alloc>& plain(const Allocation& value) { return value.get(); }

template <typename T>
struct is_rare : std::false_type {};
template <typename T>
struct is_rare<Rare<T>> : std::true_type {};
template <>
struct is_rare<Allocation> : std::true_type {};

// Whether a member is there at all: a struct that is rare may not be.
template <typename T>
bool is_given(const T&) {
  return true;
}
template <typename T>
bool is_given(const Rare<T>& value) {
  return !value.empty();
}
// Most reports have no usage. Without it, such a report fits in one sector of the log.
inline bool is_given(const Usage& usage) { return !usage.empty(); }

template <typename T>
struct is_vector : std::false_type {};
template <typename T>
struct is_vector<std::vector<T>> : std::true_type {};

}  // namespace xce

#endif  // XCE_MODEL_TYPES_FIELDS_H_
