// topology.conf, topology.yaml and the output of ibnetdiscover.
#include "cli/commands/topology/topology_file.h"
#include "fuzz/fuzz.h"
#include "model/types/host_names.h"
#include "model/types/rack_rules.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  using xce::fuzz::require;
  const auto imported = xce::cli::read_topology_file(xce::fuzz::view(data, size));
  if (!imported.ok()) {
    require(!imported.status().message().empty(), "a refusal names its cause");
    return 0;
  }
  for (const xce::Rack& rack : imported->topology.racks) {
    require(xce::is_valid_location(rack.location), "a rack has a valid location");
    require(xce::HostNames::parse(rack.hosts).ok(), "a rack has a valid host list");
  }
  return 0;
}
