#include "libxce/base/settings_layout.h"

#include <algorithm>
#include <iterator>
#include <string_view>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"

namespace xce {
namespace {

constexpr const char* kTables[] = {"controller", "scheduler", "worker"};
// docs/reference/settings.md describes them.
constexpr const char* kTopKeys[] = {"masters",    "tls_ca",    "tls_cert", "tls_key",
                                    "vouchers",   "authority", "munge",    "max_login_hours",
                                    "step_ports", "mpi"};
// The settings that more than one daemon has. //e2e:settings_test compares them with the flags.
constexpr const char* kCommonKeys[] = {"data_dir",   "exit_if_unreachable",
                                       "log_format", "log_level",
                                       "name",       "peers",
                                       "tls_ca",     "tls_cert",
                                       "tls_key"};

template <typename Names>
bool is_listed_in(const Names& names, std::string_view name) {
  return std::find(std::begin(names), std::end(names), name) != std::end(names);
}

std::string with_underscores(std::string key) {
  std::replace(key.begin(), key.end(), '-', '_');
  return key;
}

void check_top_key(const std::string& key, const toml::node& node, const std::string& own_table,
                   bool is_own) {
  if (is_listed_in(kTopKeys, key)) return;
  if (is_listed_in(kTopKeys, with_underscores(key)))
    throw TomlError(node, absl::StrCat("write '", key, "' as ", with_underscores(key)));
  if (is_own) throw TomlError(node, absl::StrCat("'", key, "' belongs under [", own_table, "]"));
  throw TomlError(node, absl::StrCat("unknown setting '", key,
                                     "'; a daemon's settings go under its table, and the settings "
                                     "before the first table are ",
                                     absl::StrJoin(kTopKeys, ", ")));
}

}  // namespace

void check_settings_layout(const toml::table& file, const std::string& own_table,
                           const std::function<bool(const std::string&)>& is_own_key) {
  for (const auto& [name, node] : entries_of(file)) {
    const toml::table* const table = node->as_table();
    if (is_listed_in(kTables, name) && table == nullptr)
      throw TomlError(
          *node, absl::StrCat(name, " must be a table: write [", name, "] on a line of its own"));
    if (table == nullptr && !node->is_array_of_tables()) {
      check_top_key(name, *node, own_table, is_own_key(with_underscores(name)));
      continue;
    }
    if (!is_listed_in(kTables, name))
      throw TomlError(*node, absl::StrCat("unknown table [", name,
                                          "]; the tables are [controller], [scheduler] and "
                                          "[worker]"));
    for (const auto& [written, value] : entries_of(*table)) {
      const std::string key = with_underscores(written);
      if (is_listed_in(kCommonKeys, key)) continue;
      if (is_listed_in(kTopKeys, key))
        throw TomlError(*value, absl::StrCat("'", written, "' belongs before the first table, not ",
                                             "under [", name, "]"));
      if (name != own_table && is_own_key(key))
        throw TomlError(*value, absl::StrCat("'", written, "' belongs under [", own_table,
                                             "], not under [", name, "]"));
    }
  }
}

}  // namespace xce
