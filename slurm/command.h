// What Slurm's commands have in common: how their options are read, how they reach the cluster, how
// they complain. I/O; main thread.
#ifndef XCE_SLURM_COMMAND_H_
#define XCE_SLURM_COMMAND_H_

#include <memory>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "frontend/session/session.h"
#include "submission/slurm/options.h"
#include "submission/slurm/script_options.h"

namespace xce::slurm {

struct Command {
  const char* name;
  std::vector<Option> options;           // but for --help, --usage and --version, which all have
  int (*run)(const Given& given);        // gives the exit code
  const char* variables = "";            // how the variables of its options begin: "SQUEUE_"
  int usage_code = 1;                    // exit code after wrong options
  bool first_word_ends_options = false;  // what follows is a command's or a script's own
  // What --help says of the words: "[ID...]". Without it, check_words() refuses them.
  const char* words = "";
  bool only_warns_of_words = false;  // because Slurm ignores them
};

// With --json or --yaml, parse() adds each word of the command line under this name, in the order
// in which getopt_long leaves them.
inline constexpr char kCommandLineWord[] = "(command line)";

// Reads `words`, a command line without the program's name. glibc's getopt_long does it, so that
// unique beginnings of names will do and complaints are worded as everywhere. Harmless options are
// left out. InvalidArgument: something is wrong; "": getopt_long has said it, unless opterr is 0.
absl::StatusOr<Given> parse(const Command& command, const std::vector<std::string>& words);
// Refuses or warns of the words of a command that reads none.
absl::Status check_words(const Command& command, const Given& given);
// For sbatch and salloc: `given` with the parts that follow if its words begin with ":".
absl::StatusOr<Given> with_later_parts(const Command& command, const Given& given);
// For srun, where a program may stand before each ":": the typed options and the words of each
// part. A colon at the end is an argument.
absl::StatusOr<std::vector<Given>> parse_step_parts(const Command& command, const Given& given);
// The options that the environment gives by their variables.
absl::StatusOr<Given> parse_variables(const Command& command);
// Applies SLURM_UMASK, SLURM_EXIT_ERROR and SLURM_EXIT_IMMEDIATE to this process, if the command is
// one that reads them.
absl::Status apply_submit_variables(const Command& command);
// Call when --immediate gives up. From then on, complain() returns SLURM_EXIT_IMMEDIATE.
void use_immediate_exit_code();
// The options of a script's #SBATCH, #PBS and #BSUB lines.
absl::StatusOr<Given> parse_script(const Command& command, const std::string& name,
                                   const std::string& script, bool ignore_pbs = false);
std::string help_text(const Command& command);   // for --help
std::string usage_text(const Command& command);  // for --usage
// Says what is wrong with the options, if nobody has. Gives the exit code.
int complain_of_usage(const Command& command, const absl::Status& status);

// The value of --clusters. From now on, connect() refuses a cluster with another name.
void expect_clusters(const std::string& names);

// Reads give up after this: clients of Slurm wait for 10 s.
inline constexpr int kReadMs = 8000;
// Tells people at a terminal when it has to wait; programs take every word for an error.
absl::StatusOr<std::unique_ptr<cli::Session>> connect(int deadline_ms = kReadMs);

// "squeue: error: <text>" on standard error. Gives the exit code: 1, or SLURM_EXIT_ERROR.
int complain(const std::string& text);
// The same in Slurm's form for calls that have failed: "slurm_load_jobs error: Unable to contact
// slurm controller (connect failure)". call: "slurm_load_jobs".
int complain(const std::string& call, const absl::Status& status);

}  // namespace xce::slurm

#endif  // XCE_SLURM_COMMAND_H_
