#include "controller/state/operations/site/locations.h"

#include <string>
#include <string_view>

#include "model/types/rack_rules.h"

namespace xce::state {
namespace {

std::string_view location_of(const PolicyTable& policies, const HostAttrs& host) {
  if (!host.own_location.empty()) return host.own_location;
  if (const std::string_view rack = policies.rack_of(host.name); !rack.empty()) return rack;
  const std::string_view domain = host.hardware->nvlink_domain;
  return is_valid_location(domain) ? domain : "";
}

}  // namespace

void locate_host(ApplyContext& context, Host& host) {
  const std::string_view location = location_of(context.tables.policies, host.attrs);
  const uint32_t weight = context.tables.host_weights.of(host.attrs.name);
  if (location == host.location && weight == host.weight) return;
  host.location = location;
  host.weight = weight;
  context.touch(host);
}

void locate_all_hosts(ApplyContext& context) {
  HostTable& hosts = context.tables.hosts;
  for (const auto& [name, host] : hosts.all()) {
    context.count_progress();
    locate_host(context, *hosts.find(name));
  }
}

}  // namespace xce::state
