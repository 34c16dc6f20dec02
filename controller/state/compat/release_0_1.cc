#include "controller/state/compat/release_0_1.h"

#include <algorithm>
#include <cstdint>

namespace xce::state {

Hash128 key_hash_0_1(std::string_view key) {
  Hash128 hash{key.size(), ~key.size()};
  for (size_t at = 0; at < key.size(); at += 8) {
    uint64_t word = 0;
    for (const char c : key.substr(at, 8)) word = word << 8 | static_cast<unsigned char>(c);
    hash.add(word);
  }
  return hash;
}

std::vector<std::string> step_env_0_1(const SharedTexts& env, const SharedTexts& changes) {
  std::vector<std::string> merged = env.list();
  for (const std::string& change : changes) {
    // Without '=' the prefix is empty, and the change replaces the whole environment.
    const std::string prefix = change.substr(0, change.find('=') + 1);
    const auto replaced = [&prefix](const std::string& old) { return old.rfind(prefix, 0) == 0; };
    merged.erase(std::remove_if(merged.begin(), merged.end(), replaced), merged.end());
    merged.push_back(change);
  }
  return merged;
}

}  // namespace xce::state
