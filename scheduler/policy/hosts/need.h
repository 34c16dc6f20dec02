// What jobs ask of hosts: amounts, and how tasks are dealt out over hosts. PURE.
#ifndef XCE_SCHEDULER_POLICY_HOSTS_NEED_H_
#define XCE_SCHEDULER_POLICY_HOSTS_NEED_H_

#include <algorithm>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <tuple>
#include <vector>

#include "libxce/model/host.h"
#include "libxce/model/host_choice.h"
#include "libxce/model/job.h"
#include "libxce/model/daemon_release.h"
#include "scheduler/policy/hosts/host_reservation.h"

namespace xce::sched {

// What a job needs of a host.
struct Need {
  uint32_t cpus = 1;
  uint64_t memory_mb = 0;
  std::vector<Gres> gres;  // by normal_gres
  bool exclusive = false;
  bool all_memory = false;
  bool whole_host = false;  // with `exclusive`: also all generic resources
  uint32_t memory_per_cpu_mb = 0;  // with `whole_host`: for each CPU of the host
  uint32_t tasks = 1;  // of the job, that run there
  Owner owner;
  bool loose_shards = false;  // shards that exceed one card are only counted, as in 0.4
  uint32_t grace_s = 0;       // for which it may keep the host beyond its time limit
};

// Sorted by name, with counts above 0. A kind counts its types: who asks for one gpu:h100 and one
// gpu needs 1 gpu:h100 and 2 gpu.
std::vector<Gres> normal_gres(const std::vector<Gres>& asked);
// How many GPUs there are among what is asked for, or held.
uint64_t gpus_in(const std::vector<Gres>& gres);

// Whether both list a generic resource or a license of the same name.
bool share_a_resource(const Need& a, const Need& b);

// Whether it asks for GPUs, a fraction of one, or shards.
bool uses_gpus(const Need& need);

struct Card {             // one GPU of a host
  uint32_t number = 0;    // as in Gres::indices
  uint32_t free_ppm = 0;  // what no job holds by this number
  uint16_t resource = 0;  // its place in Amounts::gres
  bool listed = false;    // the worker named the number, and not only a count
};
inline constexpr size_t kNoCard = SIZE_MAX;

// Amounts of a host, total or free or set aside.
struct Amounts {
  uint32_t cpus = 0;
  uint64_t memory_mb = 0;
  std::vector<Gres> gres;  // a GPU counts only while all of it is free
  uint32_t sockets = 1;    // of the host
  uint32_t shards_per_gpu = 0;
  // Whole GPUs that are taken without numbers, as in a plan, only lower the count in `gres`.
  std::vector<Card> cards = {};
  bool unique_numbers = false;  // a number identifies a card, whatever its resource is called

  static Amounts of(const HostAttrs& host);

  uint32_t gres_count(std::string_view name) const;  // of all its types
  // The part of a card that the need takes here, also through shards; 0: none.
  uint32_t fraction_ppm_for(const Need& need) const;
  // The place in `cards` for the need's fraction: the fullest card with room, or kNoCard. A job
  // that began on the card `held` cannot move to another one that is partly used.
  size_t card_for(const Need& need, size_t held = kNoCard) const;
  // Whether need's amounts (not its exclusiveness) fit in.
  bool fits(const Need& need, size_t held = kNoCard) const;
  // What is taken of these for a need, by the names that they have here. Only a fraction has a
  // number.
  std::vector<Gres> choose(const Need& need, size_t held = kNoCard) const;
  // The sorted numbers of the wholly free cards of this name; none if they are not known.
  std::vector<uint32_t> free_numbers(std::string_view name) const;
  // Subtracts, stopping at zero.
  void take(const Alloc& alloc);
  void take(const Need& need, size_t held = kNoCard);

 private:
  void take(const Gres& held);
  void take_card(Card* card, uint32_t ppm);
};

// Whether a host has room for the need: `free` of `total`; idle: no job runs there.
bool has_room(const Need& need, const Amounts& free, const Amounts& total, bool idle);

// Tasks that hosts may have unequal numbers of.
struct Shape {
  uint32_t nodes = 1, max_nodes = 1;     // hosts
  uint32_t tasks = 0;                    // 0: one a host, on as many hosts as are free
  uint32_t tasks_per_host = UINT32_MAX;  // at most
  uint32_t wanted = 0;                   // hosts that must be among them
  bool spread = false;                   // over many hosts instead of few
  uint32_t cpus = 1;                     // of each task, as are the next two
  uint64_t memory_mb = 0;
  std::vector<Gres> gres;
  uint32_t tasks_per_socket = 0;  // at most; 0: any
  bool contiguous = false, fill_hosts = false;  // see placement/deal.cc
};

// Which hosts may run a job at all, whatever is free there.
enum class Verdict : uint8_t { kRefused, kAllowed, kWanted };
struct Judged {
  uint64_t when = 0;  // HostPool::changes()
  std::shared_ptr<const std::vector<Verdict>> hosts;  // by HostSlot::number; in any way
  // With several ways of HostChoice: for each, whether it allows a host. Otherwise null.
  std::shared_ptr<const std::vector<std::vector<bool>>> ways;
};

// What few jobs ask for beyond a need of so many hosts. Jobs that ask for the same share it.
struct Terms {
  uint64_t number = 0;               // tells it from others
  std::optional<HostChoice> choice;  // none: any host
  DaemonRelease worker;              // that its hosts must have
  std::string reservation;           // "": none by name
  Need licenses;                     // of the whole cluster, as if it were a host; no gres: none
  std::optional<Shape> shape;        // none: each host has the same share
  mutable Judged judged;             // the view's: other threads that have the terms leave it alone
};

// JobOptions documents these.
struct RackOptions {
  uint32_t max_racks = 0, segment = 0;
  int64_t max_racks_until_ms = 0;  // 0: it always applies
  bool spread = false, consolidate = false, exclusive = false;

  bool any() const { return max_racks != 0 || segment != 0 || exclusive; }
  auto tied() const {
    return std::tie(max_racks, segment, max_racks_until_ms, spread, consolidate, exclusive);
  }
};

// What a job asks for.
struct Demand {
  Need need;           // of each host; with a shape: of a host that has one of its tasks
  uint32_t nodes = 1;  // at least
  std::shared_ptr<const Terms> terms;  // null: none
  RackOptions racks = {};

  const Shape* shape() const { return terms && terms->shape ? &*terms->shape : nullptr; }
  const Need* licenses() const {
    return terms && !terms->licenses.gres.empty() ? &terms->licenses : nullptr;
  }
  // What a host with so many of its tasks must have. Without a shape: the need.
  Need of(uint32_t tasks) const;
  // The same job with that many tasks on each of that many hosts, and without its terms.
  Demand in_equal_shares(uint32_t tasks, uint32_t hosts) const {
    return {of(tasks), hosts, nullptr, racks};
  }
  // What each host of its racks must offer, if it has them to itself.
  Need vacancy() const;
  // How many of its tasks a host has room for, as has_room. Without a shape: need.tasks or 0.
  uint32_t tasks_in(const Amounts& free, const Amounts& total, bool idle) const;
  // In all, at least.
  uint64_t cpus() const;
  uint64_t gpus() const;
};

// What a job asks for, but for its terms; and its shape, if it has one. Names are the caller's.
Demand demand_of(const JobSpec& spec, std::optional<Shape>* shape);

// The largest number up to `most` for which this holds, where it holds for all smaller ones, too.
template <typename Holds>
uint32_t largest(uint32_t most, Holds holds) {
  if (most == 0 || holds(most)) return most;
  uint32_t does = 0, does_not = most;
  while (does_not - does > 1) {
    const uint32_t middle = does + (does_not - does) / 2;
    (holds(middle) ? does : does_not) = middle;
  }
  return does;
}

}  // namespace xce::sched

#endif  // XCE_SCHEDULER_POLICY_HOSTS_NEED_H_
