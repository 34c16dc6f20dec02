// Slurm's commands over XCE's cluster: one program, whose name says which of them it is.
// `xce-slurm squeue -u ann` is the same as `squeue -u ann`; `xce-slurm --list` tells all names.
//
// Other tools depend on these details:
// - The program parses options with glibc's `getopt_long`, because tools rely on its abbreviations
//   and messages.
// - It prints no notice of a failover, because tools treat any text on standard error as a failure.
// - Its queries time out in less than 10 s, after which the workflow tool Parsl would give up.
// - As in Slurm, `scontrol hold` on a running job takes effect at its next requeue.
#include <string>
#include <vector>

#include "frontend/session/terminal.h"
#include "slurm/commands.h"
#include "slurm/display/print_json.h"
#include "slurm/enroot/enroot.h"
#include "slurm/imitated_release.h"

namespace xce::slurm {
namespace {

struct Name {
  const char* name;
  Command (*make)();
};
constexpr Name kCommands[] = {
    {"sbatch", sbatch},     {"srun", srun},     {"salloc", salloc},   {"scancel", scancel},
    {"squeue", squeue},     {"sacct", sacct},   {"sinfo", sinfo},     {"sstat", sstat},
    {"sprio", sprio},       {"sshare", sshare}, {"sreport", sreport}, {"scontrol", scontrol},
    {"sacctmgr", sacctmgr}, {"sbcast", sbcast}, {"sdiag", sdiag},     {"scrontab", scrontab},
    {"seff", seff},
};

// --verbose of the commands that submit nothing.
void print_options(const Command& command, const Given& given) {
  std::string text;
  for (const Option& option : command.options) {
    const std::string name = option.name;
    if (option.effect != Effect::kHonoured) continue;
    const std::string value = name == "verbose" ? std::to_string(given.texts(name).size())
                              : option.value == Option::kNo ? (given.has(name) ? "true" : "false")
                              : given.has(name)             ? given.text(name)
                                                            : "n/a";
    text += name + " = " + value + "\n";
  }
  cli::write_all(2, text);
}

int run(const Command& command, const std::vector<std::string>& words) {
  cli::set_program_name(command.name);
  auto given = parse_variables(command);
  if (!given.ok()) return complain_of_usage(command, given.status());
  const auto typed = parse(command, words);
  if (!typed.ok()) return complain_of_usage(command, typed.status());
  if (typed->has("help"))
    return cli::print(help_text(command) + (command.run == srun().run ? pyxis_notice() : "")), 0;
  if (typed->has("usage")) return cli::print(usage_text(command)), 0;
  if (typed->has("version")) return print_version();
  if (const absl::Status words_read = check_words(command, *typed); !words_read.ok())
    return complain_of_usage(command, words_read);
  if (const absl::Status applied = apply_submit_variables(command); !applied.ok())
    return complain_of_usage(command, applied);
  given->add(*typed);
  expect_clusters(given->text(given->has("cluster") ? "cluster" : "clusters"));
  if (const auto code = check_json_option(*given)) return *code;
  if (given->has("verbose") && !command.first_word_ends_options && command.run != scancel().run)
    print_options(command, *given);
  return command.run(*given);
}

int main(std::vector<std::string> words) {
  while (!words.empty()) {
    const std::string name = words[0].substr(words[0].rfind('/') + 1);
    words.erase(words.begin());
    for (const Name& known : kCommands)
      if (name == known.name) return run(known.make(), words);
    if (name == "--list") {
      for (const Name& known : kCommands) cli::print(std::string(known.name) + "\n");
      return 0;
    }
    if (name != "xce-slurm") break;
  }
  std::string names;
  for (const Name& known : kCommands) names += std::string(" ") + known.name;
  cli::complain("specify one of these commands:" + names);
  return 2;
}

}  // namespace
}  // namespace xce::slurm

int main(int argc, char** argv) {
  const std::string path = argc > 0 ? argv[0] : "";
  if (path.substr(path.rfind('/') + 1) == "enroot")  // it needs the default signal handling
    return xce::slurm::enroot_main({argv + 1, argv + argc});
  xce::cli::set_program_name("xce-slurm");
  xce::cli::install_signal_handlers();
  return xce::slurm::main({argv, argv + argc});
}
