#include "cli/commands/settings/setting_options.h"

#include <algorithm>
#include <cmath>
#include <optional>
#include <utility>
#include <variant>

#include "absl/strings/ascii.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "cli/commands/pool/price.h"
#include "common/base/status_macros.h"
#include "model/accounting/budget.h"
#include "model/accounting/queue_limits.h"
#include "model/settings/setting_syntax.h"
#include "model/text/no_limit.h"
#include "model/text/parse.h"
#include "model/text/time_limit.h"
#include "model/text/words.h"
#include "model/types/host_names.h"
#include "model/types/reservation.h"

namespace xce::cli {
namespace {

template <typename Field, typename Value>
absl::Status store(absl::StatusOr<Value> value, Field* to) {
  if (!value.ok()) return value.status();
  *to = static_cast<Field>(*std::move(value));
  return absl::OkStatus();
}

struct ClearField {
  template <typename Value>
  void operator()(Value* field) const {
    *field = Value();
  }
  void operator()(QuotaLimit limit) const {
    set_quota_limit(limit.quota, limit.field, std::nullopt);
  }
  void operator()(Association* of) const {
    of->shares = 0;
    of->parent_shares = true;
  }
  void operator()(Queue* of) const { of->requeue = of->no_requeue = false; }
};

bool is_reset_word(SettingType type, const std::string& text) {
  if (is_limit(type)) return means_no_limit(text);
  return !text.empty() && text == syntax_of(type).reset_word;
}

absl::StatusOr<bool> parse_yes_no(const std::string& text) {
  if (text == "yes" || text == "no") return text == "yes";
  return absl::InvalidArgumentError(absl::StrCat("'", printable(text), "' is not yes or no"));
}

// 0 allows nothing in files and in sacctmgr, but is stored as no limit, so neither is guessed.
absl::StatusOr<int64_t> above_zero(const RecordSetting& setting, absl::StatusOr<int64_t> limit) {
  if (!limit.ok() || *limit != 0) return limit;
  const bool can_be_zero = std::holds_alternative<QuotaLimit>(setting.field);
  return absl::InvalidArgumentError(absl::StrCat("0 could mean nothing or no limit; write ",
                                                 can_be_zero ? "'zero' to allow nothing, or " : "",
                                                 "'unlimited'"));
}

absl::Status read_quota(const RecordSetting& setting, const std::string& text) {
  const QuotaLimit to = std::get<QuotaLimit>(setting.field);
  if (text == "zero") {
    set_quota_limit(to.quota, to.field, 0);
    return absl::OkStatus();
  }
  uint32_t limit = 0;
  RETURN_IF_ERROR(setting.type == SettingType::kTimeQuota
                      ? store(parse_time_limit(text), &limit)
                      : store(above_zero(setting, parse_number(text, 0, UINT32_MAX)), &limit));
  set_quota_limit(to.quota, to.field, limit);
  return absl::OkStatus();
}

// "cpu=10000,gres/gpu=none", in hours. The other budgets stay.
absl::Status read_budget_hours(const std::string& list, std::vector<TimeBudget>* budgets) {
  constexpr double kMaxHours = 1e15;
  for (const std::string& part : split_commas(list)) {
    std::pair<std::string, std::string> pair = absl::StrSplit(part, absl::MaxSplits('=', 1));
    if (pair.first == "gpu") pair.first = "gres/gpu";
    double hours = 0;
    const bool none = means_no_limit(pair.second);
    const bool is_amount =
        absl::SimpleAtod(pair.second, &hours) && hours >= 0 && hours <= kMaxHours;
    if (!Resources::kind_named(pair.first) || (!none && !is_amount))
      return absl::InvalidArgumentError(
          absl::StrCat("invalid budget '", part,
                       "'; expected RESOURCE=HOURS or RESOURCE=none, where RESOURCE is ",
                       "cpu, gpu, mem, node, billing or wall"));
    set_budget(pair.first, none ? std::nullopt : std::optional<uint64_t>(std::llround(hours * 60)),
               budgets);
  }
  return absl::OkStatus();
}

absl::Status read_gres(const std::string& text, uint32_t min, std::vector<Gres>* to) {
  to->clear();
  if (min == 0 ? means_no_limit(text) : text == "none") return absl::OkStatus();
  ASSIGN_OR_RETURN(const auto counts, parse_gres(text, min));
  for (const auto& [name, count] : counts) {
    to->emplace_back().name = name;
    to->back().count = count;
  }
  return absl::OkStatus();
}

absl::StatusOr<std::vector<std::string>> parse_host_list(const std::string& text) {
  constexpr size_t kMost = 10001;  // more than a reservation may have
  ASSIGN_OR_RETURN(const HostNames names, HostNames::parse(text));
  return names.expand(kMost);
}

absl::StatusOr<Repetition> parse_repetition(const std::string& text) {
  if (const auto repeat = repetition_named(text)) return *repeat;
  return absl::InvalidArgumentError(absl::StrCat("expected ", kRepetitionNames));
}

absl::StatusOr<uint64_t> parse_small_memory_mb(const std::string& text) {
  ASSIGN_OR_RETURN(const uint64_t mb, parse_memory_mb(text));
  if (mb > UINT32_MAX) return absl::InvalidArgumentError("the size must be below 4096T");
  return mb;
}

absl::Status read_checked_text(const RecordSetting& setting, const std::string& text) {
  if (setting.type == SettingType::kHostPattern) RETURN_IF_ERROR(HostNames::parse(text).status());
  *setting.value<std::string>() = text;
  return absl::OkStatus();
}

const RecordSetting* setting_of_option(const RecordSettings& settings, const std::string& name) {
  for (const RecordSetting& setting : settings) {
    if (setting.own_command == nullptr && option_name(setting) == name) return &setting;
  }
  return nullptr;
}

// "gpu:max-running=1,max-gpus=4,debug:none". The other limits and queues stay.
absl::Status read_queue_limits(const std::string& list, std::vector<QueueQuota>* entries) {
  absl::Status invalid = absl::InvalidArgumentError(
      absl::StrCat("invalid list '", printable(list),
                   "'; expected QUEUE:LIMIT=VALUE,... as in gpu:max-running=1, or QUEUE:none"));
  std::string queue;
  for (std::string& part : split_commas(list)) {
    if (const size_t colon = part.find(':'); colon < part.find('=')) {
      queue = part.substr(0, colon);
      part.erase(0, colon + 1);
    }
    if (queue.empty()) return invalid;
    if (part == "none") {
      remove_queue_quota(std::exchange(queue, ""), entries);
      continue;
    }
    const std::pair<std::string, std::string> limit = absl::StrSplit(part, absl::MaxSplits('=', 1));
    QueueQuota entry{queue, add_queue_quota(queue, entries)};
    const RecordSettings settings = settings_of(&entry);
    const RecordSetting* const setting =
        setting_of_option(settings, "--" + absl::StrReplaceAll(limit.first, {{"_", "-"}}));
    if (setting == nullptr || limit.second.empty()) return invalid;
    RETURN_IF_ERROR(read_option(*setting, limit.second));
    add_queue_quota(queue, entries) = entry.quota;
  }
  return split_commas(list).empty() ? invalid : absl::OkStatus();
}

}  // namespace

absl::StatusOr<std::vector<std::string>> trimmed_names(const std::vector<std::string>& names) {
  std::vector<std::string> trimmed;
  for (const std::string& name : names) {
    const absl::string_view bare = absl::StripAsciiWhitespace(name);
    if (!bare.empty()) trimmed.emplace_back(bare);
  }
  // An empty list may mean everybody.
  if (trimmed.empty() && !names.empty())
    return absl::InvalidArgumentError("the list of names has only spaces");
  return trimmed;
}

std::string option_names(const RecordSetting& setting) {
  if (setting.own_command != nullptr) return setting.own_command;
  if (*setting.option_names != '\0') return setting.option_names;
  return "--" + absl::StrReplaceAll(setting.key, {{"_", "-"}});
}

std::string option_name(const RecordSetting& setting) {
  const std::string names = option_names(setting);
  const size_t start = setting.own_command == nullptr ? names.find("--") : 0;
  return names.substr(start, names.find(',', start) - start);
}

std::string option_help(const RecordSetting& setting) {
  const SettingSyntax syntax = syntax_of(setting.type);
  std::string help = meaning_of(setting);
  if (*syntax.example != '\0') absl::StrAppend(&help, ", such as ", syntax.example);
  if (*syntax.reset_word != '\0') absl::StrAppend(&help, "; or '", syntax.reset_word, "'");
  return help;
}

bool has_option(const GivenOptions& given, const std::string& name) {
  return std::any_of(given.begin(), given.end(),
                     [&name](const GivenOption& option) { return option.name == name; });
}

absl::Status read_option(const RecordSetting& setting, const std::string& text) {
  using Type = SettingType;
  if (is_reset_word(setting.type, text)) {
    std::visit(ClearField(), setting.field);
    return absl::OkStatus();
  }
  // An unset variable of a script must not lift a restriction.
  if (setting.type != Type::kText && text.find_first_not_of(", \t\n") == std::string::npos) {
    const std::string word = syntax_of(setting.type).reset_word;
    return absl::InvalidArgumentError(
        absl::StrCat("must not be empty", word.empty() ? "" : "; give a value, or '" + word + "'"));
  }
  switch (setting.type) {
    case Type::kText:
    case Type::kName:
    case Type::kBillingWeights:
    case Type::kHostPattern:
    case Type::kHostNames: return read_checked_text(setting, text);
    case Type::kAllowedNames:
    case Type::kOptionalNames:
      return store(trimmed_names(split_commas(text)), setting.value<std::vector<std::string>>());
    case Type::kHostList:
      return store(parse_host_list(text), setting.value<std::vector<std::string>>());
    case Type::kYesNo:
    case Type::kSwitch:
    case Type::kMark:
    case Type::kOnByDefault: return store(parse_yes_no(text), setting.value<bool>());
    case Type::kRequeue: {
      Queue* const queue = setting.value<Queue>();
      RETURN_IF_ERROR(store(parse_yes_no(text), &queue->requeue));
      queue->no_requeue = !queue->requeue;
      return absl::OkStatus();
    }
    case Type::kInteger:
      return store(parse_number(text, INT32_MIN, INT32_MAX), setting.value<int32_t>());
    case Type::kCount:
    case Type::kOptionalCount:
      return store(parse_number(text, setting.min, setting.max), setting.value<uint32_t>());
    case Type::kLimit:
      return store(above_zero(setting, parse_number(text, setting.min, setting.max)),
                   setting.value<uint32_t>());
    case Type::kShares:
      setting.value<Association>()->parent_shares = false;
      return store(parse_number(text, 1, UINT32_MAX), &setting.value<Association>()->shares);
    case Type::kTimeLimit: return store(parse_time_limit(text), setting.value<uint32_t>());
    case Type::kDuration:
    case Type::kTimeout: return store(parse_duration_s(text), setting.value<uint32_t>());
    case Type::kQuota:
    case Type::kTimeQuota: return read_quota(setting, text);
    case Type::kBudgets: return read_budget_hours(text, setting.value<std::vector<TimeBudget>>());
    case Type::kQueueLimits:
      return read_queue_limits(text, setting.value<std::vector<QueueQuota>>());
    case Type::kMemory:
    case Type::kMemoryLimit: return store(parse_small_memory_mb(text), setting.value<uint32_t>());
    case Type::kHostMemory: return store(parse_memory_mb(text), setting.value<uint64_t>());
    case Type::kRepetition: return store(parse_repetition(text), setting.value<Repetition>());
    case Type::kGres: return read_gres(text, setting.min, setting.value<std::vector<Gres>>());
    case Type::kPrice: return store(parse_price_micros(text), setting.value<uint64_t>());
    case Type::kSpendingLimit:
      return store(parse_spending_limit_micros(text), setting.value<uint64_t>());
    case Type::kTime:
    case Type::kProviderSettings: break;
  }
  return absl::InternalError("the command must read this setting itself");
}

absl::StatusOr<uint64_t> apply_options(const GivenOptions& given, const RecordSettings& settings) {
  uint64_t mask = 0;
  for (const GivenOption& option : given) {
    const RecordSetting* const setting = setting_of_option(settings, option.name);
    if (setting == nullptr) return absl::InvalidArgumentError("no option " + option.name);
    if (const absl::Status status = read_option(*setting, option.text); !status.ok())
      return absl::InvalidArgumentError(absl::StrCat(option.name, ": ", status.message()));
    mask |= setting->change;
  }
  return mask;
}

}  // namespace xce::cli
