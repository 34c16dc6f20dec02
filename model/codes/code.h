// The table of refusals and reasons. The *.toml files of this folder are its rows, and each becomes
// a header with a constant per code: docs/internals/codes.md. PURE.
#ifndef XCE_MODEL_CODES_CODE_H_
#define XCE_MODEL_CODES_CODE_H_

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <type_traits>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/types/span.h"
#include "model/types/coded_text.h"
#include "model/types/types.h"

namespace xce {

// Whether a refused request may succeed when it is sent again.
enum class Retry : uint8_t {
  kNever,  // not without a change
  kSoon,   // the obstacle is about to end, such as an election
  kLater,  // when the cluster has changed, such as when a limit has room
  kCheck,  // it may have been applied, so check first
};
const char* name_of(Retry retry);  // "never"

struct CodeRow {
  const char* name;
  const char* arguments;  // their names, separated by spaces
  const char* text;       // "there is no job {job}"
  int status;             // E_XCE_... or errno; 0 for a reason or a warning
  Why why;
  Retry retry;
  int http_status;
  int exit_code;      // of xce
  const char* slurm;  // what Slurm's commands say; "": nothing in particular
};

// Sorted by name.
absl::Span<const CodeRow> code_rows();
// Null for a text without a code, and for a code of a newer release.
const CodeRow* find_code(std::string_view name);
std::vector<std::string_view> argument_names(const CodeRow& row);
// The argument of that name, or "" if the value's code has none.
std::string_view argument_of(const CodedText& value, std::string_view name);

namespace code {

// `name` is in the table. `text` replaces the text of its row.
CodedText make(const char* name, std::vector<std::string> arguments, const char* text = nullptr);

template <typename T>
std::string as_argument(const T& value) {
  if constexpr (std::is_convertible_v<const T&, const std::string&>) {
    return static_cast<const std::string&>(value);
  } else {
    return absl::StrCat(value);
  }
}

// code::kNoSuchJob(17) is "there is no job 17" with its code and argument.
template <size_t kArguments>
struct Code {
  const char* name;
  const char* text = nullptr;  // of a row that is another wording of that code

  template <typename... Arguments>
  CodedText operator()(const Arguments&... arguments) const {
    static_assert(sizeof...(Arguments) == kArguments, "wrong number of arguments for this code");
    return make(name, {as_argument(arguments)...}, text);
  }
};

}  // namespace code
}  // namespace xce

#endif  // XCE_MODEL_CODES_CODE_H_
