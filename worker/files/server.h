// The host's end of a file stream (model/files/protocol.h). I/O; it changes the current directory.
#ifndef XCE_WORKER_FILES_SERVER_H_
#define XCE_WORKER_FILES_SERVER_H_

#include <cstdint>
#include <string>

#include "model/files/channel.h"

namespace xce::files {

struct ServerSettings {
  std::string caller;      // the user's name in the cluster
  std::string home;        // of this process's user
  std::string upload_dir;  // in which each user has a store; "": it is in `home`
  uint64_t upload_bytes = 0, upload_days = 0;
  int worker_fd = -1;  // on which the worker says whether the job runs
};

// Answers requests until one fails, or the stream ends, is idle for a minute or an hour old. The
// user then needs the controllers' consent again.
void serve(Channel* channel, const ServerSettings& settings);

}  // namespace xce::files

#endif  // XCE_WORKER_FILES_SERVER_H_
