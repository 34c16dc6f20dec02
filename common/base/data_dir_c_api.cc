#include "common/base/data_dir_c_api.h"

#include <cstdlib>
#include <cstring>
#include <string>

#include "common/base/data_dir.h"

char* xce_make_data_dir(const char* path) {
  constexpr mode_t kMode = 0775;  // a pod's volume may be writable only through its group
  const std::string wrong = xce::make_data_dir(path, xce::fixed_data_dir(kMode, "--data-dir"));
  if (wrong.empty()) return nullptr;
  char* const copy = strdup(wrong.c_str());
  if (copy == nullptr) std::abort();  // NULL would accept the path
  return copy;
}
