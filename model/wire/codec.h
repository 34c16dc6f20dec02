// Model values to and from their Cap'n Proto form. PURE but for memory: no socket, no clock.
// read_* never trust: lists are bounded, enumerations checked; what is wrong throws CodecError
// (caught by decode_*). Keep this header out of widely included headers: it brings the generated
// code.
#ifndef XCE_MODEL_WIRE_CODEC_H_
#define XCE_MODEL_WIRE_CODEC_H_

#include <capnp/message.h>

#include <functional>
#include <stdexcept>
#include <string>
#include <string_view>
#include <vector>

#include "model/types/command.h"
#include "model/types/event.h"
#include "model/types/push.h"
#include "model/schema/client.capnp.h"
#include "model/schema/log.capnp.h"

namespace xce::wire {

class CodecError : public std::runtime_error {
  using std::runtime_error::runtime_error;
};

// A text as it is. Throws CodecError when it holds a zero byte: C strings, and the writing of
// texts, would end there, and the log would not hold what was checked.
std::string text(capnp::Text::Reader from);

// A text has its code in a second field, such as `reason` and `reasonCode`.
void write_code(const CodedText& from, Code::Builder to);
CodedText read_coded_text(capnp::Text::Reader words, Code::Reader code);

// While one lives, its thread reads an enumeration's value that it does not know as the last one
// that it does, instead of throwing: for clients, whose controllers may be newer.
class NewerPeer {
 public:
  NewerPeer();
  ~NewerPeer();
  NewerPeer(const NewerPeer&) = delete;
  NewerPeer& operator=(const NewerPeer&) = delete;
  static bool expected();
};

// Values that need more than their list of fields; by_fields.h has the others.

// Without script, arguments and environment, and with the first few of many indices; or with all.
enum class Detail { kSummary, kFull };

void write_spec(const xce::JobSpec& from, Detail detail, JobSpec::Builder to);
xce::JobSpec read_spec(JobSpec::Reader from);
void write_job(const xce::Job& from, Detail detail, Job::Builder to);
xce::Job read_job(Job::Reader from);
void write_control(const xce::JobControl& from, JobCtrl::Builder to);
xce::JobControl read_control(JobCtrl::Reader from);
void write_event(const xce::Event& from, Detail detail, Event::Builder to);
// What a controller pushed. Of a kind that is not known: a gap, so that nothing is missed.
xce::Push read_push(Event::Reader from, Index revision);

// Write ops <-> model. read_op returns monostate for an op that is no replicated write.
void write_op(const xce::Op& from, Op::Builder to);
xce::Op read_op(Op::Reader from);

// No clock shows a later time: it is some thousand years from now.
inline constexpr int64_t kLastClockMs = int64_t{1} << 47;

// The bytes of a log entry (a multiple of 8), and back. decode_entry throws CodecError on anything
// malformed. A committed entry must be applied, so an impossible time of the entry is not refused.
// It is limited to kLastClockMs in either direction, so that two such times can be added.
std::string encode_entry(const xce::Entry& entry);
xce::Entry decode_entry(std::string_view bytes);

// A job in full, as a file keeps it, and back. decode_job throws CodecError.
std::string encode_job(const xce::Job& job);
xce::Job decode_job(std::string_view bytes);

// The flat form of a message, as a frame's payload, and back: calls take with the message, which is
// valid until then. Throws CodecError when the bytes are no message, or take finds them wrong.
std::string flatten(capnp::MessageBuilder& message);
void read_message(std::string_view bytes,
                  const std::function<void(capnp::MessageReader& message)>& take);
// Options for reading what came over a network: bounded traversal and nesting.
capnp::ReaderOptions reader_options(size_t payload_bytes);

}  // namespace xce::wire

#endif  // XCE_MODEL_WIRE_CODEC_H_
