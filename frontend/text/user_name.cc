#include "frontend/text/user_name.h"

#include <unistd.h>

#include <algorithm>

#include "absl/strings/numbers.h"
#include "common/base/user_database.h"
#include "model/text/parse.h"
#include "model/tunnel/login.h"

namespace xce::slurm {

UserName UserName::typed(const std::string& word) {
  uint32_t uid = 0;
  const bool is_number =
      word.find_first_not_of("0123456789") == std::string::npos && absl::SimpleAtoi(word, &uid);
  if (!is_number || unix_user_named(word).entry.has_value()) return stored(word);
  UserName user = with_uid(uid);
  if (user.is_unknown_uid()) user.text_ = word;  // another machine may know the login name "007"
  return user;
}

UserName UserName::with_uid(uint32_t uid) {
  if (const auto account = tunnel::cluster_account())  // this machine's numbers mean nothing there
    return uid == account->uid ? stored(account->name) : UserName(std::to_string(uid), uid);
  if (const auto user = unix_user_with_id(uid).entry) return stored(user->name);
  return {std::to_string(uid), uid};
}

UserName UserName::caller() {
  const auto account = tunnel::cluster_account();
  return account ? stored(account->name) : with_uid(::getuid());
}

bool UserName::is_valid() const {
  return is_unknown_uid() || unix_user_named(text_).entry.has_value() || tunnel::is_outside();
}

std::string UserName::full_name() const {
  const std::string comment = unix_user_named(text_).entry.value_or(UnixUser()).comment;
  return comment.substr(0, comment.find(','));
}

bool UserName::is(const std::string& name, std::optional<uint32_t> uid) const {
  return name == text_ || (is_unknown_uid() && uid == unknown_uid_);
}

UserNames typed_users(const std::string& list) {
  UserNames users;
  for (const std::string& word : cli::split_commas(list)) users.push_back(UserName::typed(word));
  return users;
}

bool selects_user(const UserNames& users, const std::string& name, std::optional<uint32_t> uid) {
  return users.empty() || std::any_of(users.begin(), users.end(),
                                      [&](const UserName& user) { return user.is(name, uid); });
}

}  // namespace xce::slurm
