#include "libxce/client/change_checks.h"

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <memory>
#include <optional>
#include <utility>

#include "absl/strings/str_cat.h"
#include "common/base/detached.h"
#include "libxce/client/access.h"
#include "libxce/client/check_budget.h"
#include "libxce/client/context.h"
#include "libxce/client/local_names.h"
#include "libxce/client/operations.h"
#include "model/access/roles.h"
#include "model/review/likely_mistakes.h"
#include "model/review/pool_hosts.h"
#include "model/review/undefined_names.h"
#include "model/text/words.h"

namespace xce::client {
namespace {

constexpr size_t kIdsPerListing = 500;
constexpr int kMaxNameLookups = 16;  // at a time; each that hangs keeps a thread

struct HostsAndPolicies {
  std::vector<Host> hosts;
  std::vector<Policy> policies;  // among them the pools, which can start further hosts
};

// Empty if a read fails.
HostsAndPolicies read_hosts(xcecli_ctx_t ctx, CheckBudget* budget) {
  HostsAndPolicies found;
  if (!budget->allows_read() || hosts(ctx, &found.hosts) < 0) return {};
  if (!budget->allows_read() || policies(ctx, &found.policies) < 0) return {};
  return found;
}

bool depends_on_hosts(const Configuration& changed) {
  bool depends = false;
  for (const Queue& queue : changed.queues) depends = depends || !queue.hosts.empty();
  for (const Association& account : changed.associations)
    depends = depends || account.guaranteed_cpus != 0 || account.guaranteed_gpus != 0;
  return depends;
}

// Reads the queues, accounts and QOS. False if a read fails, or if the caller may not see them all.
bool read_named_records(xcecli_ctx_t ctx, CheckBudget* budget, Configuration* all) {
  AccessInfo access;
  std::vector<Policy> all_policies;
  if (!budget->allows_read() || access_info(ctx, {}, &access) < 0 || access.viewer.hides_accounts)
    return false;
  if (!budget->allows_read() || queues(ctx, &all->queues) < 0) return false;
  if (!budget->allows_read() || policies(ctx, &all_policies) < 0) return false;
  for (const Policy& policy : all_policies) {
    if (policy.kind == PolicyKind::kAssociation) all->associations.push_back(policy.association);
    if (policy.kind == PolicyKind::kQos) all->qos.push_back(policy.qos);
  }
  return true;
}

// True if the name service does not answer in time.
bool may_exist(bool (*look_up)(const std::string&), const std::string& name,
               const CheckBudget& budget) {
  // Each lookup holds a copy until its thread ends.
  static const auto* const lookups = new std::shared_ptr<char>(new char);
  const std::chrono::milliseconds left = budget.left();
  if (left.count() <= 0 || lookups->use_count() > kMaxNameLookups) return true;
  return call_within(left, [look_up, name, counted = *lookups] { return look_up(name); })
      .value_or(true);
}

// A token does not give access to the API server's machine, so its users and groups are private.
bool may_learn_names(xcecli_ctx_t ctx, CheckBudget* budget) {
  if (ctx->role() != HostRole_apiserver) return true;
  AccessInfo access;
  return budget->allows_read() && access_info(ctx, {}, &access) >= 0 &&
         authz::scope_of(access.viewer.role, authz::Right::kSeeHidden) == authz::Scope::kAll;
}

}  // namespace

std::vector<std::string> setting_mistakes(xcecli_ctx_t ctx, const Configuration& changed) {
  CheckBudget budget(ctx, kCheckBudgetMs);
  cli::KnownSite site;
  if (depends_on_hosts(changed)) {
    HostsAndPolicies found = read_hosts(ctx, &budget);
    site.hosts = cli::with_unstarted_hosts(std::move(found.hosts), found.policies);
  }
  Configuration all;
  if (!cli::undefined_uses(changed).empty() && read_named_records(ctx, &budget, &all))
    site.records = &all;
  std::optional<bool> learns_names;  // read for the first name
  const auto exists = [&](bool (*look_up)(const std::string&), const std::string& name) {
    if (!learns_names) learns_names = may_learn_names(ctx, &budget);
    return !*learns_names || may_exist(look_up, name, budget);
  };
  site.has_user = [&](const std::string& name) { return exists(may_be_local_user, name); };
  site.has_group = [&](const std::string& name) { return exists(may_be_local_group, name); };
  if (ctx->role() == HostRole_apiserver) site.machine = "the API server's machine";
  std::vector<std::string> lines;
  for (const cli::LikelyMistake& mistake : cli::likely_mistakes(changed, site))
    lines.push_back(absl::StrCat(mistake.record, ": ", mistake.text));
  return lines;
}

std::vector<Job> ended_series(xcecli_ctx_t ctx, const std::vector<JobId>& killed, int budget_ms) {
  std::vector<Job> ended;
  CheckBudget budget(ctx, budget_ms);
  for (size_t at = 0; at < killed.size(); at += kIdsPerListing) {
    JobFilter filter;
    filter.ids.assign(killed.data() + at,
                      killed.data() + std::min(at + kIdsPerListing, killed.size()));
    do {
      JobPage page;
      if (!budget.allows_read() || jobs(ctx, filter, &page) < 0) return ended;
      for (Job& job : page.jobs) {
        if (!job.spec.options->calendar.empty() && (job.ended_by != 0 || job.admin_kill))
          ended.push_back(std::move(job));
      }
      filter.after_id = page.next_after_id;
    } while (filter.after_id != 0);
  }
  return ended;
}

std::string end_of_series_text(const Job& job) {
  return absl::StrCat("job ", job.id, " (", cli::printable(job.spec.name),
                      ") was recurring on the schedule '",
                      cli::printable(job.spec.options->calendar), "'; its series has ended");
}

}  // namespace xce::client
