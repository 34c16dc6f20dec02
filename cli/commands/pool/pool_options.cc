#include "cli/commands/pool/pool_options.h"

#include <algorithm>
#include <set>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "common/base/status_macros.h"
#include "model/codes/coded_status.h"
#include "model/configuration/pool_rules.h"
#include "model/text/words.h"

namespace xce::cli {
namespace {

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

absl::Status apply_pool_options(const GivenOptions& given, Pool* pool) {
  std::set<std::string> keys;
  GivenOptions others;
  for (const auto& [name, text] : given) {
    if (name != "--set" && name != "--unset") {
      if (text.empty()) return absl::InvalidArgumentError(name + ": must not be empty");
      others.push_back({name, text});
      continue;
    }
    if (const std::string key = text.substr(0, text.find('=')); !keys.insert(key).second)
      return absl::InvalidArgumentError(
          absl::StrCat("the setting '", printable(key), "' is given twice"));
    const absl::Status status =
        name == "--set" ? set_provider_setting(text, pool) : unset_provider_setting(text, pool);
    if (!status.ok()) return absl::InvalidArgumentError(absl::StrCat(name, ": ", status.message()));
  }
  return apply_options(others, settings_of(pool)).status();
}

absl::StatusOr<Pool> checked_pool(Pool pool) {
  const CodedText why = check_pool(pool);
  if (why.empty()) return pool;
  return coded_status(absl::StatusCode::kInvalidArgument, why.with_text(printable(why.text())));
}

}  // namespace

absl::StatusOr<Pool> new_pool(const std::string& name, const GivenOptions& given) {
  Pool pool;
  pool.name = name;
  RETURN_IF_ERROR(apply_pool_options(given, &pool));
  if (!has_option(given, "--max")) {
    if (pool.hosts.empty()) return absl::InvalidArgumentError("a pool needs --max or --hosts");
    pool.max_hosts = host_names_of(pool).size();
  }
  return checked_pool(std::move(pool));
}

absl::StatusOr<Pool> modified_pool(Pool pool, const GivenOptions& given) {
  RETURN_IF_ERROR(apply_pool_options(given, &pool));
  return checked_pool(std::move(pool));
}

}  // namespace xce::cli
