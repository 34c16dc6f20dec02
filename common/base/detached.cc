#include "common/base/detached.h"

#include <pthread.h>
#include <signal.h>

#include <system_error>
#include <thread>

namespace xce {

bool run_detached(std::function<void()> call) {
  sigset_t all, before;
  sigfillset(&all);
  pthread_sigmask(SIG_SETMASK, &all, &before);  // the new thread inherits it
  bool runs = true;
  try {
    std::thread(std::move(call)).detach();
  } catch (const std::system_error&) {
    runs = false;
  }
  pthread_sigmask(SIG_SETMASK, &before, nullptr);
  return runs;
}

}  // namespace xce
