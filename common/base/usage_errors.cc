#include "common/base/usage_errors.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/strip.h"

namespace xce {
namespace {

using ErrorKind = CLI::ExitCodes;

ErrorKind error_kind(const CLI::ParseError& error) {
  return static_cast<ErrorKind>(error.get_exit_code());
}

bool takes_value(const CLI::Option& option) { return option.get_items_expected_max() > 0; }

bool takes_whole_number(const CLI::Option& option) {
  const std::string type = option.get_type_name();
  return absl::StartsWith(type, "INT") || absl::StartsWith(type, "UINT");
}

// The help's name for the option's value, or a plain one in place of CLI11's name of a C++ type.
std::string value_name(const CLI::Option& option) {
  const std::string type = option.get_type_name();
  if (takes_whole_number(option) || absl::StartsWith(type, "FLOAT")) return "NUMBER";
  return absl::StartsWith(type, "TEXT") ? "VALUE" : type;
}

bool is_whole_number(absl::string_view text) {
  if (!absl::ConsumePrefix(&text, "-")) absl::ConsumePrefix(&text, "+");
  return !text.empty() && std::all_of(text.begin(), text.end(), absl::ascii_isdigit);
}

// "'7d' is not a whole number of seconds", or "" if `text` is a number of the right kind or the
// option takes no number.
std::string explain_bad_number(const CLI::Option& option, const std::string& text) {
  const bool is_whole = takes_whole_number(option);
  double number = 0;
  const bool is_valid = is_whole ? is_whole_number(text)
                                 : !absl::StartsWith(option.get_type_name(), "FLOAT") ||
                                       absl::SimpleAtod(text, &number);
  if (is_valid || !takes_value(option)) return "";
  constexpr std::pair<const char*, const char*> kUnits[] = {
      {"-s", " of seconds"}, {"-ms", " of milliseconds"}, {"-mb", " of MiB"}};
  const char* unit = "";
  for (const auto& [suffix, words] : kUnits) {
    if (absl::EndsWith(option.get_name(), suffix)) unit = words;
  }
  return absl::StrCat("'", text, "' is not a ", is_whole ? "whole " : "", "number", unit);
}

std::string missing_subcommand(const CLI::App& command) {
  const auto all = command.get_subcommands([](const CLI::App*) { return true; });
  if (all.empty() || command.get_require_subcommand_min() == 0) return "";
  return "specify one of the subcommands " +
         absl::StrJoin(all, ", ", [](std::string* text, const CLI::App* one) {
           text->append(one->get_name());
         });
}

std::string unexpected_word(const CLI::App& command) {
  const std::vector<std::string> words = command.remaining(true);
  const auto word =
      std::find_if(words.begin(), words.end(), [](const std::string& one) { return one != "--"; });
  if (word == words.end()) return "";
  if (word->size() < 2 || word->front() != '-') return "unexpected argument '" + *word + "'";
  return "unknown option '" + word->substr(0, word->find('=')) + "'";
}

// "" if this option did not cause the error.
std::string explain_option(const CLI::Option& option, ErrorKind kind) {
  const std::string name = option.get_name();
  if (option.empty()) {
    const bool is_missing = kind == ErrorKind::RequiredError && option.get_required();
    return is_missing ? absl::StrCat(name, " is missing: ", option.get_description()) : "";
  }
  for (const CLI::Option* const other : option.get_excludes()) {
    if (kind != ErrorKind::ExcludesError || other->empty()) continue;
    return absl::StrCat(name, " and ", other->get_name(), " cannot be used together");
  }
  for (const CLI::Option* const other : option.get_needs()) {
    if (kind != ErrorKind::RequiresError || !other->empty()) continue;
    return absl::StrCat(name, " can only be used with ", other->get_name());
  }
  if (kind == ErrorKind::ArgumentMismatch && takes_value(option) &&
      option.get_multi_option_policy() == CLI::MultiOptionPolicy::Throw &&
      option.count() > static_cast<size_t>(option.get_items_expected_max())) {
    return name + " was given more than once";
  }
  if (kind != ErrorKind::ConversionError && kind != ErrorKind::ValidationError) return "";
  for (const std::string& text : option.results()) {
    const std::string cause = explain_bad_number(option, text);
    if (!cause.empty()) return absl::StrCat(name, ": ", cause);
  }
  return "";
}

// CLI11 converts the values in the order of the options, a command's before its subcommand's, so
// the last conversion that began is the one that failed.
std::string failed_conversion(const CLI::ParseError& error, const CLI::App& command) {
  for (const CLI::App* app = &command; app != nullptr; app = app->get_parent()) {
    const std::vector<const CLI::Option*> begun = app->get_options(
        [](const CLI::Option* option) { return !option->empty() && option->get_callback_run(); });
    if (begun.empty()) continue;
    const CLI::Option& option = *begun.back();
    return absl::StrCat(option.get_name(), ": ",
                        explain_bad_value(error, option, absl::StrJoin(option.results(), " ")));
  }
  return "";
}

// "" if the cause is unknown.
std::string explain_by_kind(const CLI::ParseError& error, const CLI::App& command) {
  const CLI::Option* const settings = command.get_config_ptr();
  switch (error_kind(error)) {
    case ErrorKind::ValidationError:
    case ErrorKind::ConfigError: return error.what();
    case ErrorKind::ConversionError: return failed_conversion(error, command);
    case ErrorKind::RequiredError: return missing_subcommand(command);
    case ErrorKind::ExtrasError: return unexpected_word(command);
    case ErrorKind::ArgumentMismatch: return "an option has too few or too many values";
    case ErrorKind::FileError:
      if (settings == nullptr) return "";
      return "cannot read the settings file '" + settings->as<std::string>() +
             "': it is missing, is a directory, or this user may not read it";
    default: return "";
  }
}

}  // namespace

std::string explain_bad_value(const CLI::ParseError& error, const CLI::Option& option,
                              const std::string& text) {
  if (std::string cause = explain_bad_number(option, text); !cause.empty()) return cause;
  if (error_kind(error) == ErrorKind::ValidationError)
    return std::string(absl::StripPrefix(error.what(), option.get_name() + ": "));
  const char* cause = "is not a valid value";
  if (!takes_value(option)) {
    cause = "is not true or false";
  } else if (takes_whole_number(option)) {
    const bool is_signed = absl::StartsWith(option.get_type_name(), "INT");
    cause = text[0] != '-' ? "is too large" : is_signed ? "is too small" : "must not be negative";
  }
  return absl::StrCat("'", text, "' ", cause);
}

std::string explain_parse_error(const CLI::ParseError& error, const CLI::App& command,
                                const std::string& last_word) {
  const ErrorKind kind = error_kind(error);
  for (const CLI::App* app = &command; app != nullptr; app = app->get_parent()) {
    const CLI::Option* const last = app->get_option_no_throw(last_word);
    if (kind == ErrorKind::ArgumentMismatch && last != nullptr && last->nonpositional() &&
        takes_value(*last)) {
      return absl::StrCat(last_word, " needs a value, as in '", last_word, " ", value_name(*last),
                          "'");
    }
    for (const CLI::Option* const option : app->get_options()) {
      if (std::string text = explain_option(*option, kind); !text.empty()) return text;
    }
  }
  const std::string text = explain_by_kind(error, command);
  return text.empty() ? "the command line is not valid" : text;
}

}  // namespace xce
