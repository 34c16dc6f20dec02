#include "cli/commands/import/priority_import.h"

#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"

namespace xce::cli {
namespace {

struct NumberKey {
  const char *slurm, *xce;
  uint32_t Scheduling::*member;
};
constexpr NumberKey kNumberKeys[] = {
    {"PriorityDecayHalfLife", "fair_share_half_life", &Scheduling::fair_share_half_life_s},
    {"PriorityMaxAge", "priority_max_age", &Scheduling::priority_max_age_s},
    {"PriorityWeightAge", "priority_weight_age", &Scheduling::priority_weight_age},
    {"PriorityWeightFairshare", "priority_weight_fair_share",
     &Scheduling::priority_weight_fair_share},
    {"PriorityWeightJobSize", "priority_weight_size", &Scheduling::priority_weight_size},
    {"PriorityWeightPartition", "priority_weight_queue", &Scheduling::priority_weight_queue},
    {"PriorityWeightQOS", "priority_weight_qos", &Scheduling::priority_weight_qos}};
constexpr const char* kOtherKeys[] = {
    "PreemptExemptTime",  "PreemptMode",    "PreemptType",  "PriorityDecayHalfLife",
    "PriorityFavorSmall", "PriorityMaxAge", "PriorityType", "SchedulerType"};

// A weight, or a time in seconds.
absl::StatusOr<uint32_t> number_of(const Setting& setting) {
  absl::Status invalid = absl::InvalidArgumentError("invalid value '" + setting.value + "'");
  if (absl::StartsWithIgnoreCase(setting.key, "PriorityWeight")) {
    uint32_t weight = 0;
    if (!absl::SimpleAtoi(setting.value, &weight)) return invalid;
    return weight;
  }
  const absl::StatusOr<uint32_t> seconds = parse_slurm_time(setting.value);
  if (!seconds.ok()) return invalid;
  if (*seconds == 0 && same_word(setting.key, "PriorityDecayHalfLife"))
    return absl::UnimplementedError("usage always decays in XCE");
  return *seconds;
}

}  // namespace

bool PriorityImport::take(const Setting& setting) {
  bool known = absl::StartsWithIgnoreCase(setting.key, "PriorityWeight");
  for (const char* key : kOtherKeys) known = known || same_word(setting.key, key);
  if (known) lines_.push_back({setting, report_->where});
  return known;
}

std::string PriorityImport::value_of(const char* key) const {
  std::string value;
  for (const Line& line : lines_)
    if (same_word(line.setting.key, key)) value = line.setting.value;
  return value;
}

void PriorityImport::finish() {
  by_qos_ = same_word(value_of("PreemptType"), "preempt/qos");
  by_queue_ = same_word(value_of("PreemptType"), "preempt/partition_prio") &&
              same_word(value_of("PreemptMode"), "REQUEUE");
  const bool weighted = !same_word(value_of("PriorityType"), "priority/basic");
  if (!weighted) scheduling_.fair_share_half_life_s = 0;
  for (const Line& line : lines_) {
    report_->where = line.where;
    if (absl::StartsWithIgnoreCase(line.setting.key, "Preempt"))
      convert_preemption(line.setting);
    else if (absl::EndsWithIgnoreCase(line.setting.key, "Type"))
      convert_type(line.setting);
    else if (weighted)
      convert_priority(line.setting);
    else
      report_->add(ImportReport::kNoEffect, text_of(line.setting),
                   "priority/basic does not use it");
  }
}

Scheduling PriorityImport::applied_to(const Scheduling& stored) const {
  Scheduling settings = scheduling_;
  if (settings.backfill != "none" && stored.backfill != "none") settings.backfill = stored.backfill;
  settings.smallest_first = stored.smallest_first && !has_priority_weights(settings);
  settings.overdue_after_s = stored.overdue_after_s;
  settings.dead_dependencies = stored.dead_dependencies;
  return settings;
}

void PriorityImport::convert_type(const Setting& setting) {
  const std::string text = text_of(setting);
  if (same_word(setting.value, "sched/builtin")) {
    scheduling_.backfill = "none";
    return report_->add(ImportReport::kMade, text, "backfill is off");
  }
  if (same_word(setting.value, "priority/basic"))
    return report_->add(ImportReport::kMade, text, "fair share is off");
  if (same_word(setting.value, "sched/backfill"))
    return report_->add(ImportReport::kNoEffect, text, "XCE backfills by default");
  if (same_word(setting.key, "SchedulerType"))
    return report_->add(ImportReport::kMissing, text, "XCE has no such scheduler");
  report_->add(ImportReport::kNoEffect, text,
               "XCE weighs priorities if any weight is set, and otherwise uses fair share");
}

void PriorityImport::convert_priority(const Setting& setting) {
  const auto add = [&](ImportReport::Fate fate, const std::string& xce) {
    report_->add(fate, text_of(setting), xce);
  };
  if (same_word(setting.key, "PriorityFavorSmall")) {
    scheduling_.priority_favor_small = same_word(setting.value, "YES");
    return scheduling_.priority_favor_small
               ? add(ImportReport::kMade, "priority_favor_small in [scheduling]")
               : add(ImportReport::kNoEffect, "this is the default");
  }
  const absl::StatusOr<uint32_t> number = number_of(setting);
  if (!number.ok()) return add(ImportReport::kMissing, std::string(number.status().message()));
  for (const NumberKey& key : kNumberKeys) {
    if (!same_word(setting.key, key.slurm)) continue;
    scheduling_.*key.member = *number;
    if (*number == default_scheduling().*key.member)
      return add(ImportReport::kNoEffect, "this is the default");
    return add(ImportReport::kMade, absl::StrCat(key.xce, " in [scheduling]"));
  }
  if (*number == 0) return add(ImportReport::kNoEffect, "this is the default");
  add(ImportReport::kMissing, "XCE weighs only age, size, fair share, QOS and queue");
}

void PriorityImport::convert_preemption(const Setting& setting) {
  const auto& [key, value] = setting;
  const auto add = [&](ImportReport::Fate fate, const char* xce) {
    report_->add(fate, setting.key + "=" + setting.value, xce);
  };
  if (same_word(key, "PreemptExemptTime")) {
    const absl::StatusOr<uint32_t> seconds = parse_slurm_time(value);
    if (!seconds.ok()) return add(ImportReport::kMissing, "invalid time");
    min_run_s_ = *seconds;
    return add(ImportReport::kMade, by_qos_ ? "minimum run time of each QOS without its own"
                                            : "minimum run time of all queues");
  }
  if (same_word(value, "OFF") || same_word(value, "preempt/none"))
    return add(ImportReport::kNoEffect, "by default, no job is preempted");
  if (same_word(key, "PreemptMode") && !same_word(value, "REQUEUE"))
    return add(ImportReport::kMissing, "preempted jobs are always requeued");
  if (by_qos_) return add(ImportReport::kMade, "each QOS preempts those in its Preempt list");
  if (by_queue_)
    return add(ImportReport::kMade, "each queue without its own PreemptMode is preemptible");
  add(ImportReport::kByHand,
      "for each queue without its own PreemptMode: xce queue modify NAME --preemptible yes");
}

}  // namespace xce::cli
