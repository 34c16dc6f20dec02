#include "cli/commands/import/unconverted.h"

#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_replace.h"
#include "frontend/text/slurm_keys.h"
#include "model/text/parse.h"

namespace xce::cli {
namespace {

constexpr char kNothingToSet[] = "XCE behaves like this without a setting";

// The report is meant to be shared, and JobCompLoc can be a URL with a password.
bool may_hold_password(const std::string& key) {
  return absl::EndsWithIgnoreCase(key, "Pass") || same_word(key, "JobCompLoc");
}

void add_key_row(const SlurmKeys* row, const std::string& shown, const std::string& value,
                 bool is_neutral, ImportReport* report) {
  if (row == nullptr)
    report->add(ImportReport::kMissing, shown, "unknown setting; Slurm up to 26.11 lacks it");
  else if (row->effect == SlurmKeys::kNoEffect)
    report->add(ImportReport::kNoEffect, shown, row->xce);
  else if (is_neutral)
    report->add(ImportReport::kNoEffect, shown, kNothingToSet);
  else if (row->effect == SlurmKeys::kByHand)
    report->add(ImportReport::kByHand, shown, absl::StrReplaceAll(row->xce, {{"%", value}}));
  else
    report->add(ImportReport::kMissing, shown, row->xce);
}

void add_option_rows(const Setting& setting, ImportReport* report) {
  const std::vector<std::string> items = split_commas(setting.value);
  if (items.empty()) report->add(ImportReport::kNoEffect, text_of(setting), kNothingToSet);
  for (const std::string& item : items) {
    const Setting option = read_setting(item);
    const SlurmKeys* const row = find_slurm_key(setting.key, option.key);
    const bool is_neutral =
        row != nullptr && !option.value.empty() && row->is_neutral(option.value);
    add_key_row(row, setting.key + "=" + item, option.value, is_neutral, report);
  }
}

}  // namespace

bool report_unconverted(std::string_view scope, const Setting& setting, ImportReport* report,
                        std::string shown) {
  const SlurmKeys* const row = find_slurm_key(scope, setting.key);
  if (row != nullptr && row->effect == SlurmKeys::kConverted) return false;
  if (shown.empty()) shown = may_hold_password(setting.key) ? setting.key : text_of(setting);
  const bool is_neutral = row != nullptr && row->is_neutral(setting.value);
  if (row != nullptr && row->effect == SlurmKeys::kOptions)
    add_option_rows(setting, report);
  else
    add_key_row(row, shown, setting.value, is_neutral, report);
  if (!is_neutral && protects_jobs(setting)) report->mark_last_as_harmful();
  return true;
}

}  // namespace xce::cli
