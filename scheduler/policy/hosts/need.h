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

#include "model/fit/host_need.h"
#include "model/types/daemon_release.h"
#include "model/types/host.h"
#include "model/types/host_choice.h"
#include "model/types/job.h"
#include "scheduler/policy/hosts/gpu_choice.h"
#include "scheduler/policy/hosts/host_reservation.h"

namespace xce::sched {

using fit::Amounts;
using fit::Card;
using fit::gpus_in;
using fit::has_room;
using fit::kNoCard;
using fit::largest;
using fit::normal_gres;
using fit::uses_gpus;

// What a job needs of a host.
struct Need : fit::HostNeed {
  Owner owner;
  uint32_t grace_s = 0;  // for which it may keep the host beyond its time limit
};

// Whether both list a generic resource or a license of the same name.
bool share_a_resource(const Need& a, const Need& b);

// Whether it asks for GPUs, and accepts any type for all of them.
bool accepts_any_gpu(const fit::HostNeed& need);

// Tasks that hosts may have unequal numbers of.
struct Shape : fit::TaskNeed {
  uint32_t nodes = 1, max_nodes = 1;  // hosts
  uint32_t tasks = 0;                 // 0: one a host, on as many hosts as are free
  uint32_t wanted = 0;                // hosts that must be among them
  bool spread = false;                // over many hosts instead of few
  bool contiguous = false, fill_hosts = false;  // see placement/deal.cc
  bool deals_gpus = false;  // its tasks are the shares of model/fit/total_gpus.h
};

// Which hosts may run a job at all, whatever is free there.
enum class Verdict : uint8_t { kRefused, kAllowed, kWanted };
struct Judged {
  uint64_t when = 0;  // HostPool::changes()
  std::shared_ptr<const std::vector<Verdict>> hosts;  // by HostSlot::number; in any way
  // For each way of a HostChoice with several, or for each part: whether it allows a host.
  // Otherwise null.
  std::shared_ptr<const std::vector<std::vector<bool>>> ways;
};

// The cache of a Terms object. Each view numbers its hosts in its own way, so a copy is empty.
struct JudgedHosts {
  JudgedHosts() = default;
  JudgedHosts(const JudgedHosts& /*other*/) {}
  JudgedHosts& operator=(const JudgedHosts&) = delete;
  ~JudgedHosts() = default;

  Judged by_terms;
  Judged in_queues;  // the same, narrowed to the queues of the parts as of `queues_index`
  Index queues_index = 0;
};

// Equal hosts of a job with parts (model/fit/parts.h). A part with uneven tasks makes two of
// these, and equal neighbors in a heterogeneous job make one.
struct Part {
  fit::HostNeed need;
  uint32_t nodes = 1;
  std::string features;
  HostChoice choice;    // by those, and by the hosts that it names
  uint32_t number = 1;  // of the job's first part in it, from 1
  std::string queue;    // "": all parts are in the queue of the job's class
  std::string key;      // the same for all that ask for the same of each host
};

// Empty if the job has no parts.
std::vector<Part> host_groups_of(const JobSpec& spec);

// What few jobs ask for beyond a need of so many hosts. Jobs that ask for the same share it.
struct Terms {
  uint64_t number = 0;               // tells it from others
  std::optional<HostChoice> choice;  // none: any host
  DaemonRelease worker;              // that its hosts must have
  bool container = false;            // its hosts must have a container runtime
  std::string reservation;           // "": none by name
  Need licenses;                     // of the whole cluster, as if it were a host; no gres: none
  std::optional<Shape> shape;        // none: each host has the same share
  std::vector<Part> parts;           // none: the job has one shape
  size_t job_parts = 0;              // how many the job itself has
  std::vector<std::string> queues;   // of the parts; none: they are in the queue of the job's class
  mutable JudgedHosts judged;        // the view's: other threads that have the terms leave it alone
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

struct Share;

// What a job asks for.
struct Demand {
  // Of each host. With a shape: of a host that has one of its tasks. With parts: only what they all
  // need in any case.
  Need need;
  uint32_t nodes = 1;  // at least
  std::shared_ptr<const Terms> terms;  // null: none
  RackOptions racks = {};

  const Shape* shape() const { return terms && terms->shape ? &*terms->shape : nullptr; }
  const Need* licenses() const {
    return terms && !terms->licenses.gres.empty() ? &terms->licenses : nullptr;
  }
  size_t parts() const { return terms ? terms->parts.size() : 0; }
  bool spans_queues() const { return terms && !terms->queues.empty(); }
  bool has_equal_shares() const { return shape() == nullptr && parts() == 0; }
  // That part as a job of its own, without terms.
  Demand part(size_t number) const;
  uint32_t part_of_rank(size_t rank) const;
  // Calls each(need, hosts) for each part, or once for a job without parts.
  template <typename Each>
  void each_part(Each each) const {
    if (parts() == 0) return each(static_cast<const fit::HostNeed&>(need), nodes);
    for (const Part& one : terms->parts) each(one.need, one.nodes);
  }
  // What a host with so many of its tasks must have. Without a shape: the need.
  Need of(uint32_t tasks) const;
  Need of(const Share& share) const;
  // The reverse: how many of its tasks have this allocation.
  uint32_t tasks_of(const Alloc& alloc) const;
  // The same job with that many tasks on each of that many hosts, and without its terms.
  Demand in_equal_shares(uint32_t tasks, uint32_t hosts) const {
    return {of(tasks), hosts, nullptr, racks};
  }
  // Whether accepts_any_gpu() holds for the job, or for one of its parts.
  bool has_untyped_gpus() const;
  // The same job, if has_untyped_gpus(), with these cards. Parts that name a type keep it.
  Demand with_gpu_choice(const GpuChoice& choice) const;
  // Whether the number of its GPUs on a host depends on the tasks that the host gets.
  bool deals_out_gpus() const;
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

}  // namespace xce::sched

#endif  // XCE_SCHEDULER_POLICY_HOSTS_NEED_H_
