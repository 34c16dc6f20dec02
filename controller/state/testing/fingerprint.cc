#include <variant>

#include "absl/strings/str_cat.h"
#include "controller/state/tables.h"
#include "libxce/model/fields.h"

namespace xce::state {
namespace {

// Enough to find replicas that differ by mistake; not meant against an adversary.
class Digest {
 public:
  // A number, an enumeration, or a value with a list of fields.
  template <typename T>
  void add(const T& value) {
    if constexpr (is_listed<T>::value)
      each_field(value, [this](const char*, const auto& field) { add(field); });
    else
      hash_.add(static_cast<uint64_t>(value));
  }
  void add(const std::string& text) { hash_.add(std::string_view(text)); }
  void add(const Hash128& hash) { all(hash.a, hash.b); }
  void add(const ClientId& id) {
    add(id.hi);
    add(id.lo);
  }
  template <typename T>
  void add(const std::shared_ptr<const T>& value) {
    if (value != nullptr) add(*value);
  }
  void add(const SharedTexts& texts) { add(texts.list()); }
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
  std::string hex() const {
    return absl::StrCat(absl::Hex(hash_.a, absl::kZeroPad16), absl::Hex(hash_.b, absl::kZeroPad16));
  }

 private:
  Hash128 hash_{1, 2};
};

void add_job(Digest& digest, const Job& job) {
  digest.all(job, job.spec, job.spec.array, job.spec.body, job.tasks,
             job.indices.get().part(job.indices_at, job.tasks, job.tasks));
}

void add_sessions(Digest& digest, const Sessions& sessions) {
  digest.all(sessions.floor(), sessions.size());
  for (const auto& [name, owner] : sessions.owners()) digest.all(name, owner.floor);
  for (const auto& [client, session] : sessions.all()) {
    digest.all(client, std::string(session.owner->name), session.session_start_index,
               session.used_ms, session.lowest, session.results.size());
    for (const auto& [seq, result] : session.results) {
      digest.add(seq);
      digest.add(result);
    }
  }
}

}  // namespace

std::string State::fingerprint() const {
  const Tables& tables = impl_->tables;
  Digest digest;
  digest.all(tables.version, tables.applied, tables.now_ms, tables.served_ms, tables.jobs.next_id(),
             tables.jobs.finished(), tables.jobs.all().size());
  for (const auto& [id, job] : tables.jobs.all()) add_job(digest, *job);
  for (const auto& [name, record] : tables.jobs.users()) {
    const User& user = record.user;
    digest.all(name, user.pending, user.running, user.finished, user.cpu_ms);
  }
  for (const auto& [name, host] : tables.hosts.all()) digest.add(host);
  for (const auto& [name, job] : tables.hosts.exclusive_holders()) digest.all(name, job);
  for (const auto& [name, seq] : tables.hosts.removed_outboxes()) digest.all(name, seq);
  for (const auto& [name, queue] : tables.queues) digest.add(queue);
  for (const auto& [name, reservation] : tables.reservations) digest.add(reservation);
  for (const auto& [key, policy] : tables.policies.all()) digest.add(policy);
  add_sessions(digest, tables.sessions);
  digest.all(tables.limits.each(), tables.limits.all());
  for (const auto& [user, own] : tables.limits.own()) digest.all(user, own.mask, own.limits);
  for (const auto& [user, keys] : tables.keys.all()) {
    digest.all(user, keys.size());
    keys.for_each([&](const Hash128& key, const SubmitKeys::Made& made) {
      digest.all(key, made.job, made.count, made.kept, made.body_hash);
    });
  }
  for (const auto& [user, orphans] : tables.keys.orphans())
    for (const auto& orphan : orphans) digest.all(orphan.removed_ms, orphan.user, orphan.key);
  for (const JobId id : tables.requeue_wanted) digest.add(id);
  for (const JobId id : tables.jobs.to_notify()) digest.add(id);
  digest.all(tables.scheduler.epoch, tables.scheduler.client, tables.scheduler.name);
  return digest.hex();
}

}  // namespace xce::state
