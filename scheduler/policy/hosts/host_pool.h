// What each host has, and what jobs hold of it. PURE.
//
// Hosts that may be given work lie in a set ordered by free cpus, so that best fit is the first
// host from the need upwards and "nothing is free" is known at once. Deterministic: ties are broken
// by host name.
#ifndef XCE_SCHEDULER_POLICY_HOSTS_HOST_POOL_H_
#define XCE_SCHEDULER_POLICY_HOSTS_HOST_POOL_H_

#include <algorithm>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <tuple>
#include <utility>
#include <vector>

#include "absl/container/btree_set.h"
#include "model/accounting/footprint.h"
#include "model/types/host.h"
#include "model/types/job.h"
#include "scheduler/policy/hosts/gpu_choice.h"
#include "scheduler/policy/hosts/gpu_mix.h"
#include "scheduler/policy/hosts/host_reservation.h"
#include "scheduler/policy/hosts/need.h"
#include "scheduler/policy/hosts/racks.h"

namespace xce::sched {

struct JobRecord;

// A job's hold on a host, with the time when it ends at the latest (0: unknown).
struct Hold {
  Alloc alloc;
  int64_t ends_ms = 0;
  bool exclusive = false;
  Owner owner;
  bool whole_rack = false;  // no other job may start in the host's rack
  // Not a part of the job's allocation. The pool puts such an empty, exclusive hold on the other
  // hosts of a rack that a job has to itself, so they look busy until the job ends.
  bool fence = false;
  const JobRecord* job = nullptr;  // null: the job is waiting
};

struct HostSize {
  uint32_t cpus = 0;
  uint64_t memory_mb = 0;

  bool covers(const HostSize& other) const {
    return cpus >= other.cpus && memory_mb >= other.memory_mb;
  }
  friend bool operator<(const HostSize& a, const HostSize& b) {
    return std::tie(a.cpus, a.memory_mb) < std::tie(b.cpus, b.memory_mb);
  }
};

struct HostSlot {
  std::string name;
  uint32_t number = 0;                     // tells it from others; below HostPool::numbers()
  std::shared_ptr<const HostAttrs> attrs;  // null: not joined yet
  HostState state = HostState::kUp;
  bool drained = false;
  std::string drain_reason;
  bool joined = false;  // false: only known from jobs that hold it
  uint64_t joined_term = 0;  // see View::has_joined_primary()
  uint32_t rack = Racks::kUnlocated;  // its number
  uint64_t gpu_state = 0;  // equal for hosts with the same GPUs and the same room; 0: it has no GPUs
  Amounts total;
  uint32_t kind = 0;  // equal for hosts with the same total; see HostPool::total_of()
  // Of a host that a pool could start: the pool's place in the order of prices, from 1. Otherwise 0.
  uint32_t price_rank = 0;
  uint64_t price_micros = 0;         // per hour, of the pool that has its name
  uint32_t extra_weight = 0;         // above the default weight
  bool has_guaranteed_gpus = false;  // of a type of which some account has a guarantee
  Amounts free;
  std::map<JobId, Hold> holds;
  Rare<Hardware> hardware;
  Index modify_index = 0;
  uint32_t seen = 0;                                         // retake in which it was last seen
  std::vector<std::shared_ptr<const HostReservation>> kept;  // for some; mostly none

  // Whether new jobs may be placed here.
  bool usable() const { return joined && state == HostState::kUp && !drained; }
  bool idle() const { return holds.empty(); }
  bool runs_jobs() const;  // unlike idle(), this ignores fences
  bool has_gpus() const { return gpu_state != 0; }
  bool has_mixed_gpus() const;  // of several types
  // Whether the need fits what is free now, exclusiveness included.
  bool fits_now(const Need& need) const { return has_room(need, free, total, idle()); }
  // Whether it would if no job ran here.
  bool could_fit(const Need& need) const { return has_room(need, total, total, true); }
  // What keeps this job from running here from from_ms until until_ms (INT64_MAX: for ever) because
  // it is for others, or null.
  const HostReservation* excludes(const Need& need, int64_t from_ms, int64_t until_ms) const;
  // The same for a start at this moment, when jobs that are due to end still have their CPUs.
  bool excludes_now(const Need& need, int64_t now_ms, int64_t until_ms) const;
  // The same if no job ran here.
  bool excludes_if_idle(const Need& need, int64_t from_ms, int64_t until_ms) const {
    return excluder_if_idle(need, from_ms, until_ms) != nullptr;
  }
  const HostReservation* excluder_if_idle(const Need& need, int64_t from_ms,
                                          int64_t until_ms) const;
  bool admits(const HostReservation& reservation, const Owner& job) const;
};

// A host that a job gets, and how many of its tasks run there.
struct Share {
  const HostSlot* host = nullptr;
  uint32_t tasks = 1;
  uint32_t part = 0;
  const GpuChoice* gpu_choice = nullptr;  // for a job that accepts any GPU
};

// What is left of a job's limits and budgets.
struct Allowance {
  std::function<bool(const std::vector<Share>&)> covers;
  // The sum of the fractions that the share takes of each remainder.
  std::function<double(const Share&)> load_of;
  size_t* looks = nullptr;  // receives the work of searches; may be null
};

// On which hosts a job may run at all: by its own terms, and by its queue's hosts. It also has
// what the selector must know of the cluster as a whole.
class Where {
 public:
  Where() = default;  // everywhere
  Where(const Judged* job, const Judged* queue) {
    if (queue != nullptr) queue_ = queue->hosts;
    if (job == nullptr) return;
    job_ = job->hosts;
    ways_ = job->ways;
  }
  // Null: there are no racks to consider, or no GPU job has been seen.
  const Network* network() const { return network_.get(); }
  const GpuMix* gpu_mix() const { return gpu_mix_.get(); }
  // Whether racks may keep the job waiting although enough hosts are free.
  bool binds_racks(const Demand& asks) const;
  Where without_racks() const;
  // The limit on hosts for a job whose tasks could use more. 0: there is none.
  uint32_t most_hosts() const { return most_hosts_; }
  uint32_t most_hosts_of(const Shape& shape) const {
    return most_hosts() == 0 ? shape.max_nodes : std::max(shape.nodes, most_hosts());
  }
  Where with_most_hosts(uint32_t count) const;
  // Whether a job that asks to spread its tasks must fill its hosts instead.
  bool is_packed() const { return is_packed_; }
  Where packed() const;
  // Null: the job's limits do not depend on the choice among these hosts.
  const Allowance* allowance() const { return allowance_.get(); }
  Where with_allowance(std::shared_ptr<const Allowance> allowance) const;
  // Whether some host has several types of GPU.
  bool has_mixed_gpus() const { return gpu_choices_ != nullptr; }
  // Whether the job can still be restricted to particular cards on such hosts, and the ways to.
  bool has_gpu_choices(const Demand& asks) const {
    return has_mixed_gpus() && asks.has_untyped_gpus();
  }
  std::vector<const GpuChoice*> gpu_choices(const Demand& asks) const;
  // The one of them to which the job is restricted, or null.
  const GpuChoice* gpu_choice() const { return gpu_choice_; }
  Where with_gpu_choice(const Demand& asks, const GpuChoice* choice) const;

  // The same, but only on the hosts for which `filter` is true.
  Where only(std::function<bool(const HostSlot&)> filter) const;
  // The same for a job with parts, by a filter that of_part() applies.
  using PartFilter = std::function<bool(const HostSlot&, uint32_t part)>;
  Where only_for_parts(PartFilter filter) const;
  // The hosts of one part. allows() accepts a host that any part could use.
  Where of_part(uint32_t part) const;
  bool everywhere() const { return !job_ && !queue_ && !filter_; }
  bool is_filtered() const { return filter_ != nullptr || part_filter_ != nullptr; }
  bool allows(const HostSlot& host) const {
    return (!job_ || (*job_)[host.number] != Verdict::kRefused) && is_in_way(host) &&
           is_in_queue(host) && (!filter_ || (*filter_)(host));
  }
  bool is_in_queue(const HostSlot& host) const {
    return !queue_ || (*queue_)[host.number] != Verdict::kRefused;
  }
  bool wants(const HostSlot& host) const {
    return job_ && (*job_)[host.number] == Verdict::kWanted && is_in_way(host);
  }

  // All hosts of a job must be allowed in one and the same of these ways, of which there is mostly
  // one: calls each(where) for each of them.
  size_t ways() const { return ways_ && way_ == nullptr ? ways_->size() : 1; }
  template <typename Each>
  void each_way(Each each) const {
    if (ways() == 1) return each(*this);
    Where one = *this;
    for (const std::vector<bool>& way : *ways_) {
      one.way_ = &way;
      each(one);
    }
  }

 private:
  bool is_in_way(const HostSlot& host) const { return way_ == nullptr || (*way_)[host.number]; }

  friend class HostPool;
  std::shared_ptr<const Network> network_;
  std::shared_ptr<const GpuMix> gpu_mix_;
  std::shared_ptr<const std::vector<Verdict>> job_, queue_;
  std::shared_ptr<const std::function<bool(const HostSlot&)>> filter_;
  std::shared_ptr<const PartFilter> part_filter_;
  std::shared_ptr<const std::vector<std::vector<bool>>> ways_;
  const std::vector<bool>* way_ = nullptr;  // in ways_; null: any
  std::shared_ptr<const Allowance> allowance_;
  const GpuChoices* gpu_choices_ = nullptr;  // the pool's
  const GpuChoice* gpu_choice_ = nullptr;
  uint32_t most_hosts_ = 0;
  bool is_packed_ = false;
};

// What the job's rack options and the block sizes require of that many hosts at that time.
RackRules rack_rules(const Demand& asks, uint32_t hosts, int64_t time_ms, const Network& network);

inline Need Demand::of(const Share& share) const {
  Need all = parts() == 0 ? of(share.tasks) : part(share.part).need;
  if (share.gpu_choice != nullptr && (parts() == 0 || accepts_any_gpu(all))) {
    share.gpu_choice->apply_to(&all.gres);
  }
  return all;
}

class HostPool : public HostInventory {
 public:
  // Hosts that differ only by name are equally good for any job, and are adjacent.
  struct Listed {
    uint32_t free_cpus = 0;
    uint32_t idle_in_rack = 0;  // the rack of an idle host; else 0
    uint64_t gpu_state = 0;
    uint64_t price_micros = 0;
    uint32_t extra_weight = 0;
    std::string_view name = {};  // the slot's
    const HostSlot* slot = nullptr;
    auto kind() const {
      return std::tie(free_cpus, gpu_state, idle_in_rack, price_micros, extra_weight);
    }
    friend bool operator<(const Listed& a, const Listed& b) {
      return a.kind() != b.kind() ? a.kind() < b.kind() : a.name < b.name;
    }
  };
  using ByFree = std::set<Listed>;

  // Takes the host's record; its holds stay.
  void put(const Host& host, uint32_t seen);
  // A record from which put() makes the same slot in another pool.
  Host record_of(const HostSlot& slot) const;
  // Forgets the record. Holds of jobs stay until the jobs end.
  void remove(const std::string& name);
  void set_price_rank(const std::string& name, uint32_t rank) { hosts_.at(name).price_rank = rank; }
  // The hosts need not exist.
  void set_price(const std::vector<std::string>& names, uint64_t price_micros);
  void set_guaranteed_gpu_types(std::set<std::string> types);
  const GpuChoices& gpu_choices() const { return gpu_choices_; }
  // Removes hosts that were not seen in this retake.
  void remove_unseen(uint32_t seen);
  void hold(JobId job, Hold hold);  // on hold.alloc.host; "": licences
  void release(const std::string& host, JobId job);

  // Enters a reservation on its hosts, or removes it. Each host lists its maintenance windows first,
  // and is otherwise sorted by name.
  void add_reservation(const std::shared_ptr<const HostReservation>& reservation);
  void remove_reservation(const HostReservation& reservation);

  // Those on a host of that name, which need not exist.
  std::vector<std::shared_ptr<const HostReservation>> reservations_of(const std::string& host) const;

  // Licences are what a host without a name has. It is none of hosts().
  void set_licenses(std::vector<Gres> all);
  const HostSlot& licenses() const { return licenses_; }

  void set_block_sizes(std::vector<uint32_t> sizes) { racks_.set_block_sizes(std::move(sizes)); }
  const Racks& racks() const { return racks_; }
  // A job was submitted. Packing keeps room for jobs like the recent ones.
  // Features such as "a100|h100" count as a choice of GPU types, if hosts have types of these names.
  void learn(const fit::HostNeed& need, const std::string& features = "");
  const GpuMix& gpu_mix() const { return gpu_mix_; }
  void set_gpu_mix(const GpuMix& mix);
  // Adds the racks and the mix of jobs to the hosts that a job's terms and its queue allow.
  Where where(const Demand& asks, const Judged* job, const Judged* queue) const;

  const ByFree& by_free() const { return by_free_; }  // the usable hosts
  // Those of them with a free GPU, or a part of one. On a busy cluster they are few.
  const ByFree& with_free_gpus() const { return with_free_gpus_; }
  // Free cpus of the usable host with the most.
  uint32_t most_free_cpus() const { return by_free_.empty() ? 0 : by_free_.rbegin()->free_cpus; }
  // The most memory that a usable host with exactly that many free CPUs has free. One must exist.
  uint64_t most_free_memory_mb(uint32_t free_cpus) const;
  // Whether any host has ever given memory to jobs that name none.
  bool has_default_memory() const { return has_default_memory_; }
  // The free room of the usable hosts, without each size that another one covers.
  std::vector<HostSize> largest_free_sizes() const;
  const std::map<std::string, HostSlot, std::less<>>& hosts() const { return hosts_; }
  size_t usable_hosts() const { return by_free_.size(); }
  // What a job with this need is given on this host: an exclusive one gets every cpu. It has
  // the numbers of its GPUs.
  static Alloc alloc_of(const Need& need, const HostSlot& host);
  // The same if the host has room now. Otherwise what it would get if no job ran there, without
  // numbers.
  static Alloc likely_alloc_of(const Need& need, const HostSlot& host);

  std::optional<Alloc> whole_host(const std::string& name) const override;
  std::vector<Alloc> whole_racks(const std::vector<Alloc>& allocs) const override;
  const Amounts& total_of(uint32_t kind) const { return totals_[kind]; }
  size_t kinds() const { return totals_.size(); }

  // Rises when hosts come, or change in what decides whether a job may run there.
  uint64_t changes() const { return changes_; }
  uint32_t numbers() const { return numbers_; }

 private:
  void unlist(const HostSlot& slot);
  void count_free_gpus(const Amounts& free, bool adds);
  uint32_t kind_of(const HostAttrs& host);
  void relist(HostSlot* slot);
  HostSlot& slot_of(const std::string& name);
  void erase_if_unused(HostSlot* slot);
  void enter_rack(HostSlot* slot);
  void leave_rack(HostSlot* slot);
  void own_rack(uint32_t rack, JobId job, const Hold& hold);
  void disown_rack(uint32_t rack, JobId job);
  void fence(HostSlot* slot, JobId job, const Hold& like);
  void use_licenses(const Hold& hold, int by);

  std::map<std::string, HostSlot, std::less<>> hosts_;
  std::map<std::string, std::vector<std::shared_ptr<const HostReservation>>> kept_;  // by host
  std::vector<std::shared_ptr<const HostReservation>> kept_everywhere_;
  ByFree by_free_;
  ByFree with_free_gpus_;
  absl::btree_multiset<HostSize> free_sizes_;  // of the usable hosts
  Racks racks_;
  struct RackOwner {
    Hold hold;
    size_t hosts = 0;  // that it has in the rack
  };
  struct RackHosts {
    std::map<uint32_t, HostSlot*> hosts;  // by number
    std::map<JobId, RackOwner> owners;
  };
  std::map<uint32_t, RackHosts> in_rack_;
  GpuMix gpu_mix_;
  FreeGpus free_gpus_ppm_;
  std::set<std::string> gpu_types_;  // that any host has had
  GpuChoices gpu_choices_;
  std::set<std::string> guaranteed_gpu_types_;
  std::map<std::string, uint64_t> prices_micros_;  // by host; none is 0
  bool gpu_jobs_seen_ = false;
  bool has_default_memory_ = false;
  mutable std::shared_ptr<const GpuMix> shared_gpu_mix_;  // a copy; null: it is out of date
  HostSlot licenses_;
  std::map<std::string, int64_t> licenses_used_;
  uint64_t changes_ = 1;
  uint32_t numbers_ = 0;
  std::vector<Amounts> totals_ = {Amounts()};  // by kind
  std::map<std::string, uint32_t> kinds_;      // by a text that describes the total
  std::vector<uint32_t> free_numbers_;  // of slots that were erased
};

}  // namespace xce::sched

#endif  // XCE_SCHEDULER_POLICY_HOSTS_HOST_POOL_H_
