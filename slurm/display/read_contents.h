// Reads the contents of JSON documents from the cluster, for both --json and the REST API. I/O; any
// thread that has a session of its own. It reads no environment variable and prints nothing.
#ifndef XCE_SLURM_DISPLAY_READ_CONTENTS_H_
#define XCE_SLURM_DISPLAY_READ_CONTENTS_H_

#include <cstdint>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "frontend/session/session.h"
#include "slurm/json/contents.h"

namespace xce::slurm {

struct ContentQuery {
  cli::Session& session;
  int64_t now_ms;
  int version;
  std::string name = {};  // selects one item, or for hosts a list such as "n[1-3]"; "": all
};
using ReadContent = absl::StatusOr<json::Content> (*)(const ContentQuery& query);

absl::StatusOr<json::Content> read_nodes_content(const ContentQuery& query);
absl::StatusOr<json::Content> read_partitions_content(const ContentQuery& query);
absl::StatusOr<json::Content> read_reservations_content(const ContentQuery& query);
absl::StatusOr<json::Content> read_licenses_content(const ContentQuery& query);
// Unavailable: there is no primary.
absl::StatusOr<json::Content> read_pings_content(const ContentQuery& query);
absl::StatusOr<json::Content> read_accounting_pings_content(const ContentQuery& query);
absl::StatusOr<json::Content> read_statistics_content(const ContentQuery& query);

absl::StatusOr<json::Statistics> read_statistics(cli::Session& session, int64_t now_ms);

}  // namespace xce::slurm

#endif  // XCE_SLURM_DISPLAY_READ_CONTENTS_H_
