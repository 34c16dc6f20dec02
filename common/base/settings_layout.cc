#include "common/base/settings_layout.h"

#include <algorithm>
#include <cstdint>
#include <iterator>
#include <string_view>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"

namespace xce {
namespace {

constexpr const char* kTables[] = {"controller", "scheduler", "worker"};
// docs/reference/settings.md describes them.
constexpr const char* kTopKeys[] = {"masters",    "tls_ca",    "tls_cert", "tls_key",
                                    "vouchers",   "authority", "munge",    "max_login_hours",
                                    "step_ports", "mpi"};
// The settings that more than one daemon has. //e2e/features:settings_test compares them with the flags.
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

// What is wrong with a key before the first table that is not one of kTopKeys.
std::string top_key_mistake(const std::string& key, const std::string& own_table, bool is_own) {
  if (is_listed_in(kTopKeys, with_underscores(key)))
    return absl::StrCat("write '", key, "' as ", with_underscores(key));
  if (is_own) return absl::StrCat("'", key, "' belongs under [", own_table, "]");
  return absl::StrCat("unknown setting '", key,
                      "'; a daemon's settings go under its table, and the settings before the "
                      "first table are ",
                      absl::StrJoin(kTopKeys, ", "));
}

bool is_text_or_texts(const toml::node& value) {
  const toml::array* const list = value.as_array();
  return list == nullptr ? value.is_string() : list->empty() || list->is_homogeneous<std::string>();
}

// What is wrong with the value of one of kTopKeys, or "". The daemons do not read these values, but
// a wrong one stops the certificate service or a command.
std::string top_value_mistake(const std::string& key, const toml::node& value) {
  constexpr int64_t kMaxLoginHours = 8760;  // as in frontend/session/login.h
  if (key != "max_login_hours") return is_text_or_texts(value) ? "" : key + " must be a string";
  int64_t hours = value.value_exact<int64_t>().value_or(0);
  if (const auto text = value.value_exact<std::string>()) {
    if (text->empty()) return "";
    if (!absl::SimpleAtoi(*text, &hours)) hours = 0;
  }
  if (hours >= 1 && hours <= kMaxLoginHours) return "";
  return absl::StrCat(key, " must be a whole number of hours from 1 to ", kMaxLoginHours,
                      "; otherwise xce-certificates does not start on a controller");
}

}  // namespace

void check_settings_layout(const toml::table& file, const std::string& own_table,
                           const std::function<bool(const std::string&)>& is_own_key) {
  for (const auto& [name, node] : entries_of(file)) {
    const toml::table* const table = node->as_table();
    if (is_listed_in(kTables, name) && table == nullptr) {
      throw TomlError(
          *node, absl::StrCat(name, " must be a table: write [", name, "] on a line of its own"));
    }
    if (table == nullptr && !node->is_array_of_tables()) {
      const std::string mistake =
          is_listed_in(kTopKeys, name)
              ? top_value_mistake(name, *node)
              : top_key_mistake(name, own_table, is_own_key(with_underscores(name)));
      if (!mistake.empty()) throw TomlError(*node, mistake);
      continue;
    }
    if (!is_listed_in(kTables, name)) {
      throw TomlError(*node, absl::StrCat("unknown table [", name,
                                          "]; the tables are [controller], [scheduler] and "
                                          "[worker]"));
    }
    for (const auto& [written, value] : entries_of(*table)) {
      const std::string key = with_underscores(written);
      if (is_listed_in(kCommonKeys, key)) continue;
      if (is_listed_in(kTopKeys, key)) {
        throw TomlError(*value, absl::StrCat("'", written, "' belongs before the first table, ",
                                             "not under [", name, "]"));
      }
      if (name != own_table && is_own_key(key)) {
        throw TomlError(*value, absl::StrCat("'", written, "' belongs under [", own_table,
                                             "], not under [", name, "]"));
      }
    }
  }
}

}  // namespace xce
