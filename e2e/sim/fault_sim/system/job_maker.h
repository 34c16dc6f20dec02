// Random jobs: what they ask for, and how their programs behave.
#ifndef XCE_E2E_SIM_FAULT_SIM_SYSTEM_JOB_MAKER_H_
#define XCE_E2E_SIM_FAULT_SIM_SYSTEM_JOB_MAKER_H_

#include <cstdint>
#include <optional>
#include <string>

#include "e2e/sim/fault_sim/system/scene.h"

namespace xce::sim {

inline constexpr const char* kRunTags[] = {"run=a", "run=b"};

// The name of all jobs that have a singleton dependency, and of no other.
inline constexpr char kSingletonName[] = "singleton";

struct Behaviour {
  enum class OnSignal { kDie, kIgnore, kSaveAndSucceed, kSaveAndFail, kRequest };
  enum class Step { kNone, kForeground, kBackground };

  uint64_t work = 0;
  uint32_t failing_attempts = 0;  // the number of attempts that exit with 1
  bool hangs = false;             // if something limits the job's time
  bool checkpoints = false, fails_with_peer = false;
  Step step = Step::kNone;
  OnSignal on_signal = OnSignal::kDie;
  uint64_t save_time = 0;
  EventKind handler_request = EventKind::kRequeue;
  std::optional<EventKind> request;  // that the script sends halfway, in its first attempts

  // The behaviour that the job's arguments stand for.
  static Behaviour of(const Setup& setup, const JobSpec& spec);
  std::string describe() const;
};

// `other` is a job that this one may depend on, or 0.
JobSpec make_job(const Setup& setup, Random& random, const std::string& owner, JobId other);
JobSpec make_step(Random& random, const std::string& owner, JobId job);
// The steps with this name ask for this time limit. The others ask for none.
inline constexpr char kShortStepName[] = "short-step";
inline constexpr uint32_t kShortStepLimitS = 8;
// As options of `xce submit`.
std::string describe(const JobSpec& spec);

}  // namespace xce::sim

#endif  // XCE_E2E_SIM_FAULT_SIM_SYSTEM_JOB_MAKER_H_
