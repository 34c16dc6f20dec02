#include "libxce/client/found_settings.h"

#include <sys/stat.h>
#include <toml++/toml.h>
#include <unistd.h>
#include <xce/config.h>
#include <xce/convenience.h>

#include <cerrno>
#include <cstdlib>
#include <cstring>
#include <fstream>
#include <sstream>
#include <string_view>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "common/base/status_macros.h"
#include "common/base/toml_file.h"
#include "libxce/client/context.h"
#include "model/codes/client.h"
#include "libxce/client/settings.h"
#include "model/tls/voucher.h"
#include "model/tunnel/login.h"

namespace xce::client {
namespace {

// A text of a TOML file; "" when the file does not exist or does not say. The strings of a list are
// joined with commas.
absl::StatusOr<std::string> text_of(const std::string& path, const std::string& key,
                                    const std::string& example) {
  std::ifstream in(path);
  if (!in) {
    if (errno == ENOENT || errno == ENOTDIR) return std::string();
    return absl::InvalidArgumentError(
        absl::StrCat("cannot read ", path, ": ", std::strerror(errno),
                     "; correct the permissions of the file and its directories"));
  }
  std::stringstream text;
  text << in.rdbuf();
  try {
    const toml::table table = parse_toml(text.str());
    const toml::node* node = table.at_path(key).node();
    if (node == nullptr && key.find('.') != std::string::npos)  // a daemon's key may have dashes
      node = table.at_path(absl::StrReplaceAll(key, {{"_", "-"}})).node();
    if (node == nullptr) return std::string();
    if (const auto number = node->value_exact<int64_t>(); number && key == "max_login_hours")
      return absl::StrCat(*number);
    if (const toml::array* const list = node->as_array();
        list != nullptr && (list->empty() || list->is_homogeneous<std::string>()))
      return absl::StrJoin(*list, ",", [](std::string* out, const toml::node& item) {
        *out += item.as_string()->get();
      });
    if (const auto value = node->value<std::string>()) return *value;
    return absl::InvalidArgumentError(
        absl::StrCat(path, ": ", key, " must be a string; write ", key, " = \"", example, "\""));
  } catch (const TomlError& error) {
    return absl::InvalidArgumentError(
        absl::StrCat(path, ":", error.line(), ": ", error.what(), "; correct the file"));
  }
}

// Whether `folder` is in a HOME that belongs to another user, and this process may not enter it.
// A program that drops its privileges often keeps root's HOME, whose settings are not its own.
bool is_closed_in_foreign_home(const std::string& folder) {
  const char* const variable = std::getenv("HOME");
  const std::string home = variable == nullptr ? "" : variable;
  const std::string prefix = home.substr(0, home.find_last_not_of('/') + 1) + "/";
  struct stat info {};
  return folder.rfind(prefix, 0) == 0 && stat(home.c_str(), &info) == 0 &&
         info.st_uid != geteuid() && stat((folder + "/.").c_str(), &info) != 0 && errno == EACCES;
}

// In a job under `xce join --run`, the settings in its worker's data directory; otherwise "".
std::string file_of_own_worker() {
  const char* const job_dir = std::getenv("XCE_JOB_MARK");
  const std::string_view mark = job_dir == nullptr ? "" : job_dir;
  const size_t jobs = mark.rfind("/jobs/");
  if (jobs == std::string_view::npos) return "";
  const std::string path = std::string(mark.substr(0, jobs)) + "/xce.toml";
  return access(path.c_str(), R_OK) == 0 ? path : "";
}

bool name_same_cluster(const std::string& first, const std::string& second) {
  return text_of(first, "masters", "").value_or("") == text_of(second, "masters", "").value_or("");
}

}  // namespace

absl::StatusOr<Masters> find_masters(const std::string& flag,
                                     const std::vector<std::string>& files) {
  if (!flag.empty()) return Masters{flag, "--masters"};
  const char* env = std::getenv("XCE_MASTERS");
  if (env != nullptr && env[0] != '\0') return Masters{env, "XCE_MASTERS"};
  for (const std::string& path : files) {
    ASSIGN_OR_RETURN(auto text, text_of(path, "masters", "host1:9990,host2:9990"));
    if (!text.empty()) return Masters{std::move(text), path};
  }
  return Masters{absl::StrCat(XCE_DEFAULT_HOST, ":", XCE_DEFAULT_PORT), "the default"};
}

absl::StatusOr<Tls> find_tls(const Tls& flags, const std::vector<std::string>& files) {
  Tls out = flags;
  const struct {
    std::string* path;
    const char *variable, *key;
  } parts[] = {{&out.ca, "XCE_TLS_CA", "tls_ca"},
               {&out.cert, "XCE_TLS_CERT", "tls_cert"},
               {&out.key, "XCE_TLS_KEY", "tls_key"}};
  for (const auto& part : parts) {
    const char* env = std::getenv(part.variable);
    if (part.path->empty() && env != nullptr) *part.path = env;
    for (size_t i = 0; part.path->empty() && i < files.size(); ++i) {
      ASSIGN_OR_RETURN(auto text, text_of(files[i], part.key, "/etc/xce/pki/file.pem"));
      *part.path = std::move(text);
    }
  }
  if (out.ca.empty() || !out.cert.empty() || !out.key.empty()) return out;
  ASSIGN_OR_RETURN(const std::string vouchers, find_text("vouchers", "/run/xce/voucher", files));
  if (!vouchers.empty()) out.cert = out.key = net::kVouchers + vouchers;
  return out;
}

absl::StatusOr<std::string> find_text(const std::string& key, const std::string& example,
                                      const std::vector<std::string>& files) {
  for (const std::string& path : files) {
    ASSIGN_OR_RETURN(auto text, text_of(path, key, example));
    if (!text.empty()) return text;
  }
  return std::string();
}

std::vector<std::string> config_files(const std::string& flag) {
  std::vector<std::string> files;
  const char* env = std::getenv("XCE_MASTERS");
  const bool named = !flag.empty() || (env != nullptr && env[0] != '\0');
  const std::string up = up_file(), of_worker = file_of_own_worker();
  if (!named && tunnel::is_up_running() && (of_worker.empty() || name_same_cluster(up, of_worker)))
    files.push_back(up);
  if (!of_worker.empty()) files.push_back(of_worker);
  if (tunnel::is_outside()) files.push_back(tunnel::login_folder() + "/xce.toml");
  const std::string folder = tunnel::config_folder();
  if (!folder.empty() && !is_closed_in_foreign_home(folder))
    files.push_back(folder + "/config.toml");
  files.push_back("/etc/xce/xce.toml");
  return files;
}

std::string up_file() { return tunnel::up_file(); }

namespace {

absl::StatusOr<xce_client_config_t> found_config() {
  const std::vector<std::string> files = config_files();
  ASSIGN_OR_RETURN(const Masters masters, find_masters("", files));
  ASSIGN_OR_RETURN(const Tls tls, find_tls({}, files));
  auto config = config_of({masters.text, Role::kUser, "", tls.ca, tls.cert, tls.key});
  if (config.ok()) return config;
  return absl::InvalidArgumentError(
      absl::StrCat(masters.origin, ": ", std::string(config.status().message())));
}

}  // namespace
}  // namespace xce::client

int xce_client_config_load(xce_client_config_t* config) {
  if (config == nullptr) return -EINVAL;
  const auto found = xce::client::found_config();
  if (!found.ok())
    return xce::client::refuse(-EINVAL,
                               xce::code::kInvalidClientSettings(found.status().message()));
  *config = *found;
  return 0;
}
