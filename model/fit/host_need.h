// What a job needs of one host, and whether a host or an allocation has that. The state machine and
// the scheduler both decide with these functions. PURE.
#ifndef XCE_MODEL_FIT_HOST_NEED_H_
#define XCE_MODEL_FIT_HOST_NEED_H_

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <string_view>
#include <vector>

#include "model/types/host.h"
#include "model/types/job.h"

namespace xce::fit {

struct HostNeed {
  uint32_t cpus = 1;
  uint64_t memory_mb = 0;
  std::vector<Gres> gres;  // by normal_gres
  bool exclusive = false;
  bool all_memory = false;
  bool whole_host = false;         // with `exclusive`: also all generic resources
  bool loose_shards = false;       // to replay old logs: shards beyond one card are only counted
  uint32_t memory_per_cpu_mb = 0;  // with `whole_host`: for each CPU of the host
  uint32_t tasks = 1;              // of the job, that run there; or its shares (total_gpus.h)
  uint32_t tasks_per_share = 1;
  bool default_memory = false;  // it names no memory, and gets what Amounts::memory_mb_for() says
};

// What each task adds to that, and how many may share a host.
struct TaskNeed {
  uint32_t cpus = 1;
  uint64_t memory_mb = 0;
  std::vector<Gres> gres;
  uint32_t tasks_per_host = UINT32_MAX;
  uint32_t tasks_per_socket = 0;  // 0: any
};

// These two take a job without parts, or one part of a job (parts.h). With a total of GPUs, they
// count shares instead of tasks.
HostNeed host_need_of(const JobSpec& spec, uint32_t tasks);
TaskNeed task_need_of(const JobSpec& spec);
// Turns the need of one task into that of several.
void add_tasks(const TaskNeed& each, uint32_t tasks, HostNeed* need);

// Of all types of that kind.
uint64_t count_of_kind(const std::vector<Gres>& list, std::string_view kind);
// Sorted by name, with counts above 0. A kind counts its types: who asks for one gpu:h100 and one
// gpu needs 1 gpu:h100 and 2 gpu.
std::vector<Gres> normal_gres(const std::vector<Gres>& asked);
// How many GPUs there are among what is asked for, or held.
uint64_t gpus_in(const std::vector<Gres>& gres);

// Whether it asks for GPUs, a fraction of one, or shards.
bool uses_gpus(const HostNeed& need);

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
  // Of the host: the default memory for each CPU, and for all of them together.
  uint32_t default_per_cpu_mb = 0;
  uint64_t most_default_mb = 0;

  static Amounts of(const HostAttrs& host);

  uint32_t gres_count(std::string_view name) const;  // of all its types
  // The memory that the need takes here, unless it takes all.
  uint64_t memory_mb_for(const HostNeed& need) const {
    if (!need.default_memory || need.memory_mb != 0) return need.memory_mb;
    if (need.exclusive) return most_default_mb;
    return std::min(uint64_t{need.cpus} * default_per_cpu_mb, most_default_mb);
  }
  // The part of a card that the need takes here, also through shards; 0: none.
  uint32_t fraction_ppm_for(const HostNeed& need) const;
  // The place in `cards` for the need's fraction: the fullest card with room, or kNoCard. A job
  // that began on the card `held` cannot move to another one that is partly used.
  size_t card_for(const HostNeed& need, size_t held = kNoCard) const;
  // Whether need's amounts (not its exclusiveness) fit in.
  bool fits(const HostNeed& need, size_t held = kNoCard) const;
  // What is taken of these for a need, by the names that they have here. Only a fraction has a
  // number.
  std::vector<Gres> choose(const HostNeed& need, size_t held = kNoCard) const;
  // The sorted numbers of the wholly free cards of this name; none if they are not known.
  std::vector<uint32_t> free_numbers(std::string_view name) const;
  // Subtracts, stopping at zero.
  void take(const Alloc& alloc);
  void take(const HostNeed& need, size_t held = kNoCard);

 private:
  void take(const Gres& held);
  void take_card(Card* card, uint32_t ppm);
};

// Whether a host has room for the need: `free` of `total`; idle: no job runs there.
bool has_room(const HostNeed& need, const Amounts& free, const Amounts& total, bool idle);

// For how many tasks it has room. `first` is the need of one task.
uint32_t tasks_in(const HostNeed& first, const TaskNeed& each, const Amounts& free,
                  const Amounts& total, bool idle);
// Whether the allocation has the amounts of the need. A fraction of a GPU counts as a whole one.
bool covers(const Alloc& alloc, const HostNeed& need);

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

}  // namespace xce::fit

#endif  // XCE_MODEL_FIT_HOST_NEED_H_
