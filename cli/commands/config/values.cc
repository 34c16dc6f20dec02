#include "cli/commands/config/values.h"

#include <algorithm>
#include <cmath>
#include <limits>
#include <map>
#include <optional>
#include <tuple>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_join.h"
#include "absl/strings/strip.h"
#include "absl/time/civil_time.h"
#include "absl/time/time.h"
#include "cli/commands/config/sizes.h"
#include "cli/commands/pool/price.h"
#include "model/accounting/budget.h"
#include "model/text/no_limit.h"
#include "model/text/parse.h"
#include "model/text/words.h"
#include "model/types/host_names.h"
#include "model/types/reservation.h"

namespace xce::cli {
namespace {

constexpr int64_t kMaxUint32 = std::numeric_limits<uint32_t>::max();
constexpr int64_t kMaxInt64 = std::numeric_limits<int64_t>::max();
constexpr int64_t kYear10000Ms = 253'402'300'800'000;  // TOML's dates end here
constexpr size_t kMaxReservedHosts = 10'000;

template <typename T>
T value_or_throw(const toml::node& node, absl::StatusOr<T> value) {
  if (!value.ok()) throw TomlError(node, std::string(value.status().message()));
  return *std::move(value);
}

bool is_none(const toml::node& node) { return node.value_exact<std::string>() == "none"; }
bool is_no_limit(const toml::node& node) {
  return means_no_limit(node.value_exact<std::string>().value_or(""));
}

std::string read_text(const toml::node& node) {
  if (auto text = node.value_exact<std::string>()) return *std::move(text);
  throw TomlError(node, "expected a string in quotes");
}

std::vector<std::string> read_names(const toml::node& node) {
  const toml::array* const list = node.as_array();
  if (list == nullptr) throw TomlError(node, R"(expected a list of names, such as ["a", "b"])");
  std::vector<std::string> names;
  for (const toml::node& item : *list) names.push_back(read_text(item));
  return names;
}

int64_t read_number(const toml::node& node, int64_t min, int64_t max, const char* also = "") {
  const std::optional<int64_t> number = node.value_exact<int64_t>();
  if (!number || *number < min || *number > max)
    throw TomlError(node, absl::StrCat("expected a whole number from ", min, " to ", max,
                                       node.is_string() ? " without quotes" : "", also));
  return *number;
}

constexpr char kOrNone[] = R"(, or "none" for no limit)";

uint32_t read_seconds(const toml::node& node, int64_t min) {
  if (node.is_string()) return value_or_throw(node, parse_duration_s(read_text(node)));
  return static_cast<uint32_t>(
      read_number(node, min, kMaxUint32, R"( (seconds), a duration such as "8h", or "none")"));
}

// "1d12h", with its quotes.
std::string write_seconds(uint32_t seconds) {
  return seconds == 0 ? "0" : toml_string(typed_duration(seconds));
}

// Hours, or a string of whole hours or minutes: "100h", "90m".
uint64_t read_budget_minutes(const toml::node& node) {
  constexpr double kMaxHours = 1e15;
  if (const std::optional<int64_t> hours = node.value_exact<int64_t>();
      hours && *hours >= 0 && *hours <= kMaxInt64 / 60)
    return static_cast<uint64_t>(*hours) * 60;
  if (const std::optional<double> hours = node.value_exact<double>();
      hours && *hours >= 0 && *hours <= kMaxHours) {
    const double minutes = std::round(*hours * 60);
    if (std::abs(*hours * 60 - minutes) < 1e-4) return static_cast<uint64_t>(minutes);
    throw TomlError(node, R"(a budget must be a whole number of minutes, such as "20m")");
  }
  const std::string text = node.value_exact<std::string>().value_or("");
  absl::string_view digits = text;
  const bool in_hours = absl::ConsumeSuffix(&digits, "h");
  uint64_t amount = 0;
  if ((in_hours || absl::ConsumeSuffix(&digits, "m")) && absl::SimpleAtoi(digits, &amount))
    return saturating_multiply(amount, in_hours ? 60 : 1);
  throw TomlError(node, R"(expected a number of hours, or minutes such as "90m")");
}

std::vector<TimeBudget> read_budgets(const toml::node& node) {
  const toml::table* const table = node.as_table();
  if (table == nullptr) throw TomlError(node, "expected hours per resource, such as { cpu = 100 }");
  std::vector<TimeBudget> budgets;
  for (const auto& [name, amount] : entries_of(*table)) {
    const std::string resource = name == "gpu" ? "gres/gpu" : name;
    if (!Resources::kind_named(resource))
      throw TomlError(*amount, absl::StrCat("unknown resource '", name,
                                            "'; use cpu, gpu, mem, node, billing or wall"));
    if (!is_no_limit(*amount)) budgets.push_back({resource, read_budget_minutes(*amount)});
  }
  return budgets;
}

std::string write_budgets(const std::vector<TimeBudget>& budgets) {
  std::map<std::string, std::string> amounts;
  for (const TimeBudget& budget : budgets)
    amounts[budget.resource == "gres/gpu" ? "gpu" : budget.resource] =
        budget.minutes % 60 == 0 && budget.minutes <= kMaxInt64
            ? absl::StrCat(budget.minutes / 60)
            : toml_string(absl::StrCat(budget.minutes, "m"));
  if (amounts.empty()) return "";
  return absl::StrCat("{ ", absl::StrJoin(amounts, ", ", absl::PairFormatter(" = ")), " }");
}

uint64_t read_user_limit(const toml::node& node, bool is_size) {
  if (is_no_limit(node)) return 0;
  const std::string text = node.value_exact<std::string>().value_or("");
  // TOML's integers are signed, so the largest limits are strings.
  if (uint64_t large = 0; absl::SimpleAtoi(text, &large) && large > kMaxInt64) return large;
  if (is_size && !text.empty() && !absl::ascii_isdigit(static_cast<unsigned char>(text.back())))
    return value_or_throw(node, parse_size_bytes(text));
  return static_cast<uint64_t>(
      read_number(node, 1, kMaxInt64, is_size ? R"(, a size such as "256M", or "none")" : kOrNone));
}

std::string write_user_limit(uint64_t limit, bool is_size) {
  if (limit == 0) return toml_string("none");
  if (const std::string size = exact_size_text(limit); is_size && !size.empty())
    return toml_string(size);
  return limit > kMaxInt64 ? toml_string(absl::StrCat(limit)) : absl::StrCat(limit);
}

int64_t read_time_ms(const toml::node& node) {
  if (const auto ms = node.value_exact<int64_t>(); ms && *ms >= kYear10000Ms) return *ms;
  const std::optional<toml::date_time> given = node.value_exact<toml::date_time>();
  if (!given || !given->offset || given->date.year < 1970)
    throw TomlError(node,
                    "expected a date and time with a time zone and without quotes, such as "
                    "2030-12-01T09:00:00Z or 2030-12-01T09:00:00+01:00");
  const absl::CivilSecond civil(given->date.year, given->date.month, given->date.day,
                                given->time.hour, given->time.minute, given->time.second);
  const int64_t seconds = (civil - absl::CivilSecond(1970)) - int64_t{given->offset->minutes} * 60;
  return seconds * 1000 + given->time.nanosecond / 1'000'000;
}

std::string write_time_ms(int64_t ms) {
  if (ms == 0) return "";
  if (ms >= kYear10000Ms) return absl::StrCat(ms);
  return absl::FormatTime("%Y-%m-%dT%H:%M:%E*SZ", absl::FromUnixMillis(ms), absl::UTCTimeZone());
}

// "n[1-4],m1", or a list of such patterns.
std::string read_host_pattern(const toml::node& node) {
  std::string pattern = node.is_array() ? absl::StrJoin(read_names(node), ",") : read_text(node);
  value_or_throw(node, HostNames::parse(pattern));
  return pattern;
}

ConfigValue text_value(std::string* field) {
  return {[field] { return field->empty() ? "" : toml_string(*field); },
          [field](const toml::node& node) { *field = read_text(node); }};
}

ConfigValue billing_weights_value(std::string* field) {
  return {text_value(field).write, [field](const toml::node& node) {
            *field = read_text(node);
            value_or_throw(node, BillingWeights::parse(*field));
          }};
}

ConfigValue flag_value(bool* field, bool by_default) {
  return {[=]() -> std::string {
            if (*field == by_default) return "";
            return *field ? "true" : "false";
          },
          [field](const toml::node& node) {
            const std::optional<bool> flag = node.value_exact<bool>();
            if (!flag) throw TomlError(node, "expected true or false, without quotes");
            *field = *flag;
          }};
}

ConfigValue requeue_value(Queue* queue) {
  return {[queue] { return queue->requeue      ? "true"
                           : queue->no_requeue ? "false"
                                               : ""; },
          [queue](const toml::node& node) {
            flag_value(&queue->requeue, false).read(node);
            queue->no_requeue = !queue->requeue;
          }};
}

ConfigValue priority_value(int32_t* field) {
  return {[field] { return *field == 0 ? "" : absl::StrCat(*field); },
          [field](const toml::node& node) {
            *field = static_cast<int32_t>(read_number(node, INT32_MIN, INT32_MAX));
          }};
}

// In the next four, the file calls a field of 0 "none". Limits can also be "unlimited".
ConfigValue limit_value(uint32_t* field) {
  return {count_value(field).write, [field](const toml::node& node) {
            *field = is_no_limit(node) ? 0 : read_number(node, 1, kMaxUint32, kOrNone);
          }};
}

ConfigValue duration_value(uint32_t* seconds) {
  return {
      [seconds] { return *seconds == 0 ? "" : write_seconds(*seconds); },
      [seconds](const toml::node& node) { *seconds = is_none(node) ? 0 : read_seconds(node, 1); }};
}

ConfigValue time_limit_value(uint32_t* seconds) {
  return {duration_value(seconds).write, [seconds](const toml::node& node) {
            *seconds = is_no_limit(node) ? 0 : read_seconds(node, 1);
          }};
}

ConfigValue memory_value(uint32_t* mb) {
  return {[mb] { return *mb == 0 ? "" : toml_string(exact_size_text(*mb * kBytesPerMiB)); },
          [mb](const toml::node& node) {
            if (!node.is_string() || is_none(node)) return limit_value(mb).read(node);
            const uint64_t bytes = value_or_throw(node, parse_size_bytes(read_text(node)));
            const uint64_t size = bytes / kBytesPerMiB;
            if (bytes % kBytesPerMiB != 0)
              throw TomlError(
                  node, absl::StrCat("the size must be a whole number of MiB, such as \"", size + 1,
                                     "M\""));
            if (size > kMaxUint32) throw TomlError(node, "the size must be below 4096T");
            *mb = static_cast<uint32_t>(size);
          }};
}

ConfigValue quota_value(const QuotaLimit& of) {
  Quota* const quota = of.quota;
  const QuotaField field = of.field;
  const bool is_time = field == &Quota::max_time_s;
  return {[=]() -> std::string {
            const std::optional<uint32_t> limit = quota_limit(*quota, field);
            if (!limit) return "";
            return is_time ? write_seconds(*limit) : absl::StrCat(*limit);
          },
          [=](const toml::node& node) {
            if (is_no_limit(node)) return set_quota_limit(quota, field, std::nullopt);
            set_quota_limit(
                quota, field,
                is_time ? read_seconds(node, 0) : read_number(node, 0, kMaxUint32, kOrNone));
          }};
}

ConfigValue budgets_value(std::vector<TimeBudget>* budgets) {
  return {[budgets] { return write_budgets(*budgets); },
          [budgets](const toml::node& node) { *budgets = read_budgets(node); }};
}

ConfigValue memory_limit_value(uint32_t* mb) {
  return {memory_value(mb).write, [mb](const toml::node& node) {
            *mb = 0;
            if (!is_no_limit(node)) memory_value(mb).read(node);
          }};
}

std::string write_queue_limits(std::vector<QueueQuota> entries) {
  std::vector<std::string> queues;
  for (QueueQuota& entry : entries) {
    std::string limits;
    for (const RecordSetting& setting : settings_of(&entry))
      if (const std::string value = setting_value(setting).write(); !value.empty())
        absl::StrAppend(&limits, limits.empty() ? " " : ", ", setting.key, " = ", value);
    queues.push_back(absl::StrCat(toml_key(entry.queue), " = {", limits, " }"));
  }
  return queues.empty() ? "" : absl::StrCat("{ ", absl::StrJoin(queues, ", "), " }");
}

std::vector<QueueQuota> read_queue_limits(const toml::node& node) {
  constexpr char kExpected[] = "expected limits per queue, such as { gpu = { max_running = 1 } }";
  if (!node.is_table()) throw TomlError(node, kExpected);
  std::vector<QueueQuota> entries;
  for (const auto& [queue, limits] : entries_of(*node.as_table())) {
    if (!limits->is_table()) throw TomlError(*limits, kExpected);
    entries.push_back({queue, {}});
    const RecordSettings settings = settings_of(&entries.back());
    for (const auto& limit : entries_of(*limits->as_table())) {
      const auto is_named = [&limit](const RecordSetting& one) { return limit.first == one.key; };
      const auto setting = std::find_if(settings.begin(), settings.end(), is_named);
      if (setting == settings.end())
        throw TomlError(*limit.second, absl::StrCat("unknown limit '", limit.first, "'"));
      setting_value(*setting).read(*limit.second);
    }
  }
  return entries;
}

ConfigValue queue_limits_value(std::vector<QueueQuota>* entries) {
  return {[entries] { return write_queue_limits(*entries); },
          [entries](const toml::node& node) { *entries = read_queue_limits(node); }};
}

ConfigValue time_value(int64_t* ms) {
  return {[ms] { return write_time_ms(*ms); },
          [ms](const toml::node& node) { *ms = read_time_ms(node); }};
}

ConfigValue repetition_value(Repetition* field) {
  return {[field] { return *field == Repetition::kNone ? "" : toml_string(name_of(*field)); },
          [field](const toml::node& node) {
            const std::optional<Repetition> repeat = repetition_named(read_text(node));
            if (!repeat) throw TomlError(node, absl::StrCat("expected ", kRepetitionNames));
            *field = *repeat;
          }};
}

ConfigValue host_list_value(std::vector<std::string>* hosts) {
  return {[hosts] {
            std::vector<std::string> sorted = *hosts;  // n9 before n10, so that ranges form
            std::sort(sorted.begin(), sorted.end(), [](const std::string& a, const std::string& b) {
              const auto order = [](const std::string& name) {
                const size_t digits = name.find_last_not_of("0123456789") + 1;
                return std::make_tuple(std::string_view(name).substr(0, digits), name.size(),
                                       std::string_view(name));
              };
              return order(a) < order(b);
            });
            return sorted.empty() ? "" : toml_string(fold(sorted));
          },
          [hosts](const toml::node& node) {
            *hosts = value_or_throw(node, HostNames::parse(read_host_pattern(node)))
                         .expand(kMaxReservedHosts + 1);
            if (hosts->size() > kMaxReservedHosts)
              throw TomlError(node, absl::StrCat("the limit is ", kMaxReservedHosts, " hosts"));
            std::sort(hosts->begin(), hosts->end());
          }};
}

// "all" is an ordinary name here.
ConfigValue host_names_value(std::string* pattern) {
  return {text_value(pattern).write,
          [pattern](const toml::node& node) { *pattern = read_host_pattern(node); }};
}

ConfigValue host_memory_value(uint64_t* mb) {
  return {[mb] {
            if (*mb > kMaxUint32) return absl::StrCat(*mb);
            auto small = static_cast<uint32_t>(*mb);
            return memory_value(&small).write();
          },
          [mb](const toml::node& node) {
            uint32_t small = 0;
            if (node.is_string()) memory_value(&small).read(node);
            *mb = node.is_string() ? small : read_number(node, 0, kMaxInt64, R"(, or a size)");
          }};
}

ConfigValue gres_value(std::vector<Gres>* gres, uint32_t min) {
  const auto format = [](std::string* out, const Gres& one) {
    absl::StrAppend(out, toml_key(one.name), " = ", one.count);
  };
  return {[=] { return gres->empty() ? "" : "{ " + absl::StrJoin(*gres, ", ", format) + " }"; },
          [gres, min](const toml::node& node) {
            if (min == 0 && is_no_limit(node)) return gres->clear();
            if (!node.is_table())
              throw TomlError(node, R"(expected a count per resource, such as { "gpu:h100" = 8 })");
            for (const auto& [name, count] : entries_of(*node.as_table())) {
              gres->emplace_back().name = name;
              gres->back().count = static_cast<uint32_t>(read_number(*count, min, kMaxUint32));
            }
          }};
}

ConfigValue timeout_value(uint32_t* seconds) {
  return {duration_value(seconds).write, [seconds](const toml::node& node) {
            *seconds = node.is_string()
                           ? value_or_throw(node, parse_duration_s(read_text(node)))
                           : read_number(node, 1, kMaxUint32, R"( (seconds), or a duration)");
          }};
}

ConfigValue price_value(uint64_t* micros, bool is_limit) {
  return {[micros] { return *micros == 0 ? "" : price_text(*micros); },
          [micros, is_limit](const toml::node& node) {
            *micros = 0;
            if (is_limit && is_no_limit(node)) return;
            if (!node.is_number()) throw TomlError(node, "expected a number, such as 0.35");
            // A double holds 15 digits exactly, and a valid price has at most 13.
            const double price = node.value<double>().value_or(-1);
            const std::string text = absl::StrFormat("%.6f", price);
            if (double back = 0; !absl::SimpleAtod(text, &back) || back != price)
              throw TomlError(node, "a price has at most six decimal places");
            *micros = value_or_throw(
                node, is_limit ? parse_spending_limit_micros(text) : parse_price_micros(text));
          }};
}

// Only reads: written_keys() has an overload for a pool.
ConfigValue provider_settings_value(std::vector<std::string>* settings) {
  return {[] { return ""; },
          [settings](const toml::node& node) {
            if (!node.is_table()) throw TomlError(node, R"(expected settings.KEY = "VALUE")");
            for (const auto& [key, value] : entries_of(*node.as_table())) {
              if (key.find('=') != std::string::npos)
                throw TomlError(*value, "a key must not contain '='");
              settings->push_back(key + "=" + read_text(*value));
            }
          }};
}

}  // namespace

std::string toml_string(std::string_view text) {
  std::string quoted = "\"";
  for (const char c : text) {
    const auto byte = static_cast<unsigned char>(c);
    if (c == '"' || c == '\\') quoted += '\\';
    quoted += absl::ascii_iscntrl(byte) ? absl::StrFormat("\\u%04X", byte) : std::string(1, c);
  }
  return quoted + "\"";
}

std::string toml_key(std::string_view name) {
  const bool bare = !name.empty() && std::all_of(name.begin(), name.end(), [](unsigned char c) {
    return absl::ascii_isalnum(c) || c == '_' || c == '-';
  });
  return bare ? std::string(name) : toml_string(name);
}

ConfigValue names_value(std::vector<std::string>* field) {
  const auto quote = [](std::string* out, const std::string& name) { *out += toml_string(name); };
  return {[=] { return field->empty() ? "" : "[" + absl::StrJoin(*field, ", ", quote) + "]"; },
          [field](const toml::node& node) { *field = read_names(node); }};
}

ConfigValue allowed_names_value(std::vector<std::string>* field) {
  return {names_value(field).write, [field](const toml::node& node) {
            *field = read_names(node);
            if (field->empty())
              throw TomlError(node,
                              "the list is empty; add a name, or remove the key to allow all");
          }};
}

ConfigValue count_value(uint32_t* field, uint32_t min, uint32_t max) {
  return {
      [field] { return *field == 0 ? "" : absl::StrCat(*field); },
      [=](const toml::node& node) { *field = static_cast<uint32_t>(read_number(node, min, max)); }};
}

ConfigValue host_pattern_value(std::string* pattern) {
  return {text_value(pattern).write, [pattern](const toml::node& node) {
            *pattern = read_host_pattern(node);
            if (pattern->empty()) throw TomlError(node, R"(expected hosts, or "all")");
            if (*pattern == "all") pattern->clear();
          }};
}

ConfigValue user_limit_value(LimitControl* record, uint64_t Limits::*field, uint32_t bit) {
  const bool is_size = field == &Limits::bytes;
  return {[=] {
            return (record->mask & bit) == 0 ? ""
                                             : write_user_limit(record->limits.*field, is_size);
          },
          [=](const toml::node& node) {
            record->limits.*field = read_user_limit(node, is_size);
            record->mask |= bit;
          }};
}

ConfigValue setting_value(const RecordSetting& setting) {
  using Type = SettingType;
  using Names = std::vector<std::string>;
  switch (setting.type) {
    case Type::kText:
    case Type::kName: break;
    case Type::kBillingWeights: return billing_weights_value(setting.value<std::string>());
    case Type::kAllowedNames: return allowed_names_value(setting.value<Names>());
    case Type::kOptionalNames: return names_value(setting.value<Names>());
    case Type::kHostPattern: return host_pattern_value(setting.value<std::string>());
    case Type::kHostNames: return host_names_value(setting.value<std::string>());
    case Type::kHostList: return host_list_value(setting.value<Names>());
    case Type::kYesNo:
    case Type::kSwitch:
    case Type::kMark: return flag_value(setting.value<bool>(), false);
    case Type::kOnByDefault: return flag_value(setting.value<bool>(), true);
    case Type::kRequeue: return requeue_value(setting.value<Queue>());
    case Type::kInteger: return priority_value(setting.value<int32_t>());
    case Type::kCount:
    case Type::kOptionalCount:
      return count_value(setting.value<uint32_t>(), setting.min, setting.max);
    case Type::kShares: return count_value(&setting.value<Association>()->shares);
    case Type::kLimit: return limit_value(setting.value<uint32_t>());
    case Type::kTimeLimit: return time_limit_value(setting.value<uint32_t>());
    case Type::kQuota:
    case Type::kTimeQuota: return quota_value(std::get<QuotaLimit>(setting.field));
    case Type::kBudgets: return budgets_value(setting.value<std::vector<TimeBudget>>());
    case Type::kQueueLimits: return queue_limits_value(setting.value<std::vector<QueueQuota>>());
    case Type::kMemoryLimit: return memory_limit_value(setting.value<uint32_t>());
    case Type::kDuration: return duration_value(setting.value<uint32_t>());
    case Type::kTimeout: return timeout_value(setting.value<uint32_t>());
    case Type::kMemory: return memory_value(setting.value<uint32_t>());
    case Type::kHostMemory: return host_memory_value(setting.value<uint64_t>());
    case Type::kTime: return time_value(setting.value<int64_t>());
    case Type::kRepetition: return repetition_value(setting.value<Repetition>());
    case Type::kGres: return gres_value(setting.value<std::vector<Gres>>(), setting.min);
    case Type::kPrice:
    case Type::kSpendingLimit:
      return price_value(setting.value<uint64_t>(), setting.type == Type::kSpendingLimit);
    case Type::kProviderSettings: return provider_settings_value(setting.value<Names>());
  }
  return text_value(setting.value<std::string>());
}

}  // namespace xce::cli
