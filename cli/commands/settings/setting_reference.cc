#include "cli/commands/settings/setting_reference.h"

#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "cli/commands/settings/setting_options.h"
#include "model/json/settings.h"
#include "model/settings/setting_syntax.h"

namespace xce::cli {
namespace {

// Leaves out the settings whose scope is `excluded`, unless that is kAll.
template <typename Record>
void add_key_table(const char* header, Json* tables, SettingScope excluded = SettingScope::kAll) {
  Record record;
  Json keys = Json::array();
  for (const RecordSetting& setting : settings_of(&record)) {
    if (setting.scope != SettingScope::kAll && setting.scope == excluded) continue;
    keys.push_back({{"key", setting.key},
                    {"value", syntax_of(setting.type).in_file},
                    {"option", option_name(setting)},
                    {"json", json_key_of(setting)},
                    {"meaning", meaning_of(setting)}});
  }
  tables->push_back({{"table", header}, {"keys", std::move(keys)}});
}

}  // namespace

absl::StatusOr<int> run_config_keys(const Context& context) {
  Json tables = Json::array();
  add_key_table<Queue>("[queues.NAME]", &tables);
  add_key_table<Association>("[accounts.NAME]", &tables, SettingScope::kUsers);
  add_key_table<Association>("[accounts.NAME.users.USER]", &tables, SettingScope::kAccounts);
  add_key_table<Qos>("[qos.NAME]", &tables);
  add_key_table<License>("[licenses.NAME]", &tables);
  add_key_table<Reservation>("[reservations.NAME]", &tables);
  add_key_table<Pool>("[pools.NAME]", &tables);
  add_key_table<Scheduling>("[scheduling]", &tables);
  if (context.json) {
    print_json({{"tables", std::move(tables)}});
    return kOk;
  }
  for (const Json& table : tables) {
    Sheet sheet(table["table"].get<std::string>(), 26);
    for (const Json& key : table["keys"])
      sheet.line(key["key"].get<std::string>(), absl::StrCat(key["value"].get<std::string>(), ": ",
                                                             key["meaning"].get<std::string>()));
    print(sheet.text());
  }
  return kOk;
}

}  // namespace xce::cli
