// XCE's operations in C++, with values of model/types. The functions of xce/client.h are a skin
// over these; results, errors and threads are theirs: >= 0 on success, else -E_XCE_... or -errno.
#ifndef XCE_LIBXCE_CLIENT_OPERATIONS_H_
#define XCE_LIBXCE_CLIENT_OPERATIONS_H_

#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "model/types/command.h"
#include "model/types/ledger.h"
#include "model/types/push.h"
#include "model/types/reply.h"
#include "model/types/request.h"
#include "xce/client.h"

namespace xce::client {

struct JobPage {
  Index revision = 0;       // the log index that the page reflects
  JobId next_after_id = 0;  // after_id of the next page; 0: this was the last
  uint64_t total = 0;       // jobs that match, on all pages
  std::vector<Job> jobs;
  // The history has deleted jobs that may match. The last of them ended then; 0: it has not.
  int64_t deleted_until_ms = 0;
};

// Why this thread's last call failed, given the `status` (< 0) that it returned. It always has a
// code and a text: the generic ones of the status if nothing more is known.
CodedText last_failure(int status);

// Any write, applied exactly once however often it is resent: submissions (JobSpec), controls,
// joins, dispatches. Notify has no reply. Gives how many jobs a control has changed, else 0.
// result: may be null.
int write(xcecli_ctx_t ctx, const Op& op, Result* result = nullptr);

// Tells a submission from another one under the same submit key: of every other field.
uint64_t body_hash(JobSpec spec);

int jobs(xcecli_ctx_t ctx, const JobFilter& filter, JobPage* out, bool stale_ok = false);
int history(xcecli_ctx_t ctx, const JobFilter& filter, JobPage* out, bool stale_ok = false);
int job(xcecli_ctx_t ctx, JobId id, JobPage* out);  // in full
int hosts(xcecli_ctx_t ctx, std::vector<Host>* out);
int queues(xcecli_ctx_t ctx, std::vector<Queue>* out);
int reservations(xcecli_ctx_t ctx, std::vector<Reservation>* out);
int policies(xcecli_ctx_t ctx, std::vector<Policy>* out);
int users(xcecli_ctx_t ctx, std::vector<User>* out);
int resources(xcecli_ctx_t ctx, std::vector<Gres>* out);
int limits(xcecli_ctx_t ctx, const std::string& user, std::vector<LimitUse>* out);
// The whole configuration as of one moment. For administrators.
int configuration(xcecli_ctx_t ctx, ConfigPage* out);
// As write(). After a refusal, *refused_item is the position of the record at fault in change.put,
// counted from 1, or 0.
int change_configuration(xcecli_ctx_t ctx, const ConfigChange& change, uint32_t* refused_item);
// Sums over all unfinished jobs, read in pages. For administrators.
int workload(xcecli_ctx_t ctx, WorkloadPage* out);
// All rows of the usage ledger for a period, read in pages.
int ledger(xcecli_ctx_t ctx, const LedgerQuery& query, LedgerPage* out);

// Any controller answers these for itself, without a primary.
int cluster_conf(xcecli_ctx_t ctx, ClusterConf* out);
int cluster_status(xcecli_ctx_t ctx, ClusterStatus* out);
// The cluster's setting as of the last hello, such as "24.11", or "". It costs no request.
std::string slurm_release(xcecli_ctx_t ctx);
std::string cluster_name(xcecli_ctx_t ctx);                                    // in the same way
int output(xcecli_ctx_t ctx, const OutputRequest& request, OutputChunk* out);  // of a job
// A piece of a backup; id 0 begins one. -E_XCE_STALE: the primary has changed, begin anew.
int backup(xcecli_ctx_t ctx, const BackupPosition& from, BackupPart* out);
int change_members(xcecli_ctx_t ctx, const MemberControl& change);
int send_estimates(xcecli_ctx_t ctx, const EstimateList& estimates);  // no reply

// As xcecli_set_push_handler; null: none.
using PushHandler = std::function<void(Index revision, Push push)>;
void set_push_handler(xcecli_ctx_t ctx, PushHandler handler);
int answer_output(xcecli_ctx_t ctx, const OutputChunk& chunk);  // a worker's answer to OutputQuery

}  // namespace xce::client

#endif  // XCE_LIBXCE_CLIENT_OPERATIONS_H_
