// What controllers push to a connection: events, and what is not about the state. PURE.
#ifndef XCE_LIBXCE_MODEL_PUSH_H_
#define XCE_LIBXCE_MODEL_PUSH_H_

#include <cstdint>
#include <string>
#include <variant>

#include "libxce/model/event.h"

namespace xce {

struct Gap {  // events up to this revision are lost: the consumer takes the state anew
  Index revision = 0;
};
struct Wakeup {};
struct SchedAdmin {  // to the active scheduler: a command for it
  uint64_t query_id = 0;
  std::string command;
};
#define XCE_SCHED_ADMIN_FIELDS(F) \
  F(query_id, QueryId)            \
  F(command, Command)

struct OutputQuery {  // to a worker: a piece of a job's output is wanted
  uint64_t query_id = 0;
  JobId job = 0;
  Stream stream = Stream::kStdout;
  uint64_t offset = 0;
  uint32_t limit = 0;    // bytes
  uint32_t wait_ms = 0;  // for output that is not there yet
};
#define XCE_OUTPUT_QUERY_FIELDS(F) \
  F(query_id, QueryId)             \
  F(job, JobId)                    \
  F(stream, Stream)                \
  F(offset, Offset)                \
  F(limit, Limit)                  \
  F(wait_ms, WaitMs)

struct OutputChunk {  // the answer to either of them
  uint64_t query_id = 0;
  int32_t status = 0;
  std::string data;
  uint64_t offset = 0;
  bool eof = false;
  CodedText message;
};
#define XCE_OUTPUT_CHUNK_FIELDS(F) \
  F(query_id, QueryId)             \
  F(status, Status)                \
  F(data, Data)                    \
  F(offset, Offset)                \
  F(eof, Eof)                      \
  F(message, Message)

using Push = std::variant<Event, Gap, Wakeup, SchedAdmin, OutputQuery>;

}  // namespace xce

#endif  // XCE_LIBXCE_MODEL_PUSH_H_
