#include "model/types/size.h"

#include <algorithm>
#include <cstdint>
#include <memory>
#include <string>
#include <type_traits>
#include <variant>
#include <vector>

#include "model/types/fields.h"

namespace xce {
namespace {

constexpr size_t kWord = 8;
size_t whole_words(size_t bytes) { return (bytes + kWord - 1) / kWord * kWord; }

// The number of fields that the parts of a job had in release 0.3. Limits are based on the size of
// jobs, and controllers of two releases must agree on it. Newer fields therefore count only once one
// of them is set, which an older controller never sees.
template <typename T>
constexpr size_t kFields03 = std::is_same_v<T, Dependency>    ? 3
                             : std::is_same_v<T, Gres>        ? 3
                             : std::is_same_v<T, Usage>       ? 3
                             : std::is_same_v<T, Alloc>       ? 5
                             : std::is_same_v<T, Step>        ? 9
                             : std::is_same_v<T, Host>        ? 13
                             : std::is_same_v<T, HostAttrs>   ? 15  // as in 0.4
                             : std::is_same_v<T, GpuDevice>   ? 9   // as in 0.5
                             : std::is_same_v<T, Recovery>    ? 8   // as in 0.4
                             : std::is_same_v<T, Attempt>     ? 20  // the last two are optional
                             : std::is_same_v<T, AttemptLog>  ? 21  // as in 0.4
                             : std::is_same_v<T, Reservation> ? 10  // as in 0.4
                             : std::is_same_v<T, JobPart>     ? 5   // its first fields in 0.6
                             : std::is_same_v<T, Pool>        ? 17  // as in 0.5, like the next three
                             : std::is_same_v<T, PoolStatus>  ? 11
                             : std::is_same_v<T, Instance>    ? 11
                             : std::is_same_v<T, InstanceChange> ? 8
                             : std::is_same_v<T, Association> ? 20  // as in 0.6, like the next one
                             : std::is_same_v<T, Qos>         ? 13
                             : std::is_same_v<T, Configuration> ? 10  // as in 0.6
                             : std::is_same_v<T, JobOptions>  ? 27
                             : std::is_same_v<T, Job>         ? 28
                             : std::is_same_v<T, JobSpec>     ? 29
                                                              : SIZE_MAX;

// The same for release 0.4, where a struct has gained plain fields since.
template <typename T>
constexpr size_t kFields04 = std::is_same_v<T, JobOptions> ? 51
                             : std::is_same_v<T, Job>      ? 29
                             : std::is_same_v<T, Step>     ? 14
                             : std::is_same_v<T, Host>     ? 17
                                                           : SIZE_MAX;

// The same for release 0.5. Each later field counts only if it is set itself.
template <typename T>
constexpr size_t kFields05 = std::is_same_v<T, JobOptions>    ? 60
                             : std::is_same_v<T, Step>        ? 16
                             : std::is_same_v<T, JobPart>     ? 5
                             : std::is_same_v<T, Host>        ? 26  // as in 0.6, like the next two
                             : std::is_same_v<T, Reservation> ? 17
                             : std::is_same_v<T, Qos>         ? 18  // as in 0.7
                             : std::is_same_v<T, Configuration> ? 10
                             : std::is_same_v<T, HostAttrs>     ? 21
                             : std::is_same_v<T, Attempt>       ? 25  // as in 0.7
                             : std::is_same_v<T, AttemptLog>    ? 37  // with the two about restores
                                                                : SIZE_MAX;

// The rules of a record count for nothing, so that it has the same size under each of them.
template <typename T>
bool is_about_rules([[maybe_unused]] const T& value, [[maybe_unused]] const void* field) {
  if constexpr (std::is_same_v<T, Job>)
    return field == &value.compatibility || field == &value.slurm_rules ||
           field == &value.behind_others || field == &value.kept_meanings ||
           field == &value.own_array_id || field == &value.by_verdict;
  if constexpr (std::is_same_v<T, Reservation>) return field == &value.compatibility;
  if constexpr (std::is_same_v<T, Configuration>)
    return field == &value.compatibility || field == &value.base_release;
  return false;
}

// These fields count only if they are set, wherever they are in their list.
template <typename T>
bool is_about_restore([[maybe_unused]] const T& value, [[maybe_unused]] const void* field) {
  if constexpr (std::is_same_v<T, AttemptLog>)
    return field == &value.restored_ms || field == &value.restored_signals;
  if constexpr (std::is_same_v<T, Job>) return field == &value.restores;
  return false;
}

// Only the history sets this field, so it is no part of a job's size.
template <typename T>
bool is_about_history([[maybe_unused]] const T& value, [[maybe_unused]] const void* field) {
  if constexpr (std::is_same_v<T, Job>) return field == &value.deleted;
  return false;
}

template <typename T>
bool has_value(const T& value) {
  if constexpr (is_listed<T>::value) {
    bool any = false;
    each_field(value, [&any](const char*, const auto& field) { any = any || has_value(field); });
    return any;
  } else if constexpr (std::is_arithmetic_v<T> || std::is_enum_v<T> ||
                       std::is_same_v<T, std::shared_ptr<const Step>>) {
    return value != T();
  } else {
    return !value.empty();
  }
}

// What the fields of a struct take: numbers in its own words, and pointers with all that they lead
// to. Whatever a pointer leads to takes a word more, since a pointer into another segment of a
// message takes a second one.
class Size {
 public:
  template <typename T>
  void add(const T& value) {
    if constexpr (is_listed<T>::value) {
      pointed_ += 2 * kWord + of(value);
    } else if constexpr (std::is_same_v<T, bool>) {
      numbers_ += 1;
    } else {
      numbers_ += std::max<size_t>(sizeof value, 4);  // the wire has no smaller ones
    }
  }
  void add(const std::string& text) {
    pointed_ += kWord + (text.empty() ? 0 : kWord + whole_words(text.size() + 1));
  }
  void add(const CodedText& value) {
    if (value.empty()) return add(Rare<std::string>());
    add(value.text());
    if (value.code().empty()) return;
    pointed_ += 2 * kWord;
    add(value.code());
    add(value.arguments());
  }
  void add(const SharedTexts& texts) { add(texts.list()); }
  void add(const Allocation& allocation) { add(allocation.get()); }
  void add(const std::shared_ptr<const Step>& step) {
    pointed_ += kWord;
    if (step != nullptr) pointed_ += kWord + of(*step) - (step->tasks.empty() ? 3 * kWord : 0);
  }
  template <typename T>
  void add(const Rare<T>& value) {
    if (!is_listed<T>::value && value.empty())
      pointed_ += kWord;  // as for any empty text or list, but quicker
    else
      add(value.get());
  }
  // Absent ones, and what release 0.3 added to steps, weigh nothing: limits go by these numbers, and
  // controllers of two releases must count alike.
  void add(const Rare<JobOptions>& options) {
    if (!options.empty()) add(options.get());
  }
  void add(const Rare<Enforcement>& enforces) {
    if (!enforces.empty()) add(enforces.get());
  }
  void add(const Rare<Recovery>& recovery) {
    if (!recovery.empty()) add(recovery.get());
  }
  void add(const Rare<TaskFailure>& failure) {
    if (!failure.empty()) add(failure.get());
  }
  void add(const Rare<OutputStart>& start) {
    if (!start.empty()) add(start.get());
  }
  void add(const Rare<AvoidedHosts>& avoided) {
    if (!avoided.empty()) add(avoided.get());
  }
  void add(const Rare<EarlierOutput>& output) {
    if (!output.empty()) add(output.get());
  }
  void add(const Rare<JobHosts>& hosts) {
    if (!hosts.empty()) add(hosts.get());
  }
  void add(const Rare<GpuUsage>& usage) {
    if (!usage.empty()) add(usage.get());
  }
  void add(const Rare<Hardware>& hardware) {
    if (!hardware.empty()) add(hardware.get());
  }
  void add(const Rare<HostLoad>& load) {
    if (!load.empty()) add(load.get());
  }
  void add(const Rare<Topology>& topology) {
    if (!topology.empty()) add(topology.get());
  }
  void add(const Rare<Scheduling>& scheduling) {
    if (!scheduling.empty()) add(scheduling.get());
  }
  void add(const Rare<Bearer>& bearer) {
    if (!bearer.empty()) add(bearer.get());
  }
  void add(const Rare<AccessPolicy>& access) {
    if (!access.empty()) add(access.get());
  }
  void add(const Rare<AttemptLog>& attempts) {
    if (!attempts.empty()) add(attempts.get());
  }
  template <typename T>
  void add(const std::vector<T>& items) {
    pointed_ += kWord;
    if (items.empty()) return;
    pointed_ += 2 * kWord;
    if constexpr (is_listed<T>::value)
      for (const T& item : items) pointed_ += of(item);
    else if constexpr (std::is_same_v<T, std::string>)
      for (const T& item : items) add(item);
    else
      pointed_ += whole_words(items.size() * sizeof(T));
  }
  size_t bytes() const { return whole_words(numbers_) + pointed_; }

  // Of a struct with a list of fields, without a pointer to it. Flattened, so that the compiler
  // knows each field's place: this runs for every job that ends.
  template <typename T>
  [[gnu::flatten]] static size_t of(const T& value) {
    Size size, newer, newest;
    size_t place = 0;
    bool uses_newer = false, uses_newest = false;
    each_field(value, [&](const char*, const auto& field) {
      if (is_about_rules(value, &field)) return;
      if (is_about_history(value, &field)) return;
      if (place++ < kFields03<T>) return size.add(field);
      if ((place > kFields05<T> || is_about_restore(value, &field)) && !has_value(field)) return;
      if (place > kFields04<T>) {
        newest.add(field);
        uses_newest = uses_newest || has_value(field);
        return;
      }
      newer.add(field);
      uses_newer = uses_newer || has_value(field);
    });
    return size.bytes() + (uses_newer || uses_newest ? newer.bytes() : 0) +
           (uses_newest ? newest.bytes() : 0);
  }

 private:
  size_t numbers_ = 0, pointed_ = 0;
};

template <typename T>
size_t bytes_of(const T& value) {
  Size size;
  size.add(value);
  return size.bytes();
}

struct OpSize {
  template <typename T>
  size_t operator()(const T& from) const {
    return bytes_of(from);
  }
  size_t operator()(const JobSpec& spec) const { return encoded_bytes(spec, true); }
  size_t operator()(const JobControl& from) const {
    size_t bytes = bytes_of(from) + (from.modify_mask != 0 ? encoded_bytes(from.modify, false) : 0);
    for (const Job& job : from.archived) bytes += encoded_bytes(job, true);
    return bytes;
  }
  size_t operator()(const UpdateResvals& from) const { return bytes_of(from.gres); }
  size_t operator()(const HostLost& from) const { return bytes_of(from.name); }
  size_t operator()(const Tick&) const { return 0; }
  size_t operator()(std::monostate) const { return 0; }
};

struct EventSize {
  bool full;
  template <typename T>
  size_t operator()(const T& from) const {
    return bytes_of(from);
  }
  size_t operator()(const Job& job) const { return encoded_bytes(job, full); }
  size_t operator()(const JobRemoved&) const { return 24; }
  size_t operator()(const HostRemoved& from) const { return bytes_of(from.name); }
  size_t operator()(const QueueRemoved& from) const { return bytes_of(from.name); }
  size_t operator()(const SchedulerChanged& from) const { return 32 + bytes_of(from.name); }
  size_t operator()(const OutboxApplied&) const { return 0; }
  size_t operator()(const ReservationRemoved& from) const { return bytes_of(from.name); }
  size_t operator()(const PolicyRemoved& from) const { return bytes_of(from.policy); }
};

}  // namespace

size_t encoded_bytes(const std::vector<Alloc>& from) { return bytes_of(from); }
size_t encoded_bytes(const JobBody& body) { return Size::of(body); }

size_t encoded_bytes(const JobSpec& spec, bool full) {
  const size_t n = bytes_of(spec) + 4 * kWord;  // the pointers of what a summary leaves out
  if (!full) return n;
  return n + bytes_of(spec.array) + (spec.body ? encoded_bytes(*spec.body) : 0);
}

size_t encoded_bytes(const Job& job, bool full) {
  const size_t n = bytes_of(job) + encoded_bytes(job.spec, full) + 2 * kWord;
  if (job.indices.empty()) return n;
  const size_t ranges = job.indices.get().ranges(job.indices_at, job.tasks);
  return n + 2 * kWord + 2 * kWord * (full ? ranges : std::min(ranges, kShownRanges));
}

size_t encoded_bytes(const Host& host) { return bytes_of(host); }
size_t encoded_bytes(const Queue& queue) { return bytes_of(queue); }
size_t encoded_bytes(const Reservation& from) { return bytes_of(from); }
size_t encoded_bytes(const Policy& policy) { return bytes_of(policy); }
size_t encoded_bytes(const Configuration& from) { return bytes_of(from); }
size_t encoded_bytes(const User& user) { return bytes_of(user); }
size_t encoded_bytes(const LimitUse& use) { return bytes_of(use); }
size_t encoded_bytes(const ApiToken& token) { return bytes_of(token); }
size_t encoded_bytes(const ServiceRecord& service) { return bytes_of(service); }
size_t encoded_bytes(const LedgerPage& page) { return bytes_of(page); }
size_t encoded_bytes(const Result& result) { return bytes_of(result); }

size_t encoded_bytes(const Event& event, bool full) {
  return 32 + std::visit(EventSize{full}, event);
}

size_t encoded_bytes(const Command& command) {
  return bytes_of(command) + bytes_of(command.who) + 64 + std::visit(OpSize{}, command.op);
}

}  // namespace xce
