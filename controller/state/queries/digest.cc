#include "controller/state/queries/digest.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <iterator>
#include <string>
#include <utility>

#include "controller/state/queries/field_hash.h"
#include "controller/state/tables/tables.h"

namespace xce::state {
namespace {

constexpr size_t kSampleWords = 32'768;  // of each table: about 150 small jobs
constexpr size_t kPointsPerSeries = 64;

// A part of each table. The seed chooses where the parts begin.
class Sample {
 public:
  explicit Sample(uint64_t seed) { random_.add(seed); }

  uint64_t of(const Tables& tables) {
    add_totals(tables);
    add_jobs(tables);
    add_sessions(tables.sessions);
    const auto whole = [this](const auto& entry) { hash_.all(entry.first, entry.second); };
    add_part(tables.hosts.all(), whole);
    add_part(tables.hosts.exclusive_holders(), whole);
    add_part(tables.hosts.removed_outboxes(), whole);
    add_part(tables.queues, whole);
    add_part(tables.reservations, whole);
    add_part(tables.policies.all(), whole);
    add_part(tables.jobs.users(), [this](const auto& entry) { hash_.add(entry.second.user); });
    add_part(tables.limits.own(), [this](const auto& entry) {
      hash_.all(entry.first, entry.second.mask, entry.second.limits);
    });
    add_part(tables.keys.all(),
             [this](const auto& entry) { hash_.all(entry.first, entry.second.size()); });
    add_ledger(tables);
    if (tables.books.head().began != 0) add_books(tables);
    if (!tables.removed_workers.empty()) add_part(tables.removed_workers, whole);
    if (!tables.services.empty())
      add_part(tables.services, [this](const auto& entry) { hash_.add(entry.second.record); });
    return hash_.hash().a;
  }

 private:
  uint64_t draw() {
    random_.add(uint64_t{1});
    return random_.a;
  }

  // Adds the entries from `at` on, and then those before it, until the part is full.
  template <typename Table, typename Add>
  void add_from(const Table& table, typename Table::const_iterator at, const Add& add) {
    hash_.add(table.size());
    const size_t end_words = hash_.words() + kSampleWords;
    for (size_t left = table.size(); left > 0 && hash_.words() < end_words; --left, ++at) {
      if (at == table.end()) at = table.begin();
      add(*at);
    }
  }

  template <typename Table, typename Add>
  void add_part(const Table& table, const Add& add) {
    const auto skipped = static_cast<ptrdiff_t>(draw() % std::max<size_t>(table.size(), 1));
    add_from(table, std::next(table.begin(), skipped), add);
  }

  void add_totals(const Tables& tables) {
    const JobTable& jobs = tables.jobs;
    hash_.all(tables.version, tables.applied, tables.now_ms, tables.served_ms, jobs.next_id(),
              jobs.finished(), jobs.waiting(), jobs.holding(), jobs.ended().size(),
              jobs.to_notify().size(), tables.requeue_wanted.size(), tables.limits.each(),
              tables.limits.all(), tables.scheduler.epoch, tables.scheduler.client,
              tables.scheduler.name);
    hash_.all(tables.meanings.current, tables.meanings.earlier);
    if (tables.follows(rule::kBaseRelease))
      hash_.all(tables.meanings.base, tables.meanings.earlier_base);
    if (!tables.slurm_release.empty()) hash_.all(tables.slurm_release);
    if (!tables.cluster_name.empty()) hash_.all(tables.cluster_name);
    if (!tables.access.empty()) hash_.all(tables.access);
    for (const HostWeight& list : tables.host_weights.lists()) hash_.add(list);
    if (!tables.tokens.empty()) hash_.all(tables.tokens.size());
    if (!tables.certificates.empty()) hash_.all(tables.certificates.size());
  }

  // Halves the range of IDs until one record is left. IDs have large gaps, so a random ID would
  // mostly lead to the record after a gap, and counting the records would take too long.
  JobTable::Records::const_iterator any_record(const JobTable::Records& records) {
    if (records.empty()) return records.end();
    auto low = records.begin(), high = std::prev(records.end());
    while (low != high) {
      const auto upper = records.upper_bound(low->first + (high->first - low->first) / 2);
      if (draw() % 2 == 0) {
        low = upper;
      } else {
        high = std::prev(upper);
      }
    }
    return low;
  }

  void add_jobs(const Tables& tables) {
    add_from(tables.jobs.all(), any_record(tables.jobs.all()), [&](const auto& entry) {
      const Job& job = tables.jobs.row(entry);
      hash_.add_job(job);
      hash_.all(tables.requeue_wanted.contains(job.id), tables.jobs.to_notify().contains(job.id));
      if (job.spec.submit_key.empty()) return;
      if (const SubmitKeys::Made* made = tables.keys.find(job.spec.user, job.spec.submit_key)) {
        hash_.all(made->job, made->count, made->kept, made->body_hash);
      }
    });
  }

  void add_sessions(const Sessions& sessions) {
    hash_.all(sessions.floor(), sessions.places());
    add_from(sessions.all(), sessions.all().lower_bound({draw(), 0}), [this](const auto& entry) {
      const Sessions::Session& session = entry.second;
      hash_.all(entry.first, session.owner->floor, session.session_start_index, session.used_ms,
                session.lowest);
      for (const auto& [seq, result] : session.results) hash_.all(seq, result);
    });
  }

  void add_books(const Tables& tables) {
    const auto add = [this](const auto&... values) { hash_.all(values...); };
    add(tables.books.points(), tables.host_history.size(), tables.last_backup_ms);
    each_value(tables.books.head(), add);
    add_part(tables.books.tallies(), [&](const auto& entry) {
      each_value(entry.first, entry.second, add, kPointsPerSeries, static_cast<uint32_t>(draw()));
    });
    add_part(tables.host_history.all(), [&](const auto& entry) { add(entry.second.back()); });
  }

  void add_ledger(const Tables& tables) {
    const Ledger& ledger = tables.ledger;
    const auto add = [this](const auto&... values) { hash_.all(values...); };
    add(ledger.points());
    each_value(ledger.head(), add);
    add_part(ledger.lines(), [&](const auto& entry) {
      each_value(entry.first, add);
      each_value(entry.second, add, kPointsPerSeries, static_cast<uint32_t>(draw()));
    });
    const JobId first = tables.jobs.all().empty() ? 0 : any_record(tables.jobs.all())->first;
    add_from(ledger.meters(), ledger.meters().lower_bound(first),
             [&](const auto& entry) { each_value(entry.second, add); });
  }

  Hash128 random_;
  FieldHash hash_{FieldHash::Sentences::kLeftOut};
};

}  // namespace

// This runs for every entry, so it reads only the fields that decide what happens next.
void Digester::add_entry(const ApplyContext& context, const std::vector<Result>& results,
                         const std::vector<Event>& events) {
  if (!changes_.has_value()) return;
  const auto add = [&changes = *changes_](auto... values) {
    (changes.add(static_cast<uint64_t>(values)), ...);
  };
  add(context.index, context.jobs_removed.size());
  for (const Result& result : results) add(result.status, result.why, result.job, result.count);
  for (const Event& event : events) {
    const Job* const job = std::get_if<Job>(&event);
    if (job == nullptr) continue;
    context.count_progress();
    add(job->id, job->tasks, job->state, job->desired, job->why, job->attempt, job->version,
        job->exit_code, job->end_ms, job->allocs.size());
  }
  for (const std::string& name : context.hosts) {
    context.count_progress();
    if (const Host* host = std::as_const(context.tables.hosts).find(name)) {
      add(host->state, host->used_cpus, host->used_memory_mb, host->running_jobs);
    }
  }
}

StateDigest Digester::take(const Tables& tables) {
  const uint64_t changes = changes_.has_value() ? changes_->a | 1 : 0;
  changes_ = Hash128();
  return {tables.applied, Sample(tables.applied).of(tables), changes};
}

}  // namespace xce::state
