// Values of a configuration file that are valid, but probably not what was meant. No I/O.
#ifndef XCE_CLI_COMMANDS_CONFIG_LIKELY_MISTAKES_H_
#define XCE_CLI_COMMANDS_CONFIG_LIKELY_MISTAKES_H_

#include <string>
#include <vector>

#include "cli/commands/config/config_file.h"
#include "model/types/host.h"

namespace xce::cli {

// Notes about the `changed` records, each with its place in the file. `hosts` includes those that
// pools can start. Without any hosts, nothing is compared with them.
std::vector<std::string> likely_mistakes(const ConfigFile& file, const Configuration& changed,
                                         const std::vector<Host>& hosts);

}  // namespace xce::cli

#endif  // XCE_CLI_COMMANDS_CONFIG_LIKELY_MISTAKES_H_
