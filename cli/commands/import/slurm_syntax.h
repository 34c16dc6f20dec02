// The syntax of slurm.conf, gres.conf and sacctmgr's dumps. PURE.
#ifndef XCE_CLI_COMMANDS_IMPORT_SLURM_SYNTAX_H_
#define XCE_CLI_COMMANDS_IMPORT_SLURM_SYNTAX_H_

#include <string>
#include <string_view>
#include <vector>

#include "frontend/text/slurm_settings.h"

namespace xce::cli {

struct ConfigLine {
  int number = 0;  // of its first physical line
  std::string text;
};

enum class Comments { kAnywhere, kWholeLines };

// The lines that are not empty, without comments, a byte order mark and surrounding blanks. A
// backslash at the end of a line joins the next one to it.
std::vector<ConfigLine> config_lines(std::string_view text, Comments comments);

// `PartitionName=a Nodes = n[1-4] Reason="two words"`.
std::vector<Setting> conf_settings(const std::string& line);

// `User - 'ann':Fairshare=1`. The first setting is the kind and the name: {"User", "ann"}. Empty if
// the line has another form.
std::vector<Setting> dump_settings(const std::string& line);

// The last value of that key, or "".
std::string value_of(const std::vector<Setting>& settings, std::string_view key);

// Splits "a,n[1,3]" at the commas outside brackets.
std::vector<std::string> split_host_list(const std::string& list);

}  // namespace xce::cli

#endif  // XCE_CLI_COMMANDS_IMPORT_SLURM_SYNTAX_H_
