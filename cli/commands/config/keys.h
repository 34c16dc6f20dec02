// The table and the keys that each kind of record has in a configuration file. No I/O.
#ifndef XCE_CLI_COMMANDS_CONFIG_KEYS_H_
#define XCE_CLI_COMMANDS_CONFIG_KEYS_H_

#include <string>
#include <utility>
#include <vector>

#include "cli/commands/config/values.h"
#include "model/review/undefined_names.h"

namespace xce::cli {

struct ConfigKey {
  std::string name;
  ConfigValue value;
};

// In the order in which they are exported. They point into the record.
std::vector<ConfigKey> keys_of(Queue* queue);
std::vector<ConfigKey> keys_of(Association* association);  // depends on whether it has a user
std::vector<ConfigKey> keys_of(Qos* qos);
std::vector<ConfigKey> keys_of(License* license);
std::vector<ConfigKey> keys_of(LimitControl* limits);
std::vector<ConfigKey> keys_of(Reservation* reservation);
std::vector<ConfigKey> keys_of(Topology* topology);
std::vector<ConfigKey> keys_of(Pool* pool);
std::vector<ConfigKey> keys_of(Scheduling* settings);
std::vector<ConfigKey> keys_of(UndefinedNames* names);
std::vector<ConfigKey> keys_of(AccessPolicy* policy);

// The table [host_weights], whose keys are lists of hosts. It is not a record either.
inline constexpr char kHostWeightsTable[] = "host_weights", kHostWeightsHeader[] = "[host_weights]";

// The table [scheduling]. It replaces all settings, and a file without it leaves them unchanged.
inline constexpr char kSchedulingHeader[] = "[scheduling]";

// The table [access], which is not a record. ConfigFile::lines has it under this name.
inline constexpr char kAccessTable[] = "access", kAccessHeader[] = "[access]";
struct AccessKey {
  const char* name;
  std::vector<std::string> AccessPolicy::*list;
};
inline constexpr AccessKey kAccessKeys[] = {{"administrators", &AccessPolicy::administrators},
                                            {"operators", &AccessPolicy::operators},
                                            {"private_data", &AccessPolicy::private_data},
                                            {"blocked_users", &AccessPolicy::blocked_users}};

// The header of the record's table: "[queues.night]".
std::string header_of(const Queue& queue);
std::string header_of(const Association& association);
std::string header_of(const Qos& qos);
std::string header_of(const License& license);
std::string header_of(const LimitControl& limits);
std::string header_of(const Reservation& reservation);
std::string header_of(const Topology& topology);
std::string header_of(const Pool& pool);

// Keys with their values as TOML.
using WrittenKeys = std::vector<std::pair<std::string, std::string>>;

// Leaves out the keys that have their default values. Records with equal results behave alike.
template <typename Record>
WrittenKeys written_keys(Record record) {
  WrittenKeys written;
  for (const ConfigKey& key : keys_of(&record))
    if (std::string value = key.value.write(); !value.empty())
      written.emplace_back(key.name, std::move(value));
  return written;
}
// One key per rack, in network order: racks."spine1/rack7".
WrittenKeys written_keys(const Topology& topology);
// One key per setting of the provider, in alphabetical order: settings.region.
WrittenKeys written_keys(Pool pool);
// All keys, because a file without one leaves its list unchanged.
WrittenKeys written_keys(AccessPolicy policy);
// The keys that differ from default_scheduling().
WrittenKeys written_keys(Scheduling settings);
// One key per weight: "big[1-2]".
WrittenKeys written_weights(const std::vector<HostWeight>& weights);

}  // namespace xce::cli

#endif  // XCE_CLI_COMMANDS_CONFIG_KEYS_H_
