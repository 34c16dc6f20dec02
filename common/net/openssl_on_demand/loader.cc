// Loads the system's OpenSSL when a program first calls it, instead of when the program starts.
// That saves a millisecond in each command that makes no TLS connection. Any thread.
//
// The linker prefers the stubs of stubs_x86_64.S to OpenSSL's functions. On other architectures
// there are none, and OpenSSL is linked as usual.
#ifdef __x86_64__

#include <dlfcn.h>
#include <openssl/crypto.h>
#include <sys/mman.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <cstdint>
#include <cstdio>
#include <cstring>

namespace {

constexpr size_t kSlotsBytes = 4096;
constexpr int kLoaderFailure = 127;  // the exit code of the system's loader

}  // namespace

extern "C" {
extern std::array<void*, kSlotsBytes / sizeof(void*)> xce_openssl_slots;  // read-only
extern const char xce_openssl_names[];  // one per slot, each with a NUL, and then an empty one
void xce_load_openssl();
}

namespace {

[[noreturn]] void fail_to_load(const char* why) {
  dprintf(STDERR_FILENO, "%s: cannot load OpenSSL: %s\n", program_invocation_short_name, why);
  _exit(kLoaderFailure);
}

void* find_function(void* library, const char* name) {
  void* const function = dlsym(library, name);
  if (function == nullptr) fail_to_load(dlerror());
  return function;
}

void protect_slots(int protection) {
  if (mprotect(xce_openssl_slots.data(), kSlotsBytes, protection) != 0)
    fail_to_load(std::strerror(errno));
}

using InitCrypto = decltype(&OPENSSL_init_crypto);

InitCrypto load() {
  static_assert(OPENSSL_SHLIB_VERSION == 3, "packaging/ names this file too");
  // Global, as if it had been linked, because providers and engines may rely on that.
  void* const library = dlopen("libssl.so.3", RTLD_NOW | RTLD_GLOBAL);
  if (library == nullptr) fail_to_load(dlerror());
  // This comes first, because other threads can call a function as soon as its slot is filled.
  const auto init = reinterpret_cast<InitCrypto>(find_function(library, "OPENSSL_init_crypto"));
  init(OPENSSL_INIT_NO_ATEXIT, nullptr);
  protect_slots(PROT_READ | PROT_WRITE);
  void** slot = xce_openssl_slots.data();
  for (const char* name = xce_openssl_names; *name != '\0'; name += std::strlen(name) + 1)
    __atomic_store_n(slot++, find_function(library, name), __ATOMIC_RELEASE);
  protect_slots(PROT_READ);
  return init;
}

InitCrypto load_once() {
  static const InitCrypto init = load();
  return init;
}

}  // namespace

void xce_load_openssl() { load_once(); }

// load() disables the cleanup at exit, so a request for only that (openssl_exit.h) loads nothing.
int OPENSSL_init_crypto(uint64_t opts, const OPENSSL_INIT_SETTINGS* settings) {
  return opts == OPENSSL_INIT_NO_ATEXIT ? 1 : load_once()(opts, settings);
}

#endif
