// Requests that change nothing. CallChecker and the privacy check look at their replies.
#include <vector>

#include "absl/strings/str_cat.h"
#include "e2e/sim/fault_sim/system/requests.h"

namespace xce::sim {
namespace {

void read_jobs(Caller& caller) {
  xcecli_ctx_t context = caller.client.context();
  JobFilter filter;
  filter.full = caller.random.one_in(2);
  client::JobPage page;
  client::jobs(context, filter, &page, /*stale_ok=*/caller.random.one_in(4));
  client::history(context, filter, &page);
  client::job(context, caller.job, &page);
  OutputChunk chunk;
  client::output(context, {caller.job, Stream::kStdout, 0, 100, 0}, &chunk);
}

template <typename Row>
void read_list(Caller& caller, int (*read)(xcecli_ctx_t, std::vector<Row>*)) {
  std::vector<Row> rows;
  read(caller.client.context(), &rows);
}

void read_site(Caller& caller) {
  read_list(caller, client::hosts);
  read_list(caller, client::queues);
  read_list(caller, client::reservations);
  read_list(caller, client::policies);
  read_list(caller, client::users);
  read_list(caller, client::resources);
  std::vector<LimitUse> limits;
  client::limits(caller.client.context(), "", &limits);
  uint32_t gpus = 0;
  xcecli_resval(caller.client.context(), "gpu", &gpus);
  caller.client.call(client::Category::kRead, [](auto to) { to.initOp().setConfigRead(); });
  caller.client.call(client::Category::kRead, [](auto to) { to.initOp().setWorkload(); });
  LedgerPage usage;
  client::ledger(caller.client.context(), {}, &usage);
}

void read_cluster(Caller& caller) {
  xcecli_ctx_t context = caller.client.context();
  ClusterConf conf;
  client::cluster_conf(context, &conf);
  ClusterStatus status;
  client::cluster_status(context, &status);
  char answer[512];
  xcecli_schedadmin(context, "status", answer, sizeof answer);
  xcecli_nop(context);
  xcecli_heartbeat(context);
  xcecli_wakeup(context);
  xcecli_subscribe_jobs(context, &caller.job, 1);
  xcecli_unsubscribe(context);
}

}  // namespace

std::string send_read(Caller& caller) {
  switch (caller.random.below(4)) {
    case 0: return read_site(caller), "list the hosts, queues and accounts";
    case 1: return read_cluster(caller), "ask for the cluster's status";
    default: return read_jobs(caller), absl::StrCat("list the jobs, and show job ", caller.job);
  }
}

}  // namespace xce::sim
