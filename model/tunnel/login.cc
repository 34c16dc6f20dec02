#include "model/tunnel/login.h"

#include <fcntl.h>
#include <unistd.h>

#include <cstdlib>
#include <fstream>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "common/base/unique_fd.h"

namespace xce::tunnel {
namespace {

bool is_set(const char* variable) {
  const char* const value = std::getenv(variable);
  return value != nullptr && value[0] != '\0';
}

}  // namespace

std::string config_folder() {
  const char* const xdg = std::getenv("XDG_CONFIG_HOME");
  if (xdg != nullptr && xdg[0] == '/') return std::string(xdg) + "/xce";
  const char* const home = std::getenv("HOME");
  return home != nullptr && home[0] != '\0' ? std::string(home) + "/.config/xce" : "";
}

std::string up_file() {
  char host[256] = "";  // the home directory may be that of many machines
  gethostname(host, sizeof host - 1);
  const std::string folder = config_folder();
  return folder.empty() ? "" : absl::StrCat(folder, "/up.", host, ".toml");
}

bool is_up_running() {
  const UniqueFd fd(open(up_file().c_str(), O_RDONLY | O_CLOEXEC));
  struct flock lock {};
  lock.l_type = F_RDLCK;
  return fd && fcntl(fd.get(), F_OFD_GETLK, &lock) == 0 && lock.l_type != F_UNLCK;
}

std::string login_folder() {
  const std::string folder = config_folder();
  return folder.empty() ? "" : folder + "/login";
}

bool is_outside() {
  if (is_set("XCE_JOB_MARK") || is_set("XCE_TLS_CERT")) return false;
  const std::string folder = login_folder();
  return !folder.empty() && access((folder + "/xce.toml").c_str(), R_OK) == 0 && !is_up_running();
}

std::optional<Account> cluster_account() {
  if (!is_outside()) return std::nullopt;
  std::ifstream lines(login_folder() + "/account");
  Account account;
  std::string uid;
  if (!std::getline(lines, account.name) || !std::getline(lines, uid) ||
      !std::getline(lines, account.home) || !absl::SimpleAtoi(uid, &account.uid))
    return std::nullopt;
  return account;
}

}  // namespace xce::tunnel
