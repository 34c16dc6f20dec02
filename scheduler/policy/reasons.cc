#include "scheduler/policy/reasons.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/time/time.h"
#include "libxce/base/hash.h"
#include "libxce/base/version.h"
#include "scheduler/policy/round.h"

namespace xce::sched {
namespace {

std::string plural(uint64_t n, const char* noun) {
  return absl::StrCat(n, " ", noun, n == 1 ? "" : "s");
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

// What a job needs on a host, as "4 cpus, 2G of memory and 1 gpu".
std::string need_words(const Need& need) {
  std::vector<std::string> parts = {plural(need.cpus, "cpu")};
  if (need.memory_mb > 0) parts.push_back(exact_memory_text(need.memory_mb) + " of memory");
  for (const Gres& g : need.gres) parts.push_back(absl::StrCat(g.count, " ", g.name));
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
  const HostReservation* kept = nullptr;  // what keeps the job off a host that is free
  Amounts largest;                        // totals, each the largest of any usable host
  Amounts largest_free;                   // of capable hosts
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

Survey survey(const HostPool& pool, const Demand& asks, const Where& where, int64_t now_ms,
              int64_t until_ms) {
  Survey s;
  const Need& need = asks.need;
  for (const auto& [name, host] : pool.hosts()) {
    if (!host.joined) continue;
    ++s.joined;
    const uint32_t could = where.allows(host) ? asks.tasks_in(host.total, host.total, true) : 0;
    if (!host.usable()) {
      ++(host.state == HostState::kUnreachable ? s.unreachable : s.drained);
      if (could > 0) ++s.capable_but_away;
      continue;
    }
    ++s.usable;
    if (!where.allows(host)) continue;
    ++s.allowed;
    raise(&s.largest, host.total, need);
    if (could == 0) continue;
    ++s.capable;
    s.capable_tasks += could;
    raise(&s.largest_free, host.free, need);
    const uint32_t tasks = asks.tasks_in(host.free, host.total, host.idle());
    if (tasks == 0) continue;
    const HostReservation* kept =
        host.kept.empty() ? nullptr : host.excludes(need, now_ms, until_ms);
    if (kept == nullptr) {
      ++s.free;
      s.free_tasks += tasks;
    } else if (s.kept == nullptr || kept->end_ms < s.kept->end_ms) {
      s.kept = kept;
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
std::string impossible_words(const Survey& s, const Need& need) {
  std::string words;
  if (need.cpus > s.largest.cpus) {
    words = absl::StrCat("no host has ", plural(need.cpus, "cpu"), " (the largest has ",
                         s.largest.cpus, ")");
  } else if (need.memory_mb > s.largest.memory_mb) {
    words = absl::StrCat("no host has ", exact_memory_text(need.memory_mb),
                         " of memory (the largest has ", available_memory_text(s.largest.memory_mb),
                         ")");
  } else {
    for (size_t i = 0; i < need.gres.size() && words.empty(); ++i) {
      if (need.gres[i].count <= s.largest.gres[i].count) continue;
      words = absl::StrCat("no host has ", need.gres[i].count, " ", need.gres[i].name,
                           " (the largest has ", s.largest.gres[i].count, ")");
    }
    if (words.empty()) words = absl::StrCat("no single host has ", need_words(need));
  }
  if (s.capable_but_away > 0)
    absl::StrAppend(&words, "; the hosts that are large enough are drained or unreachable");
  return words;
}

// Hosts are free, but kept for others.
std::string kept_words(const HostReservation& kept, int64_t now_ms) {
  if (kept.start_ms <= now_ms) {
    return absl::StrCat("free hosts are reserved for others until ", utc_words(kept.end_ms, now_ms),
                        " (reservation '", kept.name, "')");
  }
  return absl::StrCat("free hosts are reserved for others from ", utc_words(kept.start_ms, now_ms),
                      " (reservation '", kept.name,
                      "'); a shorter time limit would let this job start sooner");
}

// Hosts could run the job, but are not free.
std::string busy_words(const Survey& s, const Demand& asks) {
  const Need& need = asks.need;
  const uint32_t nodes = asks.nodes;
  if (asks.shape() != nullptr && asks.shape()->tasks > 1) {
    return absl::StrCat("waiting for resources for ", asks.shape()->tasks, " tasks with ",
                        need_words(need), " each; ", s.free_tasks, " would fit now (on ",
                        plural(s.free, "host"), ")");
  }
  if (nodes > 1) {
    return absl::StrCat("waiting for ", nodes, " hosts that each have ", need_words(need),
                        " free; ", s.free, s.free == 1 ? " such host is" : " such hosts are",
                        " available now");
  }
  if (need.exclusive) return "waiting for a host that runs no other job";
  if (need.cpus > s.largest_free.cpus) {
    return absl::StrCat("waiting for ", plural(need.cpus, "free cpu"),
                        "; the most available on one host is ", s.largest_free.cpus);
  }
  if (need.memory_mb > s.largest_free.memory_mb) {
    return absl::StrCat("waiting for ", exact_memory_text(need.memory_mb),
                        " of free memory; the most available on one host is ",
                        available_memory_text(s.largest_free.memory_mb));
  }
  for (size_t i = 0; i < need.gres.size(); ++i) {
    if (need.gres[i].count <= s.largest_free.gres[i].count) continue;
    return absl::StrCat("waiting for ", need.gres[i].count, " free ", need.gres[i].name,
                        "; the most available on one host is ", s.largest_free.gres[i].count);
  }
  return absl::StrCat("waiting for a host with ", need_words(need), " free");
}

// "queue 'normal'"
std::string holder_words(const View& view, const Holder& holder) {
  const char* const kinds[] = {"queue", "account", "QOS", "array"};
  return absl::StrCat(kinds[holder.kind], " '", view.name(static_cast<NameId>(holder.name)), "'");
}

std::string limit_words(const View& view, const ClassKey& key, const Limit& limit, int64_t now_ms) {
  if (limit.why == Why::kReservation) {
    const HostReservation* in = view.reservation(key);
    const std::string what = absl::StrCat("reservation '", key.terms->reservation, "'");
    if (in == nullptr) return absl::StrCat(what, " no longer exists");
    return in->start_ms > now_ms
               ? absl::StrCat(what, " begins at ", utc_words(in->start_ms, now_ms))
               : absl::StrCat(what, " is over");
  }
  if (limit.why == Why::kArrayLimit) return absl::StrCat("array limit ", limit.most, " reached");
  const std::string whose = holder_words(view, limit.holder);
  if (limit.why == Why::kQueueStopped) return absl::StrCat(whose, " is stopped");
  if (limit.of >= Limit::kRunningHosts)
    return resource_limit_words(
        limit, limit.holder.user == 0
                   ? whose
                   : absl::StrCat("user ", view.name(limit.holder.user), " in ", whose));
  if (limit.of == Limit::kHosts)
    return absl::StrCat("a job may have at most ", plural(limit.most, "host"), " in ", whose);
  if (limit.of == Limit::kTime)
    return absl::StrCat("the job needs a time limit of ", limit.most, " s or less to run in ",
                        whose);
  // squeue derives Slurm's reason codes from parts of these texts (slurm/display/words.cc).
  const Use use = view.running().of(limit.holder);
  const uint64_t held = limit.of == Limit::kCpus ? use.cpus : use.gpus;
  if (limit.of != Limit::kJobs && held < limit.most) {
    const char* const what = limit.of == Limit::kCpus ? "cpus" : "gpus";
    const std::string numbers = absl::StrCat(": ", limit.requested, " requested, ", held,
                                             " in use, and the limit is ", limit.most);
    if (limit.holder.user == 0)
      return absl::StrCat(whose, " cannot get as many ", what, " as this job needs", numbers);
    return absl::StrCat("user ", view.name(limit.holder.user), " can use only as many ", what,
                        " as one user is allowed in ", whose, numbers);
  }
  const char* const does = limit.of == Limit::kJobs   ? "already runs as many jobs"
                           : limit.of == Limit::kCpus ? "already uses as many cpus"
                                                      : "already uses as many gpus";
  if (limit.holder.user == 0)
    return absl::StrCat(whose, " ", does, " as its limit allows (", limit.most, ")");
  return absl::StrCat("user ", view.name(limit.holder.user), " ", does,
                      " as one user is allowed in ", whose, " (", limit.most, ")");
}

// Some licences are not free.
std::string license_words(const HostSlot& licenses, const Need& need) {
  for (const Gres& g : need.gres) {
    const uint32_t free = licenses.free.gres_count(g.name);
    if (free < g.count)
      return absl::StrCat("waiting for ", plural(g.count, "license"), " of ", g.name, ": ", free,
                          " of ", licenses.total.gres_count(g.name), free == 1 ? " is" : " are",
                          " free");
  }
  return "";
}

// Collects the changes of one pass.
class Pass {
 public:
  Pass(View* view, int64_t now_ms, const ReasonLimits& limits)
      : view_(*view), now_ms_(now_ms), limits_(limits) {}

  bool full() const { return items_.size() >= limits_.max_items; }
  std::vector<PendReason> take() { return std::move(items_); }

  // False: there was no room for it. Words of one kind are repeated at once only where they change
  // rarely.
  bool offer(JobId id, const Reason& reason, bool repeat_at_once = false) {
    const JobRecord* job = view_.find(id);
    if (job == nullptr || reason.why == Why::kNone) return true;
    const uint64_t hash = fnv1a(reason.words);
    if (hash == job->reason_hash && reason.why == job->why) return true;
    if (!repeat_at_once && reason.why == job->why && now_ms_ - job->reason_ms < limits_.repeat_ms)
      return true;
    if (full()) return false;
    // Of a job that nobody knows any more it cannot be said what became of it.
    const bool hopeless = reason.why == Why::kNeverDependency && !reason.unknown;
    const bool ends = job->dead_dependency == DeadDependency::kCluster
                          ? limits_.end_hopeless
                          : job->dead_dependency == DeadDependency::kEnd;
    // Tasks that wait for partners of their own may be a part of what the controllers have as one.
    const bool alone = job->waits && !job->waits->partners().empty();
    items_.push_back(
        PendReason{id, reason.words, hopeless && ends, reason.why, alone ? job->tasks : 0});
    if (items_.back().hopeless) items_.back().job_version = job->version + 1;
    view_.set_reason(id, reason.why, hash, now_ms_);
    return true;
  }

  void unready() {
    auto& stale = view_.stale_reasons();
    while (!stale.empty()) {
      const JobId id = *stale.begin();
      const JobRecord* job = view_.find(id);
      const bool held =
          job != nullptr && job->state == JobState::kHeld;  // the controller says who held it
      if (job != nullptr && !held && !offer(id, explain_unready(view_, *job), true)) return;
      stale.erase(id);
    }
  }

  void in_line() {
    ClassWalk walk(view_, now_ms_);
    JobId first_in_line = 0;
    size_t jobs = 0, looks = 0;
    while (jobs < limits_.max_jobs && looks < limits_.max_looks) {
      const JobClass* cls = walk.next();
      if (cls == nullptr) return;
      const Reason reason = explain_class(view_, *cls->key, first_in_line, &looks);
      if (first_in_line == 0 && reason.why == Why::kResources) {
        first_in_line = walk.id();
        Reason first = reason;
        first.words += latest_start_words(view_, *cls->key, now_ms_);
        if (!offer(first_in_line, first)) return;
      }
      // One kind of job must not use up the room of all others.
      const size_t most =
          std::min<size_t>(limits_.max_jobs - jobs, std::max<size_t>(limits_.max_jobs / 4, 1));
      size_t told = 0;
      for (const auto& [id, tasks] : cls->waiting) {
        if (told++ == most) break;
        if (id != first_in_line && !offer(id, reason)) return;
      }
      jobs += std::max<size_t>(told, 1);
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
      const Reason reason{Why::kPriority,
                          absl::StrCat("waiting behind more than ", limits_.max_jobs / 4,
                                       " other jobs in queue '", view_.name(job->key.queue), "'")};
      if (!offer(id, reason)) return;
    }
  }

 private:
  View& view_;
  const int64_t now_ms_;
  const ReasonLimits& limits_;
  std::vector<PendReason> items_;
};

Reason explain_placement(const View& view, const ClassKey& key, JobId first_in_line,
                         size_t* looks) {
  const int64_t now_ms = view.now_ms();
  if (const Limit limit = limit_of(view, key))
    return {limit.why, limit_words(view, key, limit, now_ms)};
  const HostSlot& licenses = view.hosts().licenses();
  if (key.licenses() != nullptr && !licenses.fits_now(*key.licenses()))
    return {Why::kLicense, license_words(licenses, *key.licenses())};
  const Where where = view.where(key, looks);
  const Survey s = survey(view.hosts(), key, where, now_ms, later(now_ms, view.duration_ms(key)));
  if (s.joined == 0)
    return {Why::kNoHost, "no host has joined the cluster, or all hosts were lost"};
  if (s.usable == 0)
    return {Why::kNoHost, absl::StrCat("no host is accepting jobs: ", away_words(s))};
  if (s.allowed == 0)
    return {Why::kNoHost,
            s.capable_but_away == 0
                ? "no host matches the job's host list, features and queue"
                : absl::StrCat("the requested hosts are not accepting jobs: ", away_words(s))};
  if (s.capable == 0) return {Why::kNoHost, impossible_words(s, key.need)};
  if (s.capable < key.nodes) {
    return {Why::kNoHost,
            absl::StrCat("needs ", key.nodes, " hosts with ", need_words(key.need), ": only ",
                         s.capable, s.capable == 1 ? " is" : " are", " available")};
  }
  const Shape* const shape = key.shape();
  if (shape != nullptr && shape->wanted > shape->max_nodes)
    return {Why::kNoHost, absl::StrCat("the job lists more required hosts than the ",
                                       shape->max_nodes, " that it may use")};
  if (shape != nullptr && looks != nullptr) *looks += view.hosts().hosts().size();
  if (shape != nullptr && view.hosts().if_idle(key, where).empty()) {
    return {Why::kNoHost,
            absl::StrCat("the job's ", plural(shape->tasks, "task"), " cannot be placed: the ",
                         plural(s.capable, "suitable host"), " can run only ", s.capable_tasks,
                         " of them")};
  }
  const auto anywhere = [](const HostSlot&, const Need&) { return true; };
  const bool busy =
      shape == nullptr ? s.free < key.nodes : view.hosts().best_fit(key, where, anywhere).empty();
  std::vector<Share> likely;
  if (!busy && may_get_more(key)) likely = view.hosts().best_fit(key, where, anywhere);
  if (const Limit limit = busy ? limit_if_idle(view, key, where) : limit_on(view, key, &likely))
    return {limit.why, limit_words(view, key, limit, now_ms)};
  if (busy && s.kept != nullptr) return {Why::kReservation, kept_words(*s.kept, now_ms)};
  if (busy) return {Why::kResources, busy_words(s, key)};
  if (first_in_line != 0) {
    return {Why::kPriority, absl::StrCat("free hosts are reserved for job ", first_in_line,
                                         ", which is ahead in the queue")};
  }
  return {};
}

// Adds to a reason that hosts are ruled out by the release of their workers.
void mention_old_workers(const HostPool& pool, const WorkerRelease& needed, Reason* reason) {
  size_t too_old = 0;
  for (const auto& [name, host] : pool.hosts())
    if (host.usable() && !needed.is_met_by(*host.attrs)) ++too_old;
  if (too_old == 0) return;
  const std::string release = version_text(needed.version);
  if (too_old == pool.usable_hosts())
    reason->words = absl::StrCat("no host has a worker of release ", release, " or later, which ",
                                 needed.options, " need");
  else
    absl::StrAppend(&reason->words, "; ", needed.options, " need a worker of release ", release,
                    " or later, which rules out ", plural(too_old, "host"));
}

}  // namespace

Reason explain_class(const View& view, const ClassKey& key, JobId first_in_line, size_t* looks) {
  Reason reason = explain_placement(view, key, first_in_line, looks);
  if (key.terms && key.terms->worker.version != 0 &&
      (reason.why == Why::kNoHost || reason.why == Why::kResources))
    mention_old_workers(view.hosts(), key.terms->worker, &reason);
  return reason;
}

std::string latest_start_words(const View& view, const ClassKey& key, int64_t now_ms) {
  Promise promise;
  if (!promise.make(view.hosts(), 1, key, view.where(key), now_ms, view.duration_ms(key)) ||
      promise.starts_ms() == 0) {
    return "";
  }
  return absl::StrCat("; next in line, starts by ", utc_words(promise.starts_ms(), now_ms),
                      " at the latest");
}

std::string utc_words(int64_t time_ms, int64_t now_ms) {
  constexpr int64_t kDayMs = 86'400'000, kMinuteMs = 60'000;
  const int64_t whole_ms = (time_ms + kMinuteMs - 1) / kMinuteMs * kMinuteMs;
  return absl::FormatTime(time_ms < now_ms + kDayMs ? "%H:%M UTC" : "%Y-%m-%d %H:%M UTC",
                          absl::FromUnixMillis(whole_ms), absl::UTCTimeZone());
}

Reason explain_unready(const View& view, const JobRecord& job) {
  if (job.state == JobState::kHeld) return {Why::kHeld, "held by its owner"};
  Dependency which;
  JobFate fate;
  const DependencyVerdict verdict = view.dependencies(job, &which, &fate);
  if (verdict == DependencyVerdict::kUnasked) return {};  // being asked for
  if (verdict == DependencyVerdict::kWaits && which.kind != DependencyKind::kSingleton &&
      job.waits->is_long()) {
    const size_t count = job.waits->dependencies().size() + job.waits->partners().size();
    return {Why::kDependency, absl::StrCat("waiting for ", job.waits->any() ? "one" : "all",
                                           " of its ", count, " dependencies to be met")};
  }
  if (verdict != DependencyVerdict::kMet) {
    const Why why = verdict == DependencyVerdict::kNever ? Why::kNeverDependency : Why::kDependency;
    return {why, dependency_words(which, verdict, fate), !fate.known};
  }
  if (job.refusals == 0 && job.retry_ms > view.now_ms())
    return {Why::kBegin, absl::StrCat("starts at ", utc_words(job.retry_ms, view.now_ms()),
                                      is_evicted(job) ? " or later, after being preempted"
                                                      : " or later, as requested")};
  if (job.refusals < 3) return {};  // tried again at once: not worth a word
  return {Why::kResources, absl::StrCat("the controller refused ", job.refusals,
                                        " attempts to start this job; trying again")};
}

std::vector<PendReason> collect_reasons(View* view, int64_t now_ms, const ReasonLimits& limits,
                                        bool* more) {
  view->set_now(now_ms);
  Pass pass(view, now_ms, limits);
  pass.unready();
  if (!pass.full()) pass.in_line();
  if (!pass.full()) pass.far_behind();
  if (more != nullptr) *more = pass.full();
  return pass.take();
}

}  // namespace xce::sched
