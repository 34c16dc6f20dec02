#include "cli/commands/pool/pool_options.h"

#include <algorithm>
#include <set>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "cli/commands/pool/price.h"
#include "libxce/base/status_macros.h"
#include "libxce/codes/coded_status.h"
#include "libxce/configuration/pool_rules.h"
#include "libxce/text/parse.h"
#include "libxce/text/words.h"

namespace xce::cli {
namespace {

using ApplyPoolOption = decltype(PoolOption::apply);

// `reset_word` gives the field its zero value.
template <typename Field, typename Parse>
ApplyPoolOption set_pool_field(Field Pool::*field, Parse parse, const char* reset_word = nullptr) {
  return [=](const std::string& text, Pool* pool) -> absl::Status {
    if (text.empty()) return absl::InvalidArgumentError("must not be empty");
    if (reset_word != nullptr && text == reset_word) {
      pool->*field = Field();
    } else {
      ASSIGN_OR_RETURN(pool->*field, parse(text));
    }
    return absl::OkStatus();
  };
}

absl::StatusOr<std::string> as_given(const std::string& text) { return text; }
absl::StatusOr<int64_t> parse_host_count(const std::string& text) {
  return parse_number(text, 0, kMaxPoolHosts);
}
absl::StatusOr<int64_t> parse_cpu_count(const std::string& text) {
  return parse_number(text, 1, UINT32_MAX);
}
absl::StatusOr<std::vector<std::string>> parse_pool_features(const std::string& text) {
  return split_commas(text);
}

absl::StatusOr<std::vector<Gres>> parse_pool_gres(const std::string& text) {
  ASSIGN_OR_RETURN(const auto counts, parse_gres(text));
  std::vector<Gres> all;
  for (const auto& [name, count] : counts) {
    all.emplace_back().name = name;
    all.back().count = count;
  }
  return all;
}

std::vector<std::string>::iterator find_provider_setting(const std::string& key, Pool* pool) {
  return std::find_if(pool->settings.begin(), pool->settings.end(),
                      [&key](const std::string& one) { return absl::StartsWith(one, key + "="); });
}

absl::Status set_provider_setting(const std::string& text, Pool* pool) {
  const size_t equals = text.find('=');
  if (equals == 0 || equals == std::string::npos)
    return absl::InvalidArgumentError(
        absl::StrCat("'", printable(text), "' is not of the form KEY=VALUE"));
  const auto old = find_provider_setting(text.substr(0, equals), pool);
  if (old == pool->settings.end())
    pool->settings.push_back(text);
  else
    *old = text;
  return absl::OkStatus();
}

absl::Status unset_provider_setting(const std::string& key, Pool* pool) {
  const auto old = find_provider_setting(key, pool);
  if (old == pool->settings.end())
    return absl::InvalidArgumentError(
        absl::StrCat("the pool has no setting '", printable(key), "'"));
  pool->settings.erase(old);
  return absl::OkStatus();
}

absl::Status apply_pool_options(const std::vector<GivenPoolOption>& given, Pool* pool) {
  std::set<std::string> keys;
  for (const auto& [name, text] : given) {
    const auto option =
        std::find_if(pool_options().begin(), pool_options().end(),
                     [&name = name](const PoolOption& one) { return one.name == name; });
    if (option == pool_options().end()) return absl::InvalidArgumentError("no option " + name);
    if (const std::string key = text.substr(0, text.find('='));
        option->repeatable && !keys.insert(key).second)
      return absl::InvalidArgumentError(
          absl::StrCat("the setting '", printable(key), "' is given twice"));
    if (const absl::Status status = option->apply(text, pool); !status.ok())
      return absl::InvalidArgumentError(absl::StrCat(name, ": ", status.message()));
  }
  return absl::OkStatus();
}

absl::StatusOr<Pool> checked_pool(Pool pool) {
  const CodedText why = check_pool(pool);
  if (why.empty()) return pool;
  return coded_status(absl::StatusCode::kInvalidArgument, why.with_text(printable(why.text())));
}

}  // namespace

const std::vector<PoolOption>& pool_options() {
  const auto time = [](uint32_t Pool::*field) {
    return set_pool_field(field, parse_duration_s, "default");
  };
  static const auto* const options = new std::vector<PoolOption>{
      {"--provider", "NAME",
       "program that starts and stops the hosts: scripts, ipmi, ec2, slurm, another installed "
       "provider, or an absolute path",
       set_pool_field(&Pool::provider, as_given)},
      {"--set", "KEY=VALUE",
       "a setting of the provider; repeatable. All users can read it, so do not put secrets here",
       set_provider_setting, true},
      {"--unset", "KEY", "remove a setting of the provider; repeatable", unset_provider_setting,
       true},
      {"--hosts", "LIST", "names of the hosts, such as n[1-8], or 'default' for NAME-[1-MAX]",
       set_pool_field(&Pool::hosts, as_given, "default")},
      {"--cpus", "N", "CPUs per host", set_pool_field(&Pool::cpus, parse_cpu_count)},
      {"--mem", "SIZE", "memory per host, such as 64G, or 'none'",
       set_pool_field(&Pool::memory_mb, parse_memory_mb, "none")},
      {"--gres", "LIST", "resources per host, such as gpu:h100:8, or 'none'",
       set_pool_field(&Pool::gres, parse_pool_gres, "none")},
      {"--features", "LIST", "features of the hosts, or 'none'",
       set_pool_field(&Pool::features, parse_pool_features, "none")},
      {"--min", "N", "number of hosts that always run (default: 0)",
       set_pool_field(&Pool::min_hosts, parse_host_count)},
      {"--max", "N", "maximum number of hosts (default: the number of names in --hosts)",
       set_pool_field(&Pool::max_hosts, parse_host_count)},
      {"--spares", "N", "number of idle hosts to keep ready (default: 0)",
       set_pool_field(&Pool::spares, parse_host_count)},
      {"--idle", "TIME", "stop a host that has been idle this long, or 'default' (10m)",
       time(&Pool::idle_s)},
      {"--join-timeout", "TIME",
       "stop a host that has not joined, or is unreachable, for this long, or 'default' (10m)",
       time(&Pool::join_timeout_s)},
      {"--provider-timeout", "TIME", "time limit of one call of the provider, or 'default' (1m)",
       time(&Pool::provider_timeout_s)},
      {"--list-delay", "TIME",
       "longest time until the provider lists an instance that it has started, or 'default' (1m)",
       time(&Pool::list_delay_s)},
      {"--price", "AMOUNT", "price per host and hour, such as 0.35; cheaper pools are used first",
       set_pool_field(&Pool::price_micros, parse_price_micros, "none")}};
  return *options;
}

absl::StatusOr<Pool> new_pool(const std::string& name, const std::vector<GivenPoolOption>& given) {
  Pool pool;
  pool.name = name;
  RETURN_IF_ERROR(apply_pool_options(given, &pool));
  if (std::none_of(given.begin(), given.end(), [](auto& one) { return one.name == "--max"; })) {
    if (pool.hosts.empty()) return absl::InvalidArgumentError("a pool needs --max or --hosts");
    pool.max_hosts = host_names_of(pool).size();
  }
  return checked_pool(std::move(pool));
}

absl::StatusOr<Pool> modified_pool(Pool pool, const std::vector<GivenPoolOption>& given) {
  RETURN_IF_ERROR(apply_pool_options(given, &pool));
  return checked_pool(std::move(pool));
}

}  // namespace xce::cli
