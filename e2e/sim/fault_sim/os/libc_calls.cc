// Replaces the C library's threads, condition variables, sleeps, clocks, random numbers and
// environment for code that runs in a simulated process (process.h). Outside one, each call goes to
// the C library.
#include <dlfcn.h>
#include <pthread.h>
#include <sys/random.h>

#include <cerrno>
#include <cstdlib>
#include <ctime>

#include "e2e/sim/fault_sim/os/fiber.h"
#include "e2e/sim/fault_sim/os/process.h"

namespace {

using xce::sim::Fiber;
using xce::sim::Process;

constexpr int64_t kNsPerSecond = 1'000'000'000;

template <typename Function>
Function* library_function(const char* name) {
  return reinterpret_cast<Function*>(dlsym(RTLD_NEXT, name));
}

// Calls the definition that this file hides.
#define XCE_RETURN_FROM_LIBC(name, ...)                               \
  do {                                                                \
    static const auto real = library_function<decltype(name)>(#name); \
    return real(__VA_ARGS__);                                         \
  } while (false)

int64_t nanoseconds(const timespec& time) {
  if (time.tv_sec >= Process::kNever / kNsPerSecond) return Process::kNever;
  return time.tv_sec * kNsPerSecond + time.tv_nsec;
}

int64_t now_ns(clockid_t clock) {
  const Process* const process = Process::current();
  return clock == CLOCK_REALTIME || clock == CLOCK_REALTIME_COARSE ? process->wall_ns()
                                                                   : process->monotonic_ns();
}

int wait_unlocked(pthread_cond_t* condition, pthread_mutex_t* mutex, int64_t timeout_ns) {
  pthread_mutex_unlock(mutex);
  const bool woken = Process::wait(condition, timeout_ns);
  pthread_mutex_lock(mutex);
  return woken ? 0 : ETIMEDOUT;
}

}  // namespace

// NOLINTBEGIN(readability-inconsistent-declaration-parameter-name)
extern "C" {

int pthread_create(pthread_t* thread, const pthread_attr_t* attributes, void* (*main)(void*),
                   void* argument) noexcept {
  Process* const process = Process::current();
  if (process == nullptr) XCE_RETURN_FROM_LIBC(pthread_create, thread, attributes, main, argument);
  *thread = process->create_thread([main, argument] { main(argument); });
  return 0;
}

int pthread_join(pthread_t thread, void** result) {
  if (Process::current() == nullptr) XCE_RETURN_FROM_LIBC(pthread_join, thread, result);
  Process::current()->join_thread(thread);
  return 0;
}

int pthread_detach(pthread_t thread) noexcept {
  if (Process::current() == nullptr) XCE_RETURN_FROM_LIBC(pthread_detach, thread);
  return 0;
}

int pthread_cond_wait(pthread_cond_t* condition, pthread_mutex_t* mutex) {
  if (Process::current() == nullptr) XCE_RETURN_FROM_LIBC(pthread_cond_wait, condition, mutex);
  return wait_unlocked(condition, mutex, Process::kNever);
}

int pthread_cond_clockwait(pthread_cond_t* condition, pthread_mutex_t* mutex, clockid_t clock,
                           const timespec* deadline) {
  if (Process::current() == nullptr)
    XCE_RETURN_FROM_LIBC(pthread_cond_clockwait, condition, mutex, clock, deadline);
  return wait_unlocked(condition, mutex, nanoseconds(*deadline) - now_ns(clock));
}

int pthread_cond_timedwait(pthread_cond_t* condition, pthread_mutex_t* mutex,
                           const timespec* deadline) {
  if (Process::current() == nullptr)
    XCE_RETURN_FROM_LIBC(pthread_cond_timedwait, condition, mutex, deadline);
  return wait_unlocked(condition, mutex, nanoseconds(*deadline) - now_ns(CLOCK_REALTIME));
}

// The simulation's own events notify simulated threads too.
int pthread_cond_signal(pthread_cond_t* condition) noexcept {
  if (Process::wake(condition, false) || Process::current() != nullptr) return 0;
  XCE_RETURN_FROM_LIBC(pthread_cond_signal, condition);
}

int pthread_cond_broadcast(pthread_cond_t* condition) noexcept {
  if (Process::wake(condition, true) || Process::current() != nullptr) return 0;
  XCE_RETURN_FROM_LIBC(pthread_cond_broadcast, condition);
}

int nanosleep(const timespec* duration, timespec* left) {
  if (Process::current() == nullptr) XCE_RETURN_FROM_LIBC(nanosleep, duration, left);
  Process::sleep(Process::current()->clock().true_duration(nanoseconds(*duration)));
  return 0;
}

int clock_gettime(clockid_t clock, timespec* time) noexcept {
  if (Process::current() == nullptr) XCE_RETURN_FROM_LIBC(clock_gettime, clock, time);
  const int64_t ns = now_ns(clock);
  *time = {ns / kNsPerSecond, ns % kNsPerSecond};
  return 0;
}

ssize_t getrandom(void* buffer, size_t size, unsigned flags) {
  if (Process::current() == nullptr) XCE_RETURN_FROM_LIBC(getrandom, buffer, size, flags);
  for (size_t i = 0; i < size; ++i)
    static_cast<uint8_t*>(buffer)[i] = Process::current()->world()->random().next() & 0xff;
  return static_cast<ssize_t>(size);
}

char* getenv(const char* name) noexcept {
  if (Process::current() == nullptr) return secure_getenv(name);
  const Process::Environment& environment = Process::current()->environment();
  const auto found = environment.find(name);
  return found == environment.end() ? nullptr : const_cast<char*>(found->second.c_str());
}

// The compiler calls this for each thread_local variable that has a destructor.
// NOLINTNEXTLINE(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp,readability-identifier-naming)
int __cxa_thread_atexit(void (*destructor)(void*), void* object, void* library) noexcept {
  if (Fiber::current() == nullptr)
    XCE_RETURN_FROM_LIBC(__cxa_thread_atexit, destructor, object, library);
  Fiber::current()->at_exit(destructor, object);
  return 0;
}

}  // extern "C"
// NOLINTEND(readability-inconsistent-declaration-parameter-name)
