// xce why: a job's place in line, the rules in its way, and what would start it sooner.
#include <vector>

#include "absl/time/clock.h"
#include "cli/commands.h"
#include "cli/commands/jobs/why_text.h"
#include "common/base/status_macros.h"
#include "libxce/client/why_json.h"

namespace xce::cli {
namespace {

struct WhyOptions {
  std::vector<JobRef> refs;
};

// Of an array, the first task that waits, or else the first.
absl::StatusOr<JobId> job_to_explain(Session& session, const Resolved& named) {
  JobId id = named.id;
  if (!named.array) return id;
  JobFilter filter;
  filter.array_id = named.id;
  filter.limit = 1;
  bool found = false;
  for (const uint32_t states : {1U << static_cast<int>(JobState::kPending), 0U}) {
    filter.states = states;
    RETURN_IF_ERROR(session.all_jobs(filter, [&](const Job& task) {
      id = task.id;
      found = true;
      return false;
    }));
    if (found) break;
  }
  return id;
}

absl::StatusOr<int> run_why(const Context& context, const WhyOptions& options) {
  ASSIGN_OR_RETURN(auto session, Session::open(context.connection));
  ASSIGN_OR_RETURN(const auto targets, resolve_all(*session, options.refs));
  Json answers = Json::array();
  for (const Resolved& named : targets) {
    ASSIGN_OR_RETURN(const JobId id, job_to_explain(*session, named));
    const auto explain = [id](xcecli_ctx_t ctx, Json* answer) {
      return client::explain_job(ctx, id, answer);
    };
    ASSIGN_OR_RETURN(Json answer, session->read<Json>("cannot explain job " + named.text, explain));
    if (!context.json) print(why_text(answer, named.text, absl::ToUnixMillis(absl::Now())));
    answers.push_back(std::move(answer));
  }
  if (context.json) print_json(Json{{"jobs", std::move(answers)}});
  return kOk;
}

}  // namespace

void register_why(Registry* registry) {
  auto [command, options] =
      registry->add_with<WhyOptions>("why", "show why a job waits, and what would start it sooner",
                                     "  xce why 17\n"
                                     "  xce why 20       an array: its first pending task",
                                     run_why);
  add_job_refs(command.app, &options.refs, "jobs, arrays, or tasks (17[3])")->required();
}

}  // namespace xce::cli
