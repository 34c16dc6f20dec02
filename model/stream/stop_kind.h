// Why XCE stops a step's tasks, as far as that matters to the step's job
// (e2e/sim/verdict/README.md). PURE.
#ifndef XCE_MODEL_STREAM_STOP_KIND_H_
#define XCE_MODEL_STREAM_STOP_KIND_H_

#include <cstdint>
#include <string>

namespace xce::stream {

// The numbers are on the wire.
enum class StopKind : uint8_t {
  kNone,
  kOther,     // it concerns only the step, or the job is already being stopped
  kHostLost,  // a lease has expired, the host shuts down, or a restore has lost the step
  kTimeLimit  // of the job
};

// A number from a later release counts as kOther.
constexpr StopKind stop_kind_of(uint32_t number) {
  return number > static_cast<uint32_t>(StopKind::kTimeLimit) ? StopKind::kOther
                                                              : static_cast<StopKind>(number);
}

// Whether the job must be stopped too, because its script would continue without the step's work.
constexpr bool stops_job(StopKind kind) { return kind > StopKind::kOther; }

// From a command in a job to the shepherd of the job's script. Unless stops_job(), it only asks
// for the verdict. The answer is a StopKind: kNone while the script runs and is not being stopped.
struct StopRequest {
  StopKind kind = StopKind::kNone;
  std::string host;  // that has stopped the step
};

}  // namespace xce::stream

#endif  // XCE_MODEL_STREAM_STOP_KIND_H_
