// The signals of an attempt on their way to its shepherd. They are numbered from 1, and each stays
// in AttemptLog::pending_signals until the worker has confirmed it. PURE.
#ifndef XCE_MODEL_TYPES_SIGNALS_H_
#define XCE_MODEL_TYPES_SIGNALS_H_

#include <cstddef>
#include <cstdint>
#include <vector>

#include "model/types/job.h"

namespace xce {

inline constexpr size_t kMaxPendingSignals = 64;  // beyond this, users' signals are refused
inline constexpr uint32_t kMaxSignals = 60'000;   // likewise, per attempt. Job::signals has 16 bits

struct NumberedSignal {
  uint32_t number = 0;
  uint32_t signal = 0;
  SignalTo to = SignalTo::kAll;
};

// An item of AttemptLog::pending_signals.
inline uint32_t pack_signal(uint32_t signal, SignalTo to) {
  return signal | static_cast<uint32_t>(to) << 8;
}

// Oldest first.
inline std::vector<NumberedSignal> pending_signals(const Job& job) {
  const std::vector<uint32_t>& packed = job.attempts->pending_signals;
  std::vector<NumberedSignal> signals;
  signals.reserve(packed.size());
  auto number = static_cast<uint32_t>(job.signals - packed.size());
  for (const uint32_t item : packed)
    signals.push_back({++number, item & 0xff, static_cast<SignalTo>(item >> 8)});
  return signals;
}

}  // namespace xce

#endif  // XCE_MODEL_TYPES_SIGNALS_H_
