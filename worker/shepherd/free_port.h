// The TCP port of a job with JobOptions::free_port.
//
// The job binds the port itself, some time after it was found free, so another user could take it.
// The shepherd therefore listens on a second port, kWitnessOffset above it, and reports there whether
// the job's port is in the job's hands. API servers ask before they use a connection
// (apiserver/services/witness.go). That listener also keeps other shepherds from choosing the port.
//
// A question is kQuestionBytes, which the asker chooses at random and repeats. The answer is a random
// proof, which stays the same for that question, or the end of the connection if the port is not the
// job's. Anyone who takes over the second port after the shepherd cannot know the proof.
#ifndef XCE_WORKER_SHEPHERD_FREE_PORT_H_
#define XCE_WORKER_SHEPHERD_FREE_PORT_H_

#include <sys/types.h>

#include <array>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <vector>

#include "common/base/unique_fd.h"

namespace xce::worker {

// All lie below the ports that Linux picks for outgoing connections.
inline constexpr uint16_t kFirstFreePort = 10000, kLastFreePort = 14999, kWitnessOffset = 5000;
inline constexpr size_t kQuestionBytes = 16;

class FreePort {
 public:
  // Chooses one at random. number() is 0 if none is free.
  static FreePort claim();

  uint16_t number() const { return number_; }
  // Readable when a question waits; -1 without a port.
  int fd() const { return witness_.get(); }
  // Answers one question without waiting. The port is the job's if it has listeners, and each
  // belongs to `user` or is open in one of the job's processes, as in a container with other users.
  void answer(uid_t user, const std::function<std::vector<pid_t>()>& processes);

 private:
  using Bytes = std::array<char, kQuestionBytes>;

  uint16_t number_ = 0;
  UniqueFd witness_;
  std::map<Bytes, Bytes> proofs_;  // by question
};

}  // namespace xce::worker

#endif  // XCE_WORKER_SHEPHERD_FREE_PORT_H_
