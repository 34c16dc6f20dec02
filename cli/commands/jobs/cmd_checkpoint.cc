// xce checkpoint and xce progress, which a job runs to report on itself.
#include <xce/convenience.h>

#include <cstdlib>
#include <string>

#include "cli/commands.h"
#include "common/base/status_macros.h"

namespace xce::cli {
namespace {

// `path` is null for a progress report.
absl::StatusOr<int> report_progress(const Context& context, const char* path) {
  if (std::getenv("XCE_JOB_ID") == nullptr)
    return absl::InvalidArgumentError("this command works only inside a job");
  ASSIGN_OR_RETURN(auto session, Session::open(context.connection));
  const char* const what =
      path != nullptr ? "cannot record the checkpoint" : "cannot report progress";
  RETURN_IF_ERROR(
      session->call(what, [path](xcecli_ctx_t ctx) { return xcecli_checkpoint(ctx, path); })
          .status());
  if (context.json) print_json(Json::object());
  return kOk;
}

}  // namespace

void register_checkpoint(Registry* registry) {
  auto [checkpoint, path] = registry->add_with<std::string>(
      "checkpoint",
      "record a checkpoint's path; if the job restarts, it gets the path in XCE_CHECKPOINT",
      "  xce checkpoint model-200.pt", [](const Context& context, const std::string& given) {
        return report_progress(context, given.c_str());
      });
  add_parsed(checkpoint.app, "PATH", &path, parse_text,
             "file, directory or URL of the completed checkpoint", "")
      ->required();
  registry
      ->add("progress", "report that the current job is making progress (see --progress-timeout)",
            "  xce progress")
      .run = [](const Context& context) { return report_progress(context, nullptr); };
}

}  // namespace xce::cli
