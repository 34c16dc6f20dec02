#include "slurm/command.h"

#include <getopt.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cstdlib>
#include <iterator>
#include <string_view>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "common/base/argv.h"
#include "common/base/status_macros.h"
#include "frontend/session/terminal.h"
#include "libxce/client/operations.h"
#include "model/codes/access.h"
#include "model/codes/coded_status.h"
#include "model/codes/parts.h"
#include "model/fit/parts.h"
#include "slurm/cluster_name.h"
#include "submission/slurm/part_options.h"
#include "submission/slurm/words.h"

namespace xce::slurm {
namespace {

constexpr int kFirstWithoutLetter = 256;

std::vector<Option> all_options(const Command& command) {
  std::vector<Option> all = command.options;
  bool h = true;
  for (const Option& option : all) h = h && option.letter != 'h';
  const auto add = [&all](const char* name, char letter, const char* note) {
    all.push_back({name, letter, Option::kNo, Effect::kHonoured, "", note, "", "Help options"});
  };
  add("help", h ? 'h' : '\0', "print this help");
  add("usage", '\0', "list the options without descriptions");
  add("version", 'V', "print the Slurm version that this command emulates");
  return all;
}

// "--nodes=VALUE"
std::string long_form(const Option& option) {
  constexpr const char* kValues[] = {"", "=VALUE", "[=VALUE]"};
  return absl::StrCat("--", option.name, kValues[option.value]);
}

// What a variable says of an option without a value.
bool is_on(std::string_view text) {
  const std::string word = absl::AsciiStrToLower(std::string(text));
  return word.empty() || word == "yes" || word == "true" || word == "t" ||
         std::atoi(word.c_str()) != 0;
}

void print_warnings(const std::vector<std::string>& warnings) {
  if (opterr == 0) return;
  for (const std::string& warning : warnings) cli::complain("warning: " + warning);
}

// Other names of options, which Slurm accepts although its manuals omit them.
constexpr struct {
  std::string_view command, option;  // no command: each one that has the option
  const char* name;
  Option::Value value = Option::kNeeded;
} kUnlistedNames[] = {
    {"", "partition", "partitions"},
    {"sacct", "format", "fields"},
    {"sacct", "helpformat", "help-fields", Option::kNo},
    {"sdiag", "cluster", "clusters"},
    {"squeue", "account", "accounts"},
    {"squeue", "nodelist", "nodes"},
    {"srun", "het-group", "pack-group"},
};

enum class VariableScope { kAnywhere, kInJob, kOutsideJob };

// Variables besides the one that an option names, which they override. The first one wins. Inside a
// job, some of them only describe that job.
constexpr struct {
  std::string_view command, option;
  const char* name;
  VariableScope scope = VariableScope::kAnywhere;
} kOtherVariables[] = {
    {"salloc", "clusters", "SLURM_CLUSTERS"},
    {"salloc", "container", "SALLOC_CONTAINER_TYPE"},
    {"salloc", "hint", "SLURM_HINT", VariableScope::kOutsideJob},
    {"sbatch", "clusters", "SLURM_CLUSTERS"},
    {"sbatch", "container", "SBATCH_CONTAINER_TYPE"},
    {"sbatch", "hint", "SLURM_HINT", VariableScope::kOutsideJob},
    {"scancel", "clusters", "SLURM_CLUSTERS"},
    {"scontrol", "clusters", "SLURM_CLUSTERS"},
    {"sdiag", "cluster", "SLURM_CLUSTERS"},
    {"sinfo", "clusters", "SLURM_CLUSTERS"},
    {"sprio", "clusters", "SLURM_CLUSTERS"},
    {"squeue", "clusters", "SLURM_CLUSTERS"},
    {"srun", "chdir", "SLURM_WORKING_DIR"},
    {"srun", "clusters", "SLURM_CLUSTERS", VariableScope::kOutsideJob},
    {"srun", "consolidate-segments", "SRUN_CONSOLIDATE_SEGMENTS"},
    {"srun", "container", "SRUN_CONTAINER"},
    {"srun", "container", "SRUN_CONTAINER_TYPE"},
    {"srun", "container-id", "SRUN_CONTAINER_ID"},
    {"srun", "cpus-per-task", "SRUN_CPUS_PER_TASK"},
    {"srun", "cpus-per-task", "SLURM_CPUS_PER_TASK", VariableScope::kOutsideJob},
    {"srun", "error", "SRUN_ERROR"},
    {"srun", "export", "SRUN_EXPORT_ENV"},
    {"srun", "gres", "SLURM_STEP_GRES", VariableScope::kInJob},
    {"srun", "input", "SRUN_INPUT"},
    {"srun", "ntasks-per-core", "SLURM_NTASKS_PER_CORE", VariableScope::kOutsideJob},
    {"srun", "ntasks-per-socket", "SLURM_NTASKS_PER_SOCKET", VariableScope::kOutsideJob},
    {"srun", "output", "SRUN_OUTPUT"},
    {"srun", "segment", "SRUN_SEGMENT_SIZE"},
    {"srun", "spread-segments", "SRUN_SPREAD_SEGMENTS"},
    {"srun", "tres-per-task", "SLURM_TRES_PER_TASK"},
};

// A site's login scripts may set the variables of these options, so a value that XCE cannot honor
// gives a warning instead of stopping every submission.
constexpr std::string_view kOnlyWarnedVariables[] = {
    "bb", "container", "container-id", "cpu-freq", "gpu-freq", "gpus-per-socket", "gres-flags"};

int error_exit_code = 1;
int immediate_exit_code = 1;

std::string& expected_clusters() {
  static auto* const names = new std::string;
  return *names;
}

// Leaves `to` alone if the variable is unset or empty.
absl::Status read_numeric_variable(const char* name, int base, int least, int most, int* to) {
  const char* const text = std::getenv(name);
  if (text == nullptr || *text == '\0') return absl::OkStatus();
  char* end = nullptr;
  const int64_t value = std::strtoll(text, &end, base);
  if (*end != '\0' || value < least || value > most)
    return absl::InvalidArgumentError(absl::StrCat("Invalid value of ", name));
  *to = static_cast<int>(value);
  return absl::OkStatus();
}

// The value that the environment gives to an option, or null.
const char* variable_for(const Command& command, const Option& option) {
  for (const auto& other : kOtherVariables) {
    if (other.command != command.name || other.option != option.name) continue;
    const bool in_job = std::getenv("SLURM_JOB_ID") != nullptr;
    if (other.scope == (in_job ? VariableScope::kOutsideJob : VariableScope::kInJob)) continue;
    if (const char* const text = std::getenv(other.name)) return text;
  }
  if (*option.variable == '\0') return nullptr;
  return std::getenv(absl::StrCat(command.variables, option.variable).c_str());
}

absl::Status take(const Option& option, const char* text, Given* given) {
  std::vector<std::string> warnings;
  const absl::Status taken = take_option(option, text, given, &warnings);
  print_warnings(warnings);
  return taken;
}

// Moves the words of the last part from the colon at `place` on into a new part.
absl::Status split_off_part(const Command& command, size_t place, std::vector<Given>* parts) {
  if (parts->size() == fit::kMaxParts)
    return absl::InvalidArgumentError(code::kTooManyParts(fit::kMaxParts).text());
  std::vector<std::string>& words = parts->back().words;
  const auto colon = words.begin() + static_cast<std::ptrdiff_t>(place);
  ASSIGN_OR_RETURN(Given next, parse(command, {colon + 1, words.end()}));
  for (const char* const option : {"help", "usage", "version"})
    if (next.has(option))
      return absl::InvalidArgumentError(absl::StrCat("--", option, " must come before any ':'"));
  words.erase(colon, words.end());
  parts->push_back(std::move(next));
  return absl::OkStatus();
}

}  // namespace

absl::StatusOr<Given> parse(const Command& command, const std::vector<std::string>& words) {
  const std::vector<Option> options = all_options(command);
  std::string letters = command.first_word_ends_options ? "+" : "";
  std::vector<option> names;
  for (size_t i = 0; i < options.size(); ++i) {
    const Option& option = options[i];
    names.push_back(
        {option.name, option.value, nullptr, kFirstWithoutLetter + static_cast<int>(i)});
    if (option.letter != '\0') letters += option.letter + std::string(option.value, ':');
  }
  // With the same value, an abbreviation of both names is not ambiguous.
  for (const auto& other : kUnlistedNames)
    for (size_t i = 0; i < options.size(); ++i)
      if (other.option == options[i].name && other.value == options[i].value &&
          (other.command.empty() || other.command == command.name))
        names.push_back({other.name, other.value, nullptr, names[i].val});
  names.push_back({});

  std::vector<std::string> texts = {command.name};
  texts.insert(texts.end(), words.begin(), words.end());
  std::vector<char*> argv = argv_of(&texts);
  const int argc = static_cast<int>(texts.size());

  Given given;
  optind = 0;  // begins anew
  while (true) {
    const int found = ::getopt_long(argc, argv.data(), letters.c_str(), names.data(), nullptr);
    if (found == -1) break;
    if (found == '?') {
      if (opterr != 0)
        cli::write_all(2, absl::StrCat("Try \"", command.name, " --help\" for more information\n"));
      return absl::InvalidArgumentError("");
    }
    for (size_t i = 0; i < options.size(); ++i) {
      if (found != options[i].letter && found != kFirstWithoutLetter + static_cast<int>(i))
        continue;
      RETURN_IF_ERROR(take(options[i], optarg, &given));
      break;
    }
  }
  RETURN_IF_ERROR(check_memory_options(given));
  given.words.assign(argv.begin() + optind, argv.begin() + argc);
  if (given.has("json") || given.has("yaml"))
    for (int i = 0; i < argc; ++i) given.add(kCommandLineWord, argv[i]);
  return given;
}

absl::Status check_words(const Command& command, const Given& given) {
  if (*command.words != '\0' || given.words.empty()) return absl::OkStatus();
  if (!command.only_warns_of_words)
    return absl::InvalidArgumentError("Unrecognized option: " + given.words[0]);
  for (const std::string& word : given.words) print_warnings({"ignoring the argument " + word});
  return absl::OkStatus();
}

absl::StatusOr<Given> with_later_parts(const Command& command, const Given& given) {
  std::vector<Given> parts = {given};
  while (!parts.back().words.empty() && parts.back().words[0] == ":")
    RETURN_IF_ERROR(split_off_part(command, 0, &parts));
  if (parts.size() == 1) return given;
  // Variables apply to each part. The later ones get all other options from the first.
  Given variables;
  for (size_t i = 0; i < given.options().size() - given.only_typed().options().size(); ++i) {
    const auto& [option, text] = given.options()[i];
    if (is_only_for_own_part(option)) variables.add(option, text);
  }
  for (size_t i = 1; i < parts.size(); ++i) {
    Given part = variables;
    part.add(parts[i]);
    parts[i] = std::move(part);
  }
  return Given::of_parts(parts);
}

absl::StatusOr<std::vector<Given>> parse_step_parts(const Command& command, const Given& given) {
  std::vector<Given> parts = {given.only_typed()};
  while (true) {
    const std::vector<std::string>& words = parts.back().words;
    const size_t place = std::find(words.begin(), words.end(), ":") - words.begin();
    if (place == words.size() || (place != 0 && place + 1 == words.size())) return parts;
    RETURN_IF_ERROR(split_off_part(command, place, &parts));
  }
}

absl::StatusOr<Given> parse_variables(const Command& command) {
  Given given;
  for (const Option& option : command.options) {
    const char* text = variable_for(command, option);
    if (text == nullptr || (option.value == Option::kNo && !is_on(text))) continue;
    if (*text == '\0' && option.value == Option::kNeeded && option.effect == Effect::kRefused)
      continue;  // it asks for nothing
    // SBATCH_DEBUG=3 is the same as -vvv.
    const bool counts = std::string_view(option.name) == "verbose";
    for (int n = counts ? std::clamp(std::atoi(text), 1, 9) : 1; n > 0; --n) {
      const absl::Status taken = take(option, text, &given);
      if (taken.ok()) continue;
      if (std::count(std::begin(kOnlyWarnedVariables), std::end(kOnlyWarnedVariables),
                     option.name) == 0)
        return taken;
      print_warnings({absl::StrCat("ignoring an environment variable: ", taken.message())});
    }
  }
  given.mark_inherited();
  return given;
}

absl::Status apply_submit_variables(const Command& command) {
  const std::string_view name = command.name;
  if (name != "sbatch" && name != "srun" && name != "salloc") return absl::OkStatus();
  RETURN_IF_ERROR(read_numeric_variable("SLURM_EXIT_ERROR", 10, 1, 255, &error_exit_code));
  RETURN_IF_ERROR(read_numeric_variable("SLURM_EXIT_IMMEDIATE", 10, 1, 255, &immediate_exit_code));
  int mask = -1;
  RETURN_IF_ERROR(read_numeric_variable("SLURM_UMASK", 8, 0, 0777, &mask));
  if (mask >= 0 && name != "salloc") ::umask(static_cast<mode_t>(mask));
  return absl::OkStatus();
}

void use_immediate_exit_code() { error_exit_code = immediate_exit_code; }

absl::StatusOr<Given> parse_script(const Command& command, const std::string& name,
                                   const std::string& script, bool ignore_pbs) {
  std::vector<std::string> warnings;
  auto given = read_script_options(all_options(command), name, script, ignore_pbs, &warnings);
  print_warnings(warnings);
  return given;
}

std::string help_text(const Command& command) {
  std::string text = absl::StrCat("Usage: ", command.name, " [<OPTION>...]",
                                  *command.words == '\0' ? "" : " ", command.words, "\n");
  std::string_view heading;
  for (const Option& option : all_options(command)) {
    if (option.effect != Effect::kHonoured) continue;
    if (std::exchange(heading, option.heading) != option.heading)
      absl::StrAppend(&text, "\n", option.heading, ":\n");
    std::string names =
        option.letter == '\0' ? "      " : std::string("  -") + option.letter + ", ";
    names += long_form(option);
    names.resize(std::max<size_t>(names.size() + 2, 34), ' ');
    text += names + option.note + "\n";
  }
  return text;
}

std::string usage_text(const Command& command) {
  constexpr size_t kWidth = 80;
  std::vector<std::string> words;
  for (const Option& option : all_options(command))
    if (option.effect == Effect::kHonoured) words.push_back("[" + long_form(option) + "]");
  if (*command.words != '\0') words.emplace_back(command.words);
  std::string text, line = absl::StrCat("Usage: ", command.name);
  for (const std::string& word : words) {
    if (line.size() + word.size() >= kWidth) text += std::exchange(line, "      ") + "\n";
    line += " " + word;
  }
  return text + line + "\n";
}

int complain_of_usage(const Command& command, const absl::Status& status) {
  if (!status.message().empty()) complain(std::string(status.message()));
  return command.usage_code;
}

void expect_clusters(const std::string& names) { expected_clusters() = names; }

absl::StatusOr<std::unique_ptr<cli::Session>> connect(int deadline_ms) {
  cli::Connection connection;
  ASSIGN_OR_RETURN(connection.masters, cli::find_masters("", cli::config_files()));
  ASSIGN_OR_RETURN(connection.tls, cli::find_tls({}, cli::config_files()));
  connection.deadline_ms = deadline_ms;
  connection.notice = ::isatty(2) == 1;
  ASSIGN_OR_RETURN(std::unique_ptr<cli::Session> session, cli::Session::open(connection));
  set_cluster_name(client::cluster_name(session->ctx()));
  RETURN_IF_ERROR(check_clusters(expected_clusters()));
  return session;
}

int complain(const std::string& text) {
  cli::complain("error: " + text);
  return error_exit_code;
}

int complain(const std::string& call, const absl::Status& status) {
  // Slurm's words for it would suggest that only this request is not permitted.
  if (const CodedText why = coded_text_of(status); why.is(code::kUserIsBlocked))
    complain(why.text());
  cli::write_all(2, absl::StrCat(call, " error: ", refusal_words(status, Why::kNone), "\n"));
  return 1;
}

}  // namespace xce::slurm
