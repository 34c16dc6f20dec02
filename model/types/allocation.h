// The hosts, cores, memory and devices that a job holds. PURE.
//
// Each host has its own amounts, so the parts of a job may differ in shape. A step refers to a host
// by its place, which is its position in the allocation, and holds a share of what the job has there.
#ifndef XCE_MODEL_TYPES_ALLOCATION_H_
#define XCE_MODEL_TYPES_ALLOCATION_H_

#include <cstddef>
#include <cstdint>
#include <initializer_list>
#include <string>
#include <utility>
#include <vector>

#include "model/types/members.h"
#include "model/types/rare.h"

namespace xce {

struct DeviceId {  // a GPU's identity, which outlasts reboots
  XCE_MEMBERS(DeviceId);
};

inline constexpr uint32_t kWholeDevicePpm = 1'000'000;

struct Gres {  // generic resource, such as gpu
  XCE_MEMBERS(Gres);

  // Compares the amounts, not which devices they are on.
  friend bool operator==(const Gres& a, const Gres& b) {
    return a.name == b.name && a.count == b.count && a.fraction_ppm == b.fraction_ppm;
  }
};

struct Alloc {  // what a job holds on one host
  XCE_MEMBERS(Alloc);

  friend bool operator==(const Alloc& a, const Alloc& b) {
    return a.host == b.host && a.cpus == b.cpus && a.memory_mb == b.memory_mb && a.gres == b.gres &&
           a.tasks == b.tasks;
  }
};

// Copies share the list, so an event about a job on 10,000 hosts costs no more than any other.
class Allocation {
 public:
  using List = std::vector<Alloc>;

  Allocation() = default;
  Allocation(List places) { places_ = std::move(places); }  // NOLINT(google-explicit-constructor)
  Allocation(std::initializer_list<Alloc> places) : Allocation(List(places)) {}

  const List& get() const { return places_.get(); }
  operator const List&() const { return get(); }  // NOLINT(google-explicit-constructor)
  bool empty() const { return places_.empty(); }
  size_t size() const { return places_.size(); }
  List::const_iterator begin() const { return get().begin(); }
  List::const_iterator end() const { return get().end(); }
  const Alloc& front() const { return get().front(); }  // the host that runs the script
  const Alloc& back() const { return get().back(); }
  const Alloc& at(size_t place) const { return get().at(place); }
  const Alloc& operator[](size_t place) const { return get()[place]; }

  std::vector<std::string> hosts() const {
    std::vector<std::string> names;
    names.reserve(size());
    for (const Alloc& place : get()) names.push_back(place.host);
    return names;
  }
  uint64_t cpus() const { return sum_of(&Alloc::cpus); }
  uint64_t memory_mb() const { return sum_of(&Alloc::memory_mb); }

  void push_back(Alloc place) { places_.push_back(std::move(place)); }
  void clear() { places_.clear(); }

  friend bool operator==(const Allocation& a, const Allocation& b) {
    return a.places_ == b.places_;
  }
  friend bool operator==(const Allocation& a, const List& b) { return a.get() == b; }
  friend bool operator==(const List& a, const Allocation& b) { return a == b.get(); }

 private:
  template <typename Amount>
  uint64_t sum_of(Amount Alloc::*amount) const {
    uint64_t sum = 0;
    for (const Alloc& place : get()) sum += place.*amount;
    return sum;
  }

  Rare<List> places_;
};

}  // namespace xce

#endif  // XCE_MODEL_TYPES_ALLOCATION_H_
