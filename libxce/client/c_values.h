// Between model values and the C structs of xce/types.h, by the lists of model/types/fields.h: the
// members of both have the same names. A list `x` is a pointer `x` and a count `nx` in C.
//
// The C structs are frozen. A model field without a C member is skipped on the way to C and keeps
// its default on the way from C; programs access it by name (c_fields.cc).
#ifndef XCE_LIBXCE_CLIENT_C_VALUES_H_
#define XCE_LIBXCE_CLIENT_C_VALUES_H_

#include <algorithm>
#include <limits>
#include <memory>
#include <string>
#include <type_traits>
#include <vector>

#include "libxce/client/arena.h"
#include "model/types/fields.h"
#include "model/types/packed_step.h"
#include "xce/client.h"

namespace xce::client {

// Compiles the statement that follows only if the struct C has this member.
#define XCE_IF_C_HAS(C, member)                                                          \
  if constexpr ([[maybe_unused]] auto has = [](auto* c) -> decltype(void(c->member)) {}; \
                std::is_invocable_v<decltype(has), C*>)

// ---- to C: all memory comes from the arena ------------------------------------------------------

template <typename From, typename To>
void to_c(const From& from, To* to, Arena* arena);

#define XCE_FIELD_TO_C(member, Name)                                 \
  XCE_IF_C_HAS(To, member) {                                         \
    const auto& value = plain(from.member);                          \
    if constexpr (is_vector<std::decay_t<decltype(value)>>::value) { \
      list_to_c(value, &to->member, arena);                          \
      to->n##member = value.size();                                  \
    } else {                                                         \
      to_c(value, &to->member, arena);                               \
    }                                                                \
  }
#define XCE_STRUCT_TO_C(Struct, FIELDS)                                                \
  template <typename From, typename To>                                                \
  std::enable_if_t<std::is_same_v<From, Struct>> fields_to_c(const From& from, To* to, \
                                                             Arena* arena) {           \
    FIELDS(XCE_FIELD_TO_C)                                                             \
  }
template <typename T, typename To>
void list_to_c(const std::vector<T>& from, To** to, Arena* arena) {
  auto* const out = arena->array<std::remove_const_t<To>>(from.size());
  for (size_t i = 0; i < from.size(); ++i) to_c(from[i], &out[i], arena);
  *to = out;
}
XCE_LISTED_STRUCTS(XCE_STRUCT_TO_C)

template <typename From, typename To>
void to_c(const From& from, To* to, Arena* arena) {
  if constexpr (std::is_same_v<From, std::string>) {
    *to = from.empty() ? "" : arena->text(from.data(), from.size());
  } else if constexpr (std::is_same_v<From, CodedText>) {
    to_c(from.text(), to, arena);
  } else if constexpr (std::is_same_v<From, std::shared_ptr<const Step>>) {
    if (from != nullptr) fields_to_c(*from, to, arena);
  } else if constexpr (is_listed<From>::value) {
    fields_to_c(from, to, arena);
  } else if constexpr (sizeof(To) < sizeof(From)) {
    *to = static_cast<To>(std::min<From>(from, std::numeric_limits<To>::max()));
  } else {
    *to = static_cast<To>(from);
  }
}

// ---- from C: NULL texts are "" ------------------------------------------------------------------

template <typename From, typename To>
void from_c(const From& from, To* to);

#define XCE_FIELD_FROM_C(member, Name)                                             \
  XCE_IF_C_HAS(From, member) {                                                     \
    using Value = std::decay_t<decltype(plain(to->member))>;                       \
    if constexpr (is_vector<Value>::value) {                                       \
      Value items(from.member == nullptr ? 0 : from.n##member);                    \
      for (size_t i = 0; i < items.size(); ++i) from_c(from.member[i], &items[i]); \
      to->member = std::move(items);                                               \
    } else {                                                                       \
      from_c(from.member, &to->member);                                            \
    }                                                                              \
  }
#define XCE_STRUCT_FROM_C(Struct, FIELDS)                                                \
  template <typename From, typename To>                                                  \
  std::enable_if_t<std::is_same_v<To, Struct>> fields_from_c(const From& from, To* to) { \
    FIELDS(XCE_FIELD_FROM_C)                                                             \
  }
XCE_LISTED_STRUCTS(XCE_STRUCT_FROM_C)

template <typename From, typename To>
void from_c(const From& from, To* to) {
  if constexpr (std::is_same_v<To, std::string> || std::is_same_v<To, CodedText>) {
    *to = from == nullptr ? "" : from;
  } else if constexpr (is_rare<To>::value) {
    std::decay_t<decltype(to->get())> value;
    from_c(from, &value);
    *to = std::move(value);
  } else if constexpr (std::is_same_v<To, std::shared_ptr<const Step>>) {
    if (from.job == 0) return;
    Step step;
    fields_from_c(from, &step);
    *to = std::make_shared<const Step>(std::move(step));
  } else if constexpr (is_listed<To>::value) {
    fields_from_c(from, to);
  } else if constexpr (std::is_integral_v<To> && sizeof(To) < sizeof(From)) {
    *to = static_cast<To>(std::min<From>(from, std::numeric_limits<To>::max()));
  } else {
    *to = static_cast<To>(from);
  }
}

#undef XCE_IF_C_HAS
#undef XCE_FIELD_TO_C
#undef XCE_STRUCT_TO_C
#undef XCE_FIELD_FROM_C
#undef XCE_STRUCT_FROM_C

// ---- with what the lists leave out --------------------------------------------------------------

JobSpec spec_from_c(const xce_job_spec_t& from);
// False if a list of the spec has a length but no pointer.
inline bool is_readable(const xce_job_spec_t& spec) {
  return (spec.script != nullptr || spec.script_len == 0) &&
         (spec.args != nullptr || spec.nargs == 0) && (spec.env != nullptr || spec.nenv == 0) &&
         (spec.array != nullptr || spec.narray == 0);
}
// The C form of the last packed step, which the rows of that step in one arena share.
struct LastStep {
  std::shared_ptr<const Step> packed;
  xce_step_t in_c = {};
};
xce_job_t job_to_c(const Job& from, Arena* arena, LastStep* last_step = nullptr);
xce_event_t push_to_c(Index revision, const Push& from, Arena* arena);

// Of any other value that has a C struct.
template <typename To, typename From>
To value_from_c(const From& from) {
  To to;
  from_c(from, &to);
  return to;
}
template <typename To, typename From>
std::vector<To> list_from_c(const From* from, size_t n) {
  std::vector<To> to(n);
  for (size_t i = 0; i < n; ++i) from_c(from[i], &to[i]);
  return to;
}

}  // namespace xce::client

#endif  // XCE_LIBXCE_CLIENT_C_VALUES_H_
