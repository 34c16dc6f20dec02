#include "cli/commands/settings/add_settings.h"

#include <cstdint>
#include <string>

#include "model/settings/setting_syntax.h"

namespace xce::cli {

void add_settings(CLI::App* app, const std::shared_ptr<void>& scratch,
                  const RecordSettings& settings, GivenOptions* given) {
  for (const RecordSetting& setting : settings) {
    if (setting.own_command != nullptr) continue;
    const std::string name = option_name(setting);
    const std::string help = option_help(setting);
    const auto take = [scratch, setting, name, given](const std::string& text) {
      if (const absl::Status status = read_option(setting, text); !status.ok())
        throw CLI::ValidationError(name, std::string(status.message()));
      given->push_back({name, text});
    };
    if (setting.type == SettingType::kMark) {
      app->add_flag_callback(
          name, [take] { take("yes"); }, help);
    } else if (setting.type == SettingType::kSwitch) {
      app->add_flag_function(
             name + ",!--no-" + name.substr(2),
             [take](int64_t count) { take(count > 0 ? "yes" : "no"); }, help)
          ->take_last();
    } else {
      app->add_option_function<std::string>(option_names(setting), take, help)
          ->type_name(syntax_of(setting.type).placeholder);
    }
  }
}

}  // namespace xce::cli
