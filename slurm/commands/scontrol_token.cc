#include "slurm/commands/scontrol_token.h"

#include <unistd.h>

#include <algorithm>

#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "common/base/status_macros.h"
#include "frontend/session/login.h"
#include "frontend/session/terminal.h"
#include "frontend/session/token_record.h"
#include "slurm/display/show.h"

namespace xce::slurm {
namespace {

absl::StatusOr<std::string> requested_token(const std::vector<std::string>& words) {
  constexpr uint32_t kDefaultLifeS = 1800, kMaxLifeS = cli::kMaxLoginHours * 3600;
  uint32_t life_s = kDefaultLifeS;
  UserName user = UserName::with_uid(::geteuid());
  for (const std::string& word : words) {
    const size_t equals = std::min(word.find('='), word.size());
    const std::string key = word.substr(0, equals);
    const std::string value = word.substr(std::min(equals + 1, word.size()));
    const bool is_user = begins_with("username", key);
    if (key.empty() || value.empty() || !(is_user || begins_with("lifespan", key))) {
      return absl::InvalidArgumentError(
          absl::StrCat("Invalid option: `", word, "`; expected username=NAME or lifespan=SECONDS"));
    }
    if (is_user) {
      user = UserName::typed(value);
    } else if (absl::EqualsIgnoreCase(value, "infinite") ||
               absl::EqualsIgnoreCase(value, "unlimited")) {
      life_s = kMaxLifeS;
      cli::complain(absl::StrCat("warning: every token expires, so this asks for ",
                                 cli::kMaxLoginHours / 24, " days"));
    } else if (!absl::SimpleAtoi(value, &life_s) || life_s == 0 || life_s > kMaxLifeS) {
      return absl::InvalidArgumentError(absl::StrCat("Invalid numeric value \"", value,
                                                     "\" for lifespan; expected 1 to ", kMaxLifeS));
    }
  }
  cli::Connection to;
  ASSIGN_OR_RETURN(to.masters, cli::find_masters("", cli::config_files()));
  ASSIGN_OR_RETURN(to.tls, cli::find_tls({}, cli::config_files()));
  ASSIGN_OR_RETURN(std::string token, cli::token_for_user(to.masters, to.tls, user.text(), life_s));
  cli::try_to_record_token(to, token);
  return token;
}

}  // namespace

int scontrol_token(const std::vector<std::string>& words) {
  const absl::StatusOr<std::string> token = requested_token(words);
  if (!token.ok()) return complain(std::string(token.status().message()));
  cli::print("SLURM_JWT=" + *token + "\n");
  return 0;
}

}  // namespace xce::slurm
