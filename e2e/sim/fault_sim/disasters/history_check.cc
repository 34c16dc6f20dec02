#include "e2e/sim/fault_sim/disasters/history_check.h"

#include <rocksdb/env.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <memory>
#include <vector>

#include "controller/history/store.h"

namespace xce::sim::disasters {
namespace {

constexpr uint64_t kMaxJobs = 1000;

bool keeps_all(const std::vector<history::Row>& rows) {
  const std::unique_ptr<rocksdb::Env> memory(rocksdb::NewMemEnv(rocksdb::Env::Default()));
  const auto store = history::Store::open("/history", kMaxJobs, 0, memory.get());
  if (!store.ok()) return false;
  for (const history::Row& row : rows)
    if (!(*store)->write({row}, row.departed).ok()) return false;
  const auto page = (*store)->find({});
  return page.ok() && page->jobs.size() == rows.size();
}

}  // namespace

void check_history(Scene& scene) {
  std::vector<history::Row> rows;
  for (const auto& [id, job] : scene.cluster->records)
    if (is_ended(job.state) && !job.spec.step)
      rows.push_back({rows.size() + 1, std::make_shared<const Job>(job)});
  // The database's threads must not run beside simulated processes (os/libc_calls.cc).
  const pid_t child = fork();
  if (child == 0) _exit(keeps_all(rows) ? 0 : 1);
  int status = -1;
  if (child < 0 || waitpid(child, &status, 0) != child || status != 0)
    scene.findings.broken(Rule::kHistory, "a history for ", kMaxJobs, " jobs does not keep all of ",
                          rows.size());
}

}  // namespace xce::sim::disasters
