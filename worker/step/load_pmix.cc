#include <dlfcn.h>
#include <limits.h>
#include <unistd.h>

#include "worker/step/pmix.h"

namespace xce::worker {

std::unique_ptr<PmixServer> load_pmix(const Plan& plan, std::string* error) {
  char path[PATH_MAX];
  const ssize_t size = readlink("/proc/self/exe", path, sizeof path);
  const std::string exe(path, size < 0 ? 0 : static_cast<size_t>(size));
  const std::string part = exe.substr(0, exe.rfind('/') + 1) + "xce_pmix.so";
  void* const library = dlopen(part.c_str(), RTLD_NOW | RTLD_GLOBAL);  // it loads parts itself
  void* const open = library == nullptr ? nullptr : dlsym(library, "xce_open_pmix");
  if (open == nullptr) {
    *error =
        std::string("PMIx cannot be used: ") + dlerror() +
        "; install libpmix2 and xce_pmix.so, or start the program with mpirun instead";
    return nullptr;
  }
  return std::unique_ptr<PmixServer>(reinterpret_cast<OpenPmix*>(open)(plan, error));
}

}  // namespace xce::worker
