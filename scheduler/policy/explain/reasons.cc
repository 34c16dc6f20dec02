#include "scheduler/policy/explain/reasons.h"

#include <algorithm>
#include <map>
#include <optional>
#include <set>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/time/time.h"
#include "common/base/hash.h"
#include "common/base/version.h"
#include "model/codes/parts.h"
#include "model/codes/placement.h"
#include "model/codes/pools.h"
#include "model/codes/rules.h"
#include "model/codes/scheduler.h"
#include "model/fit/containers.h"
#include "model/types/gpu_fractions.h"
#include "model/types/grace.h"
#include "scheduler/policy/explain/limit_reason.h"
#include "scheduler/policy/explain/pool_reason.h"
#include "scheduler/policy/explain/queue_choice.h"
#include "scheduler/policy/explain/rack_reason.h"
#include "scheduler/policy/hosts/host_profile.h"
#include "scheduler/policy/hosts/unreserved_cpus.h"
#include "scheduler/policy/limits/idle_cluster.h"
#include "scheduler/policy/limits/pool_money.h"
#include "scheduler/policy/pass/pass.h"
#include "scheduler/policy/pass/trial.h"
#include "scheduler/policy/placement/selector.h"

namespace xce::sched {
namespace {

std::string plural(uint64_t n, const char* noun) {
  return absl::StrCat(n, " ", noun, plural_suffix(n));
}

const char* is_or_are(uint64_t count) { return count == 1 ? "is" : "are"; }

// The remark does not change the code.
CodedText with_remark(const CodedText& reason, const std::string& remark) {
  return reason.with_text(reason.text() + remark);
}

// The memory of a host, rounded down so that a request for this amount fits: "512M", "22.3G".
std::string available_memory_text(uint64_t mb) {
  if (mb < 1024) return absl::StrCat(mb, "M");
  const bool tera = mb >= 1024 * 1024;
  const uint64_t scale = tera ? 1024 * 1024 : 1024;
  const uint64_t tenths = mb % scale * 10 / scale;
  return absl::StrCat(mb / scale, tenths == 0 ? "" : absl::StrCat(".", tenths), tera ? "T" : "G");
}

// A request or a limit, as text that `xce` parses to the same amount: "900G", "1.2G", "5000M".
std::string exact_memory_text(uint64_t mb) {
  const uint64_t scale = mb >= 1024 * 1024 ? 1024 * 1024 : 1024;
  const uint64_t tenths = mb % scale * 10 / scale;
  if ((tenths * scale + 9) / 10 == mb % scale) return available_memory_text(mb);
  return mb % 1024 == 0 ? absl::StrCat(mb / 1024, "G") : absl::StrCat(mb, "M");
}

// "2", or "0.25" for a fraction.
std::string amount_text(const Gres& gres) {
  if (gres.fraction_ppm == 0) return absl::StrCat(gres.count);
  return absl::StrCat(static_cast<double>(gres.fraction_ppm) / kWholeDevicePpm);
}

// What a job needs on a host, as "4 cpus, 2G of memory and 1 gpu".
std::string need_words(const Need& need) {
  std::vector<std::string> parts = {plural(need.cpus, "cpu")};
  if (need.memory_mb > 0) parts.push_back(exact_memory_text(need.memory_mb) + " of memory");
  for (const Gres& g : need.gres) parts.push_back(absl::StrCat(amount_text(g), " ", g.name));
  if (parts.size() == 1) return parts[0];
  const std::string last = parts.back();
  parts.pop_back();
  return absl::StrCat(absl::StrJoin(parts, ", "), " and ", last);
}

struct Survey {  // of the usable hosts
  size_t joined = 0, usable = 0, allowed = 0, capable = 0, free = 0;
  uint64_t capable_tasks = 0, free_tasks = 0;
  size_t drained = 0, unreachable = 0;
  size_t capable_but_away = 0;
  size_t fenced = 0;    // capable hosts without jobs, in a rack that a job has to itself
  size_t reserved = 0;  // capable hosts, free or busy, that are wholly reserved for others
  const HostSlot* reserved_host = nullptr;  // one of them
  size_t of_queue = 0, usable_of_queue = 0;
  const HostReservation* kept = nullptr;  // what keeps the job off a host that is free
  const HostSlot* kept_host = nullptr;    // that host
  Amounts largest;                        // totals, each the largest of any usable host
  Amounts largest_free;                   // of capable hosts
  uint64_t least_memory_mb = UINT64_MAX;  // that the job takes on any of them
  bool needs_card = false, has_card = false;  // for its fraction or its shards
};

void raise(Amounts* to, const Amounts& amounts, const Need& need) {
  to->cpus = std::max(to->cpus, amounts.cpus);
  to->memory_mb = std::max(to->memory_mb, amounts.memory_mb);
  to->gres.resize(need.gres.size());
  for (size_t i = 0; i < need.gres.size(); ++i) {
    to->gres[i].name = need.gres[i].name;
    to->gres[i].count = std::max(to->gres[i].count, amounts.gres_count(need.gres[i].name));
  }
}

// CPUs that are reserved for others are not free.
void raise_free(Amounts* to, const HostSlot& host, const Need& need, int64_t now_ms,
                int64_t until_ms) {
  const uint32_t before = to->cpus;
  raise(to, host.free, need);
  if (host.kept.empty()) return;
  UnreservedCpus left(host, need.owner, now_ms, until_ms);
  for (const auto& [id, hold] : host.holds) left.take(hold.owner, hold.alloc.cpus);
  const auto is_unreserved = [&](uint32_t cpus) { return left.has_room(need.owner, cpus); };
  to->cpus = std::max(before, largest(host.free.cpus, is_unreserved));
}

// The tasks that a host must take, if the job's other hosts are as large and as many as possible.
uint64_t least_useful_tasks(const HostPool& pool, const Demand& asks, const Where& where) {
  const Shape* const shape = asks.shape();
  if (shape == nullptr || shape->tasks == 0) return 0;
  const uint64_t other_hosts = where.most_hosts_of(*shape) - 1;
  uint32_t largest = 0;
  for (const auto& [name, host] : pool.hosts())
    if (host.usable() && where.allows(host))
      largest = std::max(largest, asks.tasks_in(host.total, host.total, true));
  return shape->tasks - std::min<uint64_t>(shape->tasks, other_hosts * largest);
}

Survey survey(const HostPool& pool, const Demand& asks, const Where& where, int64_t now_ms,
              int64_t until_ms) {
  Survey s;
  std::optional<uint64_t> useful_tasks;
  const Need& need = asks.need;
  for (const auto& [name, host] : pool.hosts()) {
    if (!host.joined) continue;
    ++s.joined;
    if (where.is_in_queue(host)) ++s.of_queue;
    const uint32_t could = where.allows(host) ? asks.tasks_in(host.total, host.total, true) : 0;
    if (!host.usable()) {
      ++(host.state == HostState::kUnreachable ? s.unreachable : s.drained);
      if (could > 0) ++s.capable_but_away;
      continue;
    }
    ++s.usable;
    if (where.is_in_queue(host)) ++s.usable_of_queue;
    if (!where.allows(host)) continue;
    ++s.allowed;
    raise(&s.largest, host.total, need);
    if (could == 0) continue;
    ++s.capable;
    s.capable_tasks += could;
    s.least_memory_mb = std::min(s.least_memory_mb, host.total.memory_mb_for(need));
    if (!host.idle() && !host.runs_jobs()) ++s.fenced;
    raise_free(&s.largest_free, host, need, now_ms, until_ms);
    if (host.total.fraction_ppm_for(need) != 0) {
      s.needs_card = true;
      s.has_card = s.has_card || host.free.card_for(need) != kNoCard;
    }
    const uint32_t tasks = asks.tasks_in(host.free, host.total, host.idle());
    const HostReservation* kept =
        host.kept.empty() ? nullptr : host.excludes(need, now_ms, until_ms);
    if (kept != nullptr && kept->record.cpus == 0) {
      ++s.reserved;
      s.reserved_host = &host;
    }
    if (tasks == 0) continue;
    if (kept == nullptr) {
      ++s.free;
      s.free_tasks += tasks;
    } else if (s.kept == nullptr ||
               kept->times.next(now_ms).end_ms < s.kept->times.next(now_ms).end_ms) {
      if (!useful_tasks) useful_tasks = least_useful_tasks(pool, asks, where);
      if (could < *useful_tasks) continue;
      s.kept = kept;
      s.kept_host = &host;
    }
  }
  return s;
}

std::string away_words(const Survey& s) {
  if (s.drained > 0 && s.unreachable > 0) {
    return absl::StrCat(plural(s.drained, "host"), " drained, ", plural(s.unreachable, "host"),
                        " unreachable");
  }
  if (s.drained > 0) return absl::StrCat(plural(s.drained, "host"), " drained");
  return absl::StrCat(plural(s.unreachable, "host"), " unreachable");
}

// No usable host could ever run the job.
CodedText impossible_words(const Survey& s, const Need& need) {
  if (need.cpus > s.largest.cpus)
    return code::kNoHostHasCpus(need.cpus, s.largest.cpus, plural_suffix(need.cpus));
  if (need.memory_mb > s.largest.memory_mb) {
    return code::kNoHostHasMemory(exact_memory_text(need.memory_mb),
                                  available_memory_text(s.largest.memory_mb));
  }
  for (size_t i = 0; i < need.gres.size(); ++i) {
    if (need.gres[i].count <= s.largest.gres[i].count) continue;
    return code::kNoHostHasGres(need.gres[i].count, need.gres[i].name, s.largest.gres[i].count);
  }
  return with_remark(code::kNoHostHasAllResources(need_words(need)),
                     shards_in(need.gres) > 1 ? "; a job's shards must fit on one GPU" : "");
}

// The codes speak of tasks.
const char* remark_on_tasks(const Shape& shape) {
  return shape.deals_gpus ? "; each of the job's GPUs counts as a task" : "";
}

// Hosts could run the job, but are not free.
CodedText busy_words(const Survey& s, const Demand& asks) {
  const Need& need = asks.need;
  const uint32_t nodes = asks.nodes;
  const char* const remark = need.exclusive ? "; the job needs idle hosts" : "";
  if (asks.shape() != nullptr && asks.shape()->tasks > 1) {
    return with_remark(code::kWaitingForTaskResources(asks.shape()->tasks, need_words(need),
                                                      s.free_tasks, s.free, plural_suffix(s.free)),
                       absl::StrCat(remark, remark_on_tasks(*asks.shape())));
  }
  if (nodes > 1) {
    return with_remark(code::kWaitingForFreeHosts(nodes, need_words(need), s.free,
                                                  plural_suffix(s.free), is_or_are(s.free)),
                       remark);
  }
  if (need.exclusive) return code::kWaitingForIdleHost();
  if (need.cpus > s.largest_free.cpus)
    return code::kWaitingForCpus(need.cpus, s.largest_free.cpus, plural_suffix(need.cpus));
  if (const uint64_t memory_mb = s.capable != 0 ? s.least_memory_mb : need.memory_mb;
      memory_mb > s.largest_free.memory_mb) {
    return code::kWaitingForMemory(exact_memory_text(memory_mb),
                                   available_memory_text(s.largest_free.memory_mb));
  }
  for (size_t i = 0; i < need.gres.size(); ++i) {
    const Gres& asked = need.gres[i];
    if (s.needs_card && !s.has_card && (asked.fraction_ppm != 0 || asked.name == kShard))
      return code::kWaitingForGpuFraction(amount_text(asked), asked.name);
    if (asked.fraction_ppm != 0 || asked.count <= s.largest_free.gres[i].count) continue;
    return code::kWaitingForGres(need.gres[i].count, need.gres[i].name,
                                 s.largest_free.gres[i].count);
  }
  return code::kWaitingForAllResources(need_words(need));
}

std::string host_limit_remark(const Demand& asks, const Where& where) {
  if (where.most_hosts() == 0) return "";
  return "; its limits allow at most " + plural(std::max(where.most_hosts(), asks.nodes), "host");
}

// Adds why hosts that look free do not help.
CodedText with_obstacles(const CodedText& busy, const Survey& s, const Demand& asks,
                         const Where& where) {
  std::string remark;
  if (s.fenced != 0)
    absl::StrAppend(&remark, "; ", plural(s.fenced, "idle host"), " ", is_or_are(s.fenced),
                    " in exclusive racks of other jobs");
  return with_remark(busy, remark + host_limit_remark(asks, where));
}

CodedText limit_words(const View& view, const ClassKey& key, const Limit& limit, int64_t now_ms) {
  if (limit.of == Limit::kAccess) {
    const Queue& queue = *view.queue(static_cast<NameId>(limit.holder.name));
    return code::kAccessWithdrawn(access_refusal(view, key, queue).text());
  }
  if (limit.why != Why::kReservation) return limit_reason(view, limit);
  const HostReservation* in = view.reservation(key);
  const std::string& name = key.terms->reservation;
  if (in == nullptr) return code::kJobReservationDeleted(name);
  if (!is_reservation_member(*in, key.need.owner)) return code::kJobOutsideReservation(name);
  const int64_t start_ms = in->times.next(now_ms).start_ms;
  return start_ms > now_ms ? code::kWaitingForReservation(name, utc_words(start_ms, now_ms))
                           : code::kJobReservationOver(name);
}

// The limit may refuse only the hosts or cards that are free. The job then starts as soon as others
// are.
Reason limit_on_free_room(const View& view, const ClassKey& key, const Limit& limit,
                          size_t* looks) {
  const Reason reason{limit.why, limit_words(view, key, limit, view.now_ms())};
  if (!may_exceed_limits_on_hosts(view, key) || limit_of(view, key)) return reason;
  if (hosts_if_idle(view, key, view.where(key, looks), looks).hosts.empty()) return reason;
  return {reason.why, with_remark(reason.words,
                                  "; it also waits for other hosts or GPUs that its limits cover")};
}

CodedText reservation_words(const HostReservation& kept, int64_t now_ms) {
  const Occurrence next = kept.times.next(now_ms);
  const std::string start = utc_words(next.start_ms, now_ms), end = utc_words(next.end_ms, now_ms);
  if (kept.maintenance) return code::kHostsReservedForMaintenance(start, end, kept.record.name);
  if (next.start_ms <= now_ms) return code::kHostsReservedUntil(end, kept.record.name);
  return code::kHostsReservedFrom(start, kept.record.name);
}

// Some licences are not free.
CodedText license_words(const HostSlot& licenses, const Need& need) {
  for (const Gres& g : need.gres) {
    const uint32_t free = licenses.free.gres_count(g.name);
    if (free < g.count)
      return code::kWaitingForLicenses(g.count, g.name, free, licenses.total.gres_count(g.name),
                                       plural_suffix(g.count), is_or_are(free));
  }
  return {};
}

bool lacks_queue_hosts(const Reason& reason) {
  return reason.words.is(code::kNoHostAcceptingJobs, code::kQueueHostsUnavailable);
}

// As in Slurm, only the front of a queue waits for resources: its first job, and the tasks of the
// same array that were queued with it. The other jobs wait for their turn.
class QueueFront {
 public:
  // Turns the reason of a class into that of one job. Call it in the order of a ClassWalk.
  Reason reason_of(const JobRecord& job, const Reason& reason) {
    if (reason.why != Why::kResources && !lacks_queue_hosts(reason)) return reason;
    if (first_ == nullptr) {
      first_ = &job;
      return reason;
    }
    const bool in_front = job.array_id != 0 && job.array_id == first_->array_id &&
                          job.key.requeued.behind_job == first_->key.requeued.behind_job;
    const CodedText& words = reason.words;
    if (reason.why == Why::kResources)
      return {in_front ? Why::kResources : Why::kPriority, words};
    // Clients warn about Why::kNoHost, so only the code changes.
    return {Why::kNoHost, in_front ? code::kHostsUnavailableBehindTasks(words.code(), words)
                                   : code::kHostsUnavailableBehindJobs(words.code(), words)};
  }

 private:
  const JobRecord* first_ = nullptr;
};

// "; next in line, starts by 10:32 UTC at the latest, ...", or "" if the promise has no time.
std::string latest_start_words(const View& view, const ClassKey& key, int64_t promised_ms) {
  constexpr int64_t kDefaultGraceMs = int64_t{kDefaultGraceS} * 1000;  // which holds omit
  const HostReservation* const named = view.reservation(key);
  if (promised_ms == 0 || (named != nullptr && !named->times.is_active(promised_ms))) return "";
  return absl::StrCat("; next in line, starts by ",
                      utc_words(promised_ms + kDefaultGraceMs, view.now_ms()),
                      " at the latest, unless a job gets ahead of it");
}

// Collects the changes of one pass.
class Collector {
 public:
  Collector(View* view, int64_t now_ms, const ReasonLimits& limits)
      : view_(*view), now_ms_(now_ms), limits_(limits) {}

  bool full() const { return items_.size() >= limits_.max_items; }
  std::vector<PendReason> take() { return std::move(items_); }

  // False: there was no room for it. Words of one kind are repeated at once only where they change
  // rarely.
  bool offer(JobId id, const Reason& reason, bool repeat_at_once = false) {
    const JobRecord* job = view_.find(id);
    if (job == nullptr || reason.why == Why::kNone) return true;
    const uint64_t hash = fnv1a(reason.words.text());
    if (hash == job->reason_hash && reason.why == job->why) return true;
    if (!repeat_at_once && job->reason_hash != 0 && reason.why == job->why &&
        now_ms_ - job->reason_ms < limits_.repeat_ms)
      return true;
    if (full()) return false;
    // Of a job that nobody knows any more it cannot be said what became of it.
    const bool hopeless = reason.why == Why::kNeverDependency && !reason.unknown;
    const bool ends = job->dead_dependency == DeadDependency::kCluster
                          ? limits_.end_hopeless
                          : job->dead_dependency == DeadDependency::kEnd;
    // Tasks that wait for their own partners may be only a part of the controllers' record.
    const bool alone = job->waits && !job->waits->partners().empty();
    items_.push_back(
        PendReason{id, reason.words, hopeless && ends, reason.why, alone ? job->tasks : 0});
    if (items_.back().hopeless) items_.back().job_version = job->version + 1;
    view_.set_reason(id, reason.why, hash, now_ms_);
    return true;
  }

  void unready() {
    auto& stale = view_.stale_reasons();
    JobId id = std::exchange(view_.next_stale_reason(), 0);
    for (size_t examined = 0; !stale.empty(); ++examined) {
      const auto next = stale.lower_bound(id);
      id = next != stale.end() ? *next : *stale.begin();
      if (examined == limits_.max_unready) {
        view_.next_stale_reason() = id;
        return;
      }
      const JobRecord* job = view_.find(id);
      const bool held =
          job != nullptr && job->state == JobState::kHeld;  // the controller says who held it
      if (job != nullptr && !held && !offer(id, explain_unready(view_, *job), true)) return;
      stale.erase(id);
    }
  }

  void in_line() {
    PassOptions options;
    options.backfill = limits_.backfill;
    refusals_ = find_refusals(&view_, now_ms_, options, limits_.max_jobs);
    const size_t first_worded = std::exchange(view_.next_worded(), 0);
    size_t place = 0;
    const auto each = [&](const JobClass& cls, JobId id, const Refusal& refusal) {
      if (!cls.waiting.contains(id)) return true;  // earlier tasks of its record can start
      may_be_passed_ = may_be_passed_ || (!has_first_in_line_ && goes_first(*cls.key, refusal));
      if (cls.key->other_queue) {
        const bool is_skipped = refusal.rule == Refusal::kLimit || refusal.rule == Refusal::kKeptLimit;
        if (!has_first_in_line_ && !is_skipped) ahead_in_other_queues_.insert(id);
        return true;
      }
      // One kind of job must not use up the room of all others.
      const size_t most = std::min({limits_.max_jobs - jobs_, std::max<size_t>(limits_.max_jobs / 4, 1),
                                    cls.waiting.size()});
      jobs_ += most;
      if (place++ < first_worded) {
        pass_over(*view_.find(id));
      } else if (!word(cls, id, refusal, most)) {
        return false;
      } else if (looks_ >= limits_.max_looks) {
        view_.next_worded() = place;
        return false;
      }
      return jobs_ < limits_.max_jobs;
    };
    for (const Plan::Refused& refused : refusals_.classes) {
      if (!each(*refused.cls, refused.job, refused.refusal)) break;
    }
  }

  void far_behind() {
    if (view_.ready().size() <= limits_.max_jobs / 4) return;
    // Writing the same reason for a million jobs would keep the log busy for a quarter of an hour.
    if (view_.unexplained().size() > 10 * limits_.max_jobs) return;
    const std::vector<JobId> first(
        view_.unexplained().begin(),
        std::next(view_.unexplained().begin(),
                  std::min(view_.unexplained().size(), limits_.max_items)));
    for (const JobId id : first) {
      const JobRecord* job = view_.find(id);
      if (job == nullptr || job->submit_ms + limits_.settle_ms > now_ms_) return;
      const Reason reason{Why::kPriority, code::kWaitingFarBehind(limits_.max_jobs / 4,
                                                                  view_.name(job->key.queue))};
      if (!offer(id, reason)) return;
    }
  }

 private:
  // Whether the job may take hosts first, once it has licenses, its limits or its reservation.
  bool goes_first(const ClassKey& key, const Refusal& refusal) {
    if (refusal.rule == Refusal::kLicenses || refusal.rule == Refusal::kKeptLicenses ||
        refusal.rule == Refusal::kKeptLimit || refusal.limit.passes_with_time() ||
        refusal.limit.why == Why::kReservation) {
      return true;
    }
    if (refusal.rule != Refusal::kLimit || limit_of(view_, key)) return false;
    looks_ += view_.hosts().hosts().size();
    return !limit_if_idle(view_, key, view_.where(key));
  }

  // A job whose reason is a reservation is still first in line on the other hosts that suit it.
  void note_reserved(const ClassKey& key, Why why) {
    if (why != Why::kReservation || has_first_in_line_ || may_be_passed_) return;
    may_be_passed_ = fits_idle_cluster(view_, key, view_.where(key), &looks_);
  }

  void pass_over(const JobRecord& job) {
    note_reserved(job.key, job.why);
    fronts_[job.key.queue].reason_of(job, {job.why, {}});
    has_first_in_line_ = has_first_in_line_ || job.why == Why::kResources;
  }

  // A job that is over a limit in one of its queues may only be waiting for hosts in another.
  Reason in_best_queue(const JobRecord& job, const Refusal& refusal, Reason reason) {
    if (!job.queue_keys || (refusal.rule != Refusal::kLimit && reason.why != Why::kNoHost)) return reason;
    for (const ClassKey& key : *job.queue_keys) {
      if (!key.other_queue || looks_ >= 2 * limits_.max_looks || limit_of(view_, key)) continue;
      Reason other = explain_refusal(view_, key, {Refusal::kHosts}, &looks_);
      if (other.why == Why::kResources) return other;
    }
    return reason;
  }

  // False: the command is full.
  bool word(const JobClass& cls, JobId head, const Refusal& refusal, size_t most) {
    const ClassKey& key = *cls.key;
    const Reason reason = explain_refusal(view_, key, refusal, &looks_);
    note_reserved(key, reason.why);
    // Its limits cover none of the hosts, but only while other jobs run.
    const bool is_limited = reason.why == Why::kQueueLimit || reason.why == Why::kAccountLimit ||
                            reason.why == Why::kQosLimit;
    if (is_limited && refusal.rule != Refusal::kLimit && !has_first_in_line_) may_be_passed_ = true;
    const bool is_first = !has_first_in_line_ && reason.why == Why::kResources;
    if (is_first) {
      has_first_in_line_ = true;
      Reason first = reason;
      ahead_in_other_queues_.erase(head);
      if (refusal.rule == Refusal::kHosts && !may_be_passed_ && ahead_in_other_queues_.empty())
        first.words = with_remark(first.words,
                                  latest_start_words(view_, key, refusals_.latest_starts_ms[head]));
      first = with_starting_hosts(view_, head, first);
      if (!offer(head, first, is_about_pools(first))) return false;
    }
    const bool changes_rarely = reason.why == Why::kQueueStopped || lacks_queue_hosts(reason);
    for (const auto& [id, waiter] : cls.waiting) {
      if (most-- == 0) break;
      const JobRecord& job = *view_.find(id);
      const Reason own = with_starting_hosts(
          view_, id, fronts_[key.queue].reason_of(job, in_best_queue(job, refusal, reason)));
      if (!(is_first && id == head) && !offer(id, own, changes_rarely || is_about_pools(own))) return false;
    }
    return true;
  }

  View& view_;
  const int64_t now_ms_;
  const ReasonLimits& limits_;
  Refusals refusals_;
  std::map<NameId, QueueFront> fronts_;
  bool has_first_in_line_ = false;
  bool may_be_passed_ = false;  // by an earlier job, see goes_first()
  std::set<JobId> ahead_in_other_queues_;  // they may yet choose the first job's hosts
  size_t jobs_ = 0, looks_ = 0;
  std::vector<PendReason> items_;
};

// Why too few usable hosts could ever run the job, or nothing.
CodedText too_few_hosts(const View& view, const Demand& asks, const Survey& s) {
  if (s.usable_of_queue < asks.nodes && s.capable + s.capable_but_away >= asks.nodes)
    return code::kQueueHostsUnavailable(view.name(asks.need.owner.queue), s.usable_of_queue, s.of_queue);
  if (s.allowed == 0)
    return s.capable_but_away == 0
               ? code::kNoHostMatches()
               : code::kRequestedHostsUnavailable(s.drained, s.unreachable, away_words(s));
  if (s.capable == 0) {
    const char* const remark = s.capable_but_away == 0
                                   ? ""
                                   : "; the hosts that are large enough are drained or unreachable";
    return with_remark(impossible_words(s, asks.need), remark);
  }
  if (s.capable >= asks.nodes) return {};
  return code::kTooFewSuitableHosts(asks.nodes, need_words(asks.need), s.capable, is_or_are(s.capable));
}

struct PartReasons {
  CodedText impossible, busy;
};

// Names the first part that lacks hosts even on its own.
PartReasons explain_parts(const View& view, const ClassKey& key, const Where& where,
                          int64_t until_ms, size_t* looks) {
  PartReasons found;
  if (key.parts() == 0) return found;
  if (looks != nullptr) *looks += 5 * key.parts() * view.hosts().hosts().size();
  for (uint32_t number = 0; number < key.parts(); ++number) {
    const Demand part = key.part(number);
    const Where of_part = where.of_part(number);
    const Survey s = survey(view.hosts(), part, of_part, view.now_ms(), until_ms);
    const uint32_t in_job = key.terms->parts[number].number;
    const std::string remark = absl::StrCat(" (part ", in_job, ")");
    const std::string& features = key.terms->parts[number].features;
    if (s.allowed + s.capable_but_away == 0)
      return {with_remark(code::kNoHostSuitsPart(in_job, need_words(part.need)),
                          features.empty() ? "" : ", and the features " + features)};
    if (const CodedText why = too_few_hosts(view, part, s); !why.empty())
      return {with_remark(why, remark)};
    if (found.busy.empty() && s.free < part.nodes)
      found.busy = with_remark(busy_words(s, part), remark);
  }
  if (select_if_idle(view.hosts(), key, where).empty()) return {code::kPartsNeedMoreHosts()};
  if (found.busy.empty()) found.busy = code::kWaitingForHostsOfParts(key.terms->job_parts);
  return found;
}

// The best free hosts, preferably ones that the job's limits cover.
std::vector<Share> likely_hosts(const View& view, const ClassKey& key, const Where& where,
                                const Permits& permits, size_t* looks) {
  std::vector<Share> likely = select_now(view.hosts(), key, where, view.now_ms(), permits, looks);
  if (std::vector<Share> best = likely; limit_on(view, key, &best)) {
    const Where limited = under_limits(view, key, where, looks);
    best = select_now(view.hosts(), key, limited, view.now_ms(), permits, looks);
    if (!best.empty()) return best;
  }
  return likely;
}

Reason explain_hosts(const View& view, const ClassKey& key, const Refusal& refusal, size_t* looks) {
  const int64_t now_ms = view.now_ms();
  if (looks != nullptr) *looks += view.hosts().hosts().size();
  const Where paid = within_pool_money(view, key, view.where(key, looks), looks);
  Where where = with_covered_spread(view, key, paid, looks);
  if (auto other = spread_on_free_hosts(view, key, where, looks)) where = *std::move(other);
  const int64_t until_ms = later(now_ms, view.duration_ms(key));
  const Survey s = survey(view.hosts(), key, where, now_ms, until_ms);
  if (s.joined == 0) return {Why::kNoHost, code::kNoHostJoined()};
  if (s.usable == 0)
    return {Why::kNoHost, code::kNoHostAcceptingJobs(s.drained, s.unreachable, away_words(s))};
  const PartReasons of_parts = explain_parts(view, key, where, until_ms, looks);
  if (!of_parts.impossible.empty()) return {Why::kNoHost, of_parts.impossible};
  if (CodedText why = too_few_hosts(view, key, s); !why.empty()) return {Why::kNoHost, std::move(why)};
  const auto busy_hosts = [&] {
    return with_obstacles(key.parts() == 0 ? busy_words(s, key) : of_parts.busy, s, key, where);
  };
  const Shape* const shape = key.shape();
  if (shape != nullptr && shape->wanted > shape->max_nodes)
    return {Why::kNoHost, code::kRequiredHostsExceedMaximum(shape->max_nodes)};
  const bool bound = where.binds_racks(key);
  if (looks != nullptr) *looks += (bound ? 4 : shape != nullptr ? 1 : 0) * view.hosts().hosts().size();
  if ((shape != nullptr || bound) && select_if_idle(view.hosts(), key, where).empty()) {
    if (bound && !select_if_idle(view.hosts(), key, where.without_racks()).empty())
      return {Why::kNoHost, code::kNoSuitableRacks(s.capable)};
    if (shape == nullptr) return {Why::kNoHost, code::kNoHostMatches()};
    if (const Limit limit = where.most_hosts() == 0
                                ? Limit()
                                : limit_if_idle(view, key, where.with_most_hosts(0))) {
      // As in Slurm, the hosts that a queue allows a job are a part of its configuration.
      const bool of_queue = limit.of == Limit::kHosts && limit.holder.kind == Holder::kQueue;
      return {of_queue ? Why::kNoHost : limit.why, limit_words(view, key, limit, now_ms)};
    }
    const CodedText words = code::kTasksCannotBePlaced(
        shape->tasks, s.capable, s.capable_tasks, plural_suffix(shape->tasks), plural_suffix(s.capable));
    return {Why::kNoHost, with_remark(words, remark_on_tasks(*shape))};
  }
  if (refusal.rule == Refusal::kRoomIsMade)
    return {Why::kResources, with_remark(busy_hosts(), "; other jobs are being stopped for it")};
  std::vector<Share> likely;
  if (s.free >= key.nodes || shape != nullptr)
    likely = likely_hosts(view, key, where, unreserved_between(now_ms, until_ms), looks);
  const bool busy = likely.empty();
  if (!busy && refusal.job != 0) return {Why::kPriority, code::kWaitingBehindJob(refusal.job)};
  if (busy && refusal.rule == Refusal::kMinRunTime) {
    const std::string remark = "; it can preempt other jobs at " + utc_words(refusal.time_ms, now_ms);
    return {Why::kResources, with_remark(busy_hosts(), remark)};
  }
  if (const Limit limit = limit_on(view, key, &likely))
    return limit_on_free_room(view, key, limit, looks);
  if (const Limit limit = busy ? limit_if_idle(view, key, where) : Limit())
    return {limit.why, limit_words(view, key, limit, now_ms)};
  if (busy && s.kept != nullptr) {
    // The reservation is not in the way if the job's limits would not cover its host.
    std::vector<Share> least = {{s.kept_host, 1}};
    if (key.parts() != 0 || !limit_on(view, key, &least))
      return {Why::kReservation, kept_words(view, key, *s.kept_host)};
  }
  if (s.reserved_host != nullptr && s.capable - s.reserved < key.nodes)
    return {Why::kReservation, kept_words(view, key, *s.reserved_host)};
  if (busy) {
    const CodedText for_racks = rack_reason(view.hosts(), key, where, now_ms);
    return {Why::kResources, for_racks.empty() ? busy_hosts() : with_obstacles(for_racks, s, key, where)};
  }
  if (const HostSlot* const host = view.awaited_host(likely); host != nullptr && refusal)
    return {Why::kResources, code::kWaitingForHostToJoin(host->name)};
  return {};
}

// Adds to a reason that hosts are ruled out by the release of their workers.
void mention_old_workers(const HostPool& pool, const DaemonRelease& needed, Reason* reason) {
  size_t too_old = 0;
  for (const auto& [name, host] : pool.hosts())
    if (host.usable() && !needed.is_met_by(*host.attrs)) ++too_old;
  if (too_old == 0) return;
  const std::string release = version_text(needed.version);
  if (too_old == pool.usable_hosts())
    reason->words = code::kNoHostHasWorkerRelease(release, needed.options);
  else
    reason->words = with_remark(
        reason->words, absl::StrCat("; ", needed.options, " need a worker of release ", release,
                                    " or later, which rules out ", plural(too_old, "host")));
}

// Adds to a reason that hosts are ruled out because they cannot run containers.
void mention_missing_runtime(const HostPool& pool, Reason* reason) {
  size_t lacking = 0;
  for (const auto& [name, host] : pool.hosts())
    if (host.usable() && !fit::has_container_runtime(*host.attrs)) ++lacking;
  if (lacking == 0) return;
  reason->words = lacking == pool.usable_hosts()
                      ? code::kNoHostHasContainerRuntime()
                      : with_remark(reason->words, "; the container runtime is missing on " +
                                                       plural(lacking, "host"));
}

// The hosts that a reason describes are those of the job's queue.
void mention_other_queue(const View& view, const ClassKey& key, size_t* looks, Reason* reason) {
  constexpr size_t kMostQueues = 8;
  const auto own = view.queues().find(key.queue);
  if (own == view.queues().end() || !own->second.hosts || lacks_queue_hosts(*reason)) return;
  ClassKey moved = key;
  size_t tried = 0;
  for (const auto& [id, record] : view.queues()) {
    if (id == key.queue || !queue_admits(view, record.queue, key)) continue;
    if (++tried > kMostQueues) return;
    moved.queue = moved.need.owner.queue = id;
    if (looks != nullptr) *looks += view.hosts().hosts().size();
    if (select_if_idle(view.hosts(), moved, view.where(moved, looks)).empty()) continue;
    reason->words = with_remark(reason->words,
                                absl::StrCat("; this is about queue '", view.name(key.queue),
                                             "', and queue '", record.queue.name, "' has such hosts"));
    return;
  }
}

}  // namespace

Reason explain_refusal(const View& view, const ClassKey& key, const Refusal& refusal, size_t* looks) {
  switch (refusal.rule) {
    case Refusal::kNone: return {};
    case Refusal::kLimit: return limit_on_free_room(view, key, refusal.limit, looks);
    case Refusal::kKeptLimit: return {Why::kPriority, kept_limit_reason(view, refusal)};
    case Refusal::kLicenses:
      return {Why::kLicense, license_words(view.hosts().licenses(), *key.licenses())};
    case Refusal::kKeptLicenses: return {Why::kPriority, code::kLicensesKeptForJob(refusal.job)};
    default: break;
  }
  Reason reason = explain_hosts(view, key, refusal, looks);
  if (reason.why == Why::kNoHost) mention_other_queue(view, key, looks, &reason);
  if (key.terms && (reason.why == Why::kNoHost || reason.why == Why::kResources)) {
    if (key.terms->worker.version != 0) mention_old_workers(view.hosts(), key.terms->worker, &reason);
    if (key.terms->container) mention_missing_runtime(view.hosts(), &reason);
  }
  if (!view.rules().has_pools()) return reason;
  reason = with_pools(view, key, reason, looks);
  if (reason.words.is(code::kWaitingForPoolRetry, code::kWaitingForPoolLimit)) {
    const Where where = with_covered_spread(view, key, view.where(key, looks), looks);
    reason.words = with_remark(reason.words, host_limit_remark(key, where));
  }
  return reason;
}

Reason explain_unreserved_hosts(const View& view, const ClassKey& key) {
  const int64_t now_ms = view.now_ms(), until_ms = later(now_ms, view.duration_ms(key));
  const Where where = view.where(key).only(
      [&](const HostSlot& host) { return !host.excludes_if_idle(key.need, now_ms, until_ms); });
  if (select_if_idle(view.hosts(), key, where).empty() ||
      !select_now(view.hosts(), key, where, now_ms, unreserved_between(now_ms, until_ms)).empty())
    return {};
  if (key.parts() != 0) {
    return {Why::kResources, explain_parts(view, key, where, until_ms, nullptr).busy};
  }
  return {Why::kResources, busy_words(survey(view.hosts(), key, where, now_ms, until_ms), key)};
}

CodedText kept_words(const View& view, const ClassKey& key, const HostSlot& host) {
  const int64_t now_ms = view.now_ms(), duration_ms = view.duration_ms(key);
  const CodedText words =
      reservation_words(*host.excludes(key.need, now_ms, later(now_ms, duration_ms)), now_ms);
  const int64_t gap_ms = unreserved_ms(host, key.need, now_ms, duration_ms);
  if (!host.excludes_if_idle(key.need, gap_ms, later(gap_ms, duration_ms))) return words;
  return with_remark(
      words, "; the job fits no gap between the repeating reservations of host " + host.name);
}

std::string utc_words(int64_t time_ms, int64_t now_ms) {
  constexpr int64_t kDayMs = 86'400'000, kMinuteMs = 60'000;
  const int64_t whole_ms = (time_ms + kMinuteMs - 1) / kMinuteMs * kMinuteMs;
  const bool is_today = whole_ms / kDayMs == now_ms / kDayMs;
  return absl::FormatTime(is_today ? "%H:%M UTC" : "%Y-%m-%d %H:%M UTC",
                          absl::FromUnixMillis(whole_ms), absl::UTCTimeZone());
}

Reason explain_unready(const View& view, const JobRecord& job) {
  if (job.state == JobState::kHeld) return {Why::kHeld, code::kWaitingForRelease()};
  Dependency which;
  JobFate fate;
  const DependencyVerdict verdict = view.dependencies(job, &which, &fate);
  if (verdict == DependencyVerdict::kUnasked) return {};  // being asked for
  if (verdict == DependencyVerdict::kWaits && which.kind != DependencyKind::kSingleton &&
      job.waits->is_long()) {
    const size_t count = job.waits->dependencies().size() + job.waits->partners().size();
    return {Why::kDependency, job.waits->any() ? code::kWaitingForAnyDependency(count)
                                               : code::kWaitingForAllDependencies(count)};
  }
  if (verdict != DependencyVerdict::kMet) {
    const Why why = verdict == DependencyVerdict::kNever ? Why::kNeverDependency : Why::kDependency;
    return {why, dependency_words(which, verdict, fate), !fate.known};
  }
  if (job.refusals == 0 && job.retry_ms > view.now_ms()) {
    const std::string time = utc_words(job.retry_ms, view.now_ms());
    if (is_evicted(job) || job.delay_cause == DelayCause::kPreemption)
      return {Why::kBegin, code::kWaitingAfterPreemption(time)};
    return {Why::kBegin, job.delay_cause == DelayCause::kRetry ? code::kWaitingForRetry(time)
                                                               : code::kWaitingForBeginTime(time)};
  }
  if (job.refusals < 3) return {};  // tried again at once: not worth a word
  return {Why::kResources, code::kWaitingAfterRefusedStarts(job.refusals)};
}

std::vector<PendReason> collect_reasons(View* view, int64_t now_ms, const ReasonLimits& limits,
                                        bool* more) {
  view->set_now(now_ms);
  Collector collector(view, now_ms, limits);
  collector.unready();
  if (!collector.full()) collector.in_line();
  if (!collector.full()) collector.far_behind();
  if (more != nullptr) *more = collector.full();
  return collector.take();
}

}  // namespace xce::sched
