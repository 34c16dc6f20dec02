#include "cli/commands/jobs/tagged_jobs.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "cli/commands/jobs/job_list.h"
#include "common/base/status_macros.h"
#include "libxce/client/job_changes.h"
#include "model/tags/tags.h"
#include "model/text/words.h"

namespace xce::cli {

CLI::Option* add_tag_option(CLI::App* command, std::vector<std::string>* tags,
                            const std::string& help) {
  const auto read = [tags](const std::vector<std::string>& lists) {
    for (const std::string& list : lists) {
      for (const std::string& tag : split_tags(list)) tags->push_back(tag);
    }
    if (const CodedText why = check_tags(*tags); !why.empty()) {
      throw CLI::ValidationError("--tag", printable(why.text()));
    }
  };
  return command->add_option_function<std::vector<std::string>>("--tag", read, help)
      ->type_name("KEY[=VALUE]")
      ->expected(1)
      ->allow_extra_args(false)
      ->multi_option_policy(CLI::MultiOptionPolicy::TakeAll);
}

absl::Status check_tags_in_use(Session& session, const std::vector<std::string>& tags) {
  if (tags.empty()) return absl::OkStatus();
  JobFilter filter;
  filter.tags = tags;
  bool found = false;
  RETURN_IF_ERROR(session.follow_all_jobs(filter, 0, [&found](const Job&) {
    found = true;
    return false;
  }));
  if (found) return absl::OkStatus();
  return absl::NotFoundError("no job has the tag " + printable(absl::StrJoin(tags, " and ")));
}

absl::StatusOr<std::vector<Resolved>> resolve_tags(Session& session, const Connection& connection,
                                                   const std::vector<std::string>& tags,
                                                   bool only_current) {
  JobFilter filter;
  filter.tags = tags;
  filter.user = kCaller;
  std::vector<Resolved> found;
  const auto add = [&found](const Job& job) {
    const JobId id = job.array_id != 0 ? job.array_id : job.id;
    if (found.empty() || found.back().id != id) {
      found.push_back({absl::StrCat(id), id, job.array_id != 0, job.state, job.array_id});
    }
  };
  std::vector<Job> children;
  RETURN_IF_ERROR(session.follow_all_jobs(for_caller(filter, connection), 0, [&](const Job& job) {
    if (only_current && submitter_of(job.spec) != 0) {
      children.push_back(job);
    } else {
      add(job);
    }
    return true;
  }));
  if (!children.empty()) {
    const auto drop = [&](xcecli_ctx_t ctx) { return client::drop_replaced_jobs(ctx, &children); };
    RETURN_IF_ERROR(session.follow("cannot watch the job's state", 0, drop).status());
    std::for_each(children.begin(), children.end(), add);
    std::sort(found.begin(), found.end(),
              [](const Resolved& a, const Resolved& b) { return a.id < b.id; });
  }
  if (!found.empty()) return found;
  return absl::NotFoundError(
      absl::StrCat("none of your jobs has the tag ", printable(absl::StrJoin(tags, " and "))));
}

}  // namespace xce::cli
