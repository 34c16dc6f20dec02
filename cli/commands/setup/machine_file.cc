#include "cli/commands/setup/machine_file.h"

#include <unistd.h>

#include <cstdlib>

#include "absl/strings/str_cat.h"
#include "common/base/check.h"

namespace xce::cli {

absl::StatusOr<std::string> read_setup_file_if_any(const std::string& path) {
  absl::StatusOr<std::string> text = read_setup_file(path);
  if (absl::IsNotFound(text.status())) return std::string();
  return text;
}

std::string tls_lines(const std::string& folder, const std::string& name) {
  return absl::StrCat("tls_ca = \"", folder, "/ca.crt\"\ntls_cert = \"", folder, "/", name,
                      ".crt\"\ntls_key = \"", folder, "/", name, ".key\"\n");
}

std::string new_web_secret() {
  std::string secret(32, '\0');
  if (getentropy(secret.data(), secret.size()) != 0) abort_because("getentropy() failed");
  return absl::BytesToHexString(secret);
}

}  // namespace xce::cli
