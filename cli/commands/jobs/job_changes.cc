#include "cli/commands/jobs/job_changes.h"

#include <optional>
#include <utility>

#include "cli/commands/jobs/submitting.h"
#include "common/base/status_macros.h"
#include "frontend/session/unstarted_hosts.h"
#include "model/types/gpu_fractions.h"

namespace xce::cli {
namespace {

// "none" clears the features or hosts, unless the cluster has a feature or host of that name.
absl::Status clear_none(Session& session, JobSpec* change) {
  constexpr char kNone[] = "none";
  JobOptions rest = change->options;
  if (rest.features != kNone && rest.wanted_hosts != kNone && rest.refused_hosts != kNone)
    return absl::OkStatus();
  ASSIGN_OR_RETURN(const std::vector<Host> hosts, read_possible_hosts(session));
  bool is_feature = false, is_host = false;
  for (const Host& host : hosts) {
    is_host = is_host || host.attrs.name == kNone;
    for (const std::string& feature : host.attrs.features)
      is_feature = is_feature || feature == kNone;
  }
  if (!is_feature && rest.features == kNone) rest.features.clear();
  for (std::string* const names : {&rest.wanted_hosts, &rest.refused_hosts})
    if (!is_host && *names == kNone) names->clear();
  change->options = std::move(rest);
  return absl::OkStatus();
}

}  // namespace

void add_write_options(CLI::App* app, bool* quiet, std::string* op_key) {
  app->add_flag("--quiet", *quiet, "print nothing");
  app->add_option("--op-key", *op_key,
                  "unique key that makes retries safe: for one hour, a repeated command with "
                  "this key is ignored")
      ->type_name("KEY");
}

bool has_criteria(const JobFilter& filter) {
  return filter.states != 0 || filter.submitted_since_ms != 0 || filter.submitted_until_ms != 0 ||
         !filter.tags.empty() ||
         !(filter.user + filter.queue + filter.host + filter.name + filter.name_contains +
           filter.account)
              .empty();
}

absl::Status read_changes(Session& session, const SubmitOptions& options, JobControl* control) {
  control->modify_mask = changes_of(options);
  Submission changed;
  RETURN_IF_ERROR(changed.set_options(options));
  RETURN_IF_ERROR(find_awaited(session, &changed));
  ASSIGN_OR_RETURN(control->modify, changed.spec());
  control->modify.body = nullptr;
  RETURN_IF_ERROR(clear_none(session, &control->modify));
  if (control->modify.options->all_memory)
    return absl::InvalidArgumentError(
        "'--memory all' works only at submission; specify a size instead");
  return absl::OkStatus();
}

absl::Status keep_other_resources(const std::vector<Job>& jobs, JobSpec* changed) {
  std::optional<std::vector<Gres>> common;
  for (const Job& job : jobs) {
    std::vector<Gres> others;
    for (const Gres& gres : job.spec.gres) {
      if (!is_gpu(gres.name) && gres.name != kShard) others.push_back(gres);
    }
    if (common && *common != others) {
      return absl::InvalidArgumentError(
          "the jobs request different resources besides GPUs; modify them separately");
    }
    common = std::move(others);
  }
  for (const Gres& gres : common.value_or(std::vector<Gres>())) changed->gres.push_back(gres);
  return absl::OkStatus();
}

}  // namespace xce::cli
