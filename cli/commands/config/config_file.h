// Reads and writes the configuration file that docs/admin/configuration.md describes. No I/O.
#ifndef XCE_CLI_COMMANDS_CONFIG_CONFIG_FILE_H_
#define XCE_CLI_COMMANDS_CONFIG_CONFIG_FILE_H_

#include <cstdint>
#include <map>
#include <string>
#include <string_view>

#include "absl/status/statusor.h"
#include "model/review/undefined_names.h"
#include "model/types/command.h"

namespace xce::cli {

struct ConfigFile {
  struct Lines {
    uint32_t table = 0;
    std::map<std::string, uint32_t> keys;  // those that the table has
  };

  // "site.toml:12": the line of this key of a record, or else of the record's table.
  std::string where(const std::string& record, const std::string& key = "") const;
  bool has_key(const std::string& record, const std::string& key) const;

  std::string path;
  Configuration configuration;         // each list in the order of the file
  std::map<std::string, Lines> lines;  // by record_key()
  UndefinedNames undefined;
};

// Checks the syntax and each value, but not how the records relate. InvalidArgument begins with
// "PATH:LINE: ".
absl::StatusOr<ConfigFile> read_config_file(const std::string& path, std::string_view text);

// FailedPrecondition names a record with a text that is not UTF-8, which TOML cannot hold.
absl::StatusOr<std::string> write_config_file(const Configuration& configuration);

}  // namespace xce::cli

#endif  // XCE_CLI_COMMANDS_CONFIG_CONFIG_FILE_H_
