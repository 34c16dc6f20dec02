// Where a job fits, found by trying every set of hosts. It follows the user guide, and shares no
// code with the scheduler. PURE.
#ifndef XCE_E2E_SIM_PLANNING_PLACEMENTS_H_
#define XCE_E2E_SIM_PLANNING_PLACEMENTS_H_

#include <bitset>
#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "e2e/sim/planning/site.h"

namespace xce::planning {

inline constexpr uint64_t kOne = 1'000'000;  // a whole device, in millionths

using HostSet = std::bitset<256>;  // by Machine::number

struct Machine {
  std::string name, rack;
  uint32_t cpus = 0, cards = 0;
  uint64_t memory_mb = 0;
  std::vector<std::string> card_types;  // by number, such as "gpu:a"
  bool has_shards = false;
  std::vector<std::string> features;
  uint32_t weight = 1;
  uint64_t price_micros = 0;
  size_t number = 0;
};
Machine machine_of(const HostAttrs& host, const std::string& rack);

// A job in one of its queues.
struct Request {
  const Job* job = nullptr;
  const Queue* queue = nullptr;
  JobId id = 0;
  const Queue* queue_of_hosts = nullptr;  // of a part that names a queue
  const Job* whole = nullptr;             // of a part
  int64_t shortened_ms = 0;               // a time limit that --time-min allows; 0: the job's own

  const JobSpec& spec() const { return job->spec; }
  // The time limit, and that with the grace period. kNoTime: there is none.
  int64_t limit_ms() const;
  int64_t longest_ms() const;
  int64_t grace_ms() const;
  uint32_t licenses() const;
};

using Placement = std::vector<Alloc>;

struct Tenant : Request {
  Placement placement;
  int64_t end_ms = kNoTime;            // at the latest
  bool is_leaving = false;             // it has been preempted
  bool is_late_for_scheduler = false;  // which was started after the job's time limit
  int64_t gone_ms = 0;                 // when a leaving job will have ended; 0: unknown
};

// The cluster at some time.
struct World {
  std::vector<const Machine*> machines;
  std::vector<const Machine*> closed;  // drained or unreachable; their jobs still count
  HostSet avoided;                     // no placement takes or blocks these
  std::vector<Tenant> tenants;
  std::vector<const Reservation*> reservations;
  uint32_t licenses = 0;
  int64_t time_ms = 0;
  const std::map<std::string, Queue>* queues = nullptr;  // for parts that name theirs
  const std::map<std::string, Policy>* policies = nullptr;

  const Machine* find(const std::string& name) const;  // not a closed one
  World avoiding(const HostSet& hosts) const;
  World without_tenants() const;
  World without_reservations() const;
  // At a later time, if every job uses its time limit.
  World at(int64_t later_ms) const;
};

// The number of tasks or GPUs that are dealt out over the job's hosts; 0: there are none.
uint32_t dealt_count_of(const JobSpec& spec);

// Each part of a job as a job of its own; or the job itself, if it has no parts.
std::vector<Job> parts_alone(const Job& job);
Request request_of_part(const World& world, const Request& whole, const Job& part);

bool is_in_queue(const Queue& queue, const std::string& host);

// What is free on a host.
struct Vacancy {
  uint64_t cpus = 0, memory_mb = 0;
  std::vector<uint64_t> cards_ppm;
  bool is_idle = true, is_closed = false;
  // What waiting jobs may take of the CPUs beside a reservation, and until when.
  uint64_t planned_cpus = 0;
  int64_t planned_until_ms = 0;
};
using Vacancies = std::map<std::string_view, Vacancy>;
Vacancies vacancies_of(const World& world);

// Every set of hosts on which the job could start. It ends `delay_ms` later than its time limit
// says. Among more than 12 hosts with room, it tries one host of each kind, or one set of hosts.
std::vector<Placement> placements(const World& world, const Request& request, int64_t delay_ms = 0);
// The same within this room.
std::vector<Placement> placements_in(const Vacancies& room, const World& world,
                                     const Request& request, int64_t delay_ms = 0);
bool has_licenses(const World& world, const Request& request);
// The first time at which it has hosts and licenses, if nothing else starts; or kNoTime.
int64_t earliest_start_ms(const World& world, const Request& request);
// The present time, and the later ones at which jobs or reservations end.
std::set<int64_t> times_of_ends(const World& world);

// What a job takes or blocks of one host.
struct Blocked {
  const Machine* host = nullptr;
  uint64_t cpus = 0, memory_mb = 0, gpu_ppm = 0;
  std::map<std::string, uint64_t> type_ppm;
};
std::vector<Blocked> blocked_by(const World& world, const JobSpec& spec,
                                const Placement& placement);
HostSet hosts_blocked_by(const World& world, const JobSpec& spec, const Placement& placement);

inline int64_t plus(int64_t time_ms, int64_t ms) {
  return time_ms == kNoTime || ms == kNoTime ? kNoTime : time_ms + ms;
}

}  // namespace xce::planning

#endif  // XCE_E2E_SIM_PLANNING_PLACEMENTS_H_
