#include "controller/client_port/older_client.h"

#include <vector>

#include "absl/strings/str_cat.h"
#include "controller/service/writes/dependency_limits.h"
#include "controller/service/writes/scheduler_release.h"
#include "controller/state/compat/rules.h"
#include "model/types/size.h"

namespace xce::service {
namespace {

bool is_before_05(const Recipient& recipient) {
  return recipient.release != 0 && recipient.release < state::kVersion05;
}

void shorten_dependencies(Role role, Job* job) {
  const Rare<std::vector<Dependency>> all = job->spec.dependencies;
  if (role == Role::kScheduler || role == Role::kWorker) {
    job->spec.dependencies.clear();
    return;
  }
  job->spec.dependencies = std::vector<Dependency>(all.begin(), all.begin() + kMaxDependencies04);
  job->reason = job->reason.with_text(absl::StrCat(
      job->reason.text(), job->reason.empty() ? "" : "; ", "only the first ", kMaxDependencies04,
      " of ", all.size(), " dependencies are shown; upgrade this client to see all"));
}

}  // namespace

bool Recipient::is_older() const {
  return release != 0 && release < (role == Role::kScheduler ? own_version() : state::kVersion05);
}

std::optional<Job> job_for_older(const Job& job, const Recipient& recipient, StepUnpacker* steps) {
  if (!recipient.is_older()) return std::nullopt;
  // Before 0.4, clients added the usage of the steps themselves.
  const bool counts_twice = recipient.release < state::kVersion04 && job.attempts->usage_has_steps;
  const bool cannot_decode =
      is_before_05(recipient) && job.spec.dependencies.size() > kMaxDependencies04;
  const bool needs_lists =
      is_before_05(recipient) && job.spec.step != nullptr && is_packed(*job.spec.step);
  // A job whose options the scheduler would ignore waits for a newer scheduler.
  const bool must_wait = recipient.role == Role::kScheduler && job.state == JobState::kPending &&
                         scheduler_release_for_job(job.spec).version > recipient.release;
  const bool lacks_hold = job.admin_suspend && !job.admin_hold;  // which covered suspensions
  if (!counts_twice && !cannot_decode && !needs_lists && !must_wait && !lacks_hold)
    return std::nullopt;
  Job seen = job;
  if (lacks_hold) seen.admin_hold = true;
  if (must_wait) seen.state = JobState::kHeld;
  if (needs_lists)
    seen.spec.step = steps != nullptr ? steps->unpack(job.spec.step) : unpacked(job.spec.step);
  if (counts_twice) seen.usage = job.attempts->script_usage;
  if (cannot_decode) shorten_dependencies(recipient.role, &seen);
  return seen;
}

bool is_hidden_from(const Recipient& recipient, const Policy& policy) {
  return is_before_05(recipient) && is_about_hosts(policy.kind);
}

bool is_hidden_from(const Recipient& recipient, const Event& event) {
  if (const auto* const removed = std::get_if<PolicyRemoved>(&event))
    return is_hidden_from(recipient, removed->policy);
  const auto* const policy = std::get_if<Policy>(&event);
  return policy != nullptr && is_hidden_from(recipient, *policy);
}

size_t rows_for(const std::vector<Job>& page, const Recipient& recipient) {
  if (!is_before_05(recipient)) return page.size();
  constexpr size_t kMaxBytes = size_t{3} << 20;  // as for any other page
  size_t bytes = 0, added = 0;
  for (size_t i = 0; i < page.size(); ++i) {
    bytes += encoded_bytes(page[i], true);
    added += bytes_to_unpack(page[i]);
    if (i > 0 && added != 0 && bytes + added > kMaxBytes) return i;
  }
  return page.size();
}

}  // namespace xce::service
