#include "cli/help.h"

#include <algorithm>
#include <memory>
#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"

namespace xce::cli {
namespace {

constexpr size_t kHelpWidth = 80;
constexpr size_t kOptionColumn = 30;
constexpr size_t kCommandColumn = 15;

struct CommandTopic {
  const char* heading;
  const char* first;  // on the first screen; none in a topic for administrators
  const char* others;
};
constexpr CommandTopic kCommandTopics[] = {
    {"Try it", "up down", ""},
    {"Run", "run submit", "alloc serve ssh checkpoint progress"},
    {"Watch", "jobs job why logs cp wait top", "history"},
    {"Change", "kill requeue modify", "hold release suspend resume"},
    {"Look up", "hosts queues report", "codes version login logout token"},
    {"Set up a cluster", "", "setup join pki import doctor cluster audit"},
    {"Manage hosts", "", "host drain undrain pools pool topology"},
    {"Share the cluster", "",
     "queue reservation account role block unblock qos license limits config ledger"}};

// The options that no topic lists come last.
constexpr std::pair<const char*, const char*> kJobOptionTopics[] = {
    {"Main options", "name queue cpus memory gpus time array sheet output afterok"},
    {"This command",
     "replicas ready allow wait dry-run quiet job host all-hosts label pty port help"},
    {"More resources", "memory-per-cpu gres license exclusive free-port"},
    {"Parallel tasks",
     "nodes tasks tasks-per-node gpus-per-task total-gpus cpus-per-gpu memory-per-gpu part spread "
     "rank-variables"},
    {"Hosts and racks",
     "features hosts not-hosts wait-for-hosts max-racks within max-racks-wait segment "
     "spread-segments consolidate-segments exclusive-racks"},
    {"When to start",
     "begin hold priority array-limit after afternotok afterany aftercorr singleton calendar"},
    {"Files and environment", "input error append workdir upload snapshot env export-none"},
    {"Failures and restarts",
     "retries retry-on retry-delay retry-memory requeue expedite no-restart no-kill warn grace "
     "progress-timeout submit-key"},
    {"Containers",
     "container-image container-name container-mounts container-workdir container-env "
     "container-mount-home container-readonly container-remap-root container-entrypoint"},
    {"Accounts and notifications",
     "account qos reservation tag comment mail webhook notify-failure-only"}};

constexpr char kFirstScreenEnd[] = R"(More       xce help COMMAND, xce help admin, xce help all

Options:
  --json,--output json                 print JSON instead of tables
  --masters HOST:PORT,...              addresses of the controllers
  --tls-ca,--tls-cert,--tls-key FILE   certificates for the connection
  --deadline TIME                      how long to wait for the cluster
  -v,--verbose                         list connection attempts in errors
  -h,--help,--version                  print this help, or the version

Examples:
  xce up                               start a private cluster on this machine
  xce run -- hostname                  run a command and show its output
  xce submit job.sh                    submit a script
)";

std::vector<std::string> listed_names(const char* names) {
  return absl::StrSplit(names, ' ', absl::SkipEmpty());
}

// Appends the words of `text` to `line`, and continues on lines with this indentation.
std::string wrap_words(std::string line, const std::string& text, size_t indent) {
  std::string done;
  bool has_word = false;
  for (const absl::string_view word :
       absl::StrSplit(text, absl::ByAnyChar(" \n"), absl::SkipEmpty())) {
    if (has_word && line.size() + 1 + word.size() > kHelpWidth) {
      absl::StrAppend(&done, std::exchange(line, std::string(indent, ' ')), "\n");
    } else if (has_word) {
      line += ' ';
    }
    absl::StrAppend(&line, word);
    has_word = true;
  }
  return absl::StrCat(done, line, "\n");
}

std::string help_entry(const std::string& name, const std::string& text, size_t column) {
  std::string line = "  " + name;
  if (text.empty()) return line + "\n";
  std::string above;
  if (line.size() + 2 > column) above = std::exchange(line, "") + "\n";
  line.resize(column, ' ');
  return above + wrap_words(line, text, column);
}

// Without CLI11's names of C++ types. An argument's name is its placeholder.
std::string value_placeholder(const CLI::Option& option, bool is_positional) {
  const std::string full = option.get_type_name();
  const std::string type = full.substr(0, full.find(":INT in "));
  if (type == "INT" || type == "UINT") return "N";
  return is_positional && type == "TEXT" ? "" : type;
}

class HelpFormatter : public CLI::Formatter {
 public:
  // With a tail, the options are those of a job.
  explicit HelpFormatter(std::string tail = "") : tail_(std::move(tail)) {}

  std::string make_option(const CLI::Option* option, bool is_positional) const override {
    std::string name =
        absl::StrReplaceAll(make_option_name(option, is_positional), {{"{false}", ""}});
    // Without the options that it needs or excludes, which would look like a flag's value.
    if (option->get_items_expected_max() > 0) {
      const std::string type = value_placeholder(*option, is_positional);
      const std::string& initial = option->get_default_str();
      absl::StrAppend(&name, type.empty() ? "" : " ", type, initial.empty() ? "" : "=", initial,
                      option->get_expected_max() > 1 ? " ..." : "");
    }
    return help_entry(name, option->get_description(), kOptionColumn);
  }

  std::string make_subcommand(const CLI::App* command) const override {
    return help_entry(command->get_name(), command->get_description(), kCommandColumn);
  }

  std::string make_usage(const CLI::App* app, std::string name) const override {
    if (tail_.empty()) return CLI::Formatter::make_usage(app, std::move(name));
    return absl::StrCat("Usage: ", name, " [OPTIONS] ", tail_, "\n");
  }

  // Only some versions of CLI11 put an empty line before the footer.
  std::string make_help(const CLI::App* app, std::string name,
                        CLI::AppFormatMode mode) const override {
    const std::string body = CLI::Formatter::make_help(app, std::move(name), mode);
    return absl::StrCat(absl::StripTrailingAsciiWhitespace(body), "\n\n", footer_of(app));
  }

  std::string make_footer(const CLI::App*) const override { return ""; }

  // Indented lines are examples, which keep their layout.
  static std::string footer_of(const CLI::App* app) {
    std::string text;
    for (const absl::string_view line : absl::StrSplit(app->get_footer(), '\n')) {
      text += absl::StartsWith(line, " ") ? absl::StrCat(line, "\n")
                                          : wrap_words("", std::string(line), 0);
    }
    return text;
  }

  std::string make_group(std::string heading, bool is_positional,
                         std::vector<const CLI::Option*> options) const override {
    if (is_positional) return CLI::Formatter::make_group("Arguments", true, options);
    if (tail_.empty()) return CLI::Formatter::make_group(heading, false, options);
    std::string text;
    for (const auto& [topic, names] : kJobOptionTopics) {
      const std::vector<const CLI::Option*> taken = take_options(names, &options);
      if (!taken.empty()) text += CLI::Formatter::make_group(topic, false, taken);
    }
    if (!options.empty()) text += CLI::Formatter::make_group("Other options", false, options);
    return text;
  }

 private:
  static std::vector<const CLI::Option*> take_options(const char* names,
                                                      std::vector<const CLI::Option*>* from) {
    std::vector<const CLI::Option*> taken;
    for (const std::string& name : listed_names(names)) {
      const auto found = std::find_if(from->begin(), from->end(), [&name](const CLI::Option* one) {
        return one->check_lname(name);
      });
      if (found == from->end()) continue;
      taken.push_back(*found);
      from->erase(found);
    }
    return taken;
  }

  std::string tail_;
};

std::string command_section(const char* heading, const std::vector<const CLI::App*>& commands) {
  std::string text;
  for (const CLI::App* const command : commands) text += HelpFormatter().make_subcommand(command);
  return text.empty() ? "" : absl::StrCat("\n", heading, ":\n", text);
}

std::string command_sections(const CLI::App& root, bool only_admin) {
  std::vector<const CLI::App*> rest = root.get_subcommands([](const CLI::App*) { return true; });
  std::string text;
  for (const CommandTopic& topic : kCommandTopics) {
    std::vector<const CLI::App*> commands;
    for (const std::string& name :
         listed_names(absl::StrCat(topic.first, " ", topic.others).c_str())) {
      const auto found = std::find_if(rest.begin(), rest.end(), [&name](const CLI::App* one) {
        return one->get_name() == name;
      });
      if (found == rest.end()) continue;
      commands.push_back(*found);
      rest.erase(found);
    }
    if (!only_admin || *topic.first == '\0') text += command_section(topic.heading, commands);
  }
  return text + command_section("Other commands", rest);
}

std::string help_heading(const CLI::App& root) {
  return root.get_description() + "\nUsage: xce COMMAND [OPTIONS]\n";
}

}  // namespace

void use_wrapped_help(CLI::App* app) { app->formatter(std::make_shared<HelpFormatter>()); }

void use_job_help(CLI::App* app, const std::string& tail) {
  app->formatter(std::make_shared<HelpFormatter>(tail));
}

std::string first_help(const CLI::App& root) {
  std::string text = help_heading(root) + "\n";
  for (const CommandTopic& topic : kCommandTopics) {
    if (*topic.first == '\0') continue;
    absl::StrAppendFormat(&text, "%-11s%s\n", topic.heading,
                          absl::StrReplaceAll(topic.first, {{" ", ", "}}));
  }
  return text + kFirstScreenEnd;
}

std::string admin_help(const CLI::App& root) {
  return absl::StrCat("Set up and administer an XCE cluster.\n", command_sections(root, true),
                      "\nFor a command's options, run 'xce help COMMAND'.\n");
}

std::string full_help(const CLI::App& root) {
  const HelpFormatter formatter;
  return absl::StrCat(help_heading(root), command_sections(root, false),
                      formatter.make_groups(&root, CLI::AppFormatMode::Normal), "\n",
                      HelpFormatter::footer_of(&root));
}

}  // namespace xce::cli
