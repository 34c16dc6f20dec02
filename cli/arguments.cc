#include "cli/arguments.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "cli/synonyms.h"
#include "submission/native/other_words.h"
#include "submission/native/pasted_dashes.h"

namespace xce::cli {
namespace {

bool is_option(const std::string& word) { return word.size() > 1 && word[0] == '-'; }

// Whether the word after this option belongs to it.
bool takes_next(const std::string& word, const std::vector<const CLI::App*>& apps) {
  if (word.rfind("--", 0) == 0) {
    if (word.find('=') != std::string::npos) return false;
    for (const CLI::App* app : apps) {
      if (const CLI::Option* option = app->get_option_no_throw(word))
        return option->get_items_expected_max() > 0;
    }
    return false;
  }
  // "-c 2" or "-c2"; of flags run together the last one counts.
  for (size_t i = 1; i < word.size(); ++i) {
    for (const CLI::App* app : apps) {
      const CLI::Option* option = app->get_option_no_throw(std::string("-") + word[i]);
      if (option == nullptr) continue;
      if (option->get_items_expected_max() > 0) return i + 1 == word.size();
      break;
    }
  }
  return false;
}

// Takes "--output json" and "--output=json" out of own[from..): there it means how we print.
void take_output_json(size_t from, SplitArguments* split) {
  std::vector<std::string>& own = split->own;
  for (size_t i = from; i < own.size();) {
    if (own[i] == "--output=json") {
      own.erase(own.begin() + static_cast<std::ptrdiff_t>(i));
      split->json = true;
    } else if (own[i] == "--output" && i + 1 < own.size() && own[i + 1] == "json") {
      own.erase(own.begin() + static_cast<std::ptrdiff_t>(i),
                own.begin() + static_cast<std::ptrdiff_t>(i + 2));
      split->json = true;
    } else {
      ++i;
    }
  }
}

// For a command that has arguments of its own before its tail.
void take_tail_after_dashes(SplitArguments* split) {
  const auto dashes = std::find(split->own.begin(), split->own.end(), "--");
  if (dashes == split->own.end()) return;
  split->tail = {true, {dashes + 1, split->own.end()}};
  split->own.erase(dashes, split->own.end());
}

std::string full_name(const CLI::App* app, const CLI::App* root) {
  return app == root || app == nullptr ? "xce"
                                       : full_name(app->get_parent(), root) + " " + app->get_name();
}

// Commands that users look for in another command's group.
constexpr std::pair<const char*, const char*> kMisplacedCommands[] = {
    {"xce host drain", "xce drain"},    {"xce host undrain", "xce undrain"},
    {"xce host resume", "xce undrain"}, {"xce token add", "xce login"},
    {"xce token create", "xce login"},
};

using Apps = std::vector<const CLI::App*>;
Apps commands_within(const CLI::App* app) {
  return app->get_subcommands([](const CLI::App*) { return true; });
}

// Turns "queue create" into "queue add". own[at] is "queue".
void respell_verb(size_t at, const CLI::App* group, std::vector<std::string>* own) {
  for (++at; at < own->size() && is_option((*own)[at]); ++at)
    if (takes_next((*own)[at], {group, group->get_parent()})) ++at;
  if (at >= own->size()) return;
  std::vector<std::string> verbs;
  for (const CLI::App* command : commands_within(group)) verbs.push_back(command->get_name());
  (*own)[at] = verb_for((*own)[at], verbs);
}

// Turns "host NAME" into "host show NAME". own[at] is "host". With a second word, the first is more
// likely a misspelled command, which gets a suggestion.
void imply_show(size_t at, const CLI::App* host, std::vector<std::string>* own) {
  std::vector<std::string> words;
  for (size_t i = at + 1; i < own->size(); ++i) {
    if (!is_option((*own)[i]))
      words.push_back((*own)[i]);
    else if (takes_next((*own)[i], {host->get_parent(), host->get_subcommand("show")}))
      ++i;
  }
  if (words.size() != 1) return;
  for (const CLI::App* command : commands_within(host))
    if (command->get_name() == words[0]) return;
  own->insert(own->begin() + static_cast<std::ptrdiff_t>(at) + 1, "show");
}

}  // namespace

const CLI::App* innermost_parsed(const CLI::App* root) {
  const CLI::App* at = root;
  while (true) {
    const Apps within = commands_within(at);
    const auto next = std::find_if(within.begin(), within.end(),
                                   [](const CLI::App* app) { return app->parsed(); });
    if (next == within.end()) return at;
    at = *next;
  }
}

std::string name_of_parsed(const CLI::App* root) { return full_name(innermost_parsed(root), root); }

SplitArguments split_arguments(const std::vector<std::string>& args, Registry* registry) {
  SplitArguments split;
  size_t at = 0;
  const CLI::App* root = registry->root();
  while (at < args.size() && is_option(args[at]) && args[at] != "--") {
    split.own.push_back(args[at]);
    const bool next = takes_next(args[at], {root});
    ++at;
    if (next && at < args.size()) split.own.push_back(args[at++]);
  }
  for (const Command& command : registry->commands()) {
    if (at < args.size() && command.app->get_parent() == root &&
        command.app->get_name() == args[at])
      split.command = &command;
  }
  const auto is_next = [&](const CLI::App* app) {
    return at + 1 < args.size() && app->get_name() == args[at + 1];
  };
  if (split.command == nullptr || !split.command->takes_tail ||
      !std::as_const(*split.command->app).get_subcommands(is_next).empty()) {
    split.own.insert(split.own.end(), args.begin() + static_cast<std::ptrdiff_t>(at), args.end());
    if (split.command != nullptr) respell_verb(at, split.command->app, &split.own);
    if (split.command != nullptr && args[at] == "host")
      imply_show(at, split.command->app, &split.own);
    if (split.command != nullptr && (args[at] == "join" || args[at] == "requeue"))
      take_tail_after_dashes(&split);
    return split;
  }
  split.own.push_back(args[at++]);
  const size_t from = split.own.size();
  while (at < args.size()) {
    if (args[at] == "--") {
      split.tail.after_dashes = true;
      ++at;
      break;
    }
    if (!is_option(args[at])) break;
    split.own.push_back(args[at]);
    const bool next = takes_next(args[at], {split.command->app, root});
    ++at;
    if (next && at < args.size()) split.own.push_back(args[at++]);
  }
  split.tail.words.assign(args.begin() + static_cast<std::ptrdiff_t>(at), args.end());
  take_output_json(from, &split);
  return split;
}

std::string unknown_words(const std::vector<std::string>& extras, const Command* command,
                          Registry* registry) {
  if (extras.empty()) return "";
  const CLI::App* root = registry->root();
  const std::string name = full_name(command == nullptr ? root : command->app, root);
  const std::string& word = extras[0];
  std::vector<std::string> known;
  std::string what;
  if (is_option(word)) {
    what = absl::StrCat("'", name, "' has no option ", word);
    for (const CLI::App* app :
         {command == nullptr ? root : static_cast<const CLI::App*>(command->app), root}) {
      for (const CLI::Option* option : app->get_options()) {
        for (const std::string& option_name : option->get_lnames())
          known.push_back("--" + option_name);
      }
    }
  } else if (command == nullptr || !commands_within(command->app).empty()) {
    what = command == nullptr ? absl::StrCat("unknown command '", word, "'")
                              : absl::StrCat("'", name, "' has no subcommand '", word, "'");
    for (const CLI::App* app : commands_within(command == nullptr ? root : command->app))
      known.push_back(app->get_name());
  } else {
    what = absl::StrCat("'", name, "' does not accept the argument '", word, "'");
  }
  if (const std::string dash = pasted_dash_advice(word); !dash.empty()) return what + dash;
  std::string hint = hint_for(word.substr(0, word.find('=')), known);
  for (const auto& [typed, meant] : kMisplacedCommands)
    if (absl::StrCat(name, " ", word) == typed) hint = absl::StrCat("'", meant, "'");
  if (hint.empty()) return absl::StrCat(what, "; see '", name, " --help'");
  return absl::StrCat(what, "; did you mean ", hint, "? See '", name, " --help'");
}

}  // namespace xce::cli
