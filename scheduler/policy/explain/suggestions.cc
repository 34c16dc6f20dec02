#include "scheduler/policy/explain/suggestions.h"

#include <algorithm>
#include <functional>
#include <memory>
#include <optional>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "model/fit/memory_per_cpu.h"
#include "model/types/gpu_fractions.h"
#include "scheduler/policy/explain/queue_choice.h"
#include "scheduler/policy/limits/quotas.h"

namespace xce::sched {
namespace {

constexpr uint32_t kUnlimitedMinutes = 365 * 24 * 60;
constexpr uint32_t kGigabyteMb = 1024;

// An option whose value counts steps, of which fewer are easier to get.
struct Amount {
  const char* option;
  uint32_t steps;  // that the job asks for, rounded up
  std::function<void(ClassKey*, uint32_t steps)> set;
  std::function<std::string(uint32_t steps)> text = [](uint32_t steps) {
    return absl::StrCat(steps);
  };
  uint32_t least_steps = 1;
  bool is_time = false;
};

std::string minutes_text(uint32_t minutes) {
  return minutes % 60 == 0 ? absl::StrCat(minutes / 60, "h") : absl::StrCat(minutes, "m");
}

// A gap before a promise or a reservation shrinks while the user reads the advice.
uint32_t lasting_minutes(uint32_t gap_minutes) {
  constexpr uint32_t kMinutesToAct = 5;
  const uint32_t minutes = gap_minutes - std::min(kMinutesToAct, gap_minutes / 2);
  const uint32_t unit = minutes >= 6 * 60 ? 60 : minutes >= 30 ? 5 : 1;
  return minutes / unit * unit;
}

void limit_gpus(ClassKey* key, uint32_t most) {
  for (Gres& gres : key->need.gres)
    if (is_gpu(gres.name)) gres.count = std::min(gres.count, most);
}

// Any change admits the job again, which gives it its queue's default memory.
// Empty if the effect cannot be simulated. Otherwise the job's memory per CPU, or 0.
std::optional<uint32_t> memory_per_cpu_in(const View& view, const Queue& queue,
                                          const JobRecord& job) {
  if (queue.max_nodes != 0 && job.key.nodes > queue.max_nodes) return std::nullopt;
  const uint32_t own_mb = job.wording.memory_per_cpu_mb;
  // The job's memory may have come from its old queue.
  const Queue* const old = view.rules().queue(job.key.queue);
  const bool may_be_default = !job.wording.has_memory || (own_mb != 0 && old != nullptr &&
                                                          own_mb == old->default_memory_per_cpu_mb);
  if (!may_be_default || queue.default_memory_per_cpu_mb <= own_mb) return own_mb;
  if (!job.key.has_equal_shares()) return std::nullopt;
  return queue.default_memory_per_cpu_mb;
}

bool gets_more_cpus_in(const Queue& queue, const Need& need, uint32_t per_cpu_mb) {
  if (queue.max_memory_per_cpu_mb == 0) return false;
  if (need.all_memory) return !need.exclusive;
  return fit::added_cpus(need.cpus, need.memory_mb, per_cpu_mb, queue.max_memory_per_cpu_mb).any();
}

void set_memory_per_cpu(ClassKey* key, uint32_t per_cpu_mb) {
  if (per_cpu_mb == 0 || !key->has_equal_shares()) return;
  key->need.memory_mb = uint64_t{per_cpu_mb} * key->need.cpus;
  if (key->need.whole_host) key->need.memory_per_cpu_mb = per_cpu_mb;
}

std::vector<Amount> amounts_of(const View& view, const Queue& queue, const JobRecord& job,
                               uint32_t per_cpu_mb) {
  const ClassKey& key = job.key;
  const Wording& wording = job.wording;
  const uint32_t limit_s = view.time_limit_s(key);
  std::vector<Amount> amounts = {
      {"--time", limit_s == 0 ? kUnlimitedMinutes : (limit_s - 1) / 60 + 1,
       [](ClassKey* changed, uint32_t minutes) { changed->time_limit_s = minutes * 60; },
       minutes_text, (std::max(wording.least_time_s, 1U) - 1) / 60 + 1, true}};
  // Several options together decide the size of these jobs.
  if (!key.has_equal_shares() || key.need.tasks != 1 || key.racks.segment != 0) return amounts;
  if (!wording.has_task_count && !wording.has_max_nodes &&
      (!key.terms || !key.terms->choice || key.terms->choice->wanted().empty()))
    amounts.push_back(
        {"--nodes", key.nodes, [](ClassKey* changed, uint32_t nodes) { changed->nodes = nodes; }});
  // --gpus names one type, and replaces all others, but not those per task.
  const auto is_card = [](const Gres& gres) { return is_gpu(gres.name); };
  if (!wording.has_task_gres && absl::c_count_if(key.need.gres, is_card) == 1) {
    const Gres& cards = *absl::c_find_if(key.need.gres, is_card);
    const size_t colon = cards.name.find(':');
    const std::string type = colon == std::string::npos ? "" : cards.name.substr(colon + 1) + ":";
    amounts.push_back({"--gpus", cards.count, limit_gpus,
                       [type](uint32_t count) { return absl::StrCat(type, count); }});
  }
  if (!wording.has_min_cpus) {
    amounts.push_back({"--cpus", key.need.cpus, [per_cpu_mb](ClassKey* changed, uint32_t cpus) {
                         changed->need.cpus = cpus;
                         set_memory_per_cpu(changed, per_cpu_mb);
                       }});
    if (per_cpu_mb == 0) {
      const uint64_t least = fit::cpus_for_memory(key.need.memory_mb, queue.max_memory_per_cpu_mb);
      amounts.back().least_steps = static_cast<uint32_t>(std::min<uint64_t>(least, UINT32_MAX));
    }
  }
  amounts.push_back({"--memory",
                     static_cast<uint32_t>(std::min<uint64_t>(
                         (key.need.memory_mb + kGigabyteMb - 1) / kGigabyteMb, UINT32_MAX)),
                     [](ClassKey* changed, uint32_t gb) {
                       changed->need.memory_mb = uint64_t{gb} * kGigabyteMb;
                       changed->need.memory_per_cpu_mb = 0;
                     },
                     [](uint32_t gb) { return absl::StrCat(gb, "G"); }});
  return amounts;
}

void set_in_all_queues(const Amount& amount, uint32_t steps, uint32_t per_cpu_mb, JobRecord* job) {
  const auto set = [&](ClassKey* key) {
    set_memory_per_cpu(key, per_cpu_mb);
    amount.set(key, steps);
  };
  set(&job->key);
  if (!job->queue_keys) return;
  auto keys = std::make_shared<std::vector<ClassKey>>(*job->queue_keys);
  for (ClassKey& key : *keys) set(&key);
  job->queue_keys = std::move(keys);
}

std::optional<Suggestion> largest_that_helps(Forecast* forecast, JobId id, const Amount& amount,
                                             uint32_t per_cpu_mb, int64_t start_ms) {
  std::optional<Suggestion> best;
  int64_t before_ms = start_ms;
  const auto helps = [&](uint32_t steps) {
    if (forecast->is_exhausted()) return false;
    const auto change = [&](JobRecord* job) { set_in_all_queues(amount, steps, per_cpu_mb, job); };
    const std::optional<PlannedStart> start = forecast->start_of(id, change, before_ms);
    if (start) best = {amount.option, amount.text(steps), start->start_ms};
    return start.has_value();
  };
  // The last call that succeeds has the largest value.
  const uint32_t least = amount.least_steps;
  if (amount.steps <= least || !helps(least) || !best) return best;
  // A larger value must bring at least half of what the smallest one gains.
  if (start_ms != kNever) before_ms = best->start_ms + (start_ms - best->start_ms + 1) / 2;
  const uint32_t most =
      least + largest(amount.steps - least - 1, [&](uint32_t more) { return helps(least + more); });
  if (!amount.is_time) return best;
  ClassKey longer = forecast->view().find(id)->key;
  amount.set(&longer, most + 1);
  const uint32_t lasting = std::max(lasting_minutes(most), least);
  if (lasting != most && !limit_of(forecast->view(), longer)) helps(lasting);
  return best;
}

bool is_full_for(const View& view, const Queue& queue, NameId id, NameId user) {
  if (queue.max_pending_per_user == 0) return false;
  uint64_t waiting = 0;
  for (const auto& [first, other] : view.jobs().records()) {
    if (other.key.user != user || other.step || !is_waiting(other.state)) continue;
    const uint32_t tasks = other.tasks;
    other.each_key([&](const ClassKey& key) { waiting += key.queue == id ? tasks : 0; });
  }
  return waiting >= queue.max_pending_per_user;
}

bool is_another_choice(const View& view, const Queue& queue, NameId id, const JobRecord& job) {
  bool is_own = job.key.spans_queues();  // such a job cannot be moved
  job.each_key([&](const ClassKey& key) { is_own = is_own || key.queue == id; });
  return !is_own && queue_admits(view, queue, job.key) &&
         !is_full_for(view, queue, id, job.key.user);
}

}  // namespace

std::vector<Suggestion> suggest_changes(Forecast* forecast, JobId id, int64_t start_ms) {
  const View& view = forecast->view();
  const JobRecord& job = *view.find(id);
  std::vector<Suggestion> found;
  const Queue* const own = view.rules().queue(job.key.queue);
  if (const auto per_cpu_mb = own != nullptr ? memory_per_cpu_in(view, *own, job) : std::nullopt) {
    for (const Amount& amount : amounts_of(view, *own, job, *per_cpu_mb))
      if (auto best = largest_that_helps(forecast, id, amount, *per_cpu_mb, start_ms))
        found.push_back(*std::move(best));
  }
  for (const auto& [queue, record] : view.queues()) {
    if (forecast->is_exhausted() || !is_another_choice(view, record.queue, queue, job)) continue;
    const std::optional<uint32_t> per_cpu_mb = memory_per_cpu_in(view, record.queue, job);
    if (!per_cpu_mb || gets_more_cpus_in(record.queue, job.key.need, *per_cpu_mb)) continue;
    const auto move = [queue = queue, per_cpu_mb = *per_cpu_mb](JobRecord* changed) {
      set_memory_per_cpu(&changed->key, per_cpu_mb);
      changed->key.queue = changed->key.need.owner.queue = queue;
      changed->key.admin_time_limit = false;
      changed->queue_keys.reset();
    };
    if (const std::optional<PlannedStart> start = forecast->start_of(id, move, start_ms))
      found.push_back({"--queue", record.queue.name, start->start_ms});
  }
  std::stable_sort(found.begin(), found.end(), [](const Suggestion& a, const Suggestion& b) {
    return a.start_ms < b.start_ms;
  });
  return found;
}

}  // namespace xce::sched
