#include "model/text/plain_text.h"

#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "model/text/script.h"

namespace xce::cli {

absl::StatusOr<std::string> plain_text(const std::string& name, std::string_view bytes) {
  if (const absl::Status valid = check_utf8(bytes); !valid.ok())
    return absl::InvalidArgumentError(absl::StrCat(name, " ", valid.message()));
  return absl::StrReplaceAll({bytes.data(), bytes.size()},
                             {{"\r\r\n", "\n"}, {"\r\n", "\n"}, {"\r", "\n"}, {kUtf8Mark, ""}});
}

}  // namespace xce::cli
