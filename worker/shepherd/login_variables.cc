#include "worker/shepherd/login_variables.h"

#include <unordered_set>
#include <utility>

namespace xce::worker {

void add_login_variables(const std::string& text, std::vector<std::string>* env) {
  std::unordered_set<std::string> taken = {"_", "PWD", "OLDPWD", "SHLVL"};
  const auto take_name = [&taken](const std::string& entry) {
    const size_t end = entry.find('=');
    return end != std::string::npos && taken.insert(entry.substr(0, end)).second;
  };
  for (const std::string& entry : *env) take_name(entry);
  for (size_t at = 0, end = 0; (end = text.find('\0', at)) != std::string::npos; at = end + 1) {
    if (std::string entry = text.substr(at, end - at); take_name(entry))
      env->push_back(std::move(entry));
  }
}

}  // namespace xce::worker
