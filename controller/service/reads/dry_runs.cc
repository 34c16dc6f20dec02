#include "controller/service/reads/dry_runs.h"

#include <xce/errnox.h>

#include <algorithm>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "controller/service/writes/host_list_limits.h"
#include "model/codes/access.h"
#include "model/codes/code.h"
#include "model/codes/jobs.h"
#include "model/codes/scheduler.h"
#include "model/codes/site.h"
#include "model/json/trial_job.h"
#include "model/types/job_queues.h"

namespace xce::service {
namespace {

constexpr size_t kVerbBytes = 4;  // with its space

Result dry_run_refusal(int status, CodedText why) {
  Result result;
  result.status = status;
  result.message = std::move(why);
  return result;
}

// A dry run for someone else would show their limits and usage.
bool may_try(const DryRunContext& context, const JobSpec& spec) {
  const Viewer& viewer = context.viewer;
  if (!viewer.is_restricted()) return true;
  const std::string account =
      spec.account.empty() ? context.state.default_account(spec.user) : spec.account.get();
  return viewer.coordinates(account) ||
         (spec.user == viewer.user &&
          (account.empty() ||
           std::binary_search(viewer.accounts.begin(), viewer.accounts.end(), account)));
}

// Only the caller's own groups are known. Another submitter is taken to be in those that are needed.
Identity submitter_of(const DryRunContext& context, const JobSpec& spec) {
  Identity who = context.who;
  if (who.user == spec.user) {
    who.groups = context.groups;
    return who;
  }
  if (!state::is_privileged(who)) {
    who = Identity();
    who.role = Role::kUser;
    who.user = spec.user;
    who.uid = UINT32_MAX;
  }
  for (const auto& [name, queue] : context.state.queues())
    if (!queue.allowed_groups.empty() && (queue.is_default || names_queue(spec, name)))
      who.groups.push_back(queue.allowed_groups.front());
  return who;
}

bool is_request_limit(const CodedText& refusal) {
  return refusal.is(code::kUserJobLimit, code::kUserJobBytesLimit, code::kClusterJobLimit,
                    code::kClusterJobBytesLimit);
}

}  // namespace

bool is_dry_run(const std::string& command) {
  JobId id = 0;
  return absl::StartsWith(command, "try ") ||
         (absl::StartsWith(command, "why ") && !absl::SimpleAtoi(command.substr(kVerbBytes), &id));
}

Result admit_dry_run(const DryRunContext& context, std::string* command) {
  if (!is_dry_run(*command)) return {};
  Job job;
  JobSpec& spec = job.spec;
  try {
    spec = read_submission(parse_request(command->c_str() + kVerbBytes));
  } catch (const BadRequest& e) {
    return dry_run_refusal(E_XCE_INVALID, e.reason());
  }
  if (spec.user.empty()) spec.user = context.who.user;
  if (!may_try(context, spec)) return dry_run_refusal(E_XCE_PERM, code::kTrialForOthers());
  if (CodedText why = host_list_refusal(spec, [] {}); !why.empty())
    return dry_run_refusal(E_XCE_INVALID, std::move(why));
  JobOptions options = spec.options;
  options.must_fit = false;  // the scheduler explains what is missing
  spec.options = std::move(options);
  const JobSpec asked = spec;
  Result tried = context.state.try_submit(submitter_of(context, spec), context.now_ms, &job);
  if (is_request_limit(tried.message)) {  // the last check, which no filter can help to pass
    if (asked.user == context.who.user || state::is_privileged(context.who))
      return dry_run_refusal(E_XCE_INVALID, tried.message);
    tried = {};  // other users' request limits are private
  }
  if (tried.status != 0 && context.has_submit_filter) {
    *command = command->substr(0, kVerbBytes) + json_text(trial_job_json(asked));
    return {};
  }
  if (tried.message.is(code::kNoSuchQueue)) {
    const std::string queue(argument_of(tried.message, "queue"));
    return dry_run_refusal(E_XCE_INVALID, code::kTrialQueueUnknown(queue));
  }
  if (tried.status != 0) return dry_run_refusal(E_XCE_INVALID, tried.message);
  *command = command->substr(0, kVerbBytes) + json_text(trial_job_json(std::move(spec)));
  return {};
}

}  // namespace xce::service
