#include "libxce/client/json_mistakes.h"

#include <algorithm>
#include <cstring>
#include <utility>
#include <variant>

#include "absl/strings/str_cat.h"
#include "libxce/client/change_checks.h"
#include "model/accounting/quota.h"
#include "model/review/doubtful_values.h"
#include "model/settings/setting_syntax.h"
#include "model/settings/settings.h"

namespace xce::client {
namespace {

using Lines = std::vector<std::string>;

Lines warnings_about_jobs(xcecli_ctx_t ctx, const JobControl& control) {
  Lines lines;
  if (control.action == JobAction::kKill) {
    for (const Job& job : ended_series(ctx, control.ids)) lines.push_back(end_of_series_text(job));
  }
  return lines;
}

// Returns the settings of the added record, which point into `to`.
RecordSettings add_policy(const Policy& policy, Configuration* to) {
  switch (policy.kind) {
    case PolicyKind::kAssociation:
      to->associations.push_back(policy.association);
      return settings_of(&to->associations.back());
    case PolicyKind::kQos: to->qos.push_back(policy.qos); return settings_of(&to->qos.back());
    case PolicyKind::kPool:
      to->pools.push_back(policy.pool.get());
      return settings_of(&to->pools.back());
    default: return {};
  }
}

// Null if there is no such object or member.
const JsonRequest* json_member(const JsonRequest* object, const char* key) {
  if (object == nullptr) return nullptr;
  const auto found = object->find(key);
  return found == object->end() ? nullptr : &*found;
}

const char* json_key_of(const RecordSetting& setting) {
  if (setting.type == SettingType::kSpendingLimit) return setting.key;  // JSON does not use micros
  return std::strchr(setting.member, '.') + 1;
}

bool is_zero(const JsonRequest* value) {
  return value != nullptr && value->is_number() && value->get<double>() == 0;
}

void add_doubt(SettingType type, const std::string& name, const char* text, Lines* lines) {
  lines->push_back(cli::doubt_about_value(type, name, text, cli::ValueSyntax::kJson));
}

// A record that was read from the cluster has null instead, so it can be sent back in silence.
void check_zero_limits(const JsonRequest& request, const RecordSettings& settings, Lines* lines) {
  for (const RecordSetting& setting : settings) {
    if (setting.type == SettingType::kQueueLimits) {
      const JsonRequest* const given = json_member(&request, json_key_of(setting));
      std::vector<QueueQuota>& entries = *setting.value<std::vector<QueueQuota>>();
      const size_t count = given != nullptr && given->is_array() ? given->size() : 0;
      for (size_t i = 0; i < std::min(count, entries.size()); ++i)
        check_zero_limits(given->at(i), settings_of(&entries[i]), lines);
    }
    if (!is_limit(setting.type)) continue;
    const char* const key = json_key_of(setting);
    const auto* const limit = std::get_if<QuotaLimit>(&setting.field);
    if (limit == nullptr) {
      if (is_zero(json_member(&request, key))) add_doubt(setting.type, key, "0", lines);
    } else if (is_zero(json_member(json_member(&request, setting.quota_member), key)) &&
               !quota_limit(*limit->quota, limit->field).has_value()) {
      add_doubt(setting.type, absl::StrCat(setting.quota_member, ".", key), "0", lines);
    }
  }
}

void check_zero_user_limits(const JsonRequest& request, Lines* lines) {
  for (auto member = request.begin(); member != request.end(); ++member) {
    if (!is_zero(&*member)) continue;
    lines->push_back(
        cli::doubt_about_value(SettingType::kLimit, member.key(), "0", cli::ValueSyntax::kNumbers));
  }
}

// Only for a partial update. In a whole record, an empty list is the default.
void check_emptied_lists(const JsonRequest& request, const RecordSettings& settings, Lines* lines) {
  for (const RecordSetting& setting : settings) {
    const bool allows_all =
        (setting.type == SettingType::kAllowedNames && setting.value<Lines>()->empty()) ||
        (setting.type == SettingType::kHostPattern && setting.value<std::string>()->empty());
    if (!allows_all) continue;
    const JsonRequest* const given = json_member(&request, json_key_of(setting));
    if (given != nullptr && !given->is_null())
      add_doubt(setting.type, json_key_of(setting), "", lines);
  }
}

}  // namespace

std::vector<std::string> warnings_about_write(xcecli_ctx_t ctx, const JsonRequest& request,
                                              const Op& op) {
  if (const auto* const control = std::get_if<JobControl>(&op))
    return warnings_about_jobs(ctx, *control);
  Lines lines;
  Configuration changed;
  if (const auto* const queue = std::get_if<QueueControl>(&op)) {
    changed.queues.push_back(queue->queue);
    const RecordSettings settings = settings_of(&changed.queues.back());
    check_zero_limits(request, settings, &lines);
    if (queue->action == QueueAction::kUpdate) check_emptied_lists(request, settings, &lines);
  } else if (const auto* const reservation = std::get_if<ReservationControl>(&op)) {
    if (reservation->action == ReservationAction::kRemove) return {};
    changed.reservations.push_back(reservation->reservation);
    check_zero_limits(request, settings_of(&changed.reservations.back()), &lines);
  } else if (const auto* const policy = std::get_if<PolicyControl>(&op)) {
    if (policy->remove) return {};
    check_zero_limits(request, add_policy(policy->policy, &changed), &lines);
  } else if (const auto* const limits = std::get_if<LimitControl>(&op)) {
    if (limits->mask == 0) return {};  // a reset
    changed.limits.push_back(*limits);
    check_zero_user_limits(request, &lines);
  } else if (const auto* const change = std::get_if<ConfigChange>(&op)) {
    changed = change->put;
  }
  for (std::string& line : setting_mistakes(ctx, changed)) lines.push_back(std::move(line));
  return lines;
}

}  // namespace xce::client
