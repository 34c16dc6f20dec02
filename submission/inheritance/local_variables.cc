#include "submission/inheritance/local_variables.h"

#include <algorithm>

#include "absl/strings/match.h"

namespace xce {
namespace {

constexpr const char* kLocalBeginnings[] = {
    "HOME=",        "USER=",       "LOGNAME=",    "SHELL=", "HOSTNAME=", "MAIL=",
    "PWD=",         "OLDPWD=",     "TMPDIR=",     "PATH=",  "MANPATH=",  "LD_",
    "PYTHONHOME=",  "PYTHONPATH=", "VIRTUAL_ENV", "CONDA_", "SSL_CERT_", "DISPLAY=",
    "WAYLAND_",     "XAUTHORITY=", "XDG_",        "DBUS_",  "SSH_",      "CUDA_VISIBLE_DEVICES=",
    "XCE_MASTERS=", "XCE_LIBRARY="};

bool is_local(const std::string& entry) {
  for (const char* const beginning : kLocalBeginnings)
    if (absl::StartsWith(entry, beginning)) return true;
  for (const char* const proxy : {"http_proxy=", "https_proxy=", "all_proxy=", "no_proxy="})
    if (absl::StartsWithIgnoreCase(entry, proxy)) return true;
  return false;
}

}  // namespace

void drop_local_variables(std::vector<std::string>* env) {
  env->erase(std::remove_if(env->begin(), env->end(), is_local), env->end());
}

}  // namespace xce
