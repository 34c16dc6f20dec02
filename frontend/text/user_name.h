// A user, as Slurm's commands and REST API name one: by login name or by UID. Every such word is
// resolved here. Thread safe; a look-up blocks for as long as the directory service takes.
#ifndef XCE_FRONTEND_TEXT_USER_NAME_H_
#define XCE_FRONTEND_TEXT_USER_NAME_H_

#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace xce::slurm {

class UserName {
 public:
  // As in Slurm, digits are a UID only if no user has them as a login name.
  static UserName typed(const std::string& word);
  static UserName with_uid(uint32_t uid);
  // This process's user, as the cluster knows them.
  static UserName caller();
  // For a name that the cluster has reported.
  static UserName stored(std::string name) { return {std::move(name), std::nullopt}; }

  // The login name, or the digits of a UID that this machine does not know.
  const std::string& text() const { return text_; }
  bool is_unknown_uid() const { return unknown_uid_.has_value(); }
  // False for a name that this machine does not know, unless it is outside the cluster.
  bool is_valid() const;
  // From the user database; "" if it has none.
  std::string full_name() const;
  // Whether this is the owner of a record. Only a job has a UID.
  bool is(const std::string& name, std::optional<uint32_t> uid = std::nullopt) const;

 private:
  UserName(std::string text, std::optional<uint32_t> unknown_uid)
      : text_(std::move(text)), unknown_uid_(unknown_uid) {}

  std::string text_;
  std::optional<uint32_t> unknown_uid_;
};

using UserNames = std::vector<UserName>;

// "ann,1000".
UserNames typed_users(const std::string& list);
// Whether the list has this owner. An empty one selects all.
bool selects_user(const UserNames& users, const std::string& name,
                  std::optional<uint32_t> uid = std::nullopt);

}  // namespace xce::slurm

#endif  // XCE_FRONTEND_TEXT_USER_NAME_H_
