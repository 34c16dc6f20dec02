// Holds AddressSanitizer's locks during fork(), as glibc does for its own allocator. GCC 12's
// runtime does not, so a child can wait forever for a lock that another thread held in the parent.
// These functions are internal to the runtime, and can be linked only with -static-libasan.
#include <pthread.h>

void lock_allocator() asm("_ZN6__lsan13LockAllocatorEv");
void unlock_allocator() asm("_ZN6__lsan15UnlockAllocatorEv");
void lock_stack_depot() asm("_ZN11__sanitizer17StackDepotLockAllEv");
void unlock_stack_depot() asm("_ZN11__sanitizer19StackDepotUnlockAllEv");

namespace {

// Registers first, so that the program's other handlers run outside these and may allocate.
[[gnu::constructor(101)]] void register_handlers() {
  pthread_atfork(lock_stack_depot, unlock_stack_depot, unlock_stack_depot);
  pthread_atfork(lock_allocator, unlock_allocator, unlock_allocator);
}

}  // namespace
