#include "scheduler/pools/keeper.h"

#include <algorithm>
#include <iterator>
#include <set>
#include <utility>

#include "absl/strings/str_cat.h"
#include "model/codes/pools.h"
#include "model/configuration/pool_rules.h"

namespace xce::sched {
namespace {

constexpr size_t kMaxCallsAtOnce = 16;  // of start, and of stop, per pool
constexpr int64_t kListEveryMs = 30'000, kListSoonMs = 2000, kListAfterErrorMs = 5000;
constexpr int64_t kStopAgainMs = 30'000, kStopAfterErrorMs = 5000;
constexpr int64_t kLongestIntentWaitMs = 5000;  // the rest of the timeout is the provider's
constexpr int64_t kAwaitLogMs = 1000, kKeepIntentMs = 3'600'000;

size_t index_of(ProviderAction action) { return static_cast<size_t>(action); }
int64_t timeout_ms_of(const Pool& pool) { return int64_t{pool.provider_timeout_s} * 1000; }
int64_t list_delay_ms_of(const Pool& pool) { return int64_t{pool.list_delay_s} * 1000; }

bool exists(InstanceState state) {
  return state == InstanceState::kRunning || state == InstanceState::kStopping;
}

// The provider has never seen the key of an adopted host. If it goes by keys and not by names, its
// list lacks that host although it runs.
bool is_adopted(const Pool& pool, const std::string& key) {
  return key.rfind(adopted_key_prefix_of(pool), 0) == 0;
}

template <typename Map, typename Is>
void erase_values_if(Map* map, const Is& is) {
  for (auto it = map->begin(); it != map->end();)
    it = is(it->second) ? map->erase(it) : std::next(it);
}

}  // namespace

bool Keeper::intend(const Pool& pool, const std::string& unique, int64_t now_ms,
                    InstanceChange* start) {
  Caller& caller = callers_[pool.name];
  const size_t running = caller.running[index_of(ProviderAction::kStart)];
  if (running + caller.intents / kMaxInstancesPerCall >= kMaxCallsAtOnce) return false;
  ++caller.intents;
  start->key = absl::StrCat(key_prefix_of(pool), unique, "-", ++keys_);
  intents_[start->key] = {now_ms, now_ms + timeout_ms_of(pool), caller.list_error};
  return true;
}

bool Keeper::awaits_log(int64_t now_ms) const {
  return std::any_of(intents_.begin(), intents_.end(), [now_ms](const auto& entry) {
    return now_ms - entry.second.made_ms < kAwaitLogMs;
  });
}

void Keeper::list_soon(bool new_epoch) {
  for (auto& [name, caller] : callers_) {
    caller.listed_ms.reset();
    if (new_epoch) caller.forget_lists();
  }
}

void Keeper::Caller::forget_lists() {
  listed_ms.reset();
  has_listed = false;
  list_error.clear();
}

bool Keeper::has_listed(const Pool& pool) const {
  const auto caller = callers_.find(pool.name);
  return caller != callers_.end() && caller->second.has_listed &&
         caller->second.provider_hash == provider_hash(pool);
}

std::vector<ProviderCall> Keeper::step(const std::vector<PoolRecord>& pools, int64_t now_ms) {
  ++steps_;
  std::vector<ProviderCall> calls;
  std::set<std::string> names;
  for (const PoolRecord& pool : pools) {
    names.insert(pool.pool.name);
    step_pool(pool, now_ms, &calls);
  }
  // A list may have seen an instance that another scheduler started in the meantime.
  const auto is_false_stray = [this](const InstanceChange& change) {
    return change.action == InstanceAction::kStray && tracks_.count(change.key) != 0;
  };
  changes_.erase(std::remove_if(changes_.begin(), changes_.end(), is_false_stray), changes_.end());
  erase_values_if(&tracks_, [this](const Track& one) { return one.step != steps_; });
  erase_values_if(&intents_,
                  [&](const Intent& one) { return now_ms - one.made_ms > kKeepIntentMs; });
  erase_values_if(&unlisted_ms_, [&](int64_t ms) { return now_ms - ms > kKeepIntentMs; });
  for (auto it = callers_.begin(); it != callers_.end();) {
    Caller& caller = it->second;
    caller.intents = 0;
    const bool unused = names.count(it->first) == 0 && caller.running == Caller().running;
    it = unused ? callers_.erase(it) : std::next(it);
  }
  return calls;
}

// The record was written before this scheduler first saw it. The provider's deadline, which began
// even earlier, has therefore passed one timeout later.
Keeper::Track& Keeper::track(const PoolRecord& pool, const PoolRecord::Member& member,
                             int64_t now_ms) {
  const Instance& instance = member.instance;
  const auto [it, is_new] = tracks_.try_emplace(instance.key);
  Track& track = it->second;
  const int64_t delay_ms = list_delay_ms_of(pool.pool);
  if (is_new) {
    track.host = member.host;
    track.visible_ms = now_ms + timeout_ms_of(pool.pool) + delay_ms;
    track.stop_ms = now_ms;
  }
  track.confirmed = instance.started_ms != 0;
  if (track.confirmed) track.visible_ms = std::min(track.visible_ms, now_ms + delay_ms);
  track.answers = member.answers;
  track.noticed = instance.noticed || instance.stopping();
  track.step = steps_;
  return track;
}

void Keeper::step_pool(const PoolRecord& record, int64_t now_ms, std::vector<ProviderCall>* calls) {
  const Pool& pool = record.pool;
  Caller& caller = callers_[pool.name];
  if (const uint64_t hash = provider_hash(pool); std::exchange(caller.provider_hash, hash) != hash)
    caller.forget_lists();
  caller.shown_error = pool.status.error.text();
  caller.shows_only_error = pool.status.failures == 0;
  std::vector<ProviderCall> starts, stops;
  bool awaits_evidence = false;
  for (const PoolRecord::Member& member : record.members) {
    const Instance& instance = member.instance;
    Track& one = track(record, member, now_ms);
    if (const auto intent = intents_.extract(instance.key)) {
      const int64_t deadline_ms = intent.mapped().deadline_ms;
      const int64_t longest_wait_ms = std::min(timeout_ms_of(pool) / 2, kLongestIntentWaitMs);
      if (one.confirmed) continue;  // a person has switched the host on
      if (const std::string& error = intent.mapped().list_error; !error.empty())
        report(InstanceAction::kFailed, instance.key, one).reason =
            code::kProviderFailed("list", error);
      else if (instance.starting() && now_ms - intent.mapped().made_ms <= longest_wait_ms)
        add_to_call(pool, ProviderAction::kStart, member, now_ms, deadline_ms, &starts);
      else
        report(InstanceAction::kCancel, instance.key, one);
    }
    if (one.in_call) continue;
    awaits_evidence = awaits_evidence || !one.confirmed || (!instance.starting() && !one.answers);
    // A stop that overtakes the start would prove nothing.
    const bool may_stop = one.confirmed || now_ms >= one.visible_ms;
    const bool has_room = caller.running[index_of(ProviderAction::kStop)] < kMaxCallsAtOnce ||
                          (!stops.empty() && stops.back().instances.size() < kMaxInstancesPerCall);
    if (instance.stopping() && may_stop && now_ms >= one.stop_ms && has_room)
      add_to_call(pool, ProviderAction::kStop, member, now_ms, now_ms + timeout_ms_of(pool),
                  &stops);
  }
  std::move(starts.begin(), starts.end(), std::back_inserter(*calls));
  std::move(stops.begin(), stops.end(), std::back_inserter(*calls));

  const int64_t every_ms = caller.list_failed ? kListAfterErrorMs
                           : awaits_evidence  ? kListSoonMs
                                              : kListEveryMs;
  size_t& listing = caller.running[index_of(ProviderAction::kList)];
  if (listing != 0 || (caller.listed_ms && now_ms - *caller.listed_ms < every_ms)) return;
  ++listing;
  caller.listed_ms = now_ms;
  ProviderCall list{ProviderAction::kList, pool, {}, now_ms, now_ms + timeout_ms_of(pool)};
  for (const PoolRecord::Member& member : record.members)
    list.instances.push_back({member.instance->key, member.host, member.instance->provider_id});
  calls->push_back(std::move(list));
}

void Keeper::add_to_call(const Pool& pool, ProviderAction action, const PoolRecord::Member& member,
                         int64_t now_ms, int64_t deadline_ms, std::vector<ProviderCall>* calls) {
  if (calls->empty() || calls->back().instances.size() == kMaxInstancesPerCall) {
    calls->push_back({action, pool, {}, now_ms, deadline_ms});
    ++callers_[pool.name].running[index_of(action)];
  }
  ProviderCall& call = calls->back();
  const Instance& instance = member.instance;
  call.deadline_ms = std::min(call.deadline_ms, deadline_ms);
  call.instances.push_back({instance.key, member.host, instance.provider_id, instance.for_job,
                            !instance.host_key.empty()});
  tracks_.at(instance.key).in_call = true;
}

void Keeper::answered(const ProviderCall& call, const ProviderAnswer& answer, int64_t now_ms) {
  Caller& caller = callers_[call.pool.name];
  --caller.running[index_of(call.action)];
  const bool is_list = call.action == ProviderAction::kList;
  if (is_list && caller.listed_ms) {
    if (!caller.has_listed || !caller.list_error.empty()) caller.list_error = answer.error;
    caller.listed_ms = now_ms;
    caller.has_listed = true;
  }
  if (is_list) caller.list_failed = !answer.error.empty();
  std::map<std::string, const InstanceReport*> reports;
  std::string error = answer.error;
  for (const InstanceReport& one : answer.instances) {
    if (!answer.error.empty()) break;
    reports.emplace(one.key, &one);
    if (call.action == ProviderAction::kStart && one.state == InstanceState::kRunning)
      caller.progress_ms = now_ms;
    if (one.state == InstanceState::kStopped && tracks_.count(one.key) != 0)
      unlisted_ms_[one.key] = now_ms + list_delay_ms_of(call.pool);
    if (one.state == InstanceState::kUnknown && error.empty()) error = one.error;
  }
  note_error(call, error);
  if (is_list && !answer.error.empty()) return;
  for (const ProviderInstance& instance : call.instances) {
    const auto found = reports.extract(instance.key);
    const InstanceReport* const one = found ? found.mapped() : nullptr;
    if (is_list)
      judge_listed(call, instance.key, one);
    else
      judge(call, instance.key, one, now_ms);
  }
  if (!is_list) return;
  for (const auto& [key, one] : reports) {
    if (!exists(one->state) || !is_key_of(call.pool, key) || tracks_.count(key) != 0) continue;
    const auto unlisted = unlisted_ms_.find(key);
    if (unlisted != unlisted_ms_.end() && call.began_ms <= unlisted->second) continue;
    changes_.push_back({InstanceAction::kStray, one->host, call.pool.name, key, one->id, 0,
                        provider_hash(call.pool)});
  }
}

// The answer to a start or a stop.
void Keeper::judge(const ProviderCall& call, const std::string& key, const InstanceReport* one,
                   int64_t now_ms) {
  const auto it = tracks_.find(key);
  if (it == tracks_.end()) return;
  Track& track = it->second;
  track.in_call = false;
  const InstanceState state = one == nullptr ? InstanceState::kUnknown : one->state;
  if (call.action == ProviderAction::kStop) {
    track.stop_ms = now_ms + (state == InstanceState::kUnknown ? kStopAfterErrorMs : kStopAgainMs);
    if (state == InstanceState::kStopped) report(InstanceAction::kGone, key, track);
  } else if (state == InstanceState::kRunning) {
    report(InstanceAction::kStarted, key, track).provider_id = one->id;
  } else if (state == InstanceState::kFailed && one->retry &&
             callers_[call.pool.name].progress_ms >= call.began_ms) {
    report(InstanceAction::kCancel, key, track);  // the next plan asks for the host again
  } else if (state == InstanceState::kFailed) {
    report(InstanceAction::kFailed, key, track).reason = code::kProviderFailed("start", one->error);
  }
}

void Keeper::judge_listed(const ProviderCall& call, const std::string& key,
                          const InstanceReport* one) {
  const auto it = tracks_.find(key);
  if (it == tracks_.end() || (it->second.in_call && !it->second.confirmed)) return;
  const Track& track = it->second;
  const bool has_ended = one != nullptr && one->state == InstanceState::kStopped;
  if (one != nullptr && (exists(one->state) || has_ended) && !track.confirmed)
    report(InstanceAction::kStarted, key, track).provider_id = one->id;
  if (one != nullptr && !one->notice.empty() && !track.noticed)
    report(InstanceAction::kNotice, key, track).reason = one->notice;
  const bool is_missing =
      one == nullptr && call.began_ms >= track.visible_ms && !is_adopted(call.pool, key);
  if (track.answers || !(has_ended || is_missing)) return;
  CodedText& reason = report(InstanceAction::kGone, key, track).reason;
  if (has_ended && !one->error.empty())
    reason = reason.with_text(absl::StrCat(reason.text(), ": ", one->error));
}

// An error stays on show until the same action has worked.
void Keeper::note_error(const ProviderCall& call, const std::string& error) {
  Caller& caller = callers_[call.pool.name];
  CodedText shown;
  if (!error.empty()) {
    shown = code::kProviderFailed(name_of(call.action), error);
    caller.failing = call.action;
  } else if (caller.failing.value_or(call.action) == call.action && caller.shows_only_error) {
    caller.failing.reset();
  } else {
    return;
  }
  if (shown == caller.shown_error) return;
  caller.shown_error = shown.text();
  changes_.push_back({InstanceAction::kError, "", call.pool.name, "", "", 0, 0, shown});
}

InstanceChange& Keeper::report(InstanceAction action, const std::string& key, const Track& track) {
  InstanceChange& change = changes_.emplace_back();
  change.action = action;
  change.host = track.host;
  change.key = key;
  if (action == InstanceAction::kGone) change.reason = code::kPoolHostVanished(track.host);
  return change;
}

std::vector<InstanceChange> Keeper::take_changes(size_t most) {
  const auto end = changes_.begin() + static_cast<std::ptrdiff_t>(std::min(most, changes_.size()));
  std::vector<InstanceChange> taken(std::make_move_iterator(changes_.begin()),
                                    std::make_move_iterator(end));
  changes_.erase(changes_.begin(), end);
  return taken;
}

void Keeper::put_back(const std::vector<InstanceChange>& changes) {
  changes_.insert(changes_.begin(), changes.begin(), changes.end());
}

}  // namespace xce::sched
