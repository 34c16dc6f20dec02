// The contents of Slurm's JSON documents, which the REST API and --json share. No I/O, except that
// group names are looked up; any thread.
#ifndef XCE_SLURM_JSON_CONTENTS_H_
#define XCE_SLURM_JSON_CONTENTS_H_

#include <cstdint>
#include <string>
#include <vector>

#include "model/json/json.h"
#include "slurm/display/account_row.h"
#include "slurm/display/host_rows.h"
#include "slurm/display/json.h"
#include "slurm/display/rows.h"

namespace xce::slurm::json {

// What a document is about.
enum class Subject {
  kNothing,
  kJobs,
  kJobStates,
  kSteps,
  kAccountedJobs,
  kCancellation,
  kCancellations,
  kJobUpdate,
  kSubmission,
  kNodes,
  kNodeGroups,
  kPartitions,
  kReservations,
  kLicenses,
  kPings,
  kAccountingPings,
  kStatistics,
  kShares,
  kAccounts,
  kAssociations,
  kQos,
  kUsers,
  kClusters,
  kResources,
};

struct Content {
  Subject subject = Subject::kNothing;
  std::string items = {};  // JSON objects with commas between them
};

// ---- jobs ---------------------------------------------------------------------------------------

Content jobs_content(const std::vector<JobRow>& rows, int version);
Content job_states_content(const std::vector<JobRow>& rows, int version);
Content steps_content(const std::vector<JobRow>& rows, int version);
// In `rows`, each job is followed by its steps.
Content accounted_jobs_content(const std::vector<JobRow>& rows, int version);

// One of Slurm's errors.
struct Error {
  int number = 0;
  std::string text = {};
};
// A job that was not cancelled or signalled.
struct Uncancelled {
  std::string name;  // "17_3"
  JobId id = 0;      // 0: there is no such job
  Error error;
};
Content cancellation_content(const std::vector<Uncancelled>& jobs, int version);

// ---- hosts --------------------------------------------------------------------------------------

Content nodes_content(const std::vector<Queue>& queues, const std::vector<Host>& hosts,
                      const Facts& facts, int version);
// One item per row. `all` are the hosts of the cluster.
Content node_groups_content(const std::vector<HostRow>& rows, const std::vector<Host>& all,
                            int version);
Content partitions_content(const std::vector<Queue>& queues, const std::vector<Host>& hosts,
                           const Facts& facts, int version);
Content reservations_content(const std::vector<Reservation>& reservations,
                             const std::vector<Host>& hosts, int version);

// ---- the cluster --------------------------------------------------------------------------------

Content licenses_content(const std::vector<License>& licenses, int version);
// Lists the primary first.
Content pings_content(const ClusterStatus& cluster, int64_t latency_us, int version);
// The same controllers, which also keep the accounting records.
Content accounting_pings_content(const ClusterStatus& cluster, int64_t latency_us, int version);

// What sdiag shows. The counters start at `since_ms`.
struct Statistics {
  int64_t now_ms = 0, since_ms = 0;
  int64_t submitted = 0, started = 0, completed = 0, cancelled = 0, failed = 0, backfilled = 0;
  int64_t pending = 0, running = 0;
  int64_t rounds = 0, rounds_per_minute = 0, tries = 0, mean_tries = 0, queue_length = 0;
  int64_t last_round_us = 0, longest_round_us = 0, mean_round_us = 0, total_round_us = 0;
};
Content statistics_content(const Statistics& statistics, int version);

// ---- accounts -----------------------------------------------------------------------------------

struct Share {
  Json share;  // a row of the scheduler's answer to "shares"
  std::string account, user;
  Association of;  // empty if it is not stored
};
Content shares_content(const std::vector<Share>& shares, int version);

// `subject` is kAccounts, kAssociations, kQos, kUsers or kClusters. An account or user is one item,
// which lists its rows if `with_associations` is set.
Content accounts_content(Subject subject, const std::vector<AccountRow>& rows,
                         bool with_associations, int version);
Content resources_content(const std::vector<Tres>& resources, int version);

}  // namespace xce::slurm::json

#endif  // XCE_SLURM_JSON_CONTENTS_H_
