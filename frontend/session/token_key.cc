#include "frontend/session/token_key.h"

#include <cstddef>

#include "absl/strings/string_view.h"
#include "absl/strings/strip.h"

namespace xce::cli {
namespace {

constexpr size_t kMinSecretBytes = 32;

// Unicode's property White_Space, in UTF-8.
constexpr const char* kWhiteSpace[] = {
    "\t",     "\n",     "\v",     "\f",     "\r",     " ",      "\u0085", "\u00a0", "\u1680",
    "\u2000", "\u2001", "\u2002", "\u2003", "\u2004", "\u2005", "\u2006", "\u2007", "\u2008",
    "\u2009", "\u200a", "\u2028", "\u2029", "\u202f", "\u205f", "\u3000"};

}  // namespace

std::string signing_secret(const std::string& key_file) {
  absl::string_view secret = key_file;
  for (size_t before = 0; before != secret.size();) {
    before = secret.size();
    for (const char* const space : kWhiteSpace) {
      secret = absl::StripSuffix(absl::StripPrefix(secret, space), space);
    }
  }
  return secret.size() < kMinSecretBytes ? key_file : std::string(secret);
}

}  // namespace xce::cli
