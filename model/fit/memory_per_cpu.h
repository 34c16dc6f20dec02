// The CPUs that a queue's limit on the memory per CPU (MaxMemPerCPU) adds to a request. PURE.
#ifndef XCE_MODEL_FIT_MEMORY_PER_CPU_H_
#define XCE_MODEL_FIT_MEMORY_PER_CPU_H_

#include <cstdint>

namespace xce::fit {

// The fewest CPUs that may have this much memory. A `most_per_cpu_mb` of 0 means no limit.
constexpr uint64_t cpus_for_memory(uint64_t memory_mb, uint32_t most_per_cpu_mb) {
  return most_per_cpu_mb == 0 || memory_mb == 0 ? 1 : (memory_mb - 1) / most_per_cpu_mb + 1;
}

struct AddedCpus {
  uint64_t factor = 1;    // of the CPUs per task; it divides the memory per CPU
  uint64_t min_cpus = 0;  // per host; 0: the request has enough

  constexpr bool any() const { return factor != 1 || min_cpus != 0; }
};

// For a request of `cpus` with `per_cpu_mb` each, or with `memory_mb` per host if that is 0.
constexpr AddedCpus added_cpus(uint64_t cpus, uint64_t memory_mb, uint32_t per_cpu_mb,
                               uint32_t most_per_cpu_mb) {
  if (per_cpu_mb != 0) return {cpus_for_memory(per_cpu_mb, most_per_cpu_mb), 0};
  if (memory_mb == 0 || most_per_cpu_mb == 0) return {};
  const uint64_t needed = cpus_for_memory(memory_mb, most_per_cpu_mb);
  return {1, needed > cpus ? needed : 0};
}

}  // namespace xce::fit

#endif  // XCE_MODEL_FIT_MEMORY_PER_CPU_H_
