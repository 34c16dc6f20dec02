// Preloaded into a daemon under test: shifts its wall clock, slows its disk and makes it fail,
// answers for the name server, as the file that XCE_SYSTEM_FAULTS names says at each moment (struct
// SystemFaults in system_faults.h).
#define _GNU_SOURCE
#include <dlfcn.h>
#include <errno.h>
#include <fcntl.h>
#include <netdb.h>
#include <pwd.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/types.h>
#include <time.h>
#include <unistd.h>

// [0] milliseconds of the clock, [1] milliseconds of each write, [2] errno of each write to a file,
// [3] what "localhost" and names ending in ".xce.test" are: 0 127.0.0.1, 1 ::1 and 127.0.0.1, 2
// unknown, [4] milliseconds of each look-up, [5] of each question to the user database
static const volatile int64_t* faults;
static int (*real_clock_gettime)(clockid_t, struct timespec*);
static ssize_t (*real_pwrite)(int, const void*, size_t, off_t);
static ssize_t (*real_write)(int, const void*, size_t);
static int (*real_fsync)(int);
static int (*real_getaddrinfo)(const char*, const char*, const struct addrinfo*, struct addrinfo**);
static int (*real_getpwuid_r)(uid_t, struct passwd*, char*, size_t, struct passwd**);
static int (*real_getpwnam_r)(const char*, struct passwd*, char*, size_t, struct passwd**);

__attribute__((constructor)) static void load(void) {
  real_clock_gettime = (int (*)(clockid_t, struct timespec*))dlsym(RTLD_NEXT, "clock_gettime");
  real_pwrite = (ssize_t(*)(int, const void*, size_t, off_t))dlsym(RTLD_NEXT, "pwrite");
  real_write = (ssize_t(*)(int, const void*, size_t))dlsym(RTLD_NEXT, "write");
  real_fsync = (int (*)(int))dlsym(RTLD_NEXT, "fsync");
  real_getaddrinfo = (int (*)(const char*, const char*, const struct addrinfo*,
                              struct addrinfo**))dlsym(RTLD_NEXT, "getaddrinfo");
  real_getpwuid_r = (int (*)(uid_t, struct passwd*, char*, size_t, struct passwd**))dlsym(
      RTLD_NEXT, "getpwuid_r");
  real_getpwnam_r = (int (*)(const char*, struct passwd*, char*, size_t, struct passwd**))dlsym(
      RTLD_NEXT, "getpwnam_r");
  const char* const path = getenv("XCE_SYSTEM_FAULTS");
  const int fd = path == NULL ? -1 : open(path, O_RDONLY | O_CLOEXEC);
  if (fd < 0) return;
  void* const at = mmap(NULL, 6 * sizeof(int64_t), PROT_READ, MAP_SHARED, fd, 0);
  if (at != MAP_FAILED) faults = at;
  close(fd);
}

// Whether a write to this file is to fail, with errno set. What the daemon says of itself goes on.
static int fails(int fd) {
  struct stat file;
  if (faults == NULL || faults[2] == 0 || fd <= STDERR_FILENO) return 0;
  if (fstat(fd, &file) != 0 || (!S_ISREG(file.st_mode) && !S_ISDIR(file.st_mode))) return 0;
  errno = (int)faults[2];
  return 1;
}

static void linger(int which) {
  const int64_t delay_ms = faults == NULL ? 0 : faults[which];
  if (delay_ms <= 0) return;
  // In small steps: a disk that is well again answers at once.
  const struct timespec step = {0, 10 * 1000000};
  for (int64_t waited_ms = 0; waited_ms < delay_ms && faults[which] > 0; waited_ms += 10)
    nanosleep(&step, NULL);
}

static int is_ours(const char* host) {
  static const char kOurs[] = ".xce.test";
  const size_t length = host == NULL ? 0 : strlen(host);
  return length >= sizeof kOurs ? strcmp(host + length - (sizeof kOurs - 1), kOurs) == 0
                                : host != NULL && strcmp(host, "localhost") == 0;
}

int getaddrinfo(const char* host, const char* port, const struct addrinfo* hints,
                struct addrinfo** out) {
  if (real_getaddrinfo == NULL) load();
  if (faults == NULL || !is_ours(host)) return real_getaddrinfo(host, port, hints, out);
  linger(4);
  if (faults[3] == 2) return EAI_AGAIN;
  if (faults[3] == 0) return real_getaddrinfo("127.0.0.1", port, hints, out);
  const int rv = real_getaddrinfo("::1", port, hints, out);
  if (rv != 0) return rv;
  struct addrinfo* last = *out;
  while (last->ai_next != NULL) last = last->ai_next;
  return real_getaddrinfo("127.0.0.1", port, hints, &last->ai_next);
}

int getpwuid_r(uid_t uid, struct passwd* entry, char* buffer, size_t size, struct passwd** found) {
  if (real_getpwuid_r == NULL) load();
  linger(5);
  return real_getpwuid_r(uid, entry, buffer, size, found);
}

int getpwnam_r(const char* name, struct passwd* entry, char* buffer, size_t size,
               struct passwd** found) {
  if (real_getpwnam_r == NULL) load();
  linger(5);
  return real_getpwnam_r(name, entry, buffer, size, found);
}

int clock_gettime(clockid_t clock, struct timespec* out) {
  if (real_clock_gettime == NULL) load();
  const int rv = real_clock_gettime(clock, out);
  if (rv == 0 && clock == CLOCK_REALTIME && faults != NULL) out->tv_sec += faults[0] / 1000;
  return rv;
}

ssize_t pwrite(int fd, const void* bytes, size_t n, off_t offset) {
  if (real_pwrite == NULL) load();
  linger(1);
  return fails(fd) ? -1 : real_pwrite(fd, bytes, n, offset);
}

ssize_t pwrite64(int fd, const void* bytes, size_t n, off_t offset) {
  return pwrite(fd, bytes, n, offset);
}

ssize_t write(int fd, const void* bytes, size_t n) {
  if (real_write == NULL) load();
  return fails(fd) ? -1 : real_write(fd, bytes, n);
}

int fsync(int fd) {
  if (real_fsync == NULL) load();
  return fails(fd) ? -1 : real_fsync(fd);
}
