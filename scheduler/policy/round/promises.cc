#include "scheduler/policy/round/promises.h"

#include <algorithm>
#include <string_view>

#include "scheduler/policy/placement/selector.h"
#include "scheduler/policy/round/idle_cluster.h"

namespace xce::sched {
namespace {

// What looking at a host's whole future costs, in looks at what it has now.
constexpr size_t kLooksOfFuture = 4;

}  // namespace

Promises::Kind Promises::kind_of(const ClassKey& key) {
  Kind kind;
  std::vector<std::string_view> names;
  key.each_part([&names](const fit::HostNeed& need, uint32_t /*hosts*/) {
    for (const Gres& gres : need.gres) names.push_back(gres.name);
  });
  std::sort(names.begin(), names.end());
  names.erase(std::unique(names.begin(), names.end()), names.end());
  for (const std::string_view name : names) kind.append(name).push_back(',');
  if (const Need* const licenses = key.licenses())
    for (const Gres& license : licenses->gres) kind.append(license.name).push_back(';');
  return kind;
}

// It may have started in another of its queues.
bool Promises::waits(const Candidate& job) const {
  const JobRecord* const record = view_.find(job.id);
  return record != nullptr && record->place == Place::kReady;
}

bool Promises::settle(size_t* looks, size_t max_looks) {
  if (waiting_.empty()) return true;
  for (const Waiting& waiting : std::exchange(waiting_, {})) {
    const ClassKey& key = *waiting.job.key;
    if (!waits(waiting.job) || keeper_of_licenses(waiting.job) != 0) continue;
    if (promises_.empty()) {
      if (*looks >= max_looks) return false;
      *looks += view_.hosts().hosts().size();
      make(waiting);
    } else if (!is_behind(key, waiting.where)) {
      const size_t futures = key.shape() != nullptr ? view_.hosts().hosts().size()
                                                    : open_hosts(key, waiting.where).size();
      spend(view_.hosts().hosts().size() + kLooksOfFuture * futures * (1 + 2 * key.parts()));
      make(waiting);
    }
  }
  return true;
}

void Promises::make(const Waiting& waiting) {
  const Candidate& job = waiting.job;
  const ClassKey& key = *job.key;
  // No hosts are kept for a job that its limits would not let start on them.
  if (limit_if_idle(view_, key, waiting.where)) return;
  const std::vector<bool>& taken = taken_[kind_of(key)];
  const auto open = [&](const HostSlot& host) {
    return is_open(taken, host) &&
           blocker_on(host, key.need, view_.latest_end_ms(key, now_ms_), job.turn) == 0;
  };
  const Where where = promises_.empty() ? waiting.where : waiting.where.only(open);
  Made made{job};
  Promise& promise = made.promise;
  const bool is_possible =
      promise.make(view_.hosts(), job.id, key, where, now_ms_, view_.duration_ms(key));
  if (is_possible &&
      make_with_victims(waiting, where, promise.starts_ms() != 0 ? promise.starts_ms() : kNever) &&
      !view_.rules().has_guarantees())
    return;
  if (waiting.only_with_victims) return;
  if (!is_possible) return keep_licenses(job, waiting.where);
  const int64_t ends_ms =
      view_.latest_end_ms(key, std::max(promise.starts_ms(), promise.unreserved_ms()));
  for (const Share& share : promise.hosts())
    if (blocker_on(*share.host, key.of(share), ends_ms, job.turn) != 0) return;
  made.is_distant = promise.unreserved_ms() > now_ms_;
  made.has_licenses = key.licenses() != nullptr && promise.starts_ms() != 0;
  if (promise.starts_ms() == 0) keep_licenses(job, waiting.where);
  if (promise.starts_ms() != 0 && !made.is_distant)
    limits_.add(job, where, {promise.hosts()}, promise.starts_ms());
  take_hosts(waiting.where, &promises_.emplace_back(std::move(made)));
}

bool Promises::make_with_victims(const Waiting& waiting, const Where& where, int64_t before_ms) {
  const Candidate& job = waiting.job;
  if (victim_looks_left_ == 0) return false;
  size_t looks = 0;
  std::optional<Preemption> way = find_later_room_(job, where, before_ms, &looks);
  victim_looks_left_ -= std::min(looks, victim_looks_left_);
  if (!way || way->victims.empty()) return false;
  limits_.add(job, where, way->hosts, way->time_ms);
  Made made{job};
  made.promise.make(view_.hosts(), job.id, *job.key, std::move(way->hosts), std::move(way->victims),
                    now_ms_, way->time_ms, view_.duration_ms(*job.key));
  made.has_licenses = job.key->licenses() != nullptr;
  take_hosts(waiting.where, &promises_.emplace_back(std::move(made)));
  return true;
}

void Promises::take_hosts(const Where& where, Made* made) {
  const ClassKey& key = *made->job.key;
  const Promise& promise = made->promise;
  // A job that needs particular hosts, or may wait for ever, does not keep others from a promise.
  const bool takes_all = (key.shape() == nullptr || key.shape()->wanted == 0) &&
                         !made->is_distant &&
                         (promise.starts_ms() != 0 || !view_.is_overdue(made->job.id, now_ms_));
  const int64_t from_ms = std::max(now_ms_, promise.starts_ms());
  const int64_t until_ms = later(from_ms, view_.duration_ms(key));
  std::vector<bool>& taken = taken_[kind_of(key)];
  taken.resize(view_.hosts().numbers());
  promised_.resize(view_.hosts().numbers());
  for (const auto& [name, host] : view_.hosts().hosts()) {
    const bool allowed = where.allows(host);
    if ((allowed || key.racks.exclusive) && promise.holds(host))
      promised_[host.number].push_back(made);
    if (allowed && takes_all && host.could_fit(key.need) &&
        (host.kept.empty() || host.excludes(key.need, from_ms, until_ms) == nullptr))
      taken[host.number] = true;
  }
  open_.clear();
}

bool Promises::is_open(const std::vector<bool>& taken, const HostSlot& host) const {
  const std::vector<Made*>& made = promised_[host.number];
  return std::all_of(made.begin(), made.end(), [](const Made* one) { return one->is_distant; }) &&
         (taken.empty() || !taken[host.number]);
}

const std::vector<const HostSlot*>& Promises::open_hosts(const ClassKey& key, const Where& where) {
  const auto [it, is_new] = open_.try_emplace({key.spans_queues() ? 0 : key.queue, kind_of(key)});
  if (!is_new) return it->second;
  const std::vector<bool>& taken = taken_[it->first.second];
  for (const auto& [name, host] : view_.hosts().hosts())
    if (host.usable() && where.is_in_queue(host) && is_open(taken, host))
      it->second.push_back(&host);
  spend(view_.hosts().hosts().size());
  return it->second;
}

bool Promises::is_behind(const ClassKey& key, const Where& where) {
  if (promises_.empty()) return false;
  if (looks_left_ == 0) return true;
  const std::vector<const HostSlot*>& open = open_hosts(key, where);
  if (open.size() < key.nodes) return true;
  const uint64_t tasks = key.shape() == nullptr ? 0 : key.shape()->tasks;
  uint64_t hosts = 0, room = 0;
  for (const HostSlot* const host : open) {
    spend(1);
    const uint32_t fit = where.allows(*host) ? key.tasks_in(host->total, host->total, true) : 0;
    hosts += fit > 0 ? 1 : 0;
    room += fit;
    if (hosts >= key.nodes && room >= tasks) return false;
  }
  return true;
}

JobId Promises::blocker_on(const HostSlot& host, const Need& need, int64_t ends_ms, Turn turn,
                           const std::vector<const JobRecord*>& victims) const {
  if (promises_.empty()) return 0;
  for (const Made* const made : promised_[host.number])
    if (made->job.turn < turn && !made->promise.permits(host, need, ends_ms, victims))
      return made->job.id;
  return 0;
}

void Promises::use(const ClassKey& key, const std::vector<Share>& hosts, int64_t ends_ms) {
  if (promises_.empty()) return;
  for (const Share& share : hosts)
    for (Made* const made : promised_[share.host->number])
      made->promise.use(*share.host, key.of(share), ends_ms);
  if (key.licenses() == nullptr) return;
  for (Made& made : promises_) made.promise.use(view_.hosts().licenses(), *key.licenses(), ends_ms);
}

// ---- licenses

void Promises::keep_licenses(const Candidate& job, const Where& where) {
  if (job.key->licenses() == nullptr || looks_left_ == 0 || keeper_of_licenses(job) != 0) return;
  size_t looks = 0;
  if (fits_idle_cluster(view_, *job.key, where, &looks)) kept_licenses_.push_back(job);
  spend(looks);
}

void Promises::book_licenses(const Candidate& job) {
  if (job.key->licenses() != nullptr) kept_licenses_.push_back(job);
}

JobId Promises::keeper_of_licenses(const Candidate& job) const {
  if (job.key->licenses() == nullptr) return 0;
  for (const Gres& license : job.key->licenses()->gres) {
    uint64_t count = license.count;
    JobId first = 0;
    for (const Candidate& kept : kept_licenses_) {
      if (kept.id == job.id || kept.turn > job.turn || !waits(kept)) continue;
      for (const Gres& own : kept.key->licenses()->gres) {
        if (own.name != license.name) continue;
        count += own.count;
        if (first == 0) first = kept.id;
      }
    }
    if (first != 0 && count > view_.hosts().licenses().free.gres_count(license.name)) return first;
  }
  return 0;
}

JobId Promises::blocker_of_licenses(const Candidate& job, int64_t ends_ms) const {
  if (const JobId keeper = keeper_of_licenses(job); keeper != 0) return keeper;
  const Need& licenses = *job.key->licenses();
  for (const Made& made : promises_)
    if (made.has_licenses && made.job.turn < job.turn &&
        share_a_resource(*made.job.key->licenses(), licenses) &&
        !made.promise.permits(view_.hosts().licenses(), licenses, ends_ms))
      return made.job.id;
  return 0;
}

}  // namespace xce::sched
