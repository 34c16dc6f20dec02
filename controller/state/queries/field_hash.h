// Hashes values by their lists of fields (model/types/fields.h). It finds replicas that differ by
// mistake, and is not meant against an adversary. PURE.
#ifndef XCE_CONTROLLER_STATE_QUERIES_FIELD_HASH_H_
#define XCE_CONTROLLER_STATE_QUERIES_FIELD_HASH_H_

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <type_traits>
#include <vector>

#include "common/base/hash.h"
#include "model/types/fields.h"

namespace xce::state {

class FieldHash {
 public:
  // Whether reasons and messages count. Releases may word them differently.
  enum class Sentences { kIncluded, kLeftOut };

  explicit FieldHash(Sentences sentences) : sentences_(sentences) {}

  // A number, an enumeration, or a value with a list of fields.
  template <typename T>
  void add(const T& value) {
    if constexpr (is_listed<T>::value) {
      each_field(value, [this](const char*, const auto& field) { this->add(field); });
    } else {
      hash_.add(static_cast<uint64_t>(value));
      ++words_;
    }
  }
  void add(const std::string& text) {
    hash_.add(std::string_view(text));
    words_ += 1 + text.size() / 8;
  }
  // Not the code: a controller that applied the entry under an earlier release has none.
  void add(const CodedText& value) {
    if (sentences_ == Sentences::kIncluded) add(value.text());
  }
  void add(const Hash128& hash) { all(hash.a, hash.b); }
  void add(const ClientId& id) { all(id.hi, id.lo); }
  template <typename T>
  void add(const std::shared_ptr<const T>& value) {
    if (value != nullptr) add(*value);
  }
  void add(const SharedTexts& texts) { add(texts.list()); }
  void add(const Allocation& allocation) { add(allocation.get()); }
  // The state holds none, so a host's hash is the same as in earlier releases.
  void add(const Rare<HostLoad>& load) {
    if (!load.empty()) add(load.get());
  }
  // It repeats the job's allocations.
  void add(const Rare<JobHosts>& /*hosts*/) {}
  // Without the fields of 0.6, its hash is the same as in earlier releases.
  void add(const Usage& usage) {
    all(usage.cpu_ms, usage.peak_memory_kb, usage.wall_ms);
    if (usage.user_cpu_ms + usage.system_cpu_ms != 0) all(usage.user_cpu_ms, usage.system_cpu_ms);
    if (usage.peak_task_memory_kb != 0) add(usage.peak_task_memory_kb);
  }
  template <typename T>
  void add(const Rare<T>& value) {
    add(value.get());
  }
  template <typename T>
  void add(const std::vector<T>& items) {
    add(items.size());
    for (const T& item : items) add(item);
  }
  template <typename... Values>
  void all(const Values&... values) {
    (add(values), ...);
  }
  // With the parts that are in no list of fields.
  void add_job(const Job& job) {
    all(job, job.spec, job.spec.array, job.spec.body, job.tasks,
        job.indices.get().part(job.indices_at, job.tasks, job.tasks));
  }

  const Hash128& hash() const { return hash_; }
  size_t words() const { return words_; }  // of eight bytes, hashed so far

 private:
  Sentences sentences_;
  Hash128 hash_{1, 2};
  size_t words_ = 0;
};

}  // namespace xce::state

#endif  // XCE_CONTROLLER_STATE_QUERIES_FIELD_HASH_H_
