#include "controller/state/operations/commands/effects.h"

#include <algorithm>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "common/base/hash.h"
#include "model/types/pauses.h"

namespace xce::state::controls {
namespace {

// These keep the answer within a frame.
constexpr size_t kMaxListedRefusals = 2000;
constexpr size_t kMaxListedGroups = 4000;
constexpr size_t kMaxListedIndices = 1000;
constexpr size_t kMaxListedRanges = 6;

bool has_used_new_limit(const Request& request, const Job& job) {
  const int64_t limit_s = request.control.modify.time_limit_s, now_ms = request.context.now_ms;
  return (request.control.modify_mask & bit_of(JobChange::time_limit_s)) != 0 && limit_s != 0 &&
         has_hosts(job.state) && job.start_ms != 0 &&
         (now_ms - job.start_ms) / 1000 - paused_s(job, now_ms) >= limit_s;
}

Effect effect_of(const Request& request, const Job& job, const Verdict& verdict) {
  if (verdict.status != 0) return Effect::kRefused;
  if (!verdict.changed) return Effect::kUnchanged;
  switch (request.control.action) {
    case JobAction::kKill:
      if (is_event(request)) return Effect::kChanged;
      return is_waiting(job.state) ? Effect::kCancelled : Effect::kStopped;
    case JobAction::kRequeue:
    case JobAction::kRequeueHold:
      if (is_waiting(job.state)) return Effect::kChanged;
      return is_ended(job.state) ? Effect::kRepeated : Effect::kRestarted;
    case JobAction::kModify:
      return has_used_new_limit(request, job) ? Effect::kTimedOut : Effect::kChanged;
    default: return Effect::kChanged;
  }
}

void add_indices(const Tasks& of, std::vector<uint32_t>* indices) {
  const Job& job = of.job;
  const auto first = job.indices_at + static_cast<uint32_t>(of.first - job.id);
  for (uint32_t i = 0; i < of.count && indices->size() < kMaxListedIndices; ++i) {
    indices->push_back(job.indices.empty() ? job.array_index : job.indices.get().at(first + i));
  }
}

}  // namespace

void Effects::add(const Request& request, const Tasks& of, const Verdict& verdict) {
  const Job& job = of.job;
  JobEffect one;
  one.job = of.first;
  one.array_id = job.array_id;
  one.name = job.spec.name;
  one.state = job.state;
  one.effect = effect_of(request, job, verdict);
  one.downstream = request.is_downstream;
  one.message = verdict.message;
  if (one.effect == Effect::kRefused) {
    one.tasks = of.count;
    one.label = label(of);
    return add_refusal(std::move(one));
  }
  const JobId whole = job.array_id != 0 ? job.array_id : job.id;
  if (one.effect == Effect::kRepeated) {
    deeds_.emplace(of.first, one.effect, of.count, job.attempt, job.end_ms);
  } else if (one.effect != Effect::kUnchanged) {
    deeds_.emplace(whole, one.effect, 0, 0, 0);
  }
  const std::tuple key{one.downstream, whole, one.effect, one.state};
  if (groups_.size() == kMaxListedGroups && groups_.count(key) == 0) {
    omitted_ += of.count;
    return;
  }
  Group& group = groups_.try_emplace(key, Group{std::move(one), {}}).first->second;
  group.effect.tasks += of.count;
  if (job.array_id != 0) add_indices(of, &group.indices);
}

void Effects::add_unseen(JobId first, uint32_t tasks, const Verdict& verdict) {
  if (verdict.status == 0) return;
  JobEffect refusal;
  refusal.job = first;
  refusal.tasks = tasks;
  refusal.label = absl::StrCat(first);
  refusal.message = verdict.message;
  add_refusal(std::move(refusal));
}

void Effects::add_refusal(JobEffect refusal) {
  if (refusals_.size() < kMaxListedRefusals) {
    refusals_.push_back(std::move(refusal));
  } else {
    omitted_ += refusal.tasks;
  }
}

ChangePreview Effects::finish() && {
  ChangePreview preview;
  preview.effects = std::move(refusals_);
  preview.omitted = omitted_;
  for (auto& [key, group] : groups_) {
    JobEffect& effect = preview.effects.emplace_back(std::move(group.effect));
    effect.label = absl::StrCat(std::get<JobId>(key));
    if (group.indices.empty()) continue;
    const TaskIndices indices(group.indices);
    absl::StrAppend(&effect.label, "[",
                    text_of(indices.part(0, indices.size(), kMaxListedRanges), effect.tasks), "]");
  }
  Hash128 hash;
  for (const auto& [id, effect, tasks, attempt, end_ms] : deeds_) {
    for (const uint64_t word : {id, uint64_t{tasks} << 32 | attempt, static_cast<uint64_t>(effect),
                                static_cast<uint64_t>(end_ms)}) {
      hash.add(word);
    }
  }
  preview.digest = std::max<uint64_t>(hash.a, 1);
  return preview;
}

}  // namespace xce::state::controls
