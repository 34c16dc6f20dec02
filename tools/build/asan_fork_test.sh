#!/bin/bash
# Under AddressSanitizer, a child can allocate although other threads were allocating at the fork.
set -euo pipefail

cat >"$TEST_TMPDIR/forks.cc" <<'SOURCE'
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/wait.h>
#include <unistd.h>
void* allocate(void* forever) {
  do {
    for (int i = 0; i < 300; ++i) free(malloc(4000));
  } while (forever);
  return nullptr;
}
int main() {
  pthread_t thread;
  for (int i = 0; i < 2; ++i) pthread_create(&thread, nullptr, allocate, &thread);
  for (int i = 0; i < 40; ++i) {
    if (fork() == 0) {
      alarm(20);
      allocate(nullptr);
      _exit(0);
    }
    int status = 1;
    wait(&status);
    if (status != 0) return fprintf(stderr, "child %d did not finish\n", i), 1;
  }
  _exit(0);
}
SOURCE
g++ -fsanitize=address -static-libasan "$TEST_TMPDIR/forks.cc" tools/build/asan_fork.cc -o "$TEST_TMPDIR/forks"
"$TEST_TMPDIR/forks"
