#include "scheduler/policy/explain/estimate.h"

#include <algorithm>
#include <functional>
#include <memory>
#include <tuple>
#include <utility>

#include "scheduler/policy/placement/plan.h"
#include "scheduler/policy/round/round.h"

namespace xce::sched {
namespace {

// ---- gathering

class Gatherer {
 public:
  Gatherer(const View& view, int64_t now_ms, const EstimateLimits& limits)
      : view_(view), limits_(limits), ranking_(view, now_ms) {
    out_.now_ms = now_ms;
  }

  Outlook run(const ClassKey* further) {
    out_.ready.reserve(view_.ready().size());
    for (const auto& [line, heads] : view_.ready().lines()) {
      for (const auto& [position, cls] : heads) {
        if (cls->key->other_queue) continue;  // a job is estimated in its first queue
        const uint32_t place = class_of(*cls->key, cls->waiting.begin()->first);
        for (const auto& [id, tasks] : cls->waiting) out_.ready.push_back({id, tasks, place});
      }
    }
    if (further != nullptr) out_.ready.push_back({kFurtherJob, 1, class_of(*further)});
    view_.each_parked([this](const JobRecord& job) {
      Outlook::Blocked blocked;
      blocked.job = {job.id, job.tasks, class_of(job.key)};
      blocked.array_id = job.array_id;
      blocked.from_ms = job.retry_ms;
      out_.blocked.push_back(blocked);
    });
    view_.each_blocked([this](const JobRecord& job) { add_blocked(job); });
    if (!out_.blocked.empty()) {
      for (const Outlook::Waiting& job : out_.ready) {
        const JobRecord* record = view_.find(job.job);  // none of the further job
        if (record != nullptr && record->array_id != 0) out_.arrays[job.job] = record->array_id;
      }
    }
    add_hosts();
    for (Outlook::Class& cls : out_.classes) cls.possible = cls.possible && is_possible(cls);
    return std::move(out_);
  }

 private:
  int64_t run_ms(const ClassKey& key) const {
    const int64_t limit_s = view_.time_limit_s(key);
    if (limit_s > 0) return limit_s * 1000;
    const int64_t usual = view_.usual_run_ms(key.user);
    return usual > 0 ? usual : limits_.unknown_run_ms;
  }

  // Each class of ready jobs comes once; only blocked jobs share them and one another's.
  uint32_t class_of(const ClassKey& key, JobId first = kFurtherJob) {
    const auto place = static_cast<uint32_t>(out_.classes.size());
    if (view_.has_blocked() || view_.parked() > 0) {
      const auto [it, fresh] = classes_.try_emplace(key, place);
      if (!fresh) return it->second;
    }
    Outlook::Class cls;
    const Queue* queue = view_.queue(key.queue);
    cls.standing = ranking_.standing(key, first);
    cls.requeued = key.requeued;
    cls.asks = key;
    cls.run_ms = run_ms(key);
    cls.possible =
        (queue == nullptr || queue->active) && (!key.terms || looks_ < limits_.host_budget);
    // Nobody knows when a budget, a limit per job, or a limit of 0 will be raised.
    if (const Limit limit = limit_of(view_, key); limit && limit.why != Why::kReservation)
      cls.possible = cls.possible && limit.of != Limit::kBudget && limit.most != 0 &&
                     limit.of != Limit::kTime && limit.of != Limit::kHosts;
    if (cls.possible) cls.where = view_.where(key, &looks_);  // the others have their turn later
    if (key.terms && !key.terms->reservation.empty()) {
      const HostReservation* in = view_.reservation(key);
      cls.from_ms = in == nullptr ? 0 : in->times.next(out_.now_ms).start_ms;
      cls.possible = cls.possible && in != nullptr && !in->times.is_over(out_.now_ms);
    }
    const uint64_t cpus = key.cpus(), gpus = key.gpus();
    view_.each_holder(key, [&](const Holder& holder, const Quota& quota) {
      add_limit(&cls, quota.max_running, 1, {holder, 'j'});
      add_limit(&cls, quota.max_cpus, cpus, {holder, 'c'});
      add_limit(&cls, quota.max_gpus, gpus, {holder, 'g'});
    });
    out_.classes.push_back(std::move(cls));
    return place;
  }

  // As many jobs at once as have `most` together, with `each` of them having so much.
  using LimitKey = std::pair<Holder, char>;
  void add_limit(Outlook::Class* cls, uint32_t quota, uint64_t each, const LimitKey& key) {
    if (quota == 0 || each == 0) return;
    const auto most = static_cast<uint32_t>(quota / each);
    if (most == 0) {
      cls->possible = false;
      return;
    }
    auto [it, fresh] = limit_places_.try_emplace(key, out_.limits.size());
    if (fresh) out_.limits.push_back(RunLimit{most, {}});
    cls->limits.push_back(it->second);
  }

  void add_blocked(const JobRecord& job) {
    Dependency which;
    JobFate fate;
    if (view_.dependencies(job, &which, &fate) != DependencyVerdict::kWaits) return;
    Outlook::Blocked blocked;
    blocked.job = {job.id, job.tasks, class_of(job.key)};
    blocked.array_id = job.array_id;
    blocked.waits_for = which.job;
    blocked.whole_array = fate.array_id != 0 && fate.array_id == which.job && !which.one_task &&
                          which.kind != DependencyKind::kSingleton &&
                          which.kind != DependencyKind::kAfterCorr;
    blocked.for_its_start = which.kind == DependencyKind::kAfter;
    out_.blocked.push_back(blocked);
  }

  // Hosts as they are; holds without a known end get a likely one.
  void add_hosts() {
    out_.licenses = view_.hosts().licenses();
    std::map<JobId, int64_t> seen;
    for (const auto& [name, host] : view_.hosts().hosts()) {
      const bool usable = host.usable();
      if (usable) out_.hosts.push_back(host);
      for (const auto& [id, hold] : host.holds) {
        auto [it, fresh] = seen.try_emplace(id, 0);
        if (fresh) it->second = likely_end(id, hold);
        if (fresh) note_running(id, it->second);
        if (usable) out_.hosts.back().holds[id].ends_ms = it->second;
      }
    }
    for (auto& [id, hold] : out_.licenses.holds)
      if (const auto it = seen.find(id); it != seen.end()) hold.ends_ms = it->second;
  }
  int64_t likely_end(JobId id, const Hold& hold) const {
    if (hold.ends_ms != 0) return std::max(hold.ends_ms, out_.now_ms + 1);
    const JobRecord* job = view_.find(id);
    if (job == nullptr || job->start_ms == 0) return out_.now_ms + limits_.unknown_run_ms;
    const int64_t end_ms = std::min(job->start_ms, out_.now_ms) + run_ms(job->key);
    // One that has outlived what was expected will run as long again, as far as anybody can tell.
    return end_ms > out_.now_ms ? end_ms : 2 * out_.now_ms - job->start_ms + 1;
  }
  void note_running(JobId id, int64_t end_ms) {
    const JobRecord* job = view_.find(id);
    if (job == nullptr) return;
    if (!limit_places_.empty()) {
      view_.each_holder(job->key, [&](const Holder& holder, const Quota&) {
        for (const char of : {'j', 'c', 'g'}) {
          auto it = limit_places_.find({holder, of});
          if (it != limit_places_.end()) out_.limits[it->second].ends_ms.push_back(end_ms);
        }
      });
    }
    if (out_.blocked.empty()) return;
    out_.ends[id].ms = end_ms;
    if (job->array_id == 0) return;
    int64_t& latest = out_.array_ends_ms[job->array_id];
    latest = std::max(latest, end_ms);
  }

  bool is_possible(const Outlook::Class& cls) const {
    const uint64_t tasks = cls.asks.shape() == nullptr ? 0 : cls.asks.shape()->tasks;
    uint64_t capable = 0, room = 0;
    for (const HostSlot& host : out_.hosts) {
      const uint32_t fit =
          cls.where.allows(host) ? cls.asks.tasks_in(host.total, host.total, true) : 0;
      capable += fit > 0;
      room += fit;
      if (capable >= cls.asks.nodes && room >= tasks) return true;
    }
    return false;
  }

  const View& view_;
  const EstimateLimits& limits_;
  const Ranking ranking_;
  Outlook out_;
  std::map<ClassKey, uint32_t> classes_;
  std::map<LimitKey, size_t> limit_places_;
  size_t looks_ = 0;
};

// ---- working it out

// Cpus of all hosts as one pool, filled in the order of time.
class Pool {
 public:
  Pool(const Plan& plan, int64_t now_ms) : now_ms_(now_ms) {
    for (const HostProfile& profile : plan.profiles()) {
      int64_t before = 0;
      profile.each_step([&](int64_t from_ms, uint32_t free) {
        changes_[from_ms] += static_cast<int64_t>(free) - before;
        before = free;
      });
    }
    advance();
  }
  // When so many cpus are free; never before an earlier answer, but for those that must not start
  // before from_ms. 0: never.
  int64_t place(int64_t cpus, int64_t from_ms, int64_t run_ms) {
    if (from_ms > now_ms_) {
      changes_[from_ms] -= cpus;
      changes_[from_ms + run_ms] += cpus;
      return from_ms;
    }
    while (free_ < cpus && !changes_.empty()) advance();
    if (free_ < cpus) return 0;
    free_ -= cpus;
    changes_[now_ms_ + std::max<int64_t>(run_ms, 1)] += cpus;
    return now_ms_;
  }

 private:
  void advance() {
    if (changes_.empty()) return;
    now_ms_ = std::max(now_ms_, changes_.begin()->first);
    free_ += changes_.begin()->second;
    changes_.erase(changes_.begin());
  }

  int64_t now_ms_;
  int64_t free_ = 0;
  std::map<int64_t, int64_t> changes_;  // time -> cpus more or fewer
};

class Solver {
 public:
  Solver(Outlook outlook, const EstimateLimits& limits, std::vector<PlannedStart>* on_hosts)
      : in_(std::move(outlook)), plan_(in_.hosts, in_.licenses, in_.now_ms), on_hosts_(on_hosts) {
    exact_ =
        in_.hosts.empty() ? 0 : std::min(limits.exact_jobs, limits.host_budget / in_.hosts.size());
    for (RunLimit& limit : in_.limits)
      std::make_heap(limit.ends_ms.begin(), limit.ends_ms.end(), std::greater<>());
    for (const HostSlot& host : in_.hosts) {
      host_cpus_ = std::max(host_cpus_, host.total.cpus);
      all_cpus_ += host.total.cpus;
    }
  }

  std::vector<Estimate> run() {
    const auto place = [this](const Outlook::Waiting& job) {
      const Outlook::Class& cls = in_.classes[job.cls];
      return std::make_pair(cls.standing.tied(),
                            cls.requeued.arrival(job.job));
    };
    std::sort(in_.ready.begin(), in_.ready.end(),
              [&](const auto& a, const auto& b) { return place(a) < place(b); });
    for (const Outlook::Waiting& job : in_.ready) {
      auto array = in_.arrays.find(job.job);
      add(job, array == in_.arrays.end() ? 0 : array->second, in_.now_ms);
    }
    for (const Outlook::Blocked& job : in_.blocked) add_blocked(job);
    return std::move(out_);
  }

 private:
  using Times = std::map<JobId, Outlook::Time>;

  void add_blocked(const Outlook::Blocked& job) {
    int64_t from_ms = job.from_ms;
    if (from_ms != 0) return add(job.job, job.array_id, from_ms);
    if (job.whole_array && !job.for_its_start) {
      auto array = in_.array_ends_ms.find(job.waits_for);
      if (array != in_.array_ends_ms.end()) from_ms = array->second;
    } else {
      const Times& times = job.for_its_start ? starts_ : in_.ends;
      auto it = place_of(times, job.waits_for);
      if (it != times.end()) from_ms = it->second.ms;
    }
    if (from_ms != 0) add(job.job, job.array_id, from_ms + 1);
  }

  // Tasks that are planned as one: `wide` side by side, `deep` after one another.
  struct Lane {
    uint32_t wide = 1, deep = 1;
  };

  void add(const Outlook::Waiting& job, JobId array_id, int64_t from_ms) {
    const Outlook::Class& cls = in_.classes[job.cls];
    if (!cls.possible) return;
    from_ms = std::max(from_ms, cls.from_ms);
    int64_t first_ms = 0, end_ms = 0;
    Lane lane;
    for (uint32_t left = job.tasks; left > 0; left -= std::min(left, lane.wide * lane.deep)) {
      if (planned_ >= exact_ && lane.wide * lane.deep == 1 && left > 1) lane = lanes(cls, left);
      const int64_t start_ms = add_lane(job.job + (job.tasks - left), cls, lane, from_ms);
      if (start_ms == 0) break;
      if (first_ms == 0) first_ms = start_ms;
      end_ms = std::max(end_ms, start_ms + cls.run_ms * lane.deep);
    }
    if (first_ms == 0) return;
    out_.push_back({job.job, first_ms});
    if (in_.blocked.empty()) return;
    starts_[job.job] = {job.tasks, first_ms};
    in_.ends[job.job] = {job.tasks, end_ms};
    if (array_id == 0) return;
    int64_t& latest = in_.array_ends_ms[array_id];
    latest = std::max(latest, end_ms);
  }

  // So many tasks as few equal lanes.
  Lane lanes(const Outlook::Class& cls, uint32_t tasks) const {
    constexpr uint64_t kLanes = 64;
    uint64_t at_once = std::max<uint64_t>(all_cpus_ / pool_cpus(cls), 1);
    for (const size_t place : cls.limits)
      at_once = std::min<uint64_t>(at_once, in_.limits[place].most);
    at_once = std::min<uint64_t>(at_once, tasks);
    const uint64_t wide = (at_once + kLanes - 1) / kLanes;
    const uint64_t together = at_once / wide * wide;
    return {static_cast<uint32_t>(wide), static_cast<uint32_t>((tasks + together - 1) / together)};
  }

  // When its first tasks start; 0: never.
  int64_t add_lane(JobId first, const Outlook::Class& cls, const Lane& lane, int64_t from_ms) {
    for (const size_t place : cls.limits) {
      const RunLimit& limit = in_.limits[place];
      if (limit.ends_ms.size() >= limit.most) from_ms = std::max(from_ms, limit.ends_ms.front());
    }
    const int64_t run_ms = cls.run_ms * lane.deep;
    const int64_t start_ms =
        planned_++ < exact_ ? plan(first, cls, from_ms) : pool(cls, lane.wide, from_ms, run_ms);
    if (start_ms == 0) return 0;
    for (const size_t place : cls.limits)
      for (uint32_t i = 0; i < lane.wide; ++i) use(&in_.limits[place], start_ms + run_ms);
    return start_ms;
  }

  static void use(RunLimit* limit, int64_t end_ms) {
    auto& ends = limit->ends_ms;
    if (ends.size() >= limit->most) {
      std::pop_heap(ends.begin(), ends.end(), std::greater<>());
      ends.pop_back();
    }
    ends.push_back(end_ms);
    std::push_heap(ends.begin(), ends.end(), std::greater<>());
  }

  int64_t plan(JobId job, const Outlook::Class& cls, int64_t from_ms) {
    const Plan::Slot slot = plan_.find(cls.asks, cls.where, cls.run_ms, from_ms);
    if (slot.starts_ms == kNever) return 0;
    plan_.reserve(slot, cls.asks, cls.run_ms);
    if (on_hosts_ != nullptr) {
      on_hosts_->push_back({job, slot.starts_ms, slot.starts_ms + cls.run_ms, {}});
      for (const Share& share : slot.hosts) on_hosts_->back().hosts.push_back(share.host->name);
    }
    return slot.starts_ms;
  }
  uint64_t pool_cpus(const Outlook::Class& cls) const {
    return cls.asks.need.exclusive ? uint64_t{host_cpus_} * cls.asks.nodes : cls.asks.cpus();
  }
  int64_t pool(const Outlook::Class& cls, uint32_t jobs, int64_t from_ms, int64_t run_ms) {
    if (!pool_) pool_ = std::make_unique<Pool>(plan_, in_.now_ms);
    return pool_->place(static_cast<int64_t>(pool_cpus(cls) * jobs), from_ms, run_ms);
  }

  Outlook in_;
  Plan plan_;
  std::vector<PlannedStart>* const on_hosts_;  // may be null
  std::unique_ptr<Pool> pool_;
  size_t exact_ = 0;
  size_t planned_ = 0;
  uint32_t host_cpus_ = 1;  // of the largest host
  uint64_t all_cpus_ = 0;
  Times starts_;
  std::vector<Estimate> out_;
};

}  // namespace

Outlook gather_outlook(const View& view, int64_t now_ms, const EstimateLimits& limits,
                       const ClassKey* further) {
  return Gatherer(view, now_ms, limits).run(further);
}

std::vector<Estimate> estimate_starts(Outlook outlook, const EstimateLimits& limits,
                                      std::vector<PlannedStart>* planned) {
  return Solver(std::move(outlook), limits, planned).run();
}

}  // namespace xce::sched
