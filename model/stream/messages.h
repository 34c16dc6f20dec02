// What the two ends of a step tell each other over a Link (link.h): the command that a person
// started (`xce run --tasks`, `srun`), and xce_step on each host. PURE.
//
// Each connection begins with the number of the host, in their order: 4 bytes, little endian. Then
// it carries the link's messages:
//
//   by a host   rank           value                   bytes
//   kHello                     1: the last piece       a piece of an allocation's variables, each
//                                                      ended by a zero byte
//   kOutput     of the task    1 output, 2 errors      what it wrote
//   kEnded      of the task    as waitpid(2) gives it  since 0.7: a StopKind (stop_kind.h), and 1 if
//                                                      xce_step has got a SIGTERM from anyone but
//                                                      its shepherd, or else 0; since 0.8: an MpiPhase
//   kAbort      of the task    exit code               the task asks that all end
//   kGather                    1: the last piece       a piece of what its tasks tell the others
//   kGroupPart                 1: the last piece       a piece of its part: see groups.h
//   kMarked                                            a StopKind that stops the job. It precedes
//                                                      all output that the stop may have caused
//   kMpiBegan                                          the first task here has initialized MPI
//   kRelay      receiving host 1: the last piece       a piece of a message to another host
//
//   by the command
//   kInput      of the task,                           what it is to read; none: that was all
//               or kAllTasks
//   kSignal                    its number
//   kSize       columns        rows                    of the terminal
//   kGathered                  1: the last piece       a piece of what all hosts have gathered
//   kEnd                       exit code               of an allocation
//   kGroupDone                 1: the last piece       a piece of the result: see groups.h
//   kRelay      sending host   1: the last piece       the same piece
//
//   by either, for the connection of ports.h whose number is the rank
//   kPortOpen                  the host's port
//   kPortData                                          what was read; none: that was all
//   kPortCredit                bytes that were written
//   kPortReset
#ifndef XCE_MODEL_STREAM_MESSAGES_H_
#define XCE_MODEL_STREAM_MESSAGES_H_

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "model/stream/link.h"

namespace xce::stream {

inline constexpr uint32_t kAllTasks = UINT32_MAX;
inline constexpr size_t kPiece = 64 * 1024;  // bytes of a message, at most

struct Message {
  // In this order on the wire: new ones go to the end.
  enum Kind : uint8_t {
    kHello,
    kOutput,
    kEnded,
    kAbort,
    kGather,
    kInput,
    kSignal,
    kSize,
    kGathered,
    kEnd,
    kGroupPart,
    kGroupDone,
    kMpiBegan,
    kRelay,
    kPortOpen,
    kPortData,
    kPortCredit,
    kPortReset,
    kMarked
  };
  Kind kind = kHello;
  uint32_t rank = 0, value = 0;
  std::string bytes;
};
Link::Message encode(const Message& message);
std::optional<Message> decode(std::string_view bytes);
// Cuts `bytes` into messages of that kind, at least one; the last has the value 1.
void send_pieces(Message::Kind kind, std::string_view bytes,
                 const std::function<void(Link::Message)>& send, uint32_t rank = 0);

// Where a command listens for its hosts, and the secret of 32 bytes that both know.
struct Meeting {
  std::string key;
  uint16_t port = 0;
  std::vector<std::string> addresses;  // numeric, to be tried in this order
  // Instead, the hosts listen for a command outside the cluster: see model/tunnel/link.h.
  bool hosts_listen = false;
};
// As the value of a variable, which only the step's user may read.
std::string to_text(const Meeting& meeting);
std::optional<Meeting> parse_meeting(const std::string& text);
// A host gives up after the command's address has refused for this long, and never sooner.
inline constexpr int64_t kRefusedMs = 5000;
// And after a command outside the cluster has had no connection for this long.
inline constexpr int64_t kOutsidePatienceMs = int64_t{10} * 60 * 1000;
inline constexpr char kStepLink[] = "XCE_STEP_LINK";        // of a step
inline constexpr char kHoldLink[] = "XCE_ALLOCATION_LINK";  // of an allocation

}  // namespace xce::stream

#endif  // XCE_MODEL_STREAM_MESSAGES_H_
