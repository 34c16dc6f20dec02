#include "scheduler/policy/explain/suggestions.h"

#include <algorithm>
#include <functional>
#include <memory>
#include <optional>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "libxce/accounting/queue_access.h"
#include "libxce/model/gpu_fractions.h"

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
};

std::string minutes_text(uint32_t minutes) {
  return minutes % 60 == 0 ? absl::StrCat(minutes / 60, "h") : absl::StrCat(minutes, "m");
}

void limit_gpus(ClassKey* key, uint32_t most) {
  for (Gres& gres : key->need.gres)
    if (is_gpu(gres.name)) gres.count = std::min(gres.count, most);
}

std::vector<Amount> amounts_of(const View& view, const ClassKey& key) {
  const uint32_t limit_s = view.time_limit_s(key);
  std::vector<Amount> amounts = {
      {"--time", limit_s == 0 ? kUnlimitedMinutes : (limit_s - 1) / 60 + 1,
       [](ClassKey* changed, uint32_t minutes) { changed->time_limit_s = minutes * 60; },
       minutes_text}};
  // Several options together decide the size of these jobs.
  if (!key.has_equal_shares() || key.need.tasks != 1 || key.racks.segment != 0) return amounts;
  if (!key.terms || !key.terms->choice || key.terms->choice->wanted().empty())
    amounts.push_back(
        {"--nodes", key.nodes, [](ClassKey* changed, uint32_t nodes) { changed->nodes = nodes; }});
  // --gpus names one type, and replaces all others.
  const auto is_card = [](const Gres& gres) { return is_gpu(gres.name); };
  if (absl::c_count_if(key.need.gres, is_card) == 1) {
    const Gres& cards = *absl::c_find_if(key.need.gres, is_card);
    const size_t colon = cards.name.find(':');
    const std::string type = colon == std::string::npos ? "" : cards.name.substr(colon + 1) + ":";
    amounts.push_back({"--gpus", cards.count, limit_gpus,
                       [type](uint32_t count) { return absl::StrCat(type, count); }});
  }
  amounts.push_back({"--cpus", key.need.cpus,
                     [](ClassKey* changed, uint32_t cpus) { changed->need.cpus = cpus; }});
  amounts.push_back(
      {"--memory",
       static_cast<uint32_t>(
           std::min<uint64_t>((key.need.memory_mb + kGigabyteMb - 1) / kGigabyteMb, UINT32_MAX)),
       [](ClassKey* changed, uint32_t gb) { changed->need.memory_mb = uint64_t{gb} * kGigabyteMb; },
       [](uint32_t gb) { return absl::StrCat(gb, "G"); }});
  return amounts;
}

void set_in_all_queues(const Amount& amount, uint32_t steps, JobRecord* job) {
  amount.set(&job->key, steps);
  if (!job->queue_keys) return;
  auto keys = std::make_shared<std::vector<ClassKey>>(*job->queue_keys);
  for (ClassKey& key : *keys) amount.set(&key, steps);
  job->queue_keys = std::move(keys);
}

std::optional<Suggestion> largest_that_helps(Forecast* forecast, JobId id, const Amount& amount,
                                             int64_t start_ms) {
  std::optional<Suggestion> best;
  const auto helps = [&](uint32_t steps) {
    if (forecast->is_exhausted()) return false;
    const auto change = [&](JobRecord* job) { set_in_all_queues(amount, steps, job); };
    const std::optional<PlannedStart> start = forecast->start_of(id, change, start_ms);
    if (start) best = {amount.option, amount.text(steps), start->start_ms};
    return start.has_value();
  };
  // The last call that succeeds has the largest value.
  if (amount.steps > 1 && helps(1))
    largest(amount.steps - 2, [&](uint32_t more) { return helps(1 + more); });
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
  const ClassKey& key = job.key;
  const std::string& user = view.name(key.user);
  // Only the controllers know the user's groups.
  const bool admits_user = (queue.allowed_users.empty() && queue.allowed_groups.empty()) ||
                           absl::c_linear_search(queue.allowed_users, user);
  if (is_own || !admits_user || !queue.open || is_full_for(view, queue, id, key.user)) return false;
  return user == "root" ||
         queue_refusal(queue, view.rules().accounts().chain({key.user, key.account}), user,
                       view.name(key.account), view.name(key.qos))
             .empty();
}

}  // namespace

std::vector<Suggestion> suggest_changes(Forecast* forecast, JobId id, int64_t start_ms) {
  const View& view = forecast->view();
  const JobRecord& job = *view.find(id);
  std::vector<Suggestion> found;
  for (const Amount& amount : amounts_of(view, job.key))
    if (auto best = largest_that_helps(forecast, id, amount, start_ms))
      found.push_back(*std::move(best));
  for (const auto& [queue, record] : view.queues()) {
    if (forecast->is_exhausted() || !is_another_choice(view, record.queue, queue, job)) continue;
    const auto move = [queue = queue](JobRecord* changed) {
      changed->key.queue = changed->key.need.owner.queue = queue;
      changed->key.admin_time_limit = false;
      if (changed->key.default_time == fit::DefaultTime::kNever)
        changed->key.default_time = fit::DefaultTime::kUnderMaximum;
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
