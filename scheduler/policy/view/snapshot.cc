#include "scheduler/policy/view/snapshot.h"

#include <utility>

namespace xce::sched {
namespace {

constexpr size_t kJobsPerSlice = 1000, kRecordsPerSlice = 1000;

}  // namespace

Snapshot Snapshot::for_pools(size_t most_per_class) {
  Snapshot snapshot(std::nullopt, 0);
  snapshot.most_per_class_ = most_per_class;
  return snapshot;
}

// The original's terms cache which hosts they allow.
void Snapshot::separate_terms(ClassKey* key) {
  if (!key->terms) return;
  std::shared_ptr<const Terms>& own = terms_[key->terms->number];
  if (!own) own = std::make_shared<const Terms>(*key->terms);
  key->terms = own;
}

bool Snapshot::takes(const JobRecord& record, bool is_bounded) {
  if (record.place == Place::kHolding ||
      (chosen_ && chosen_->lower_bound(record.id) != chosen_->lower_bound(record.end())))
    return !record.step;
  if (record.place == Place::kReady) {
    return !chosen_ &&
           (!is_bounded || ++taken_per_class_[ClassKeyHash()(record.key)] <= most_per_class_);
  }
  if (unready_left_ == 0) return false;
  --unready_left_;
  return true;
}

bool Snapshot::read_jobs(const View& view) {
  const JobRecords& records = view.jobs().records();
  const bool is_bounded = most_per_class_ && view.ready().size() > *most_per_class_;
  auto it = records.lower_bound(next_job_);
  for (size_t i = 0; i < kJobsPerSlice && it != records.end(); ++i, ++it) {
    next_job_ = it->second.end();
    if (!takes(it->second, is_bounded)) continue;
    JobRecord& record = jobs_.emplace_back(it->second);
    separate_terms(&record.key);
    if (!record.queue_keys) continue;
    auto keys = std::make_shared<std::vector<ClassKey>>(*record.queue_keys);
    for (ClassKey& key : *keys) separate_terms(&key);
    record.queue_keys = std::move(keys);
  }
  return it != records.end();
}

bool Snapshot::read_hosts(const View& view) {
  const auto& hosts = view.hosts().hosts();
  auto it = hosts.upper_bound(last_name_);
  for (size_t i = 0; i < kRecordsPerSlice && it != hosts.end(); ++i, ++it) {
    last_name_ = it->first;
    if (it->second.joined) hosts_.push_back(view.hosts().record_of(it->second));
  }
  return it != hosts.end();
}

bool Snapshot::read_policies(const View& view) {
  const auto& policies = view.rules().policies();
  auto it = policies.upper_bound(last_name_);
  for (size_t i = 0; i < kRecordsPerSlice && it != policies.end(); ++i, ++it) {
    last_name_ = it->first;
    policies_.push_back(it->second.policy);
  }
  return it != policies.end();
}

// The names come last, so that they include all that the other parts use.
void Snapshot::read_rest(const View& view) {
  for (const auto& [id, record] : view.queues()) queues_.push_back(record.queue);
  for (const auto& [name, kept] : view.rules().reservations())
    reservations_.push_back(kept->record);
  history_ = view.jobs().tracker().history();
  expedited_ = view.expedited();
  last_id_ = view.jobs().last_id();
  view_->names_ = view.names_;
  view_->set_order(view.order());
  view_->usage_.set_history(view.usage().fair_share(), view.usage().run_times());
  view_->hosts_.set_gpu_mix(view.hosts().gpu_mix());
  view_->claims_ = view.claims_;
  view_->starting_hosts_ = view.starting_hosts_;
  // They replace the earlier records, so that a host that has joined meanwhile is not missing.
  for (const auto& [name, entry] : view.pool_hosts().all()) hosts_.push_back(entry.host);
}

bool Snapshot::read(const View& view) {
  const auto next_part = [this](Part part) {
    part_ = part;
    last_name_.clear();
  };
  switch (part_) {
    case Part::kJobs:
      if (!read_jobs(view)) next_part(Part::kHosts);
      return true;
    case Part::kHosts:
      if (!read_hosts(view)) next_part(Part::kPolicies);
      return true;
    case Part::kPolicies:
      if (!read_policies(view)) next_part(Part::kRest);
      return true;
    case Part::kRest: read_rest(view);
  }
  return false;
}

std::unique_ptr<View> Snapshot::build(int64_t now_ms) {
  for (const Queue& queue : queues_) view_->put_queue(queue);
  for (const Policy& policy : policies_) view_->put_policy(policy);
  for (const Reservation& reservation : reservations_) view_->put_reservation(reservation);
  for (const Host& host : hosts_) view_->put_host(host);
  view_->set_now(now_ms);
  view_->tracker().set_history(std::move(history_));
  view_->jobs_.adopt(std::move(jobs_), std::move(expedited_), last_id_);
  return std::move(view_);
}

}  // namespace xce::sched
