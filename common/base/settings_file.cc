#include "common/base/settings_file.h"

#include <CLI/Config.hpp>
#include <CLI/Formatter.hpp>
#include <algorithm>
#include <cstdlib>
#include <istream>
#include <memory>
#include <set>
#include <utility>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "common/base/settings_layout.h"
#include "common/base/toml_file.h"
#include "common/base/usage_errors.h"

namespace xce {
namespace {

constexpr char kFile[] = "/etc/xce/xce.toml";
constexpr char kCheckFlag[] = "--check-config";
constexpr size_t kMaxFileBytes = size_t{1} << 20;

// The flags whose one value is a list with commas.
bool takes_commas(const std::string& flag) {
  return flag == "peers" || flag == "features" || flag == "gres" || flag == "login-hosts";
}

std::string flag_of(std::string key) {
  std::replace(key.begin(), key.end(), '_', '-');
  return key;
}

bool is_flag_only(const std::string& flag) {
  return flag == "config" || flag == "check-config" || flag == "help" || flag == "version";
}

std::string text_of(const toml::node& node, const CLI::Option& option, const std::string& what) {
  if (const auto text = node.value_exact<std::string>()) return *text;
  if (const auto truth = node.value_exact<bool>()) {
    if (option.get_expected_min() != 0) throw TomlError(node, what + " cannot be true or false");
    return *truth ? "true" : "false";
  }
  if (!node.is_number())
    throw TomlError(node, what + " must be a string, a number, true or false");
  if (node.value_or(0.0) < 0 && absl::StartsWith(option.get_type_name(), "UINT"))
    throw TomlError(node, what + " must not be negative");
  if (const auto whole = node.value_exact<int64_t>()) return absl::StrCat(*whole);
  return absl::StrFormat("%.15g", node.value_or(0.0));
}

std::vector<std::string> inputs_of(const toml::node& node, const CLI::Option& option,
                                   const std::string& flag, const std::string& what) {
  const toml::array* const list = node.as_array();
  if (list == nullptr) return {text_of(node, option, what)};
  std::vector<std::string> inputs;
  for (const toml::node& value : *list) inputs.push_back(text_of(value, option, what));
  if (takes_commas(flag)) return {absl::StrJoin(inputs, ",")};
  if (inputs.size() != 1 && option.get_items_expected_max() <= 1)
    throw TomlError(node, what + " takes one value, not a list");
  return inputs;
}

// Converts the value now, because CLI11 would report a bad one without its file and line.
void try_value(const CLI::ConfigItem& item, const toml::node& node, const std::string& what,
               CLI::Option* option) {
  if (!option->empty()) return;  // the command line takes precedence
  try {
    if (option->get_expected_min() == 0)
      option->add_result(option->get_flag_value(item.name, item.inputs[0]));
    else
      option->add_result(item.inputs);
    option->run_callback();
  } catch (const CLI::ParseError& error) {
    throw TomlError(node, what + ": " + explain_bad_value(error, *option, item.inputs[0]));
  }
  option->clear();
}

class Table final : public CLI::Config {
 public:
  Table(CLI::App* app, std::string name, Masters masters)
      : app_(app), name_(std::move(name)), masters_(masters) {}

  std::string to_config(const CLI::App*, bool, bool, std::string) const override { return ""; }

  std::vector<CLI::ConfigItem> from_config(std::istream& in) const override {
    std::string text(kMaxFileBytes + 1, '\0');
    in.read(text.data(), static_cast<std::streamsize>(text.size()));
    text.resize(static_cast<size_t>(in.gcount()));
    if (text.size() > kMaxFileBytes) throw wrong("the file is larger than 1 MiB");
    try {
      return items_of(parse_toml(text));
    } catch (const TomlError& error) {
      throw wrong(absl::StrCat("line ", error.line(), ": ", error.what()));
    }
  }

 private:
  CLI::ConfigError wrong(const std::string& what) const {
    return CLI::ConfigError(app_->get_config_ptr()->as<std::string>() + ": " + what +
                            "; correct the file");
  }

  // Null if this daemon has no such setting.
  CLI::Option* option_of(const std::string& flag) const {
    return is_flag_only(flag) ? nullptr : app_->get_option_no_throw("--" + flag);
  }

  std::vector<CLI::ConfigItem> items_of(const toml::table& file) const {
    // The options of other groups, such as the scheduler's simulator, are not the daemon's.
    const auto is_own_key = [this](const std::string& key) {
      const CLI::Option* const option = option_of(flag_of(key));
      return option != nullptr && option->get_group() == app_->get_config_ptr()->get_group();
    };
    check_settings_layout(file, name_, is_own_key);
    std::vector<CLI::ConfigItem> items;
    std::set<std::string> flags;
    if (const toml::table* const own = file[name_].as_table()) {
      for (const auto& [key, node] : entries_of(*own)) {
        const std::string flag = flag_of(key), what = absl::StrCat("[", name_, "] ", key);
        if (option_of(flag) == nullptr)
          throw TomlError(*node, absl::StrCat("[", name_, "] has no setting '", key, "' (",
                                              app_->get_name(), " --help lists its flags)"));
        if (!flags.insert(flag).second) throw TomlError(*node, what + " is set twice");
        take(flag, what, *node, &items);
      }
    }
    if (const toml::node* const node = file.get("masters");
        node != nullptr && masters_ == Masters::kArePeers && flags.count("peers") == 0)
      take("peers", "masters", *node, &items);
    return items;
  }

  void take(const std::string& flag, const std::string& what, const toml::node& node,
            std::vector<CLI::ConfigItem>* items) const {
    CLI::Option* const option = option_of(flag);
    CLI::ConfigItem item;
    item.name = flag;
    const char* const variable = std::getenv(option->get_envname().c_str());
    const bool has_variable = variable != nullptr && variable[0] != '\0';
    item.inputs = inputs_of(node, *option, flag, what);
    if (item.inputs.empty() || has_variable) return;
    try_value(item, node, what, option);
    items->push_back(std::move(item));
  }

  CLI::App* const app_;
  const std::string name_;
  const Masters masters_;
};

// Shows a default as "=VALUE" with every version of CLI11. Newer ones write " [VALUE] ".
class Help : public CLI::Formatter {
 public:
  std::string make_option_opts(const CLI::Option* option) const override {
    const std::string value = option->get_default_str();
    return absl::StrReplaceAll(CLI::Formatter::make_option_opts(option),
                               {{" [" + value + "] ", "=" + value}});
  }
};

}  // namespace

void use_settings_file(CLI::App* app, const std::string& table, Masters masters) {
  app->formatter(std::make_shared<Help>());
  app->config_formatter(std::make_shared<Table>(app, table, masters));
  app->set_config("--config", kFile,
                  "settings file, from which the [" + table +
                      "] table is read; flags and environment variables take precedence");
  // CLI11 adds the default file as a result once it has read that file.
  const auto require_file = [app] {
    if (app->get_config_ptr()->empty()) throw CLI::FileError::Missing(kFile);
  };
  app->add_flag_callback(kCheckFlag, require_file,
                         "check the settings and exit without starting; the exit code is 0 if they "
                         "are valid, and otherwise 2");
}

std::string settings_check_report(const CLI::App& app) {
  if (app.count(kCheckFlag) == 0) return "";
  return absl::StrCat(app.get_config_ptr()->as<std::string>(), ": the settings of ", app.get_name(),
                      " are valid\n");
}

}  // namespace xce
