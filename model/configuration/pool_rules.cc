#include "model/configuration/pool_rules.h"

#include <algorithm>
#include <set>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "common/base/hash.h"
#include "model/codes/pools.h"
#include "model/configuration/pool_spending.h"
#include "model/types/host_choice.h"
#include "model/types/host_names.h"

namespace xce {
namespace {

constexpr size_t kMaxPoolNameBytes = 48, kMaxPoolHostNameBytes = 64, kMaxShapeItems = 32;
constexpr uint32_t kMaxPoolTimeS = 30 * 24 * 3600, kMaxProviderTimeS = 3600;
constexpr uint64_t kMaxHourlyPrice = 1'000'000, kMaxSpendingLimit = 1'000'000'000;

bool is_plain_name(std::string_view name, size_t most_bytes) {
  const auto is_plain = [](unsigned char c) {
    return absl::ascii_isalnum(c) || c == '-' || c == '_' || c == '.';
  };
  return !name.empty() && name.size() <= most_bytes && absl::ascii_isalnum(name[0]) &&
         std::all_of(name.begin(), name.end(), is_plain);
}

size_t text_bytes_of(const Pool& pool) {
  size_t bytes = pool.provider.size() + pool.hosts.size();
  for (const std::string& setting : pool.settings) bytes += setting.size() + 1;
  for (const std::string& feature : pool.features) bytes += feature.size() + 1;
  for (const Gres& gres : pool.gres) bytes += gres.name.size() + 1;
  return bytes;
}

CodedText check_pool_bounds(const Pool& pool) {
  const struct {
    const char* what;
    uint64_t value, most;
  } bounds[] = {
      {"definition in bytes", text_bytes_of(pool), kMaxPoolBytes},
      {"number of resources", pool.gres.size(), kMaxShapeItems},
      {"number of features", pool.features.size(), kMaxShapeItems},
      {"maximum", pool.max_hosts, kMaxPoolHosts},
      {"minimum", pool.min_hosts, pool.max_hosts},
      {"number of spares", pool.spares, kMaxPoolHosts},
      {"idle time in seconds", pool.idle_s, kMaxPoolTimeS},
      {"join timeout in seconds", pool.join_timeout_s, kMaxPoolTimeS},
      {"provider timeout in seconds", pool.provider_timeout_s, kMaxProviderTimeS},
      {"list delay in seconds", pool.list_delay_s, kMaxProviderTimeS},
      {"price per hour", pool.price_micros / kMicrosPerUnit, kMaxHourlyPrice},
      {"daily limit", pool.daily_limit_micros / kMicrosPerUnit, kMaxSpendingLimit},
      {"monthly limit", pool.monthly_limit_micros / kMicrosPerUnit, kMaxSpendingLimit},
  };
  for (const auto& bound : bounds)
    if (bound.value > bound.most) return code::kPoolValueTooLarge(bound.what, bound.most);
  return {};
}

CodedText check_pool_shape(const Pool& pool) {
  if (pool.cpus == 0) return code::kPoolNeedsCpus();
  std::set<std::string> resources, features;
  for (const Gres& gres : pool.gres) {
    const bool is_count =
        gres.count != 0 && gres.fraction_ppm == 0 && gres.indices.empty() && gres.devices.empty();
    if (gres.name.empty() || !is_count || !resources.insert(gres.name).second)
      return code::kPoolResourceInvalid(gres.name);
  }
  for (const std::string& feature : pool.features)
    if (!is_plain_name(feature, kMaxPoolHostNameBytes) || !features.insert(feature).second)
      return code::kPoolResourceInvalid(feature);
  return {};
}

CodedText check_pool_hosts(const Pool& pool) {
  if (pool.hosts.empty()) return {};
  const absl::StatusOr<HostNames> list = HostNames::parse(pool.hosts);
  if (!list.ok()) return code::kPoolHostsInvalid(list.status().message());
  const std::vector<std::string> names = list->expand(kMaxPoolHosts + 1);
  if (names.size() > kMaxPoolHosts)
    return code::kPoolValueTooLarge("number of host names", kMaxPoolHosts);
  for (const std::string& name : names)
    if (!is_plain_name(name, kMaxPoolHostNameBytes)) return code::kPoolHostNameInvalid(name);
  if (names.size() < pool.max_hosts) return code::kPoolHasTooFewNames(pool.max_hosts, names.size());
  return {};
}

}  // namespace

Pool with_defaults(Pool pool) {
  if (pool.idle_s == 0) pool.idle_s = kDefaultIdleS;
  if (pool.join_timeout_s == 0) pool.join_timeout_s = kDefaultJoinTimeoutS;
  if (pool.provider_timeout_s == 0) pool.provider_timeout_s = kDefaultProviderTimeoutS;
  if (pool.list_delay_s == 0) pool.list_delay_s = kDefaultListDelayS;
  return pool;
}

CodedText check_pool(const Pool& pool) {
  if (!is_plain_name(pool.name, kMaxPoolNameBytes))
    return code::kPoolNameInvalid(kMaxPoolNameBytes);
  if (CodedText why = check_pool_bounds(pool); !why.empty()) return why;
  if (!is_plain_name(pool.provider, kMaxPoolNameBytes) && pool.provider.rfind('/', 0) != 0)
    return code::kPoolProviderInvalid();
  std::set<std::string_view> keys;
  for (const std::string_view setting : pool.settings) {
    const size_t position = keys.size() + 1, equals = setting.find('=');
    const std::string_view key = setting.substr(0, equals);
    if (equals == std::string_view::npos || !is_plain_name(key, kMaxPoolHostNameBytes) ||
        !keys.insert(key).second)
      return code::kPoolSettingInvalid(position);
  }
  if (CodedText why = check_pool_shape(pool); !why.empty()) return why;
  if (CodedText why = check_spending_limits(pool); !why.empty()) return why;
  return check_pool_hosts(pool);
}

std::vector<std::string> host_names_of(const Pool& pool) {
  std::vector<std::string> names;
  if (pool.hosts.empty()) {
    const size_t count = std::min<size_t>(pool.max_hosts, kMaxPoolHosts);
    for (size_t i = 1; i <= count; ++i) names.push_back(absl::StrCat(pool.name, "-", i));
  } else if (const absl::StatusOr<HostNames> list = HostNames::parse(pool.hosts); list.ok()) {
    names = list->expand(kMaxPoolHosts);
  }
  return names;
}

HostAttrs shape_of(const Pool& pool, const std::string& host) {
  HostAttrs attrs;
  attrs.name = host;
  attrs.cpus = pool.cpus;
  attrs.cores = 1;  // unknown cores would satisfy a job that no real host of the pool does
  attrs.memory_mb = pool.memory_mb;
  attrs.gres = pool.gres;
  attrs.features = pool.features;
  return attrs;
}

CodedText shortfall_of(const Pool& pool, const HostAttrs& host) {
  if (host.cpus < pool.cpus)
    return code::kPoolHostTooSmall(host.name, "CPUs", host.cpus, pool.cpus);
  if (host.memory_mb < pool.memory_mb)
    return code::kPoolHostTooSmall(host.name, "memory in MiB", host.memory_mb, pool.memory_mb);
  for (const Gres& wanted : pool.gres) {
    uint64_t count = 0;
    for (const Gres& gres : host.gres)
      if (is_kind_of(gres.name, wanted.name)) count += gres.count;
    if (count < wanted.count)
      return code::kPoolHostTooSmall(host.name, wanted.name, count, wanted.count);
  }
  return {};
}

uint64_t provider_hash(const Pool& pool) {
  Pool full = with_defaults(pool);
  std::sort(full.settings.begin(), full.settings.end());
  Hash128 hash;
  hash.add(full.provider);
  for (const std::string& setting : full.settings) hash.add(setting);
  hash.add(uint64_t{full.provider_timeout_s});
  hash.add(uint64_t{full.list_delay_s});
  return hash.a;
}

std::string key_prefix_of(const Pool& pool) {
  return absl::StrFormat("xce-%016x-", pool.status.id);
}

std::string adopted_key_prefix_of(const Pool& pool) { return key_prefix_of(pool) + "adopted-"; }

bool is_key_of(const Pool& pool, std::string_view key) {
  const std::string prefix = key_prefix_of(pool);
  return key.size() > prefix.size() && key.substr(0, prefix.size()) == prefix &&
         is_plain_name(key, kMaxPoolHostNameBytes);
}

}  // namespace xce
