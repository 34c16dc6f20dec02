// For the first line of main.
#ifndef XCE_COMMON_BASE_STANDARD_FILES_H_
#define XCE_COMMON_BASE_STANDARD_FILES_H_

#include <fcntl.h>
#include <unistd.h>

namespace xce {

// Opens /dev/null in place of a standard input, output or error that this process was started
// without: the next file or socket would take its number, and the log, say, would go there.
inline void open_standard_files() {
  int fd = 0;
  do fd = open("/dev/null", O_RDWR);
  while (fd >= 0 && fd <= STDERR_FILENO);
  if (fd >= 0) close(fd);
}

}  // namespace xce

#endif  // XCE_COMMON_BASE_STANDARD_FILES_H_
