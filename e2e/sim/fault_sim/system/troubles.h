// When each machine was really in trouble. The checks use it to tell a healthy job from one that a
// guarantee's exception covers.
#ifndef XCE_E2E_SIM_FAULT_SIM_SYSTEM_TROUBLES_H_
#define XCE_E2E_SIM_FAULT_SIM_SYSTEM_TROUBLES_H_

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "e2e/sim/fault_sim/world.h"

namespace xce::sim {

inline constexpr uint64_t kForever = UINT64_MAX / 2;
inline constexpr uint64_t kGpuNoticeTime = 250 * kMs;  // until a worker knows of a failed GPU
// A silence is counted from the last heartbeat, which is up to this much older.
inline constexpr uint64_t kHeartbeat = 1500 * kMs, kFastHeartbeat = 800 * kMs;

struct Trouble {
  enum Kind {
    kControllers,  // no primary answers promptly
    kScheduler,
    kClock,   // a controller's clock is wrong
    kSilent,  // the host's worker cannot reach the controllers
    kSlowDisk,
    kHungDisk,
    kPowerOff,   // also silent
    kDamage,     // the host lost a shepherd or its data directory
    kRebooting,  // the controllers expect its silence, so it is not part of a mass silence
    kFailedGpu,
    kWarnedGpu,     // it must get no new jobs, and is no excuse for losing one
    kUnkillable,    // SIGKILL does not end the host's jobs
    kCannotLaunch,  // the host cannot enter the directory of any job
  };
  Kind kind = kSilent;
  std::string host;  // of kSilent and the kinds after it
  uint64_t from = 0, to = kForever;
  bool with_most_hosts = false;   // more than half of the hosts went silent at the same moment
  std::string gpu = {};           // the UUID, for kFailedGpu and kWarnedGpu
  bool ends_with_record = false;  // of a reclaimed instance, whose name may then be used at once
};

// A time without contact between a host and the controllers, whichever side was the cause.
struct Silence {
  uint64_t length = 0;
  bool by_host = false;  // at least partly
  bool fatal = false;    // it includes a power cut or damage

  // By a clock that runs 10% fast.
  bool may_outlast(uint64_t lease) const { return length + kHeartbeat >= lease / 11 * 10; }
};

class Troubles {
 public:
  explicit Troubles(const World* world) : world_(world) {}

  // Begins now. Returns a number for end().
  size_t begin(Trouble::Kind kind, const std::string& host = "", uint64_t duration = kForever);
  void end(size_t number);
  // Ends the host's troubles that only last as long as one instance.
  void end_instance(const std::string& host);
  Trouble& at(size_t number) { return all_[number]; }

  // The troubles of this kind at any time from `since` until now. `host` "": of any machine.
  std::vector<const Trouble*> find(Trouble::Kind kind, const std::string& host,
                                   uint64_t since) const;
  bool any(Trouble::Kind kind, const std::string& host, uint64_t since) const {
    return !find(kind, host, since).empty();
  }
  // Whether the host had trouble of any kind.
  bool any_on(const std::string& host, uint64_t since) const;
  // The silences of a host that lasted until `since` or later, with their whole length until now.
  // Troubles count as one silence if the worker had no time to rejoin between them.
  std::vector<Silence> silences(const std::string& host, uint64_t since) const;
  // Whether a hung disk lasted until `since` or later, and long enough to count as a host's fault.
  bool disk_hung(const std::string& host, uint64_t since) const;
  // Whether the host is silent together with most others, and nothing else went wrong lately.
  bool in_mass_silence(const std::string& host) const;

 private:
  const World* const world_;
  std::vector<Trouble> all_;  // by their start
};

// `time` minus `duration`, or 0.
inline uint64_t earlier(uint64_t time, uint64_t duration) {
  return time > duration ? time - duration : 0;
}

}  // namespace xce::sim

#endif  // XCE_E2E_SIM_FAULT_SIM_SYSTEM_TROUBLES_H_
