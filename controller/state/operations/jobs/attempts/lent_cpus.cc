#include "controller/state/operations/jobs/attempts/lent_cpus.h"

#include <algorithm>
#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "controller/state/operations/jobs/attempts/attempt_log.h"
#include "model/types/pauses.h"

namespace xce::state {
namespace {

// Takes back free CPUs on this host, or on all of the job's hosts if `only_host` is empty.
void reclaim_cpus(ApplyContext& context, Job& job, const std::string& only_host) {
  HostTable& hosts = context.tables.hosts;
  std::vector<uint32_t> lent;
  for (const Alloc& alloc : job.allocs) {
    uint32_t& cpus = lent.emplace_back(lent_cpus(job, lent.size()));
    if (cpus == 0 || (!only_host.empty() && alloc.host != only_host)) continue;
    cpus = hosts.reclaim(alloc.host, job.id, cpus);
    if (Host* const host = hosts.find(alloc.host)) context.touch(*host);
  }
  if (std::all_of(lent.begin(), lent.end(), [](uint32_t cpus) { return cpus == 0; })) lent.clear();
  edit_attempts(job, [&lent](AttemptLog& log) { log.lent_cpus = std::move(lent); });
  context.touch(job);
}

bool was_placed_during_loan(const Job& job, const Job& lender) {
  const AttemptLog& loan = lender.attempts;
  return job.placed_ms >= loan.lent_at_ms && job.placed_ms <= loan.resumed_at_ms;
}

// A lender can outlast its borrowers: their CPUs went to another lender, or the time went back.
bool has_borrower(const JobTable& jobs, const Job& lender, const std::string& host) {
  const IdSet& ids = jobs.of_host(host);
  return std::any_of(ids.rbegin(), ids.rend(), [&](JobId id) {
    if (id == lender.id || jobs.step_with(id) != nullptr) return false;
    const Job& job = *jobs.find(id);
    return has_hosts(job.state) && was_placed_during_loan(job, lender);
  });
}

// A job that has lent CPUs itself may have taken any others when it resumed.
bool may_have_borrowed(const Job& job, const Job& lender) {
  return (job.attempts->lent_at_ms != 0 && job.attempts->resumed_at_ms != 0) ||
         was_placed_during_loan(job, lender);
}

void return_borrowed_cpus(ApplyContext& context, const Job& job, const std::string& host) {
  for (const JobId id : context.tables.hosts.lenders(host)) {
    if (id == job.id) continue;
    Job& lender = context.tables.jobs.at(id);
    if (!lender.admin_suspend && !is_paused(lender) && !is_completing(lender) &&
        (may_have_borrowed(job, lender) || !has_borrower(context.tables.jobs, lender, host)))
      reclaim_cpus(context, lender, host);
  }
}

}  // namespace

bool lend_cpus(ApplyContext& context, Job& job) {
  if (job.spec.step || job.spec.exclusive) return false;
  if (!context.tables.follows_slurm(job)) return false;
  std::vector<uint32_t> lent;
  for (const Alloc& alloc : job.allocs) {
    const uint32_t held = alloc.cpus - lent_cpus(job, lent.size());
    lent.push_back(alloc.cpus);
    Host* const host = context.tables.hosts.find(alloc.host);
    if (held == 0 || host == nullptr) continue;
    context.tables.hosts.lend(*host, job.id, held);
    context.touch(*host);
    return_borrowed_cpus(context, job, alloc.host);
  }
  if (lent == job.attempts->lent_cpus) return false;
  edit_attempts(job, [&](AttemptLog& log) {
    if (log.lent_cpus.empty()) log.lent_at_ms = context.now_ms;
    log.lent_cpus = std::move(lent);
  });
  return true;
}

void take_back_free_cpus(ApplyContext& context, Job& job) {
  if (!job.attempts->lent_cpus.empty()) reclaim_cpus(context, job, "");
}

void release_alloc(ApplyContext& context, const Job& job, size_t place) {
  const Alloc& alloc = job.allocs[place];
  context.tables.hosts.release(alloc, job.id, lent_cpus(job, place));
  return_borrowed_cpus(context, job, alloc.host);
}

}  // namespace xce::state
