#include "model/requeue/secrets.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <initializer_list>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "common/base/hash.h"
#include "model/text/variable_list.h"

namespace xce::requeue {
namespace {

using Word = absl::string_view;
using Words = std::initializer_list<Word>;

template <typename Test>
bool has_any(Word text, Words words, Test test) {
  return std::any_of(words.begin(), words.end(), [&](Word word) { return test(text, word); });
}
bool contains_any(Word text, Words words) {
  return has_any(text, words, [](Word all, Word word) { return absl::StrContains(all, word); });
}

bool is_name_of_secret(const std::string& name) {
  const std::string upper = absl::AsciiStrToUpper(name);
  const Words files = {"FILE", "_PATH", "_DIR", "_SOCK", "ASKPASS", "XAUTHORITY"};
  if (upper == "PWD" || upper == "OLDPWD" || has_any(upper, files, absl::EndsWith)) return false;
  return contains_any(upper, {"SECRET", "PASSW", "PASSPHRASE", "CREDENTIAL", "WEBHOOK"}) ||
         contains_any(absl::StrCat("_", upper, "_"),
                      {"KEY_", "KEYS_", "TOKEN_", "TOKENS_", "PASS_", "PW_", "PWD_", "AUTH_",
                       "_AUTHORIZATION_", "_CREDS_", "_JWT_", "_COOKIE_", "_PAT_", "_PIN_"});
}

// A long word that often changes between digits, capitals and small letters.
bool has_random_word(Word value) {
  constexpr size_t kMinLength = 16, kMinChanges = 5;
  const auto kind_of = [](char c) {
    return absl::ascii_isdigit(c) ? 1 : absl::ascii_isupper(c) ? 2 : absl::ascii_islower(c) ? 3 : 0;
  };
  size_t length = 0, changes = 0;
  int before = 0;
  for (const char c : value) {
    const int kind = kind_of(c);
    length = kind == 0 ? 0 : length + 1;
    changes = length <= 1 ? 0 : changes + (kind != before ? 1 : 0);
    before = kind;
    if (length >= kMinLength && changes >= kMinChanges) return true;
  }
  return false;
}

bool has_url_with_login(Word value) {
  for (size_t at = value.find("://"); at != Word::npos; at = value.find("://", at + 1)) {
    const size_t end = value.find_first_of("@/ ", at + 3);
    if (end != Word::npos && value[end] == '@') return true;
  }
  return false;
}

bool is_of_session(const std::string& entry) {
  return has_any(entry,
                 {"XCE_", "SLURM_", "XDG_", "DBUS_", "SSH_", "GNOME_", "INVOCATION_ID=", "VSCODE_",
                  "JUPYTERHUB_", "JPY_", "STARSHIP_", "ATUIN_", "KITTY_", "GPG_AGENT_INFO="},
                 absl::StartsWith);
}

std::string name_with_hash(const std::string& entry) {
  return absl::StrCat(entry.substr(0, entry.find('=')), ":",
                      absl::Hex(static_cast<uint16_t>(fnv1a(entry))));
}

}  // namespace

bool is_secret(const std::string& entry) {
  const std::pair<std::string, Word> variable = absl::StrSplit(entry, absl::MaxSplits('=', 1));
  const auto& [name, value] = variable;
  const bool is_switch =
      value.size() <= 1 ||
      has_any(value, {"true", "false", "yes", "no", "on", "off"}, absl::EqualsIgnoreCase);
  if (is_switch || absl::StartsWith(entry, kDeletedVariables)) return false;
  // Paths have hashes of packages, and Lmod encodes its table of modules.
  const bool may_be_random = value[0] == '/' || absl::StartsWith(name, "_ModuleTable") ||
                             absl::StartsWith(name, "__LMOD_");
  return is_name_of_secret(name) || has_url_with_login(value) ||
         (!may_be_random && has_random_word(value)) ||
         contains_any(absl::AsciiStrToLower(value),
                      {"password", "passwd=", "pwd=", "secret", "token=", "key=", "private key"});
}

std::string deleted_variables_entry(const std::vector<std::string>& secrets) {
  return kDeletedVariables +
         absl::StrJoin(secrets, ",", [](std::string* out, const std::string& entry) {
           out->append(is_of_session(entry) ? entry.substr(0, entry.find('='))
                                            : name_with_hash(entry));
         });
}

RestoredEnvironment restore_secrets(const std::vector<std::string>& kept,
                                    const std::vector<std::string>& given,
                                    const std::vector<std::string>& present) {
  RestoredEnvironment restored;
  Word deleted;
  for (const std::string& entry : kept) {
    if (absl::StartsWith(entry, kDeletedVariables)) {
      deleted = Word(entry).substr(sizeof kDeletedVariables - 1);
    } else {
      restored.env.push_back(entry);
    }
  }
  const cli::VariableList given_now(given), present_now(present);
  for (const Word listed : absl::StrSplit(deleted, ',', absl::SkipEmpty())) {
    const std::string name(listed.substr(0, listed.rfind(':')));
    const bool is_needed = name != listed;
    const std::string* const own = present_now.find(name);
    if (const std::string* const entry = given_now.find(name); entry != nullptr) {
      restored.env.push_back(*entry);
    } else if (own != nullptr && (!is_needed || name_with_hash(*own) == listed)) {
      restored.env.push_back(*own);
    } else if (is_needed) {
      restored.missing.push_back(name);
    }
  }
  return restored;
}

}  // namespace xce::requeue
