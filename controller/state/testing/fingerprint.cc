#include <variant>

#include "absl/strings/str_cat.h"
#include "controller/state/queries/field_hash.h"
#include "controller/state/state.h"
#include "controller/state/state_impl.h"

namespace xce::state {
namespace {

void add_sessions(FieldHash& digest, const Sessions& sessions) {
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

void add_ledger(FieldHash& digest, const Ledger& ledger) {
  const auto add = [&digest](const auto&... values) { digest.all(values...); };
  each_value(ledger.head(), add);
  for (const auto& [key, line] : ledger.lines()) {
    each_value(key, add);
    each_value(line, add);
  }
  for (const auto& [id, meter] : ledger.meters()) {
    add(id);
    each_value(meter, add);
  }
}

void add_books(FieldHash& digest, const Tables& tables) {
  const auto add = [&digest](const auto&... values) { digest.all(values...); };
  add(tables.last_backup_ms, tables.host_history.deleted_until_ms());
  each_value(tables.books.head(), add);
  for (const auto& [key, tally] : tables.books.tallies()) each_value(key, tally, add);
  for (const auto& [name, periods] : tables.host_history.all()) add(periods);
}

}  // namespace

std::string State::fingerprint() const {
  const Tables& tables = impl_->tables;
  FieldHash digest(FieldHash::Sentences::kIncluded);
  digest.all(tables.version, tables.applied, tables.now_ms, tables.served_ms, tables.jobs.next_id(),
             tables.jobs.finished(), tables.jobs.all().size());
  digest.all(tables.meanings.current, tables.meanings.earlier);
  if (tables.meanings.base != BaseRelease::kUnset)
    digest.all(tables.meanings.base, tables.meanings.earlier_base);
  if (!tables.slurm_release.empty()) digest.all(tables.slurm_release);
  if (!tables.cluster_name.empty()) digest.all(tables.cluster_name);
  if (!tables.access.empty()) digest.add(tables.access);
  for (const HostWeight& list : tables.host_weights.lists()) digest.add(list);
  for (const auto& [key, token] : tables.tokens) digest.add(token);
  for (const auto& [serial, record] : tables.certificates) digest.add(record);
  for (const auto& [label, service] : tables.services) digest.all(service.record, service.spec);
  for (const auto& entry : tables.jobs.all()) digest.add_job(tables.jobs.row(entry));
  for (const auto& [name, record] : tables.jobs.users()) {
    const User& user = record.user;
    digest.all(name, user.pending, user.running, user.finished, user.cpu_ms);
  }
  for (const auto& [name, host] : tables.hosts.all()) digest.add(host);
  for (const auto& [name, job] : tables.hosts.exclusive_holders()) digest.all(name, job);
  for (const auto& [name, seq] : tables.hosts.removed_outboxes()) digest.all(name, seq);
  for (const auto& [name, instance] : tables.removed_workers) digest.all(name, instance);
  for (const auto& [name, queue] : tables.queues) digest.add(queue);
  for (const auto& [name, reservation] : tables.reservations) digest.add(reservation);
  for (const auto& [key, policy] : tables.policies.all()) digest.add(policy);
  add_ledger(digest, tables.ledger);
  if (tables.books.head().began != 0) add_books(digest, tables);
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
  const Hash128& hash = digest.hash();
  return absl::StrCat(absl::Hex(hash.a, absl::kZeroPad16), absl::Hex(hash.b, absl::kZeroPad16));
}

}  // namespace xce::state
