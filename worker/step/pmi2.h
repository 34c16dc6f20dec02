// The PMI-2 server for the tasks of one host. Slurm's libpmi2 is its usual client. A task asks for
// version 2 in a PMI-1 line (pmi.h). After that, each message is its length in six characters,
// followed by fields: "cmd=kvs-put;key=a;value=b;". A semicolon in a value is doubled. PURE.
#ifndef XCE_WORKER_STEP_PMI2_H_
#define XCE_WORKER_STEP_PMI2_H_

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "model/stream/mpi_watch.h"

namespace xce::worker {

inline constexpr size_t kMaxPmiMessageBytes = size_t{64} << 10;

// Whether the input starts with a PMI-2 message rather than a PMI-1 line.
bool is_pmi2(std::string_view input);

// Removes the first message of either version from `input`, if it is complete. A PMI-1 line loses
// its newline; a PMI-2 message keeps its length.
std::optional<std::string_view> take_pmi_message(std::string_view* input);

// The phase that a task enters with this message of either version, if any.
std::optional<stream::MpiPhase> phase_after(std::string_view message);

class Pmi2 {
 public:
  struct Reply {
    uint32_t rank = 0;
    std::string bytes;
  };
  using Replies = std::vector<Reply>;

  // The arguments are those of Pmi.
  Pmi2(std::string name, uint32_t size, const std::string& mapping);

  // Handles a request. Its reply may come from a later call.
  Replies answer(uint32_t rank, std::string_view message);

  // The barrier works like that of Pmi. It serves fences and ring exchanges.
  size_t at_barrier() const { return at_barrier_.size(); }
  std::string take_part() { return std::exchange(part_, ""); }
  Replies open_barrier(std::string_view parts);

  // Whether a task has aborted the step since the last call. The request has no exit code.
  bool take_abort() { return std::exchange(aborted_, false); }

 private:
  using Fields = std::map<std::string, std::string>;  // semicolons stay doubled

  // Counts a request that must be stored. Returns false if it exceeds a limit.
  bool admit(std::string_view message);
  // Answers the requests that wait for this host attribute.
  Replies wake_readers(const std::string& key);
  // The fields of the reply to a request that changes nothing.
  std::string query(uint32_t rank, const Fields& request) const;

  const std::string name_;
  const uint32_t size_;
  Fields values_, host_attributes_, job_attributes_;
  std::map<uint32_t, Fields> at_barrier_;                            // requests, by rank
  std::multimap<std::string, std::pair<uint32_t, Fields>> readers_;  // by host attribute
  std::string part_;                                                 // messages for all hosts
  size_t stored_bytes_ = 0;
  bool aborted_ = false;
};

}  // namespace xce::worker

#endif  // XCE_WORKER_STEP_PMI2_H_
