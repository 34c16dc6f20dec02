#include "libxce/client/settings.h"

#include <xce/cluster.h>

#include <climits>
#include <cstdio>

namespace xce::client {

absl::StatusOr<xce_client_config_t> config_of(const Settings& settings) {
  char why[512] = "";
  xce_cluster_config_t cluster;
  if (xce_parse_peers(settings.peers.c_str(), &cluster, why, sizeof why) != 0 ||
      xce_cluster_config_validate(&cluster, why, sizeof why) != 0)
    return absl::InvalidArgumentError(why);
  xce_client_config_t config;
  xce_client_config_init(&config);
  xce_cluster_config_to_client_config(&cluster, &config);
  config.role = static_cast<xce_host_role_t>(settings.role);
  std::snprintf(config.name, sizeof config.name, "%s", settings.name.c_str());
  if (settings.call_deadline_ms != 0) {
    config.call_deadline_ms = settings.call_deadline_ms;
    config.retry.max_retries = INT_MAX;  // a call keeps trying for as long as was asked
  }
  if (settings.role == Role::kWorker) config.retry = {};  // selects worker_retry()
  if (xce_client_config_set_tls(&config, settings.tls_ca.c_str(), settings.tls_cert.c_str(),
                                settings.tls_key.c_str()) != 0)
    return absl::InvalidArgumentError("the path of a TLS file is too long");
  return config;
}

}  // namespace xce::client
