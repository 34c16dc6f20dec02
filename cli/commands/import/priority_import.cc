#include "cli/commands/import/priority_import.h"

#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"

namespace xce::cli {
namespace {

constexpr std::pair<const char*, const char*> kWeights[] = {
    {"PriorityWeightAge", "priority_weight_age"},
    {"PriorityWeightFairshare", "priority_weight_fair_share"},
    {"PriorityWeightJobSize", "priority_weight_size"},
    {"PriorityWeightPartition", "priority_weight_queue"},
    {"PriorityWeightQOS", "priority_weight_qos"}};
constexpr const char* kOtherKeys[] = {
    "PreemptExemptTime",  "PreemptMode",    "PreemptType", "PriorityDecayHalfLife",
    "PriorityFavorSmall", "PriorityMaxAge", "PriorityType"};
constexpr uint32_t kSlurmHalfLifeS = 7 * 86'400;

// What to set for one of Slurm's priority settings; nothing if the key is empty.
absl::StatusOr<Setting> scheduler_setting_for(const Setting& setting) {
  const auto& [key, value] = setting;
  if (same_word(key, "PriorityFavorSmall"))
    return same_word(value, "YES") ? Setting{"priority_favor_small", "true"} : Setting();
  const absl::Status invalid = absl::InvalidArgumentError("invalid value '" + value + "'");
  if (!absl::StartsWithIgnoreCase(key, "PriorityWeight")) {
    const absl::StatusOr<uint32_t> seconds = parse_slurm_time(value);
    if (!seconds.ok()) return invalid;
    const bool age = same_word(key, "PriorityMaxAge");
    if (!age && *seconds == 0) return absl::UnimplementedError("usage always decays in XCE");
    return Setting{age ? "priority_max_age_s" : "fair_share_half_life_s", absl::StrCat(*seconds)};
  }
  if (value == "0") return Setting();
  for (const auto& [slurm, xce] : kWeights) {
    if (!same_word(key, slurm)) continue;
    uint32_t weight = 0;
    if (!absl::SimpleAtoi(value, &weight)) return invalid;
    return Setting{xce, absl::StrCat(weight)};
  }
  return absl::UnimplementedError("XCE weighs only age, size, fair share, QOS and queue");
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
  // Whatever an earlier import has set, and Slurm no longer has, is removed.
  for (const auto& [slurm, xce] : kWeights) report_->scheduler_settings[xce] = "";
  for (const char* const xce : {"priority_favor_small", "priority_max_age_s"})
    report_->scheduler_settings[xce] = "";
  for (const Line& line : lines_) {
    report_->where = line.where;
    if (absl::StartsWithIgnoreCase(line.setting.key, "Preempt"))
      convert_preemption(line.setting);
    else if (same_word(line.setting.key, "PriorityType"))
      report_->add(ImportReport::kNoEffect, text_of(line.setting),
                   "XCE weighs priorities if any weight is set");
    else if (weighted)
      convert_priority(line.setting);
    else
      report_->add(ImportReport::kNoEffect, text_of(line.setting),
                   "priority/basic does not use it");
  }
}

void PriorityImport::convert_priority(const Setting& setting) {
  const std::string text = text_of(setting);
  // In XCE, a half-life alone would turn fair share on.
  uint32_t fair_share = 0;
  if (same_word(setting.key, "PriorityDecayHalfLife") &&
      (!absl::SimpleAtoi(value_of("PriorityWeightFairshare"), &fair_share) || fair_share == 0))
    return report_->add(ImportReport::kNoEffect, text,
                        "fair share has no weight, and the usage of budgets never decays");
  uint32_t age = 0;
  if (same_word(setting.key, "PriorityMaxAge") &&
      (!absl::SimpleAtoi(value_of("PriorityWeightAge"), &age) || age == 0))
    return report_->add(ImportReport::kNoEffect, text, "age has no weight");
  const absl::StatusOr<Setting> xce = scheduler_setting_for(setting);
  if (!xce.ok())
    return report_->add(ImportReport::kMissing, text, std::string(xce.status().message()));
  if (xce->key.empty()) return report_->add(ImportReport::kNoEffect, text, "this is the default");
  set(text, *xce);
  weighs_queues_ = weighs_queues_ || same_word(setting.key, "PriorityWeightPartition");
  // The scheduler refuses this weight without a half-life.
  if (same_word(setting.key, "PriorityWeightFairshare") &&
      parse_slurm_time(value_of("PriorityDecayHalfLife")).value_or(0) == 0)
    set(text, {"fair_share_half_life_s", absl::StrCat(kSlurmHalfLifeS)});
}

void PriorityImport::set(const std::string& slurm, const Setting& xce) {
  report_->scheduler_settings[xce.key] = xce.value;
  report_->add(report_->sets_scheduler ? ImportReport::kMade : ImportReport::kByHand, slurm,
               absl::StrCat(xce.key, " = ", xce.value, " under [scheduler] in xce.toml"));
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
